/*
 * tests/sim/overload/writes -- the keys of the bulk writers, and the checker `outcomes`.
 *
 * A write sets one key of a pair, or both, to a value that begins with the write's number. A pair has one write at a
 * time. It gets no other after a write that has failed, so its rows still show at the end whether that write happened.
 */
#ifndef TORC_TESTS_SIM_OVERLOAD_WRITES_H
#define TORC_TESTS_SIM_OVERLOAD_WRITES_H

#include "router/courier/courier.h"

struct sim;

enum { WRITES_KEY_SIZE = 32 };

struct writes_pair {
    uint64_t acknowledged[2]; /* The last such write of each key. 0: none. */
    uint64_t number;          /* The last write, ... */
    uint32_t key_count;       /* ... and how many keys it sets. */
    bool is_unknown;
    uint32_t next_free;
};

struct writes { /* All zero at first. */
    struct writes_pair *pairs;
    size_t capacity;
    uint32_t count, free_count, first_free, last_free;
    uint64_t number;
};

/* Returns the index of the new write's pair. */
uint32_t writes_begin(struct sim *sim, struct writes *writes, uint32_t key_count);
void writes_end(struct writes *writes, uint32_t index, enum router_outcome_type outcome);
struct base_bytes writes_key(uint32_t index, uint32_t key, char name[WRITES_KEY_SIZE]);
/* The value for each key of the pair's write. Valid until the next call. */
struct base_bytes writes_value(const struct sim *sim, const struct writes_pair *pair);
/* At rest. */
void writes_check(const struct sim *sim, const struct writes *writes);
void writes_fini(struct sim *sim, struct writes *writes);

#endif /* TORC_TESTS_SIM_OVERLOAD_WRITES_H */

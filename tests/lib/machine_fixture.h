/*
 * tests/lib/machine_fixture -- a state machine over the simulated store. It gets its input as from
 * a group: requests form an entry, several entries share a batch, and then the batch is written.
 *
 * Unexpected results abort the process, so that the tests contain only what they are about.
 */
#ifndef TORC_TESTS_LIB_MACHINE_FIXTURE_H
#define TORC_TESTS_LIB_MACHINE_FIXTURE_H

#include "shard/move/entry.h"
#include "shard/machine/machine.h"
#include "shard/machine/expiry/removal.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"

enum { FIXTURE_GROUP = 7, FIXTURE_VNODE_BITS = 4, FIXTURE_LARGE_SIZE = 8 << 20 };

/* Time on the fixture's clock at the start. */
#define FIXTURE_START_MS UINT64_C(1000000)

struct fixture {
    struct counting counting;
    const struct base_allocator *allocator;
    struct shard_machine_config config;
    struct store_kv *kv;
    struct shard_machine *machine;
    struct store_batch *batch;
    struct shard_outcomes *outcomes;
    uint64_t stamp; /* Timestamp of the next entry. fixture_sleep increases it. */
    uint32_t level; /* The feature level that the next entries name. */
    uint64_t number;
    uint8_t *entry; /* The entry under construction: a header and requests. */
    size_t entry_size, entry_capacity;
    uint32_t request_count;
};

/* Creates an empty machine that has not applied a genesis entry. */
void fixture_init_bare(struct fixture *fixture);
/* Also applies a genesis entry that gives all vnodes to this machine. */
void fixture_init(struct fixture *fixture);
/* The same with the limits of a real cluster, and entries of feature level 7. */
void fixture_init_large(struct fixture *fixture);
/* Applies the entries of the first count. The level must be 7 or higher. */
void fixture_count_rows(struct fixture *fixture);
/* Closes everything and asserts that no memory is left. */
void fixture_fini(struct fixture *fixture);

/* ---- Entries ---- */

struct wire_client_id fixture_client(void);
/* Increases the timestamp of the next entry. */
void fixture_sleep(struct fixture *fixture, uint64_t ms);
/* Adds a request to the entry. Its last time is one minute after the timestamp. Returns its
 * number. */
uint64_t fixture_request(struct fixture *fixture, const struct wire_op *ops, size_t count);
void fixture_request_as(struct fixture *fixture, uint64_t number, uint64_t last_time,
                        const struct wire_op *ops, size_t count);
/* Adds a request that is already encoded. */
void fixture_request_encoded(struct fixture *fixture, struct base_bytes request);
/* Add the PREPARE of an attempt that another group coordinates, and the END that commits it. */
void fixture_prepare(struct fixture *fixture, const struct txn_attempt *attempt,
                     const struct wire_op *ops, size_t count);
void fixture_commit(struct fixture *fixture, const struct txn_attempt *attempt);
/* Adds a record that a leader logs while a vnode moves. */
void fixture_move(struct fixture *fixture, const struct move_entry *entry);
/* Returns the entry and begins a new one. Valid until the next request is added. */
struct base_bytes fixture_entry(struct fixture *fixture);
/* Applies encoded bytes as the next slot. Collects the changes in the batch. */
enum torc_status fixture_apply_bytes(struct fixture *fixture, struct base_bytes entry);
/* Applies the entry and asserts TORC_OK. Collects the changes in the batch. */
void fixture_apply(struct fixture *fixture);
/* Applies and writes the entry while no row is in memory. It must be put off until its rows have come.
 * Returns the number of rows for which it has blocked all the same. */
uint64_t fixture_apply_cold(struct fixture *fixture);
/* Writes the batch. The outcomes stay valid until the next apply. */
void fixture_write(struct fixture *fixture);
void fixture_reopen(struct fixture *fixture);
/* Simulates a crash. Of the batches that are written but not flushed, the first `keep` survive.
 * Changes that are not written are lost. */
void fixture_crash(struct fixture *fixture, uint64_t keep);

/* ---- Answers ---- */

/* Returns the newest outcome of a request number. Asserts that there is one. */
struct wire_answer fixture_answer(const struct fixture *fixture, uint64_t number);
/* Adds a request with these operations, applies and writes the entry, and returns the answer. */
struct wire_answer fixture_do(struct fixture *fixture, const struct wire_op *ops, size_t count);
/* Does the same with one operation, and asserts WIRE_DONE. */
struct wire_result fixture_do_op(struct fixture *fixture, struct wire_op op);
/* Reads as a leader does: without an entry, at the present timestamp. */
enum torc_status fixture_read(struct fixture *fixture, const struct wire_op *ops, size_t count,
                              struct wire_answer *ret_answer);
struct wire_result fixture_result(const struct wire_answer *answer, size_t index);

struct shard_machine_info fixture_info(const struct fixture *fixture);
/* Returns a hash of all keys and values in the store, without the replica's own count of bytes. */
uint64_t fixture_content(const struct fixture *fixture);
/* Returns true if the store contains the key. */
bool fixture_has(const struct fixture *fixture, struct base_bytes state_key);
size_t fixture_space_count(const struct fixture *fixture, char letter);

/* ---- Operations ---- */

struct wire_op op_get(const char *key);
struct wire_op op_stat(const char *key);
struct wire_op op_put(const char *key, const char *value);
struct wire_op op_put_for(const char *key, const char *value, int64_t relative_ms);
struct wire_op op_delete(const char *key);
struct wire_op op_add(const char *key, int64_t delta);
struct wire_op op_append(const char *key, const char *value);
struct wire_op op_set_range(const char *key, uint64_t offset, const char *value);
struct wire_op op_get_range(const char *key, int64_t first, int64_t last);
/* For BIT_COUNT and BIT_POSITION. */
struct wire_op op_bits(enum wire_op_type type, const char *key, int64_t first, int64_t last,
                       uint8_t flags);
struct wire_op op_add_decimal(const char *key, const char *increment);
struct wire_op op_set_bit(const char *key, uint64_t offset, bool bit);
struct wire_op op_expire(const char *key, enum wire_condition condition, int64_t relative_ms);
struct wire_op op_persist(const char *key);
struct wire_op op_check(const char *key, enum wire_condition condition);
struct wire_op op_walk(enum wire_op_type type, uint64_t token, uint64_t count);

bool bytes_are(struct base_bytes bytes, const char *text);

#endif /* TORC_TESTS_LIB_MACHINE_FIXTURE_H */

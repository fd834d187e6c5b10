/*
 * tests/unit/lib/collection/stored -- eight keys, a to h, whose heads and pages are in memory. It plays the
 * part of a shard for lib/collection/. The first byte of a name chooses the key.
 */
#ifndef TORC_TESTS_UNIT_LIB_COLLECTION_STORED_H
#define TORC_TESTS_UNIT_LIB_COLLECTION_STORED_H

#include "lib/collection/tree.h"
#include "tests/lib/counting.h"
#include "tests/unit/lib/collection/lines.h"

enum { STORED_KEYS = 8 };

struct stored_page {
    struct base_builder bytes; /* Empty: there is no such page. */
    unsigned asked_in;         /* The round that has first asked for it. 0: none. */
};

struct stored_key {
    struct stored *all;
    struct base_builder head;  /* Empty: the key does not exist. */
    struct stored_page *pages; /* By their numbers. */
    size_t capacity, page_count;
    bool is_open;
    struct collection collection;
};

struct stored {
    struct counting counting;
    struct collection_config config;
    struct stored_key keys[STORED_KEYS];
    bool is_cold;         /* A page is missing in the first round of a command that asks for it. */
    bool follows_redis_8; /* As in struct collection_run. */
    bool is_damaged;      /* Garbage stays, since it may name any page. */
    uint64_t seed;
    size_t reply_size_max;

    /* These describe the last command. */
    unsigned rounds;
    uint64_t gets;
    bool has_ended; /* config.pace has not stopped it. */
    enum torc_status trouble;
    struct base_builder reply, changes;
};

void stored_init(struct stored *stored, uint32_t page_size);

/* Makes a deep copy. */
void stored_init_copy(struct stored *stored, const struct stored *from);
void stored_fini(struct stored *stored);

struct collection *stored_open(struct stored *stored, char name);

/* Closes all keys. If they had no trouble and `keeps`, stores their changes and frees their garbage. */
void stored_close(struct stored *stored, bool keeps);

/* Runs a command until it has all its pages. Returns its reply (lines.h), or "" after trouble. */
const char *stored_run(struct stored *stored, const char *text);

/* Runs all commands of line_filling. */
void stored_fill(struct stored *stored, unsigned size);

/* Asserts the order, counts and sizes of all trees, and that each page belongs to exactly one parent. */
void stored_check(struct stored *stored);

#endif /* TORC_TESTS_UNIT_LIB_COLLECTION_STORED_H */

/*
 * tests/unit/admin/data/history/fixture -- an archive of the model in memory, with a reader and the usual questions.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_DATA_HISTORY_FIXTURE_H
#define TORC_TESTS_UNIT_ADMIN_DATA_HISTORY_FIXTURE_H

#include <criterion/criterion.h>

#include "admin/data/history/check/check.h"
#include "tests/unit/admin/data/history/model.h"

/* Fails at once, where cr_assert would send a message for each success. */
#define REQUIRE(condition, ...)                                                                    \
    do {                                                                                           \
        if (!(condition))                                                                          \
            cr_assert_fail(__VA_ARGS__);                                                           \
    } while (0)

enum { NAMES_MAX = 4000, ALL = 15, HOUR_MS = 3600 * 1000 };

/* This store passes requests on to the model's. It counts them, and fails when told to. */
extern struct spy {
    struct admin_objects objects;
    struct admin_objects *inner;
    uint64_t requests, lists, fails_from;
    bool refuses_puts;
    const char *unreadable; /* Each get of this object fails. */
} spy;

extern struct model model;
extern struct admin_history_reader *reader; /* It uses the spy, unless it has threads. */
extern struct admin_workspace space;        /* Its directory is the test's own. */

void fixture_start(void);
void fixture_finish(void);

/* Replaces the archive by an empty one. */
void archive_begin(uint64_t seed, unsigned threads);
void steps(unsigned count); /* Adds random points. */
void object_delete(const char *name);
bool is_complete(uint64_t number);
struct admin_history_span span_get(void);
/* Merges the point. If that succeeds, the keys must be those of the model. */
enum torc_status restore(uint64_t number);

extern struct names {
    struct admin_history_name at[NAMES_MAX];
    size_t count;
} names;

size_t names_list(const char *prefix);

extern struct problems { /* check_run fills this in. */
    char texts[1 << 16];
    unsigned count;
} problems;

struct admin_history_check check_run(void);
bool has(const struct admin_history_check *check, uint64_t number);
/* The check must find nothing, and list the complete points from the oldest on. */
void require_sound(void);
/* Each restore must work or name the object, and the check must agree. Returns how many complete points are lost. */
unsigned damage_judge(const char *name);

#endif /* TORC_TESTS_UNIT_ADMIN_DATA_HISTORY_FIXTURE_H */

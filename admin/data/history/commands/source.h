/*
 * admin/data/history/commands/source -- the archive that an operator has named: opens it, finds the point for a time, and
 * explains failures.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_COMMANDS_SOURCE_H
#define TORC_ADMIN_DATA_HISTORY_COMMANDS_SOURCE_H

#include <jansson.h>

#include "admin/client/target.h"
#include "admin/data/history/read/reader.h"
#include "admin/data/history/time/times.h"

/* These commands need no cluster. But the commands that they suggest do, and `dev admin` always adds --dir. */
#define ADMIN_HISTORY_CLUSTER_OPTIONS(unused)                                                      \
    ADMIN_CLUSTER_OPTION("--nodes", "ADDRESSES", "only to complete suggested commands",            \
                         &(unused)),                                                               \
        ADMIN_CLUSTER_OPTION("--dir", "DIR", "the same, for a dev cluster", &(unused)),            \
        ADMIN_KEY_OPTIONS

struct admin_history_source {
    const char *location;
    char *word; /* The location as a shell takes it. */
    struct admin_objects *objects;
    struct admin_history_reader *reader;
    struct admin_history_span span;
    bool offers_partial; /* After damage, the command advises --partial. */
};

/* Borrows `location`. An archive without points is refused, unless `may_be_empty`. Close the source in any case. */
int admin_history_source_open(struct admin_history_source *source, const char *location,
                              bool may_be_empty);
void admin_history_source_close(struct admin_history_source *source);
/* Whether the location has points. Prints nothing. */
bool admin_history_source_exists(const char *location);

/* Takes a status of the reader. After damage it prints which points do not need the object, and returns 2. It prints
 * nothing for TORC_CLOSED. */
int admin_history_source_fail(struct admin_history_source *source, enum torc_status status);

/* Reads the text of an option. */
int admin_history_option_read(const char *option, const char *text,
                              struct admin_history_moment *ret_moment);
/* The same for --at and --point, of which exactly one must be given. */
int admin_history_at_read(const char *at, uint64_t point, struct admin_history_moment *ret_moment);

/* Gets the first complete point from `first` on. Its number is 0 if there is none. */
enum torc_status admin_history_next_complete(struct admin_history_source *source, uint64_t first,
                                             struct admin_history_summary *ret_summary);
/* Gets the number of the last point at or before the moment, complete or not. It may lie outside of the span. */
int admin_history_locate(struct admin_history_source *source,
                         const struct admin_history_moment *moment, uint64_t *ret_number);
/* Gets the last complete point at or before the moment. It warns if that point is much older. */
int admin_history_choose(struct admin_history_source *source,
                         const struct admin_history_moment *moment,
                         struct admin_history_head *ret_head);

/* Writes "point 81234 (2026-01-12T14:02:59.123Z)". */
struct admin_text admin_history_point_text(uint64_t number, uint64_t time_ms);
/* Returns {"point", "time", "time_ms"}, or null for the number 0. */
json_t *admin_history_point_json(uint64_t number, uint64_t time_ms);

#endif /* TORC_ADMIN_DATA_HISTORY_COMMANDS_SOURCE_H */

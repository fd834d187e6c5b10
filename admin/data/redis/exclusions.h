/*
 * admin/data/redis/exclusions -- the patterns and databases that an import leaves out, and the list of the keys that these rules
 * have matched.
 */
#ifndef TORC_ADMIN_DATA_REDIS_EXCLUSIONS_H
#define TORC_ADMIN_DATA_REDIS_EXCLUSIONS_H

#include "admin/cli/json.h"
#include "admin/cli/text.h"

enum {
    ADMIN_EXCLUSIONS_SIZE_MAX = 4096,
    ADMIN_EXCLUDED_LISTED_MAX = 100,
};

enum admin_exclusion_kind { ADMIN_EXCLUDE_KEYS = 'k', ADMIN_EXCLUDE_DATABASE = 'd' };

/* All zero: nothing is left out. Each rule is its kind, a pattern or a decimal number, and a NUL. Clusters store this form. */
struct admin_exclusions {
    size_t size;
    char rules[ADMIN_EXCLUSIONS_SIZE_MAX];
};

/* False: the rules are too long, or a database is no number. */
bool admin_exclusions_add(struct admin_exclusions *exclusions, enum admin_exclusion_kind kind,
                          const char *text);
/* False: the bytes are no rules. */
bool admin_exclusions_read(struct base_bytes bytes, struct admin_exclusions *ret_exclusions);

bool admin_exclusions_have_kind(const struct admin_exclusions *exclusions,
                                enum admin_exclusion_kind kind);
bool admin_exclusions_have_database(const struct admin_exclusions *exclusions, uint64_t database);
bool admin_exclusions_have_key(const struct admin_exclusions *exclusions, uint64_t database,
                               struct base_bytes name);
/* Whether `exclusions` has each rule of `others`. */
bool admin_exclusions_cover(const struct admin_exclusions *exclusions,
                            const struct admin_exclusions *others);
/* Returns the rules as options, each behind a blank. Cuts a long text short. */
struct admin_text admin_exclusions_text(const struct admin_exclusions *exclusions);

/* Counts the keys that were left out, and lists the first ones. All zero at first. */
struct admin_excluded {
    uint64_t count;
    struct admin_excluded_key {
        uint64_t database;
        uint8_t name[ADMIN_ESCAPED_SIZE_MAX]; /* Only the beginning of a longer name. */
        size_t name_size;
    } listed[ADMIN_EXCLUDED_LISTED_MAX];
    size_t listed_count;
};

/* A key that comes twice counts twice, but is listed once. */
void admin_excluded_add(struct admin_excluded *excluded, uint64_t database, struct base_bytes name);
void admin_excluded_key_print(const struct admin_excluded_key *key, const char *prefix, FILE *out);
/* Prints nothing if the count is 0. */
void admin_excluded_print(const struct admin_excluded *excluded, FILE *out);
/* Returns an object: count, examples (name, database). */
json_t *admin_excluded_json(const struct admin_excluded *excluded);

#endif /* TORC_ADMIN_DATA_REDIS_EXCLUSIONS_H */

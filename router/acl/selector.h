/*
 * router/acl/selector -- a set of permissions: commands, keys, channels and databases. A user has one or more, and
 * may run a command if one of them allows the command with all its keys, channels and databases.
 *
 * A selector keeps its rules on commands in their order, and its text repeats them. The text is never derived
 * from the set of allowed commands. So `+@all -@dangerous` also forbids a dangerous command that a later
 * version adds.
 */
#ifndef TORC_ROUTER_ACL_SELECTOR_H
#define TORC_ROUTER_ACL_SELECTOR_H

#include "router/acl/command.h"
#include "router/acl/words.h"
#include "lib/base/builder.h"
#include "lib/base/key.h"

enum acl_key_use { ACL_READS = 1, ACL_WRITES = 2 };

/* In the place of a database's number: all databases together. A selector lacks it if it lacks any. */
enum { ACL_ALL_DATABASES = BASE_DATABASES_MAX };

struct acl_selector { /* All zero: it allows no command, key or channel, and all databases. */
    bool all_keys, all_channels;
    bool from_all;                   /* The rules begin with +@all, and not with -@all. */
    struct acl_list rules;           /* On commands, with their signs. */
    struct acl_list keys;            /* Patterns. `kind` has the bits of acl_key_use. */
    struct acl_list channels;        /* Patterns. */
    bool allowed[ACL_COMMAND_COUNT]; /* acl_selector_settle derives it from the rules. */
    bool lacks_database[ACL_ALL_DATABASES + 1];
};

/* A command that a client wants to run. */
struct acl_request {
    size_t command;
    bool is_free; /* It needs no permission, as AUTH. */
    const struct base_bytes *args;
    size_t arg_count;
    size_t first_key, key_count, key_step; /* Which words are keys. */
    size_t key_gap;                        /* Further words between the first key and the second. */
    /* Returns the bits of acl_key_use for the key with this index. 0: either permission will do. */
    unsigned (*key_use)(const struct acl_request *request, size_t key);
    const void *context;  /* For key_use. */
    size_t channel_count; /* So many words behind the command's name are channels. */
    bool has_patterns;    /* These are patterns of channels. */
    struct acl_database {
        size_t number;
        size_t word; /* The index of the word that names it. 0: none does. */
    } databases[2];
    size_t database_count;
};

/* If selectors deny a command for different reasons, the highest counts. */
enum acl_denial {
    ACL_ALLOWED,
    ACL_DENIED_DATABASE,
    ACL_DENIED_COMMAND,
    ACL_DENIED_KEY,
    ACL_DENIED_CHANNEL
};

struct acl_verdict {
    enum acl_denial denial;
    size_t word; /* The index of the word that is denied. */
};

extern const char acl_syntax_error[];

/* Where a rule comes from. That decides which unknown names it may have. */
enum acl_origin {
    ACL_TYPED,  /* None, as in Redis 7.0. */
    ACL_FILED,  /* The names of router/acl/newer.h. */
    ACL_STORED, /* Any command, since a newer version of torc may know it. */
};

/* Applies one rule. Returns NULL, or why the rule is wrong. A rule on an unknown command is kept, and has no
 * effect here. A rule on a category of router/acl/newer.h is dropped. */
const char *acl_selector_apply(const struct base_allocator *allocator,
                               struct acl_selector *selector, struct base_bytes rule,
                               enum acl_origin origin);
/* Call it after the last rule. Also drops rules on single commands that change nothing. */
void acl_selector_settle(const struct base_allocator *allocator, struct acl_selector *selector);
/* Whether it allows reading any key. */
bool acl_selector_reads_all(const struct acl_selector *selector);
/* Frees its memory. Then it is all zero. */
void acl_selector_clear(const struct base_allocator *allocator, struct acl_selector *selector);

/* Append the parts of its canonical text, as ACL GETUSER shows them, and the whole. */
void acl_selector_write_commands(const struct acl_selector *selector, struct base_builder *out);
void acl_selector_write_keys(const struct acl_selector *selector, struct base_builder *out);
void acl_selector_write_channels(const struct acl_selector *selector, struct base_builder *out);
void acl_selector_write_databases(const struct acl_selector *selector, struct base_builder *out);
void acl_selector_write(const struct acl_selector *selector, struct base_builder *out);

struct acl_verdict acl_selector_check(const struct acl_selector *selector,
                                      const struct acl_request *request);
/* Whether it allows one of these commands, if only with a certain first word, and these uses of the key. */
bool acl_selector_allows_any(const struct acl_selector *selector,
                             const bool commands[ACL_COMMAND_COUNT], struct base_bytes key,
                             unsigned uses);
/* Whether `wide` allows all that `narrow` does. It compares patterns as words, so in doubt the answer is no. */
bool acl_selector_covers(const struct acl_selector *wide, const struct acl_selector *narrow);
/* A pattern is allowed only if the selector has the very same one. */
bool acl_selector_has_channel(const struct acl_selector *selector, struct base_bytes name,
                              bool is_pattern);

#endif /* TORC_ROUTER_ACL_SELECTOR_H */

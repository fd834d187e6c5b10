/*
 * router/command/command -- a command: a row of the table in commands.def.
 *
 * Only the table has the names of commands. A row also says how its command is carried out, and so
 * which file to open:
 *
 *     OPERATION(type, reply)   one operation on each key that it names; the    key/plan.h
 *                              row says which words it takes
 *     KEY(function)            the same, but a function reads the words        key/plan.h
 *     CALL(name)               on a collection; small ones as one operation    key/call.h
 *     COLLECTION(name)         on collections, always in a transaction         transaction/run/collections.h
 *     ATOMIC(function)         reads and writes in a transaction               transaction/run/copy.c
 *     SCRIPT(how)              a script by its text or SHA-1, or a function    transaction/code/eval.c
 *     CODE(function)           reads or changes stored scripts or functions    transaction/code/catalog.h
 *     OWN(function)            a call of its own kind                          transaction/multi.c
 *     COMPUTED(struct)         the router computes something of whole values   computation.h
 *     ALL_KEYS(struct)         a walk over the keys of all groups              all_keys/walk.h
 *     LOCAL(function)          a reply that needs no node                      local/local.h
 *     REFUSED(text)            always this error
 *     CONTAINER                nothing: its subcommands are rows of their own
 */
#ifndef TORC_ROUTER_COMMAND_COMMAND_H
#define TORC_ROUTER_COMMAND_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/bytes.h"
#include "lib/collection/commands/command.h"
#include "lib/wire/op.h"

struct router;
struct router_command;
struct router_connection;
struct router_execution;
struct router_key_result;
struct router_planning;
struct router_local;
struct router_computation;
struct router_walk_type;

/* Makes operations of a command's words. False: the words are wrong, and Redis's error was appended
 * to planning->error. */
typedef bool router_plan_function(struct router_planning *planning);
/* Writes the reply to a result that is no error. */
typedef void router_key_reply(const struct router_key_result *result, struct base_builder *out);
/* Writes the reply. */
typedef void router_local_function(struct router_local *local);

/* Wants its rows. If none is missing, changes them and writes the reply. */
typedef void router_atomic_function(const struct router_execution *execution);

/* The result of beginning a command. */
enum router_begun {
    ROUTER_BEGUN_LATER,   /* It has not begun. The connection waits. */
    ROUTER_BEGUN_REPLIED, /* The reply is written. */
    ROUTER_BEGUN_CALL,    /* A call is under way, or has ended already. */
};

/* connection->resp has the words. */
typedef enum router_begun router_begin_function(struct router *router,
                                                struct router_connection *connection,
                                                const struct router_command *command);

enum router_script_source {
    ROUTER_NO_SCRIPT,
    ROUTER_SCRIPT_BY_TEXT,
    ROUTER_SCRIPT_BY_SHA,
    ROUTER_SCRIPT_BY_FUNCTION,
};

/* Which words behind a command's name need a permission for channels. */
enum router_channels {
    ROUTER_NO_CHANNELS,
    ROUTER_ONE_CHANNEL,
    ROUTER_ALL_CHANNELS,
    ROUTER_CHANNEL_PATTERNS,
};

/* Which databases a command needs a permission for. */
enum router_databases {
    ROUTER_OWN_DATABASE,    /* The one that it runs in, if it has keys or uses data. */
    ROUTER_NAMED_DATABASES, /* Only those that the words behind its name give. */
    ROUTER_TO_LAST_WORD,    /* Its own, and the one that its last word gives. */
    ROUTER_TO_DB_OPTION,    /* Its own, and that of the last option DB behind its two keys. */
    ROUTER_ALL_DATABASES,
};

enum router_command_flags {
    /* Redis's names, as COMMAND INFO shows them. */
    ROUTER_FLAG_WRITE = 1 << 0,
    ROUTER_FLAG_READONLY = 1 << 1,
    ROUTER_FLAG_DENYOOM = 1 << 2,
    ROUTER_FLAG_ADMIN = 1 << 3,
    ROUTER_FLAG_PUBSUB = 1 << 30,
    ROUTER_FLAG_LOADING = 1 << 4,
    ROUTER_FLAG_STALE = 1 << 5,
    ROUTER_FLAG_FAST = 1 << 6,
    ROUTER_FLAG_NO_AUTH = 1 << 7,
    ROUTER_FLAG_NOSCRIPT = 1 << 8,
    ROUTER_FLAG_NO_ASYNC_LOADING = 1 << 9,
    ROUTER_FLAG_NO_MULTI = 1 << 10,
    ROUTER_FLAG_ALLOW_BUSY = 1 << 11,
    ROUTER_FLAG_BLOCKING = 1 << 20,
    ROUTER_FLAG_MOVABLE_KEYS = 1 << 21,
    /* The router's own flags, which clients do not see. */
    ROUTER_FLAG_NOT_QUEUED = 1 << 12,   /* It runs at once after MULTI. */
    ROUTER_FLAG_AFTER_COMMIT = 1 << 13, /* If a script calls it, it runs after the commit. */
    ROUTER_FLAG_BATCHED = 1 << 14,      /* It is LOCAL, but may join its pipeline's batch. */
    ROUTER_FLAG_MAY_WRITE = 1 << 24,    /* It runs commands, which may write. */
    ROUTER_FLAG_DROPS_CODE = 1 << 25,   /* It may delete stored code, so the audit log has it. */
    ROUTER_FLAG_WHILE_PAUSED = 1 << 15, /* CLIENT PAUSE does not hold it back. */
    ROUTER_FLAG_SETS_REPLIES = 1 << 16, /* It changes whether commands have replies. So its
                                           function calls router_local_begin_reply itself. */
    ROUTER_FLAG_ALL_ROUTERS = 1 << 28,  /* On the ordinary port, every router runs it. */
    ROUTER_FLAG_LOGS_IN = 1 << 17,
    ROUTER_FLAG_MAY_LOG_IN = 1 << 18, /* It has the option AUTH. */
    ROUTER_FLAG_CONFIGURES =
        1 << 19, /* Its words are parameters and values, such as requirepass. */
};

/* Which words are keys. */
struct router_key_words {
    size_t first, count, step;
    size_t gap; /* Further words between the first key and the second. */
};

static inline size_t router_key_word(struct router_key_words keys, size_t index)
{
    return keys.first + index * keys.step + (index > 0 ? keys.gap : 0);
}

typedef struct router_key_words router_keys_function(const struct base_bytes *args,
                                                     size_t arg_count);

struct router_command {
    const char *name; /* In lower case; of a subcommand with its container's: "client|id". */

    /* One of these is set; none for a container. INFO has two: it may have to count keys first. */
    router_plan_function *plan;
    router_atomic_function *atomic;
    enum router_script_source script;
    router_atomic_function *code;
    router_begin_function *begin;
    const struct router_computation *computation;
    const struct router_walk_type *walk;
    router_local_function *local;
    const char *refusal;
    router_local_function *on_cluster_port; /* It replies there in place of `refusal`. */
    enum collection_command_id collection;  /* A CALL has a plan too. */
    /* For a row with `plan` for strings and `atomic` for collections: whether the words need `atomic`. */
    bool (*needs_atomic)(const struct base_bytes *args);

    /* Only for OPERATION. */
    struct wire_op op; /* The type, and the fields that no word changes. */
    /* The indexes of the words that give op.a, op.b and op.value. 0: none. The words for a and b must
     * be signed integers. */
    uint8_t a_word, b_word, value_word;
    bool lists_values, adds_up; /* The reply for several keys, as in struct router_plan. */
    router_key_reply *reply;

    bool
        takes_any_type; /* Its operation is for strings, but its reply function takes WRONG_TYPE too. */
    int16_t arity;      /* Words, the name included; negative: at least so many. */
    uint32_t flags;
    int8_t first_key, last_key,
        key_step;                  /* As in COMMAND INFO; 0: no keys; last below 0: from the end. */
    router_keys_function *keys_of; /* Not NULL: the words say where the keys are. */
    /* How it uses its keys, in the terms of COMMAND GETKEYSANDFLAGS. NULL: as its flags say.
     * A user needs to read a key for `access`, and to write it for `insert`, `update` and `delete`. */
    const char *key_access;
    const char *second_key_access; /* For all further keys. NULL: the same. */
    /* The same for commands where that depends on the words. */
    const char *(*key_access_of)(const struct base_bytes *args, size_t arg_count, size_t key);
    enum router_channels channels;
    enum router_databases databases;
    /* Replaces passwords among the words, so that SLOWLOG does not show them. */
    void (*hide_passwords)(struct base_bytes *args, size_t arg_count);

    /* For COMMAND DOCS and docs/reference/commands.md. */
    const char *group;
    const char *since; /* The first version of Redis with this command. */
    const char *complexity;
    const char *usage;   /* The words behind the name. NULL: there are none. */
    const char *summary; /* One sentence. */
    const char
        *differs; /* The differences from Redis, for docs/reference/commands.md. NULL: none. */
};

/* router/dispatch/commands.h has the one table. */
struct router_command_table {
    /* In the order of their names, so subcommands follow their container. A row with an empty name
     * follows the last one. */
    const struct router_command *rows;
    size_t count;
};

static inline size_t router_command_place(const struct router_command_table *table,
                                          const struct router_command *command)
{
    return (size_t)(command - table->rows);
}

/* ---- table.c ---- */

/* Finds a command by its name, in any case. NULL: there is none. Does not find subcommands
 * ("client|id"). */
const struct router_command *router_command_find(const struct router_command_table *table,
                                                 struct base_bytes name);
/* The same with subcommands, by their full name. Reads the whole table. */
const struct router_command *router_command_find_full(const struct router_command_table *table,
                                                      struct base_bytes name);
/* Finds the command or subcommand that the words name. Does not check their number. NULL: there is
 * none, and Redis's error was appended to `error`, without its line end ("ERR unknown ..."). */
const struct router_command *router_command_find_words(const struct router_command_table *table,
                                                       const struct base_bytes *args,
                                                       size_t arg_count,
                                                       struct base_builder *error);

/* How many subcommands a container has; their rows follow it. */
size_t router_command_sub_count(const struct router_command *command);
bool router_command_is_container(const struct router_command *command);
/* Whether `arg_count` words (the name included) fit the arity. */
bool router_command_arity_fits(const struct router_command *command, size_t arg_count);
/* How many keys a command of that many words has. */
size_t router_command_key_count(const struct router_command *command, size_t arg_count);
/* For a script: the keys that it declares. */
struct router_key_words router_command_keys(const struct router_command *command,
                                            const struct base_bytes *args, size_t arg_count);
/* How the command uses the key with this index, in the terms of Redis's key specifications, separated by
 * blanks. */
const char *router_command_key_access(const struct router_command *command,
                                      const struct base_bytes *args, size_t arg_count, size_t key);
/* Whether the result of one of the command's operations makes its reply an error. */
static inline bool router_key_fails(const struct router_command *command,
                                    const struct wire_result *result)
{
    return result->kind == WIRE_RESULT_ERROR &&
           (result->error != WIRE_ERROR_WRONG_TYPE || !command->takes_any_type);
}

/* Whether the router replies without a node. */
static inline bool router_command_is_local(const struct router_command *command)
{
    return command->local != NULL || command->refusal != NULL;
}
/* Cuts a word as Redis shows it in errors: after `max` bytes, and before a zero byte. */
struct base_bytes router_command_shown(struct base_bytes word, size_t max);

/* ---- key_words.c ---- */

/* The second word is the number of the keys that follow; or the third is. */
router_keys_function router_keys_counted, router_keys_counted_later;
router_keys_function
    router_keys_counted_pairs;           /* The same as the first, with a value behind each key. */
router_keys_function router_keys_stored; /* A key, a number, and so many keys. */
router_keys_function router_keys_of_sort, router_keys_of_streams;
router_keys_function router_keys_of_georadius, router_keys_of_georadiusbymember;
/* For XREAD and XREADGROUP: returns the position of the word behind an option. 0: the command lacks that option. */
size_t router_stream_option(const struct base_bytes *args, size_t arg_count, const char *option);
/* Whether the command may read keys that its words do not name, as SORT does by its patterns. */
bool router_command_has_key_patterns(const struct router_command *command,
                                     const struct base_bytes *args, size_t arg_count);

#endif /* TORC_ROUTER_COMMAND_COMMAND_H */

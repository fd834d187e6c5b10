/*
 * lib/collection/commands/command -- runs a command of Redis on collections. commands.def lists them.
 *
 * A command is one function, wherever it runs: on a shard that applies an entry or answers a read, on a
 * shard that finds out which pages a router will need, and on a router inside a transaction.
 */
#ifndef TORC_LIB_COLLECTION_COMMANDS_COMMAND_H
#define TORC_LIB_COLLECTION_COMMANDS_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/prng.h"
#include "lib/collection/collection.h"

enum collection_command_id {
    COLLECTION_NO_COMMAND = 0,
#define CALL(name, number, function, arity, effect, traits) COLLECTION_##name = (number),
#include "lib/collection/commands/commands.def"
#undef CALL
};

enum collection_effect { COLLECTION_READS, COLLECTION_WRITES, COLLECTION_ADDS };

enum collection_traits {
    /* Its only key is its second word. So the key's shard can run it on trial. */
    COLLECTION_ONE_KEY = 1,
    /* Its words bound the pages that it needs. So the key's shard may run it for a client. */
    COLLECTION_BOUNDED = 2 | COLLECTION_ONE_KEY,
    COLLECTION_COUNTED = 4,       /* A third word says how many elements it takes. */
    COLLECTION_ELEMENTS = 8,      /* A shard may run it, and its reply may have elements. */
    COLLECTION_BLOCKS = 16,       /* It may wait for its keys. */
    COLLECTION_ANNOUNCES = 32,    /* It adds elements that tell a worker to read other keys. */
    COLLECTION_HAS_STAND_IN = 64, /* Shards refuse it, and get another command instead (call.h). */
    COLLECTION_LEVEL_18 =
        128, /* Shards know it from that feature level on. Below it, routers run it. */
    COLLECTION_SETS_EXPIRY = 256, /* It may give a field an expiry, so it needs the time. */
    /* Only its run shows how many elements it passes. Its shard runs it within a budget, and beyond that a router does.
     * Its work must be in proportion to the items and pages that it gets. */
    COLLECTION_RANGE = 512 | COLLECTION_ONE_KEY,
};

/* The effects of a command with the word FIELDS, in the order of its notifications. */
enum collection_field_events {
    COLLECTION_FIELD_SET = 1,
    COLLECTION_FIELD_PERSISTED = 2,
    COLLECTION_FIELD_TIMED = 4,
    COLLECTION_FIELD_DELETED = 8,
};

/* The version of Redis whose fields XINFO has. */
enum collection_xinfo_version { COLLECTION_XINFO_7_0, COLLECTION_XINFO_7_2, COLLECTION_XINFO_8_8 };

struct collection_run;

struct collection_command {
    void (*function)(struct collection_run *run);
    int arity; /* As in Redis: the number of words, or minus their least number. */
    enum collection_effect effect;
    unsigned traits;
};

/* NULL: no command has this number. */
const struct collection_command *collection_command(uint64_t id);

static inline bool collection_command_is(const struct collection_command *command, unsigned traits)
{
    return (command->traits & traits) == traits;
}

bool collection_command_takes(const struct collection_command *command, size_t arg_count);

/* For a BOUNDED command: about how many elements it touches at most. A RANGE counts as one. */
uint64_t collection_command_weight(const struct collection_command *command,
                                   const struct base_bytes *args, size_t arg_count);

/* For XADD and XTRIM, whose newer options their numbers do not take on a shard: returns the command that a shard
 * runs for these words. NO_COMMAND: only a router can run them. */
enum collection_command_id collection_stream_call(enum collection_command_id id,
                                                  const struct base_bytes *args, size_t arg_count);

/* Whether a command may wait, and what it keeps between its tries. */
struct collection_wait {
    bool has_waited;
    struct base_builder ids; /* The stream ids that `$` stood for at the first try. */

    /* Set by the command. Its reply is then the one for a timeout. */
    bool blocks;
    /* A hash of what it waits for. If it finds nothing in a key, neither does any command with this demand. */
    uint64_t demand;
    bool is_shared; /* It takes nothing, so one element may serve all commands with its demand. */
    uint64_t timeout_ms; /* 0: for ever. */
    uint64_t retry_ms; /* After so long it must try again although no key has changed. 0: never. */
};

struct collection_run {
    const struct base_allocator *allocator;
    /* All words. A ONE_KEY command looks at neither of the first two, except for the text of an error
     * that no BOUNDED command or RANGE has. */
    const struct base_bytes *args;
    size_t arg_count;
    /* Returns the value of a key, the same one for the same name. It lives until the run has ended. */
    struct collection *(*open)(void *context, struct base_bytes name);
    void *context;
    uint64_t seed;
    struct collection_wait *wait; /* NULL: the command is in a transaction or a script. */
    bool is_trial;                /* Only the pages that it asks for count. */
    bool is_call;                 /* A shard runs or tries it (call.h). */
    bool is_in_script;
    enum collection_xinfo_version xinfo_version;
    bool follows_redis_8;       /* In the details of streams. Else as 7.0. */
    bool hides_keys;            /* The client may not read all keys, so SORT takes no patterns. */
    struct base_builder *reply; /* Empty at first. See reply.h. */
    size_t reply_size_max;
    struct collection_pace *pace; /* That of its keys. May be NULL. */

    /* Set by collection_command_run. In both cases the caller must drop all changes. */
    bool has_failed;   /* The reply is an error. */
    bool is_too_large; /* The reply is incomplete. */
    bool is_quiet; /* It may have written its key, but has not done what its notification says. */
    struct base_prng prng;
    bool has_trimmed,
        has_made_consumer; /* XADD has removed entries; a group has got a new consumer. */
    uint8_t field_events;
};

/* The number of words must fit. If a collection is in trouble afterwards, the reply means nothing. */
void collection_command_run(const struct collection_command *command, struct collection_run *run);

#endif /* TORC_LIB_COLLECTION_COMMANDS_COMMAND_H */

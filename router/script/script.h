/*
 * router/script/script -- compiles and runs Lua scripts, with the sandbox, libraries, conversions
 * and errors of Redis.
 *
 * This folder knows no command, key or data type. A run stops when its script calls a command, and
 * goes on when the caller has the reply, in Redis's protocol. It also stops after each slice of
 * work, so the caller can serve other clients. Any number of runs may be stopped at once.
 *
 * Deterministic: the same script, arguments and replies give the same commands and result
 * (README.md has the exceptions). Single-threaded.
 * Arguments are borrowed for the call, unless a comment says otherwise.
 */
#ifndef TORC_ROUTER_SCRIPT_SCRIPT_H
#define TORC_ROUTER_SCRIPT_SCRIPT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/builder.h"

struct router_scripts;    /* Opaque: the interpreter, and the cache of compiled scripts. */
struct router_script;     /* Opaque: one compiled script. */
struct router_script_run; /* Opaque. */

enum { ROUTER_SCRIPT_SHA_SIZE = 40 };

struct router_scripts_config {
    size_t memory_max; /* Bytes that all runs may use together. */
    /* Bytes of cached scripts past which the least recently used ones are dropped. */
    size_t cache_size_max;
    /* For redis.acl_check_cmd: whether these words name a command. NULL: all words do. */
    bool (*is_command)(const struct base_bytes *args, size_t arg_count);
    /* A monotonic clock, which only ends slices. NULL: slices end by counted work alone. That is
     * repeatable, but a script of very slow instructions can make a slice last for seconds. */
    uint64_t (*now_us)(void);
};

/* Borrows `allocator` for its life. The interpreter starts with the first script. */
struct router_scripts *router_scripts_new(const struct base_allocator *allocator,
                                          const struct router_scripts_config *config);
/* All runs must be freed, and all scripts released. NULL is a no-op. */
void router_scripts_free(struct router_scripts *scripts);

/* Sets redis.REDIS_VERSION for the runs that begin from now on. It is three numbers of up to three digits, and
 * 7.0.15 at first. */
void router_scripts_set_version(struct router_scripts *scripts, const char *version);

/* ---- The cache ---- */

/* Compiles and caches a script, unless it is cached. The caller releases it. NULL: it does not
 * compile, and Redis's error was appended to `error`, without line end ("ERR ..."). */
struct router_script *router_scripts_load(struct router_scripts *scripts, struct base_bytes text,
                                          struct base_builder *error);
/* Writes the SHA-1 of a script in lower case, and a zero. */
void router_script_sha_write(struct base_bytes text, char at[ROUTER_SCRIPT_SHA_SIZE + 1]);
/* Finds a script by its SHA-1, in any case. The caller releases it. NULL: it is not cached. */
struct router_script *router_scripts_find(struct router_scripts *scripts, struct base_bytes sha);
/* Empties the cache. Scripts that are not released yet can still run. */
void router_scripts_flush(struct router_scripts *scripts);
size_t router_scripts_count(const struct router_scripts *scripts);
size_t router_scripts_memory(const struct router_scripts *scripts); /* Bytes, for INFO. */

/* Adds a reference, which the caller releases. */
struct router_script *router_script_hold(struct router_script *script);
void router_script_release(struct router_script *script); /* NULL is a no-op. */
/* In lower case. Valid as long as the script. */
struct base_bytes router_script_sha(const struct router_script *script);
/* Returns the text of a plain script. It is valid as long as the script. */
struct base_bytes router_script_text(const struct router_script *script);

/* The access that a first line such as "#!lua flags=no-writes" declares. */
enum router_script_access {
    ROUTER_SCRIPT_UNDECLARED, /* There is no such line. */
    ROUTER_SCRIPT_WRITES,
    ROUTER_SCRIPT_NO_WRITES,
};
enum router_script_access router_script_access(const struct router_script *script);

/* For the caller: what it knows of a cached script's copy in the cluster. All zero at first. */
struct router_script_note {
    uint64_t generation;
    uint64_t store_at_us, renew_at_us;
    bool is_being_stored;
    bool is_in_doubt; /* A failed WATCH may have undone its SCRIPT LOAD, so only its row counts. */
};
struct router_script_note *router_script_note(struct router_script *script);

/* ---- Libraries of functions ---- */

enum { ROUTER_FUNCTION_NO_WRITES = 1, ROUTER_FUNCTION_FLAG_COUNT = 5 };

struct router_function {
    struct router_script *library;
    struct base_builder name, description;
    bool has_description;
    unsigned flags;
};

struct router_library {
    struct base_builder name, text;
    /* Not empty: Redis's error, without line end. The library then has no functions, and may lack a name. */
    struct base_builder failure;
    bool may_load_later; /* It has failed for lack of memory or of processor time. */
    struct router_function *functions;
    size_t function_count, function_capacity;
    uint64_t work; /* The top level has run about so many instructions. */
};

/* Compiles a library and runs its top level, unless the same text is loaded. That takes up to tens of
 * milliseconds. The caller releases the result, also if it has a failure. It is not in the cache. */
struct router_script *router_scripts_load_library(struct router_scripts *scripts,
                                                  struct base_bytes text);
/* NULL: it is a plain script. */
const struct router_library *router_script_library(const struct router_script *script);

/* The case of a function's name does not matter to these two. */
bool router_function_is_called(const struct router_function *function, struct base_bytes name);
uint64_t router_function_name_hash(struct base_bytes name);
/* The name of the flag 1 << index. */
const char *router_function_flag_name(unsigned index);

/* ---- Runs ---- */

struct router_script_input {
    const struct router_function *function; /* For a library: the one of its functions that runs. */
    const struct base_bytes *words;         /* KEYS, then ARGV. Borrowed for the life of the run. */
    size_t key_count, word_count;
    unsigned protocol; /* Protocol of the script's own reply: 2 or 3. */
    bool
        passes_short_numbers; /* To commands, as Redis does from 7.2 on: 0.1. Else with 17 digits. */
    uint32_t seed;            /* The run begins as after math.randomseed(seed). */
    /* For redis.acl_check_cmd: whether the script's user may run a command. NULL: it may run all. */
    bool (*allows)(const void *context, const struct base_bytes *args, size_t arg_count);
    const void *context;
};

enum router_script_state {
    ROUTER_SCRIPT_CALLS = 1, /* It waits for the reply to a command. */
    ROUTER_SCRIPT_YIELDS,    /* It has used up a slice: some 100 microseconds of work. */
    ROUTER_SCRIPT_ENDED,     /* It has returned, or raised an error. Its commands count. */
    ROUTER_SCRIPT_FAILED,    /* It has broken a limit. Its commands must take no effect. */
};

/* The arguments and the reply are valid until the next call for this run. */
struct router_script_step {
    enum router_script_state state;
    const struct base_bytes *args; /* CALLS: the command, at least one word. */
    size_t arg_count;
    bool
        has_number; /* CALLS: a word was a number, whose text may depend on passes_short_numbers. */
    unsigned protocol;       /* CALLS: the protocol that the reply must have (redis.setresp). */
    struct base_bytes reply; /* ENDED, FAILED: one complete reply for the client. */
};

/* Borrows the script for the life of the run. Runs nothing yet. */
struct router_script_run *router_script_run_new(struct router_script *script,
                                                const struct router_script_input *input);
/* Runs to the next stop. `reply`: after CALLS one complete reply, which may be an error; else empty. */
struct router_script_step router_script_run_step(struct router_script_run *run,
                                                 struct base_bytes reply);
/* Frees a run in any state. No further code of the script runs. NULL is a no-op. */
void router_script_run_free(struct router_script_run *run);

#endif /* TORC_ROUTER_SCRIPT_SCRIPT_H */

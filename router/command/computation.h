/*
 * router/command/computation -- the interface of commands for which the router reads
 * values, and computes a reply or a new value.
 *
 * transaction/run/execute.c gives them the values, and writes the result. The commands, in computed/, only compute.
 */
#ifndef TORC_ROUTER_COMMAND_COMPUTATION_H
#define TORC_ROUTER_COMMAND_COMPUTATION_H

#include <stddef.h>

#include "lib/base/bytes.h"
#include "lib/base/builder.h"
#include "lib/wire/ranges.h"
#include "router/command/command.h"

/* The data of one computation. The buffers are empty when it begins, but see `take`. */
struct router_computing {
    const struct router_command *command;
    const struct base_bytes *args;
    size_t arg_count;
    unsigned protocol;
    size_t value_size_max;
    const struct wire_result *source; /* During `take`: what the GET of the source has found. */
    bool any_dense;                   /* For HyperLogLogs: a source had the dense form. */
    size_t longest;                   /* For BITOP: the size of the longest source so far. */
    size_t work;                /* Bytes that the effort adds to the size of the transaction. */
    bool any_taken;             /* A source was taken before. */
    struct base_builder value;  /* The value to write, if the command writes. */
    struct base_builder second; /* Only the command uses it. */
    struct base_builder reply;  /* The reply. The client gets it after the write. */
};

enum router_computed {
    ROUTER_COMPUTED_REPLY, /* There is nothing to write. */
    ROUTER_COMPUTED_WRITE,
    ROUTER_COMPUTED_TOO_LARGE, /* The new value would pass value_size_max. */
};

/* A string that is not in one buffer. */
struct router_string {
    void *context;
    uint64_t size; /* Before the command. */
    /* Bytes behind the end are zeros. */
    void (*read)(void *context, uint64_t offset, size_t count, uint8_t *at);
    /* If the offset lies behind the end, zeros fill the gap. */
    void (*write)(void *context, uint64_t offset, struct base_bytes bytes);
};

struct router_computation {
    /* Checks the words, and plans to GET each key. */
    router_plan_function *plan;
    const char *type_error; /* For a source that is a collection. NULL: the usual WRONGTYPE. */
    bool only_writes_first; /* The first key is not among the sources. */
    bool takes_collections; /* `take` gets them too, and finds their error in computing->source. */
    bool keeps_expiry;
    /* Takes the value of a source, which is empty for an absent key. Called in the order of the
     * sources. The written key loses its expiry unless `keeps_expiry`, and an empty value deletes it.
     *
     * NULL: the command has one key, which keeps its expiry. `compute` finds the key's own value in
     * `value`, and may change or lengthen it only if it returns WRITE. */
    void (*take)(struct router_computing *computing, size_t source, struct base_bytes value);
    /* Called when all sources were taken. Makes the reply, and the value to write. */
    enum router_computed (*compute)(struct router_computing *computing);

    /* Not NULL: the command needs only ranges of its one key. This walks over them, from *cursor = 0 on. */
    bool (*next_range)(const struct base_bytes *args, size_t arg_count, size_t *cursor,
                       struct wire_positions *ret_positions);
    /* Takes the place of `compute` for a large string, and reads only those ranges. False: the string would pass
     * `size_max`, and nothing was done. */
    bool (*compute_ranges)(const struct base_bytes *args, size_t arg_count, unsigned protocol,
                           uint64_t size_max, const struct router_string *string,
                           struct base_builder *reply);
};

#endif /* TORC_ROUTER_COMMAND_COMPUTATION_H */

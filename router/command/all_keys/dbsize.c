/*
 * router/command/all_keys/dbsize -- DBSIZE counts all keys, FLUSHALL and FLUSHDB delete them. Shards keep counts,
 * and a flush is one request (flush.h).
 */
#include "lib/base/word.h"
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"

enum { LISTED_AT_ONCE = 1000 }; /* A flush in a transaction lists the keys, and deletes each. */

static bool count_begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                        struct router_walk *walk)
{
    (void)router;
    (void)args;
    (void)arg_count;
    walk->op = walk->has_share ? WIRE_OP_SCAN : WIRE_OP_COUNT; /* Nodes know no slots. */
    walk->count = ROUTER_WALK_COUNT_MAX;
    return true;
}

static bool count_step_end(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    if (!walk->has_share)
        return router_walk_to_end(router, call);
    struct base_bytes rows = base_builder_bytes(&walk->rows), key;
    uint64_t token;
    for (size_t at = 0; router_walk_row(rows, &at, &token, &key);)
        walk->found_count += router_walk_is_wanted(walk, token, key);
    walk->key_count = walk->found_count;
    if (!walk->bounded || router_walk_is_abandoned(call))
        return true;
    router_walk_step(router, call, walk->bound);
    return false;
}

static void count_reply(struct router *router, struct router_call *call, struct base_builder *out)
{
    const struct router_walk *walk = call->work;
    (void)router;
    router_reply_integer(out, (int64_t)walk->key_count);
}

const struct router_walk_type router_dbsize = {
    .begin = count_begin, .step_end = count_step_end, .reply = count_reply};

static bool flush_begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                        struct router_walk *walk)
{
    walk->op = WIRE_OP_CLEAR;
    walk->count = LISTED_AT_ONCE;
    if (arg_count == 1 ||
        (arg_count == 2 && (base_word_is(args[1], "ASYNC") || base_word_is(args[1], "SYNC"))))
        return true;
    base_builder_text(&router->scratch, "ERR syntax error");
    return false;
}

void router_flush_reply(struct router *router, struct router_call *call, struct base_builder *out)
{
    (void)router;
    (void)call;
    router_reply_simple(out, "OK");
}

const struct router_walk_type router_flushdb = {.begin = flush_begin, .reply = router_flush_reply};

static bool flush_all_begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                            struct router_walk *walk)
{
    walk->sweep.all_databases = true;
    return flush_begin(router, args, arg_count, walk);
}

const struct router_walk_type router_flushall = {.begin = flush_all_begin,
                                                 .reply = router_flush_reply};

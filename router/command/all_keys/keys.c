/*
 * router/command/all_keys/keys -- KEYS: one pass over the ring, in one reply. The pass covers each token once.
 * So no key comes twice, and every key that exists all the time is listed.
 */
#include "lib/wire/replies.h"
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"

enum { ARRAY_HEAD_SIZE_MAX = 24 }; /* "*", the count and the line end. */

static bool begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                  struct router_walk *walk)
{
    (void)router;
    (void)arg_count;
    walk->op = WIRE_OP_SCAN;
    walk->count = ROUTER_WALK_COUNT_MAX;
    router_walk_match(walk, args[1]);
    return true;
}

static void take_rows(const struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    struct base_bytes rows = base_builder_bytes(&walk->rows), key;
    size_t unread = router_unread_size(call->connection);
    uint64_t token;
    for (size_t at = 0; !walk->too_large && router_walk_row(rows, &at, &token, &key);) {
        if (!router_walk_matches(walk, key))
            continue;
        router_reply_bulk(&walk->found, key);
        walk->found_count++;
        walk->too_large =
            walk->found.size + unread + ARRAY_HEAD_SIZE_MAX > router->config.client_output_max;
    }
}

static bool step_end(struct router *router, struct router_call *call)
{
    const struct router_walk *walk = call->work;
    take_rows(router, call);
    if (walk->too_large || !walk->bounded || router_walk_is_abandoned(call))
        return true;
    router_walk_go_on(router, call);
    return false;
}

static void reply(struct router *router, struct router_call *call, struct base_builder *out)
{
    const struct router_walk *walk = call->work;
    if (walk->too_large) {
        if (walk->host == NULL) { /* A transaction counts its errors itself, when it has ended. */
            call->has_failed = true;
            router_error_count(router, base_bytes_text("ERR"));
        }
        router_reply_error(out, WIRE_REPLY(LONG_KEY_LIST));
        return;
    }
    router_reply_array(out, walk->found_count);
    base_builder_append(out, base_builder_bytes(&walk->found));
}

const struct router_walk_type router_keys = {.begin = begin, .step_end = step_end, .reply = reply};

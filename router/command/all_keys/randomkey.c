/*
 * router/command/all_keys/randomkey -- RANDOMKEY: draws a random token, and then one of the next
 * keys behind it. At the end of the ring the search goes on at its beginning, up to the token.
 */
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"

#include "lib/base/assert.h"
#include "lib/base/prng.h"

enum { CANDIDATES = 16 }; /* Keys from which one is drawn. */

static bool begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                  struct router_walk *walk)
{
    (void)args;
    (void)arg_count;
    walk->op = WIRE_OP_SCAN;
    walk->count = CANDIDATES;
    walk->origin = base_prng_next(&router->command_state->prng);
    return true;
}

/* Adds the keys of this step to the candidates. */
static void take_rows(struct router_walk *walk)
{
    struct base_bytes rows = base_builder_bytes(&walk->rows), key;
    uint64_t token;
    for (size_t at = 0, start = 0; router_walk_row(rows, &at, &token, &key); start = at) {
        if (!router_walk_is_wanted(walk, token, key) || (walk->wrapped && token >= walk->origin))
            continue;
        base_builder_append(&walk->found, base_bytes_of(rows.data + start, at - start));
        walk->found_count++;
    }
}

static bool step_end(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    take_rows(walk);
    bool round = walk->wrapped && (!walk->bounded || walk->bound >= walk->origin);
    if (round || walk->found_count >= CANDIDATES || router_walk_is_abandoned(call))
        return true;
    walk->wrapped |= !walk->bounded;
    router_walk_step(router, call, walk->bounded ? walk->bound : 0);
    return false;
}

static void reply(struct router *router, struct router_call *call, struct base_builder *out)
{
    const struct router_walk *walk = call->work;
    struct base_bytes rows = base_builder_bytes(&walk->found), key;
    size_t at = 0;
    if (walk->found_count == 0) {
        router_reply_null(out, call->protocol);
        return;
    }
    uint64_t token,
        chosen = base_prng_range(&router->command_state->prng, 0, walk->found_count - 1);
    do {
        bool more = router_walk_row(rows, &at, &token, &key);
        TORC_ASSERT(more);
    } while (chosen-- > 0);
    router_reply_bulk(out, key);
}

const struct router_walk_type router_randomkey = {
    .begin = begin, .step_end = step_end, .reply = reply};

/*
 * router/command/all_keys/scan -- SCAN: a page of a walk. The cursor in its reply is the position
 * of the next page. A page that is nearly empty takes further steps, within a bound of work.
 */
#include "lib/base/number.h"
#include "lib/base/type.h"
#include "lib/base/word.h"
#include "router/command/all_keys/cursor.h"
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"
#include "ring/ring.h"

enum {
    COUNT_PRESET = 10,
    /* A page begins no further step after this time. Shards that read from their disks take as long for each. */
    PAGE_US_MAX = 100000,
};

static bool fail(struct router *router, const char *text)
{
    base_builder_text(&router->scratch, text);
    return false;
}

/* Nodes pick the keys of a type. */
static void type_read(struct base_bytes word, struct router_walk *walk)
{
    uint8_t type = BASE_TYPE_STRING;
    while (type <= BASE_TYPE_STREAM && !base_word_is(word, base_type_name((enum base_type)type)))
        type++;
    walk->sweep.has_type = true;
    walk->sweep.value_type = type;
}

/* If the share has changed since the scan began, the rest of the scan lists all keys. The client may not ask the
 * router that has some of the slots now. */
static bool cursor_read(struct base_bytes word, struct router_walk *walk)
{
    if (!walk->has_share)
        return router_cursor_read(word, &walk->origin);
    return router_cursor_read_share(word, router_share_hash(&walk->share), &walk->origin,
                                    &walk->has_share);
}

static bool begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                  struct router_walk *walk)
{
    int64_t count = COUNT_PRESET;
    walk->op = WIRE_OP_SCAN;
    walk->one_group = router->command_state->scan_is_dense;
    if (!cursor_read(args[1], walk))
        return fail(router, "ERR invalid cursor");
    for (size_t i = 2; i < arg_count; i += 2) {
        if (base_word_is(args[i], "NOVALUES"))
            return fail(router, "ERR NOVALUES option can only be used in HSCAN");
        if (i + 1 == arg_count)
            return fail(router, "ERR syntax error");
        if (base_word_is(args[i], "COUNT")) {
            if (!base_number_read(args[i + 1], &count))
                return fail(router, "ERR value is not an integer or out of range");
            if (count < 1)
                return fail(router, "ERR syntax error");
        } else if (base_word_is(args[i], "MATCH")) {
            router_walk_match(walk, args[i + 1]);
        } else if (base_word_is(args[i], "TYPE")) {
            type_read(args[i + 1], walk);
        } else {
            return fail(router, "ERR syntax error");
        }
    }
    walk->page = count > ROUTER_WALK_COUNT_MAX ? ROUTER_WALK_COUNT_MAX : (uint64_t)count;
    /* A page should have about COUNT keys after those of other routers are left out. */
    if (walk->has_share && walk->share.block_count > 0 && count < ROUTER_WALK_COUNT_MAX)
        count = count * ROUTER_BLOCK_COUNT / walk->share.block_count;
    walk->count = count > ROUTER_WALK_COUNT_MAX ? ROUTER_WALK_COUNT_MAX : (uint64_t)count;
    return true;
}

static bool is_on_page(const struct router_walk *walk, uint64_t token)
{
    return !walk->bounded || token < router_cursor_floor(walk->bound);
}

/* Keeps the matches beyond the bound too, since a later step may move the bound past them. */
static void take_rows(struct router_walk *walk)
{
    struct base_bytes rows = base_builder_bytes(&walk->rows), key;
    uint64_t token;
    for (size_t at = 0, start = 0; router_walk_row(rows, &at, &token, &key); start = at) {
        if (router_walk_matches(walk, key))
            base_builder_append(&walk->found, base_bytes_of(rows.data + start, at - start));
    }
    walk->found_count = 0;
    for (size_t at = 0; router_walk_row(base_builder_bytes(&walk->found), &at, &token, &key);)
        walk->found_count += is_on_page(walk, token);
}

/* Whether one group owns all tokens of the page, so that the answers of other groups were in vain. */
static bool is_of_one_group(const struct ring *ring, const struct router_walk *walk)
{
    uint32_t vnode = ring_vnode(walk->sweep.first, ring->vnode_bits);
    uint32_t last = ring_vnode(walk->bound, ring->vnode_bits);
    while (vnode < last && ring->groups[vnode] == ring->groups[last])
        vnode++;
    return vnode == last;
}

static bool goes_on(struct router *router, struct router_walk *walk)
{
    struct router_sweep *sweep = &walk->sweep;
    if (router->now_us - walk->began_us < PAGE_US_MAX &&
        router_sweep_go_on(sweep, walk->bound, walk->found_count, walk->page))
        return true;
    /* A cursor stands for 2^32 tokens. If there are more keys with these tokens than were asked for,
     * the reply would have the cursor with which the command began, and the client would never get on. */
    if (router_cursor_floor(walk->bound) > sweep->first)
        return false;
    router_sweep_ask_only_at(sweep, walk->bound);
    return true;
}

static bool step_end(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    take_rows(walk);
    if (walk->bounded && !router_walk_is_abandoned(call) && goes_on(router, walk)) {
        router_walk_go_on(router, call);
        return false;
    }
    router->command_state->scan_is_dense =
        walk->bounded && is_of_one_group(router_courier_map(router->courier)->ring, walk);
    return true;
}

static void reply(struct router *router, struct router_call *call, struct base_builder *out)
{
    const struct router_walk *walk = call->work;
    char text[BASE_NUMBER_SIZE_MAX];
    uint64_t token = walk->bounded ? router_cursor_floor(walk->bound) : 0;
    uint64_t cursor = walk->has_share
                          ? router_cursor_of_share(token, router_share_hash(&walk->share))
                          : router_cursor_of(token);
    (void)router;
    router_reply_array(out, 2);
    router_reply_bulk(out, base_bytes_of(text, base_number_write((int64_t)cursor, text)));
    router_reply_array(out, walk->found_count);
    struct base_bytes rows = base_builder_bytes(&walk->found), key;
    for (size_t at = 0; router_walk_row(rows, &at, &token, &key);) {
        if (is_on_page(walk, token))
            router_reply_bulk(out, key);
    }
}

const struct router_walk_type router_scan = {.begin = begin, .step_end = step_end, .reply = reply};

/*
 * router/command/local/info_count -- INFO has each group count some more keys before it replies
 * (key_count.h), and tell how many keys have expired.
 *
 * Many clients send INFO when they connect, often all at once after an outage, and do not need the
 * number of keys. So a count is reused for a second, except when a client asks for the section
 * keyspace alone. If nodes have not answered a count, INFO replies without a new one for some time.
 */
#include "lib/base/word.h"
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/command/local/key_count.h"
#include "router/command/local/local.h"
#include "router/courier/covered.h"
#include "lib/wire/statistics.h"

enum {
    COUNT_FRESH_US = 1000000,
    COUNT_RETRY_US = 10000000, /* The pause after nodes have not answered a count. */
    DATABASE_SHIFT = 24,       /* The number of a part has the database above the group. */
    EXPIRED_PART = (1 << DATABASE_SHIFT) - 1, /* The parts that ask for expired keys. */
};

/* Whether a count can begin and should succeed. INFO must also reply while nodes are away. */
static bool can_count(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    struct router_group_info group;
    if (map == NULL || router->command_state->counting || router->room_missing ||
        !router_courier_has_room(router->courier, map->group_count, 0 /* bytes */))
        return false;
    for (size_t i = 0; router_courier_group_info(router->courier, i, &group); i++) {
        if (group.leader_node == 0)
            return false;
    }
    return true;
}

static bool is_needed(const struct router *router, const struct base_bytes *args, size_t arg_count)
{
    const struct router_command_state *state = router->command_state;
    bool keyspace_alone = arg_count == 2 && base_word_is(args[1], "keyspace");
    if (!router_info_has_keyspace(router_info_sections(args, arg_count)) || !can_count(router))
        return false;
    if (state->count_failed_us != 0 && router->now_us - state->count_failed_us < COUNT_RETRY_US)
        return false;
    return keyspace_alone || state->counted_us == 0 ||
           router->now_us - state->counted_us >= COUNT_FRESH_US;
}

static bool begin(struct router *router, const struct base_bytes *args, size_t arg_count,
                  struct router_walk *walk)
{
    (void)router;
    walk->count = ROUTER_WALK_COUNT_MAX;
    walk->info_sections = router_info_sections(args, arg_count);
    return true;
}

/* The count of database 0 also tells which other databases have keys. */
static void ask_next(struct router *router, struct router_call *call, uint8_t database,
                     uint32_t group)
{
    const struct router_walk *walk = call->work;
    struct wire_op op;
    const struct router_map *map = router_courier_map(router->courier);
    if (!router_key_count_ask(router->command_state->key_counts[database], map, group, walk->count,
                              &op))
        return;
    op.value = base_bytes_of(&database, database != 0);
    if (database == 0)
        op.flags |= WIRE_OP_LIST_DATABASES;
    router_walk_ask(router, call, (uint32_t)database << DATABASE_SHIFT | group, &op);
}

static void ask_groups(struct router *router, struct router_call *call, uint8_t database)
{
    const struct router_map *map = router_courier_map(router->courier);
    struct router_key_count **count = &router->command_state->key_counts[database];
    if (*count == NULL)
        *count = router_key_count_new(router->allocator);
    for (size_t i = 0; i < map->group_count; i++)
        ask_next(router, call, database, map->groups[i].id);
}

static void ask_expired(struct router *router, struct router_call *call)
{
    const struct router_map *map = router_courier_map(router->courier);
    for (size_t i = 0; i < map->group_count; i++) {
        struct wire_op op = {
            .type = WIRE_OP_COUNT, .flags = WIRE_OP_TELL_EXPIRED, .b = WIRE_TELL_FIELDS};
        if (router_group_last_token(map->ring, map->groups[i].id, &op.a))
            router_walk_ask(router, call, EXPIRED_PART, &op);
    }
}

/* The result names its group, since the vnode may have moved to another one meanwhile. */
static void take_expired(struct router *router, const struct wire_result *result)
{
    if (result->kind != WIRE_RESULT_KEYS || result->bytes.size < WIRE_TOLD_LONG_SIZE)
        return;
    const uint8_t *told = result->bytes.data;
    struct router_expired rise = router_activity_take_expired(
        &router->command_state->activity, router->courier, base_get_le32(told + WIRE_TOLD_GROUP_AT),
        (struct router_expired){base_get_le64(told + WIRE_TOLD_EXPIRED_AT),
                                base_get_le64(told + WIRE_TOLD_SIZE)});
    router->stats.expired += rise.keys;
    router->stats.expired_fields += rise.fields;
}

static void ask(struct router *router, struct router_call *call)
{
    struct router_command_state *state = router->command_state;
    state->counting = true;
    state->counted_us = router->now_us;
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++) {
        if (i == 0 || state->key_counts[i] != NULL)
            ask_groups(router, call, (uint8_t)i);
    }
    ask_expired(router, call);
}

static void take(struct router *router, struct router_call *call, uint32_t part,
                 const struct wire_result *result)
{
    struct router_key_count **counts = router->command_state->key_counts;
    uint8_t database = (uint8_t)(part >> DATABASE_SHIFT);
    uint32_t group = part & ((1 << DATABASE_SHIFT) - 1);
    struct wire_result rest = *result;
    if (part == EXPIRED_PART) {
        take_expired(router, result);
        return;
    }
    if (database == 0 && rest.bytes.size >= WIRE_DATABASE_SET_SIZE) {
        for (size_t i = 1; i < BASE_DATABASES_MAX; i++) {
            if (counts[i] == NULL && (rest.bytes.data[i / 8] >> i % 8 & 1) != 0)
                ask_groups(router, call, (uint8_t)i);
        }
        rest.bytes = base_bytes_of(rest.bytes.data + WIRE_DATABASE_SET_SIZE,
                                   rest.bytes.size - WIRE_DATABASE_SET_SIZE);
    }
    if (router_key_count_take(counts[database], router_courier_map(router->courier), group, &rest))
        ask_next(router, call, database, group);
}

static void reply(struct router *router, struct router_call *call, struct base_builder *out)
{
    const struct router_walk *walk = call->work;
    bool answered = call->tally.answered == call->part_count;
    router->command_state->counting = false;
    router->command_state->count_failed_us = answered ? 0 : router->now_us;
    router_info_reply(router, call->connection, walk->info_sections, call->protocol, out);
}

const struct router_walk_type router_info_count = {
    .begin = begin,
    .reply = reply,
    .is_needed = is_needed,
    .always_replies = true,
    .ask = ask,
    .take = take,
};

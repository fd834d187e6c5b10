#include "router/command/all_keys/flush.h"

#include "lib/base/key.h"
#include "router/courier/covered.h"

/* Appends an operation for the first of these vnodes, which lists the others. */
static void op_append(struct base_builder *ops, const struct ring *ring,
                      const struct router_walk *walk, struct base_bytes vnodes)
{
    uint8_t key[BASE_KEY_TABLE_SIZE];
    uint64_t token = router_vnode_token(ring, base_get_le16(vnodes.data));
    router_ops_append(ops,
                      &(struct wire_op){.type = WIRE_OP_FLUSH,
                                        .a = walk->sweep.all_databases ? BASE_ALL_DATABASES
                                                                       : walk->sweep.database,
                                        .key = base_key_table_write(key, token),
                                        .value = base_bytes_of(vnodes.data + sizeof(uint16_t),
                                                               vnodes.size - sizeof(uint16_t))});
}

/* Appends one operation for each group that owns vnodes by the map. Returns their number. */
static uint16_t groups_append(struct base_builder *ops, const struct router_map *map,
                              const struct router_walk *walk)
{
    struct base_builder vnodes = base_builder_empty(ops->allocator);
    uint16_t count = 0;
    for (size_t i = 0; i < map->group_count; i++) {
        vnodes.size = 0;
        for (uint32_t vnode = 0; vnode < map->ring->vnode_count; vnode++) {
            if (map->ring->groups[vnode] == map->groups[i].id)
                base_put_le16(base_builder_grow(&vnodes, sizeof(uint16_t)), (uint16_t)vnode);
        }
        if (vnodes.size > 0)
            op_append(ops, map->ring, walk, base_builder_bytes(&vnodes));
        count = (uint16_t)(count + (vnodes.size > 0));
    }
    base_builder_fini(&vnodes);
    return count;
}

/* Appends one operation for each vnode. Returns their number. */
static uint16_t vnodes_append(struct base_builder *ops, const struct ring *ring,
                              const struct router_walk *walk)
{
    for (uint32_t vnode = 0; vnode < ring->vnode_count; vnode++) {
        uint8_t number[sizeof(uint16_t)];
        base_put_le16(number, (uint16_t)vnode);
        op_append(ops, ring, walk, base_bytes_of(number, sizeof(number)));
    }
    return (uint16_t)ring->vnode_count;
}

/* An operation for each group is cheap, but fails if the map is outdated. With one for each vnode, the nodes find
 * the owners themselves. */
static void request_send(struct router *router, struct router_call *call, bool trusts_map)
{
    const struct router_map *map = router_courier_map(router->courier);
    struct router_walk *walk = call->work;
    struct base_builder ops = base_builder_empty(router->allocator);
    uint16_t count = trusts_map || map->ring->vnode_count > WIRE_OPS_MAX
                         ? groups_append(&ops, map, walk)
                         : vnodes_append(&ops, map->ring, walk);
    walk->is_flush_sent = true;
    call->pending = 1;
    call->part_count = 1;
    router_courier_add_request(router->courier,
                               &(struct router_courier_request){.ops = base_builder_bytes(&ops),
                                                                .op_count = count,
                                                                .deadline_us = walk->flush_until_us,
                                                                .call = call,
                                                                .part = 1});
    base_builder_fini(&ops);
}

/* Asks each group that owns vnodes for a count of next to nothing. Once the flush is sent, the router cannot tell
 * whether it has happened before the coordinator answers. And while a shard is down, each try would hold up the others. */
static void groups_probe(struct router *router, struct router_call *call)
{
    const struct router_map *map = router_courier_map(router->courier);
    for (size_t i = 0; i < map->group_count; i++) {
        struct wire_op op = {.type = WIRE_OP_COUNT, .b = 1};
        if (!router_group_last_token(map->ring, map->groups[i].id, &op.a))
            continue;
        call->pending++;
        router_courier_add_walk(router->courier, &op, call, map->groups[i].id);
    }
}

void router_flush_send(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    walk->flush_until_us = router_deadline_us(router);
    groups_probe(router, call);
}

bool router_flush_goes_on(struct router *router, struct router_call *call,
                          const struct router_outcome *outcome)
{
    const struct router_walk *walk = call->work;
    if (outcome->type != ROUTER_ANSWERED)
        router_call_tally(call, outcome);
    if (call->pending > 0)
        return true;
    if (call->tally.worst.type != 0 ||
        (walk->is_flush_sent && outcome->answer->status != WIRE_CHECK_FAILED))
        return false;
    request_send(router, call, !walk->is_flush_sent /* trusts_map */);
    return true;
}

#include "admin/change/rebalance/plan_amounts.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/facts.h"
#include "lib/base/alloc.h"
#include "ring/order/tolerance.h"
#include "ring/plan/nodes/room.h"
#include "ring/plan/vnodes/balancer_check.h"

uint64_t admin_plan_disk_room(const Torc__Wire__StatusReply *reply, enum cluster_measure by)
{
    if (reply != NULL && reply->disk_full)
        return 0;
    /* A plan by size may be the way to relieve a disk. Load is no reason to come near the limit. */
    enum cluster_reserve reserve =
        by == CLUSTER_BY_LOAD ? CLUSTER_RESERVE_AMPLE : CLUSTER_RESERVE_LEAST;
    const struct cluster_disk disk = admin_facts_disk(reply);
    return cluster_room_bytes(cluster_room_of(&disk, reserve), reserve);
}

static bool is_same_host(const struct cluster_map_node *a, const struct cluster_map_node *b)
{
    return a == b || (a->host[0] != '\0' && strcmp(a->host, b->host) == 0);
}

/* The nodes of one disk all report its free space, so each gets only its part of the room. */
static uint64_t node_room(const struct cluster_map *map, const struct admin_status *status,
                          const struct cluster_map_node *node, enum cluster_measure by)
{
    const Torc__Wire__StatusReply *reply = admin_status_reply(status, node->id);
    uint64_t room = admin_plan_disk_room(reply, by), sharers = 0;
    if (room == UINT64_MAX)
        return room;
    for (size_t n = 0; n < map->node_count; n++) {
        const Torc__Wire__StatusReply *other = is_same_host(node, &map->nodes[n])
                                                   ? admin_status_reply(status, map->nodes[n].id)
                                                   : NULL;
        sharers += other != NULL && other->disk_id == reply->disk_id &&
                   other->disk_size_bytes == reply->disk_size_bytes;
    }
    return room / sharers;
}

static const char *checked_balance(const struct ring_balance_request *request,
                                   uint32_t *ret_targets, struct ring_balance_result *ret_result,
                                   char *text)
{
    const struct base_allocator *system = base_allocator_system();
    const char *flaw = ring_balance(system, request, ret_targets, ret_result) == TORC_OK
                           ? ring_balance_flaw(system, request, ret_targets, ret_result)
                           : "the map names a shard that it does not have";
    if (flaw != NULL)
        admin_store(text, ADMIN_PLAN_TEXT_SIZE, "no safe plan was found: %s", flaw);
    return flaw == NULL ? NULL : text;
}

static uint64_t bytes_moving(const struct admin_plan *plan, const uint32_t *targets)
{
    uint64_t bytes = 0;
    for (uint32_t v = 0; v < plan->vnode_count; v++)
        bytes += targets[v] == plan->places[v].owner ? 0 : plan->data[v].bytes;
    return bytes;
}

/* The balancer builds on the moves that are under way. If those were ordered for another measure or other weights,
 * giving them up can be far cheaper. Takes that plan if it saves a quarter of the bytes. */
static void fresh_plan_try(const struct ring_balance_request *request,
                           struct ring_balance_vnode *vnodes, struct admin_plan *plan, char *text)
{
    const struct base_allocator *system = base_allocator_system();
    struct ring_balance_result result;
    bool any_moves = false;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        any_moves |= vnodes[v].target != vnodes[v].owner;
        vnodes[v].target = vnodes[v].owner;
    }
    if (!any_moves || plan->balance.changes == 0)
        return;
    size_t size = plan->vnode_count * sizeof(*plan->targets);
    uint32_t *targets = base_alloc(system, size);
    if (checked_balance(request, targets, &result, text) == NULL && result.stranded == 0 &&
        result.bytes < bytes_moving(plan, plan->targets) / 4 * 3) {
        memcpy(plan->targets, targets, size);
        plan->balance = result;
    }
    base_free(system, targets, size);
}

const char *admin_plan_amounts(const struct cluster_map *map, struct admin_plan_facts facts,
                               struct admin_plan *plan, char *text)
{
    const struct base_allocator *system = base_allocator_system();
    bool by_load = plan->by == CLUSTER_BY_LOAD;
    struct ring_balance_vnode *vnodes = base_alloc(system, plan->vnode_count * sizeof(*vnodes));
    struct ring_balance_shard *shards = base_alloc(system, plan->shard_count * sizeof(*shards));
    uint64_t *rooms = base_alloc(system, (map->node_count + 1) * sizeof(*rooms));
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        vnodes[v] = (struct ring_balance_vnode){.owner = plan->places[v].owner,
                                                .target = plan->places[v].target,
                                                .bytes = plan->data[v].bytes,
                                                .amount = by_load ? plan->data[v].load
                                                                  : plan->data[v].bytes};
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        shards[i] = (struct ring_balance_shard){
            .id = shard->id, .weight = shard->weight, .disk_count = shard->node_count};
        memcpy(shards[i].disks, shard->nodes, sizeof(shard->nodes));
    }
    for (size_t n = 0; n < map->node_count; n++)
        rooms[n] = node_room(map, facts.status, &map->nodes[n], plan->by);
    struct ring_balance_request request = {.by_load = by_load,
                                           .vnodes = vnodes,
                                           .vnode_count = plan->vnode_count,
                                           .shards = shards,
                                           .shard_count = (uint32_t)plan->shard_count,
                                           .disk_rooms = rooms,
                                           .disk_count = map->node_count};
    order_tolerance_of_vnodes(&request, facts.usage->load_span_ms);
    const char *flaw = checked_balance(&request, plan->targets, &plan->balance, text);
    if (flaw == NULL)
        fresh_plan_try(&request, vnodes, plan, text);
    base_free(system, vnodes, plan->vnode_count * sizeof(*vnodes));
    base_free(system, shards, plan->shard_count * sizeof(*shards));
    base_free(system, rooms, (map->node_count + 1) * sizeof(*rooms));
    return flaw;
}

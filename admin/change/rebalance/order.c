#include "admin/change/rebalance/order.h"

#include <stdlib.h>

#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "admin/client/map.h"
#include "lib/base/assert.h"
#include "ring/cluster/balancing_codec.h"

static uint32_t *numbers_new(size_t count)
{
    uint32_t *numbers = calloc(count, sizeof(*numbers));
    TORC_ASSERT(numbers != NULL);
    return numbers;
}

static enum torc_status targets_place(const struct cluster_map *map, Torc__Wire__SetTargets *change,
                                      char *ret_text)
{
    Torc__Wire__Place place = ADMIN_PLACE(SET_TARGETS, set_targets, change);
    return admin_place(map, &place, ADMIN_PLACE_TIMEOUT_MS, ret_text);
}

/* Adds the plan's choice to the change, if the plan has one, and sends it. */
static enum torc_status change_send(const struct cluster_map *map, const struct admin_plan *plan,
                                    Torc__Wire__SetTargets change, char *ret_text)
{
    Torc__Wire__BalanceChoice choice = TORC__WIRE__BALANCE_CHOICE__INIT;
    choice.by = plan->by;
    choice.groups = numbers_new(2 * plan->shard_count);
    choice.weights = choice.groups + plan->shard_count;
    for (size_t i = 0; i < plan->shard_count; i++) {
        if (plan->shards[i].weight != 1) {
            choice.groups[choice.n_groups++] = plan->shards[i].id;
            choice.weights[choice.n_weights++] = plan->shards[i].weight;
        }
    }
    change.choice = plan->chooses ? &choice : NULL;
    enum torc_status status = targets_place(map, &change, ret_text);
    free(choice.groups);
    return status;
}

static enum torc_status targets_send(const struct cluster_map *map, const struct admin_plan *plan,
                                     enum cluster_cause cause, bool insists, char *ret_text)
{
    struct cluster_decision decision = admin_plan_decision(plan, cause);
    decision.time_ms = admin_unix_ms();
    Torc__Wire__Decision message = cluster_decision_message(&decision);
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    change.map_version = insists ? 0 : plan->map_version;
    change.decision = &message;
    change.vnodes = numbers_new(2 * (size_t)plan->vnode_count);
    change.targets = change.vnodes + plan->vnode_count;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        if (insists || plan->targets[v] != plan->places[v].target) {
            change.vnodes[change.n_vnodes++] = v;
            change.targets[change.n_targets++] = plan->targets[v];
        }
    }
    enum torc_status status = change_send(map, plan, change, ret_text);
    free(change.vnodes);
    return status;
}

enum torc_status admin_order_send(const struct cluster_map *map, const struct admin_plan *plan,
                                  enum cluster_cause cause, char *ret_text)
{
    return targets_send(map, plan, cause, false /* insists */, ret_text);
}

enum torc_status admin_order_insist(const struct cluster_map *map, const struct admin_plan *plan,
                                    enum cluster_cause cause, char *ret_text)
{
    return targets_send(map, plan, cause, true /* insists */, ret_text);
}

enum torc_status admin_order_choice(const struct cluster_map *map, const struct admin_plan *plan,
                                    char *ret_text)
{
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    TORC_ASSERT(plan->chooses);
    return change_send(map, plan, change, ret_text);
}

/* Returns the moving vnode with the fewest bytes, or UINT32_MAX. */
static uint32_t smallest_moving(const struct cluster_map *map, const struct admin_ring_usage *usage)
{
    uint32_t vnode = UINT32_MAX;
    uint64_t least = UINT64_MAX;
    for (uint32_t v = 0; v < admin_map_vnode_count(map); v++) {
        uint64_t bytes = v < usage->vnode_count ? usage->vnodes[v].usage.bytes : 0;
        if (map->targets[v] != map->owners[v] && bytes <= least) {
            vnode = v;
            least = bytes;
        }
    }
    return vnode;
}

/* The map notes a decision only if a target changes. So one change orders a vnode to stay, and then to move again.
 * Its copy may begin anew, which costs least for the smallest. */
int admin_order_take_over(const struct cluster_map *map, const struct admin_ring_usage *usage)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    uint32_t vnode = smallest_moving(map, usage);
    if (vnode == UINT32_MAX)
        return 0;
    uint32_t vnodes[] = {vnode, vnode};
    uint32_t targets[] = {map->owners[vnode], map->targets[vnode]};
    const struct cluster_decision decision = {.cause = CLUSTER_CAUSE_OPERATOR,
                                              .by = admin_plan_measure(map, NULL /* wish */),
                                              .time_ms = admin_unix_ms()};
    Torc__Wire__Decision message = cluster_decision_message(&decision);
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    change.n_vnodes = change.n_targets = 2;
    change.vnodes = vnodes;
    change.targets = targets;
    change.decision = &message;
    return targets_place(map, &change, text) == TORC_OK ? 0 : admin_fail("%s", text);
}

int admin_order_settings(const struct cluster_map *map, bool paused, uint64_t bytes_max)
{
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    settings.paused = paused;
    settings.bytes_max = bytes_max;
    Torc__Wire__Place place = ADMIN_PLACE(SET_MOVES, set_moves, &settings);
    return admin_place_or_fail(map, &place);
}

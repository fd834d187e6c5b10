#include "admin/change/rebalance/order.h"

#include <stdlib.h>

#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "lib/base/assert.h"
#include "ring/cluster/balancing_codec.h"

static uint32_t *numbers_new(size_t count)
{
    uint32_t *numbers = calloc(count, sizeof(*numbers));
    TORC_ASSERT(numbers != NULL);
    return numbers;
}

static enum torc_status targets_place(const Torc__Wire__Map *map, Torc__Wire__SetTargets *change,
                                      char *ret_text)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = change;
    return admin_place(map, &place, ADMIN_PLACE_TIMEOUT_MS, ret_text);
}

/* Adds the plan's choice to the change, if the plan has one, and sends it. */
static enum torc_status change_send(const Torc__Wire__Map *map, const struct admin_plan *plan,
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

static enum torc_status targets_send(const Torc__Wire__Map *map, const struct admin_plan *plan,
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

enum torc_status admin_order_send(const Torc__Wire__Map *map, const struct admin_plan *plan,
                                  enum cluster_cause cause, char *ret_text)
{
    return targets_send(map, plan, cause, false /* insists */, ret_text);
}

enum torc_status admin_order_insist(const Torc__Wire__Map *map, const struct admin_plan *plan,
                                    enum cluster_cause cause, char *ret_text)
{
    return targets_send(map, plan, cause, true /* insists */, ret_text);
}

enum torc_status admin_order_choice(const Torc__Wire__Map *map, const struct admin_plan *plan,
                                    char *ret_text)
{
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    TORC_ASSERT(plan->chooses);
    return change_send(map, plan, change, ret_text);
}

/* Returns the moving vnode with the fewest bytes, or UINT32_MAX. */
static uint32_t smallest_moving(const Torc__Wire__Ring *ring, const struct admin_ring_usage *usage)
{
    uint32_t vnode = UINT32_MAX;
    uint64_t least = UINT64_MAX;
    for (uint32_t v = 0; v < ring->n_targets; v++) {
        uint64_t bytes = v < usage->vnode_count ? usage->vnodes[v].usage.bytes : 0;
        if (ring->targets[v] != ring->owners[v] && bytes <= least) {
            vnode = v;
            least = bytes;
        }
    }
    return vnode;
}

/* The map notes a decision only if a target changes. So one change orders a vnode to stay, and then to move again.
 * Its copy may begin anew, which costs least for the smallest. */
int admin_order_take_over(const Torc__Wire__Map *map, const struct admin_ring_usage *usage)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    uint32_t vnode = smallest_moving(map->ring, usage);
    if (vnode == UINT32_MAX)
        return 0;
    uint32_t vnodes[] = {vnode, vnode};
    uint32_t targets[] = {map->ring->owners[vnode], map->ring->targets[vnode]};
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

int admin_order_settings(const Torc__Wire__Map *map, bool paused, uint64_t bytes_max)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    settings.paused = paused;
    settings.bytes_max = bytes_max;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &settings;
    return admin_place(map, &place, ADMIN_PLACE_TIMEOUT_MS, text) == TORC_OK
               ? 0
               : admin_fail("%s", text);
}

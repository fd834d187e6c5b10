#include "tests/sim/weeks/bugs.h"

#include "ring/balancer/history.h"
#include "ring/balancer/obstacles.h"
#include "ring/balancer/orders.h"
#include "ring/balancer/plan.h"
#include "ring/balancer/settings.h"
#include "ring/balancer/weekly.h"
#include "ring/plan/vnodes/balancer.h"
#include "tests/sim/planted/wrap.h"

static enum bug active; /* Only during a step, so that the repairs of the model stay sound. */
static const struct cluster_map *active_map;

WRAP(balancer_orders_are_under_way);
bool wrapped_balancer_orders_are_under_way(const struct balancer_orders *orders,
                                           struct balancer_verdict *verdict)
{
    return real_balancer_orders_are_under_way(orders, verdict) &&
           !(active == BUG_FLIGHT_UNCOUNTED && verdict->state == BALANCER_MOVING);
}

/* A vnode in flight still counts at its owner, and is not chosen again. So other vnodes follow it. */
WRAP(ring_balance);
enum torc_status wrapped_ring_balance(const struct base_allocator *allocator,
                                      const struct ring_balance_request *request,
                                      uint32_t *ret_targets, struct ring_balance_result *ret_result)
{
    struct ring_balance_vnode *vnodes = (struct ring_balance_vnode *)(uintptr_t)request->vnodes;
    for (uint32_t v = 0; active == BUG_FLIGHT_UNCOUNTED && v < request->vnode_count; v++)
        vnodes[v].stays |= active_map->targets[v] != active_map->owners[v];
    return real_ring_balance(allocator, request, ret_targets, ret_result);
}

WRAP(balancer_orders_hold);
bool wrapped_balancer_orders_hold(const struct balancer_orders *orders,
                                  const struct balancer_facts *facts,
                                  struct balancer_verdict *verdict)
{
    return real_balancer_orders_hold(orders, facts, verdict) &&
           !(active == BUG_CANCEL_FORGOTTEN && verdict->state == BALANCER_CANCELLED) &&
           !(active == BUG_STEPS_INTERRUPTED && verdict->state == BALANCER_YIELDING);
}

WRAP(balancer_find_obstacle);
bool wrapped_balancer_find_obstacle(const struct balancer_facts *facts,
                                    struct balancer_verdict *verdict)
{
    return real_balancer_find_obstacle(facts, verdict) && active != BUG_OBSTACLES_IGNORED &&
           !(active == BUG_STEPS_INTERRUPTED && verdict->state == BALANCER_RESHAPING);
}

WRAP(balancer_reports_missing);
uint32_t wrapped_balancer_reports_missing(const struct balancer_reports *reports,
                                          const struct cluster_map *map, uint64_t now_ms,
                                          enum cluster_measure by)
{
    return real_balancer_reports_missing(reports, map, active == BUG_OLD_REPORTS_TAKEN ? 0 : now_ms,
                                         by);
}

WRAP(balancer_history_means);
const uint64_t *wrapped_balancer_history_means(const struct balancer_history *history)
{
    return active == BUG_BURSTS_FOLLOWED ? NULL : real_balancer_history_means(history);
}

WRAP(balancer_history_lack_ms);
uint64_t wrapped_balancer_history_lack_ms(const struct balancer_history *history)
{
    return active == BUG_NEW_LEADER_HASTY ? 0 : real_balancer_history_lack_ms(history);
}

WRAP(balancer_gauge_look);
struct balancer_reading wrapped_balancer_gauge_look(struct balancer_gauge *gauge,
                                                    const struct balancer_limits *limits,
                                                    uint64_t passed_ms)
{
    struct balancer_limits changed = *limits;
    changed.after_ms = active == BUG_BURSTS_FOLLOWED ? 1 : limits->after_ms;
    changed.floor = active == BUG_NO_FLOOR ? 0 : limits->floor;
    return real_balancer_gauge_look(gauge, &changed, passed_ms);
}

WRAP(balancer_horizon_ms);
uint64_t wrapped_balancer_horizon_ms(const struct cluster_balancing *balancing)
{
    return active == BUG_CYCLE_CHASED ? balancer_settings(balancing).after_ms
                                      : real_balancer_horizon_ms(balancing);
}

WRAP(balancer_weekly_wait_ms);
uint64_t wrapped_balancer_weekly_wait_ms(const struct cluster_balancing *balancing,
                                         uint64_t unix_ms)
{
    /* A wait that was under way four days ago fills the rest of the week. */
    if (active == BUG_WEEK_SAT_OUT &&
        real_balancer_weekly_wait_ms(balancing, unix_ms - 4 * DAY_MS) > 0)
        return DAY_MS;
    return active == BUG_WEEKENDS_CHASED ? 0 : real_balancer_weekly_wait_ms(balancing, unix_ms);
}

WRAP(balancer_window_wait_ms);
uint64_t wrapped_balancer_window_wait_ms(const struct cluster_auto_balance *automatic,
                                         uint64_t unix_ms)
{
    return active == BUG_WINDOW_IGNORED ? 0 : real_balancer_window_wait_ms(automatic, unix_ms);
}

/* Plans to move the hottest vnode of the fullest shard to the emptiest, if that leaves both any lower. */
static bool plan_any_gain(struct balancer_plan *plan, const struct balancer_survey *survey)
{
    const struct balancer_holder *holders = survey->shards.holders;
    uint32_t from = 1, to = 1, best = 0;
    uint64_t amount = 0;
    for (uint32_t g = 2; g < survey->shards.count; g++) {
        from = holders[g].mean > holders[from].mean ? g : from;
        to = holders[g].mean < holders[to].mean ? g : to;
    }
    for (uint32_t v = 0; v < survey->vnode_count; v++) {
        uint64_t own = balancer_survey_amount(survey, v);
        if (survey->owners[v] == from && own > amount &&
            holders[to].mean + own < holders[from].mean) {
            best = v;
            amount = own;
        }
    }
    plan->things[0] = best;
    plan->places[0] = holders[to].id;
    plan->count = 1;
    return amount > 0;
}

WRAP(balancer_plan_make);
bool wrapped_balancer_plan_make(struct balancer_plan *plan, const struct base_allocator *allocator,
                                const struct balancer_survey *survey, enum cluster_moved moves)
{
    bool is_worth = real_balancer_plan_make(plan, allocator, survey, moves);
    if (moves == CLUSTER_MOVES_VNODES && active == BUG_ANY_GAIN_TAKEN && !is_worth)
        return plan_any_gain(plan, survey);
    return is_worth &&
           active != (moves == CLUSTER_MOVES_VNODES ? BUG_SHARDS_IGNORED : BUG_NODES_IGNORED);
}

WRAP(cluster_spread_judge);
enum cluster_spread_move wrapped_cluster_spread_judge(const struct cluster_spread *spread,
                                                      const struct cluster_spread_set *set,
                                                      uint32_t from, uint32_t to)
{
    return active == BUG_ZONES_IGNORED ? CLUSTER_SPREAD_KEEPS
                                       : real_cluster_spread_judge(spread, set, from, to);
}

Torc__Wire__Place *bug_step(enum bug bug, struct balancer *balancer, struct world *world,
                            uint64_t clock_ms, struct balancer_verdict *ret_verdict)
{
    static struct cluster_map_group groups[SHARD_IDS];
    struct balancer_node nodes[CLUSTER_MAP_NODES_MAX];
    struct cluster_map seen = world->map; /* It borrows the arrays. */
    world_tell_nodes(world, nodes);
    if (bug == BUG_THROTTLE_IGNORED)
        seen.balancing.automatic.bytes_max = 0;
    for (uint32_t at = 0; bug == BUG_DISKS_IGNORED && at < seen.node_count; at++)
        nodes[at].disk_free = nodes[at].disk_size;
    for (uint32_t g = 0; bug == BUG_WEIGHTS_IGNORED && g < seen.group_count; g++) {
        groups[g] = world->map.groups[g];
        groups[g].has_weight = false;
        seen.groups = groups;
    }
    const struct balancer_facts facts = {.map = &seen,
                                         .nodes = nodes,
                                         .now_ms = clock_ms,
                                         .unix_ms = EPOCH_MS + world->now_ms,
                                         .is_held = world->now_ms < world->held_until_ms};
    active = bug;
    active_map = &world->map;
    Torc__Wire__Place *change = balancer_step(balancer, &facts, ret_verdict);
    active = BUG_NONE;
    return change;
}

/*
 * Gathers the input of ring/order/ from the nodes, and adds the forecast to a plan.
 */
#include "admin/change/grow/choice.h"
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/measure.h"
#include "admin/change/rebalance/oversized.h"
#include "admin/change/shards/shard.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/facts.h"
#include "admin/client/map.h"
#include "admin/client/size.h"
#include "lib/base/assert.h"
#include "ring/cluster/decision.h"
#include "ring/order/rehearsal.h"

enum {
    USAGE_WAIT_MS = 5000,
    /* A new leader needs two seconds to know the load, and some to count its bytes. */
    USAGE_PATIENCE_MS = 20000,
    LOAD_INTERVAL_MS = 1000,
    LOAD_INTERVALS = 4, /* Clients that pause for less than so many intervals still count. */
};

/* ---- Sizes and loads ---- */

/* A leader that still counts its bytes tells no sizes of vnodes. A plan by vnodes needs none, but the check of the disks does.
 * So each vnode gets an equal part of its shard's estimated size. */
static void estimate_sizes(const struct admin_view *view, struct admin_ring_usage *usage)
{
    const struct cluster_map *map = view->status.map;
    usage->knows_bytes = true;
    for (size_t g = 1; g < map->group_count; g++) {
        uint32_t shard = map->groups[g].id, owned = admin_shard_vnodes_of(map, shard).owned;
        if (owned == 0)
            continue;
        const struct admin_size size = admin_size_ask(&view->status, shard);
        usage->knows_bytes &= size.known;
        for (uint32_t vnode = 0; vnode < usage->vnode_count; vnode++) {
            if (map->owners[vnode] != shard)
                continue;
            usage->vnodes[vnode].usage.bytes = size.bytes / owned;
            usage->vnodes[vnode].usage.keys = size.keys / owned;
        }
    }
}

void admin_resize_estimate(struct admin_resize *run)
{
    admin_usage_free(&run->usage);
    admin_usage_ask(&run->command.view.status, &run->usage);
    if (!run->usage.knows_bytes)
        estimate_sizes(&run->command.view, &run->usage);
}

static int ask_usage(struct admin_resize *run)
{
    struct admin_view *view = &run->command.view;
    const enum cluster_measure by = run->asked.by;
    admin_usage_free(&run->usage);
    /* A shard without a leader must not keep the others from being balanced. The cluster would wait for its report. */
    const bool skips =
        cluster_order_evens_nodes(&run->asked) && admin_view_count_leaderless(view) > 0;
    run->is_local |= skips && by != CLUSTER_BY_VNODES;
    if (by == CLUSTER_BY_VNODES &&
        (run->asked.kind == CLUSTER_ORDER_REBALANCE || run->asked.kind == CLUSTER_ORDER_LEADERS)) {
        admin_usage_ask(&view->status, &run->usage); /* This plan checks no disk. */
        return 0;
    }
    if (by != CLUSTER_BY_VNODES && !skips &&
        admin_usage_wait(&view->status, by == CLUSTER_BY_LOAD || run->chose_measure, USAGE_WAIT_MS,
                         &run->usage))
        return 0;
    /* A shard without a leader must not keep the other shards from being repaired. */
    if (by == CLUSTER_BY_VNODES || skips ||
        cluster_order_has_role(&run->asked, CLUSTER_ROLE_DEAD)) {
        admin_resize_estimate(run);
        return 0;
    }
    admin_usage_free(&run->usage);
    if (admin_order_refresh(&run->command) != 0)
        return 1;
    if (admin_usage_wait(&view->status, by == CLUSTER_BY_LOAD, USAGE_PATIENCE_MS, &run->usage))
        return 0;
    return admin_fail("a plan by %s needs figures of every vnode, but %s. Nothing was changed; %s "
                      "says what is wrong",
                      cluster_measure_name(by),
                      run->usage.knows_bytes ? run->usage.why_no_load.text
                                             : run->usage.why_no_bytes.text,
                      ADMIN_COMMAND("status"));
}

/* Measures again until the uneven load shows in new requests. Returns true if it never does. */
static bool has_load_ended(const struct admin_view *view)
{
    struct admin_ring_usage earlier, later;
    bool lasts = false;
    admin_usage_ask(&view->status, &earlier);
    for (unsigned i = 0; i < LOAD_INTERVALS && !lasts && admin_wait_delay(LOAD_INTERVAL_MS); i++) {
        admin_usage_ask(&view->status, &later);
        lasts = admin_uneven_load_lasts(&view->map, &earlier, &later, LOAD_INTERVAL_MS);
        admin_usage_free(&earlier);
        earlier = later;
    }
    admin_usage_free(&earlier);
    return !lasts;
}

static bool chooses_measure(const struct cluster_order *order)
{
    return order->kind == CLUSTER_ORDER_GROW || order->kind == CLUSTER_ORDER_SHRINK;
}

bool admin_resize_inherit_measure(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    const bool extends = cluster_order_is_under_way(&map->order) && chooses_measure(&map->order);
    if (run->by != NULL)
        return true;
    if (!extends && !map->balancing.is_chosen && chooses_measure(&run->asked))
        return false;
    run->asked.by = extends ? map->order.by : map->balancing.by;
    return true;
}

int admin_resize_measure(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    const struct cluster_map *map = &view->map;
    run->chose_measure = !admin_resize_inherit_measure(run);
    if (run->chose_measure)
        run->asked.by = CLUSTER_BY_SIZE;
    int code = ask_usage(run);
    if (code == 0 && run->chose_measure &&
        admin_choose_measure(map, &run->usage) == CLUSTER_BY_LOAD && !has_load_ended(view))
        run->asked.by = CLUSTER_BY_LOAD;
    return code;
}

/* ---- The planner's input ---- */

static struct order_node node_of(const struct admin_node_report *report)
{
    return (struct order_node){admin_view_liveness(report), admin_facts_disk(report)};
}

const struct order_facts *admin_resize_facts(const struct admin_resize *run)
{
    static struct order_facts facts;
    static struct order_node nodes[2 * CLUSTER_MAP_NODES_MAX];
    static struct admin_facts seen;
    static uint32_t leaders[CLUSTER_GROUPS_MAX], unfit[CLUSTER_GROUPS_MAX];
    static struct cluster_map_node newcomers[CLUSTER_MAP_NODES_MAX];
    const struct admin_view *view = &run->command.view;
    const struct admin_discovery *discovery = &run->joiners.discovery;
    TORC_ASSERT(run->usage.vnode_count == UINT32_C(1) << view->map.vnode_bits);
    facts = (struct order_facts){.map = &view->map,
                                 .order = &run->order,
                                 .newcomers = newcomers,
                                 .nodes = nodes,
                                 .vnodes = run->usage.vnodes,
                                 .leaders = leaders,
                                 .unfit = unfit,
                                 .unix_ms = admin_unix_ms(),
                                 .may_crowd = run->way->is_single,
                                 .is_held = admin_status_has_unfinished_recovery(&view->status)};
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        /* A node that joins may still lack the map, and has then answered only the discovery. */
        const struct admin_found *joiner = admin_resize_joiner(run, view->map.nodes[at].id);
        nodes[at] = node_of(view->reports[at] == NULL && joiner != NULL ? joiner->report
                                                                        : view->reports[at]);
    }
    for (const struct admin_found *found = discovery->found;
         found < discovery->found + discovery->count; found++) {
        if (cluster_map_had_node(&view->map, found->node.id))
            continue;
        nodes[view->map.node_count + facts.newcomer_count] = node_of(found->report);
        newcomers[facts.newcomer_count++] = found->node;
    }
    admin_facts_of(view, &seen);
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        leaders[g] = seen.shards[g].leader;
        unfit[g] = seen.shards[g].unfit;
    }
    return &facts;
}

const struct order_plan *admin_resize_plan_again(const struct admin_resize *run)
{
    static struct order_plan plan;
    const struct cluster_order order = {
        .kind = run->order.kind, .by = run->order.by, .state = CLUSTER_ORDER_RUNNING};
    struct order_facts facts = *admin_resize_facts(run);
    facts.order = &order;
    const enum torc_status status = order_plan_preview(&facts, &plan);
    TORC_ASSERT(status == TORC_OK);
    return &plan;
}

/* ---- The forecast ---- */

/* Returns the present map with the plan's new nodes and shards. */
static struct cluster_map *map_before_moves(const struct cluster_map *present,
                                            const struct order_plan *plan)
{
    const struct cluster_map *later = &plan->later;
    struct cluster_map *map = admin_map_new();
    cluster_map_copy(map, present);
    for (uint32_t at = 0; at < later->node_count; at++) {
        if (!cluster_map_had_node(map, later->nodes[at].id))
            cluster_map_add_node(map, &later->nodes[at]);
    }
    for (uint32_t g = later->group_count - plan->added_count; g < later->group_count; g++)
        cluster_map_add_group(map, &later->groups[g]);
    return map;
}

void admin_resize_forecast(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    run->forecast = (struct admin_plan_forecast){.size_known = true, .time_known = true};
    if (!cluster_order_has_one_step(&run->order)) {
        (void)order_rehearse(admin_resize_facts(run), &run->plan);
        if (!run->plan.vnodes.is_due)
            return;
    }
    struct cluster_map *map = map_before_moves(&view->map, &run->plan);
    admin_plan_between(map, &run->plan.later, run->order.by, &run->usage, &run->vnodes);
    admin_map_free(map);
    run->vnodes.balance = run->plan.vnodes.balance;
    admin_oversized_name(&view->status, &run->vnodes);
    admin_measure(&view->target, &run->vnodes);
    run->forecast = admin_plan_forecast(
        &run->vnodes, run->throttle != NULL ? run->bytes_max : view->map.moves.bytes_max);
}

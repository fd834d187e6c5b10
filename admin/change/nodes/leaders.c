#include "admin/change/nodes/leaders.h"

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/changes.h"
#include "admin/client/facts.h"

enum { TRANSFER_MS_MAX = 15000, LOOK_INTERVAL_MS = 200 };

struct transfers {
    uint32_t groups[CLUSTER_GROUPS_MAX], nodes[CLUSTER_GROUPS_MAX];
    size_t count;
};

static void add(struct transfers *transfers, uint32_t group, uint32_t node)
{
    transfers->groups[transfers->count] = group;
    transfers->nodes[transfers->count++] = node;
}

/* ---- Hand-overs ---- */

static void tell(const struct admin_view *view, const struct cluster_map_node *node,
                 struct admin_change change)
{
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    if (!admin_change_tell(caller, node->address, node->id, change, ADMIN_STATUS_TIMEOUT_MS)
             .has_answer)
        fprintf(stderr, "node %u does not answer\n", node->id);
    admin_caller_free(caller);
}

/* Asks a node to hand over the groups of the plan that it leads. `leaders` has the order of the plan. */
static void ask(const struct admin_view *view, const struct cluster_map_node *node,
                const struct transfers *plan, const uint32_t *leaders)
{
    static struct transfers own;
    own.count = 0;
    for (size_t i = 0; i < plan->count; i++) {
        if (leaders[i] == node->id && plan->nodes[i] != node->id)
            add(&own, plan->groups[i], plan->nodes[i]);
    }
    if (own.count > 0)
        tell(view, node, admin_change_transfer(own.groups, own.nodes, own.count));
}

static void unpin_all(const struct admin_view *view)
{
    for (uint32_t i = 0; i < view->map.node_count; i++) {
        if (view->reports[i] != NULL)
            tell(view, &view->map.nodes[i], admin_change_unpin());
    }
}

static int carry_out(struct admin_view *view, const struct transfers *plan)
{
    static uint32_t leaders[CLUSTER_GROUPS_MAX];
    struct admin_wait wait = admin_wait_for(TRANSFER_MS_MAX, LOOK_INTERVAL_MS);
    /* A leader takes no writes while it tries to hand over, so the pauses between the tries grow. */
    wait.pause_max_ms = TRANSFER_MS_MAX;
    for (;;) {
        size_t open = plan->count;
        for (size_t i = 0; i < plan->count; i++) {
            leaders[i] = admin_view_shard(view, plan->groups[i]).leader_node;
            open = leaders[i] == plan->nodes[i] ? open : i;
        }
        if (open == plan->count)
            return 0;
        bool is_late = admin_now_ms() + wait.pause_ms >= wait.deadline_ms;
        if (is_late && admin_facts_is_link_down(view, leaders[open], plan->nodes[open]))
            return admin_fail("node %u has not taken shard %u over, since it is cut off from the "
                              "leader on node %u. Repair the network between them",
                              plan->nodes[open], plan->groups[open], leaders[open]);
        if (is_late)
            return admin_fail(
                "node %u has not taken shard %u over; %s shows whether it lags or is cut off",
                plan->nodes[open], plan->groups[open], ADMIN_COMMAND("status"));
        for (uint32_t i = 0; i < view->map.node_count; i++)
            ask(view, &view->map.nodes[i], plan, leaders);
        (void)admin_wait_next(&wait); /* A look follows, even after the deadline. */
        admin_view_refresh(view);
    }
}

int admin_leaders_transfer(struct admin_view *view, uint32_t group, uint32_t node, bool *ret_moved)
{
    static struct transfers plan;
    plan.count = 0;
    if (admin_view_shard(view, group).leader_node != node)
        add(&plan, group, node);
    int code = carry_out(view, &plan);
    if (code != 0)
        return code;
    const struct cluster_map_node *found = cluster_map_find_node(&view->map, node);
    if (found != NULL)
        tell(view, found, admin_change_pin(group));
    *ret_moved = plan.count > 0;
    return 0;
}

/* ---- A balance ---- */

static void warn_of_broken_link(const struct admin_view *view, const struct cluster_facts *facts)
{
    for (uint32_t g = 1; g < view->map.group_count; g++) {
        const struct cluster_map_group *group = &view->map.groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (!admin_facts_is_link_down(view, facts->shards[g].leader, group->replicas[i].node))
                continue;
            fprintf(stderr,
                    "Node %u cannot reach node %u, so the leaders may stay uneven. %s lists the "
                    "broken links.\n",
                    facts->shards[g].leader, group->replicas[i].node, ADMIN_COMMAND("status"));
            return;
        }
    }
}

static bool all_can_lead(const struct cluster_facts *facts)
{
    for (uint32_t g = 1; g < facts->map->group_count; g++) {
        if (facts->shards[g].unfit != 0 || facts->shards[g].leader == 0)
            return false;
    }
    return true;
}

/* Gives the map the plan's wanted leaders, unless it has them. */
static int store_wanted(const struct admin_view *view, const struct cluster_leader_plan *plan)
{
    static struct transfers wanted;
    bool differs = false;
    wanted.count = 0;
    for (uint32_t g = 1; g < view->map.group_count; g++) {
        differs |= plan->wanted[g] != view->map.groups[g].wanted_leader;
        if (plan->wanted[g] != 0)
            add(&wanted, view->map.groups[g].id, plan->wanted[g]);
    }
    if (!differs)
        return 0;
    if (view->status.map == NULL)
        return admin_fail("%s", ADMIN_NO_MORE_ANSWERS);
    struct cluster_decision decision =
        cluster_figures_decision(&plan->figures, CLUSTER_MOVES_LEADERS, CLUSTER_CAUSE_OPERATOR);
    decision.time_ms = admin_unix_ms();
    const struct admin_outcome outcome = admin_change_send(
        view->status.map, admin_change_leaders(wanted.groups, wanted.nodes, wanted.count,
                                               plan->figures.count > 0 ? &decision : NULL));
    if (outcome.status == TORC_OK)
        return 0;
    return admin_fail("the map has not taken the wanted leaders, so the nodes may undo this "
                      "balance: %s",
                      outcome.why.text);
}

/* A balance that leaves shards without a leader has not reached its goal. */
static int check_all_are_led(const struct admin_view *view)
{
    const uint32_t count = admin_view_count_leaderless(view);
    if (count == 0)
        return 0;
    return admin_fail(
        "%u %s no leader, so the command balanced only the other shards; %s says what is wrong",
        count, count == 1 ? "shard has" : "shards have", ADMIN_COMMAND("status"));
}

int admin_leaders_balance(struct admin_view *view, const struct cluster_facts *facts,
                          const struct cluster_leader_plan *plan)
{
    static struct transfers moves;
    moves.count = 0;
    for (uint32_t g = 1; g < view->map.group_count; g++) {
        if (plan->leaders[g] != 0 && plan->leaders[g] != facts->shards[g].leader)
            add(&moves, view->map.groups[g].id, plan->leaders[g]);
    }
    warn_of_broken_link(view, facts);
    bool stores = plan->figures.by == CLUSTER_BY_VNODES || all_can_lead(facts);
    if (!stores)
        fprintf(stderr,
                "Some replicas cannot lead now, so the nodes will not keep to these leaders. Run "
                "%s again when all can.\n",
                ADMIN_COMMAND("leader balance"));
    /* The map comes first, or a node would hand back what it has just got. */
    int stored = stores ? store_wanted(view, plan) : 0;
    unpin_all(view);
    int code = carry_out(view, &moves);
    if (code == 0)
        code = check_all_are_led(view);
    return code != 0 ? code : stored;
}

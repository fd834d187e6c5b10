#include "admin/inspect/rehearse/forecast.h"

#include <string.h>

#include "admin/client/facts.h"
#include "admin/client/members.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/minmax.h"
#include "ring/plan/nodes/leaders.h"
#include "ring/cluster/nodes.h"
#include "ring/plan/nodes/shortfall.h"

/* Arrays have the order of the nodes or groups in the view's map. */
struct play {
    const struct admin_view *view;
    struct admin_forecast *forecast;
    struct cluster_map map;    /* The copy that changes. It keeps all nodes and groups. */
    struct admin_facts *facts; /* With that map, and the liveness below. */
    struct cluster_shortfall shortfall;
    uint64_t now_ms;                         /* Counted from the loss, like the times below. */
    uint64_t dead_ms[CLUSTER_MAP_NODES_MAX]; /* When the cluster gives a node up. */
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    uint32_t senders[CLUSTER_GROUPS_MAX]; /* The ids of the nodes that lead after the loss. */
    uint64_t sent_ms[CLUSTER_MAP_NODES_MAX], received_ms[CLUSTER_MAP_NODES_MAX];
};

static uint32_t position(const struct play *play, uint32_t node)
{
    return cluster_spread_position(&play->map, node);
}

static bool is_gone(const struct play *play, uint32_t node)
{
    return play->forecast->nodes[position(play, node)].is_gone;
}

/* ---- The loss ---- */

/* The leader of the placement group decides with its own setting. If it is lost, any other voter may follow it,
 * so the longest wait counts. */
static uint64_t find_replace_after(const struct play *play)
{
    const struct cluster_map_group *group = &play->view->map.groups[0];
    const struct admin_node_report *judge = admin_view_shard(play->view, group->id).leader_report;
    if (judge != NULL && !is_gone(play, judge->node))
        return judge->replace_after_ms;
    uint64_t longest_ms = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (!group->replicas[i].voter || is_gone(play, group->replicas[i].node))
            continue;
        uint64_t own_ms = admin_view_node(play->view, group->replicas[i].node)->replace_after_ms;
        if (own_ms == 0)
            return 0;
        longest_ms = base_max(longest_ms, own_ms);
    }
    return longest_ms;
}

static void lose_nodes(struct play *play, const bool *lost)
{
    struct admin_forecast *forecast = play->forecast;
    for (uint32_t at = 0; at < play->map.node_count; at++) {
        forecast->nodes[at].is_gone = lost[at] || play->view->reports[at] == NULL;
        play->liveness[at] = lost[at] ? CLUSTER_SILENT : play->view->liveness[at];
        if (lost[at])
            play->facts->disks[at] = (struct cluster_disk){.size = 0};
    }
    uint64_t wait_ms = forecast->replace_after_ms = find_replace_after(play);
    const struct admin_node_report *judge = admin_view_shard(play->view, 0).leader_report;
    for (uint32_t at = 0; at < play->map.node_count; at++) {
        uint64_t silent_ms = admin_report_unheard_ms(judge, play->map.nodes[at].id);
        play->dead_ms[at] = !forecast->nodes[at].is_gone || wait_ms == 0
                                ? BASE_NEVER
                                : base_max(wait_ms, silent_ms) - silent_ms;
    }
}

/* A replica that is lost or damaged does not vote, although its node lives. */
static bool stops(const struct play *play, const struct cluster_map_group *group)
{
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    memcpy(liveness, play->liveness, sizeof(liveness));
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (admin_view_report_of(play->view, &group->replicas[i])->lost)
            liveness[position(play, group->replicas[i].node)] = CLUSTER_SILENT;
    }
    const struct consensus_members *members = admin_members_logged(&play->view->status, group->id);
    if (members->count == 0)
        return !cluster_repair_has_majority(&play->map, liveness, group);
    uint32_t present = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t node = members->list[i].node;
        if (cluster_map_find_node(&play->map, node) != NULL &&
            liveness[position(play, node)] <= CLUSTER_FULL)
            present |= UINT32_C(1) << i;
    }
    return !consensus_members_have_quorum(members, present);
}

/* Leaders send the snapshots. Elections are random, but the nodes then even their leaders out, so this takes
 * the leaders that the cluster prefers among the nodes that are left. */
static void find_senders(struct play *play)
{
    struct cluster_map rest;
    cluster_map_init(&rest, play->map.allocator);
    cluster_map_copy(&rest, &play->map);
    for (uint32_t at = 0; at < rest.node_count; at++)
        rest.nodes[at].state =
            play->forecast->nodes[at].is_gone ? CLUSTER_NODE_REMOVED : CLUSTER_NODE_ACTIVE;
    cluster_leaders_prefer(rest.allocator, &rest, play->senders);
    cluster_map_fini(&rest);
}

/* ---- Copies ---- */

static struct admin_forecast_replica *add_replica(struct play *play, uint32_t g, uint32_t from)
{
    struct admin_forecast *forecast = play->forecast;
    /* Each replica of the view's map comes here at most once. */
    TORC_ASSERT(forecast->replica_count < (size_t)play->map.group_count * CLUSTER_REPLICAS_MAX);
    struct admin_forecast_replica *replica = &forecast->replicas[forecast->replica_count++];
    *replica = (struct admin_forecast_replica){.group = play->map.groups[g].id, .from = from};
    return replica;
}

static void add_wait(struct play *play, uint32_t g, uint32_t from, enum admin_wait wait)
{
    add_replica(play, g, from)->wait = wait;
    play->forecast->wait_count++;
}

/* A sender's snapshots share its rate, and a receiver takes only a few at once. */
static void time_copy(struct play *play, uint32_t sender, uint32_t receiver, uint64_t bytes)
{
    const struct admin_node_report *report = play->view->reports[sender];
    uint64_t rate = cluster_repair_rate(report->rebuild_rate_max, report->processors);
    uint64_t takes_ms = bytes * 1000 / rate;
    play->sent_ms[sender] = base_max(play->sent_ms[sender], play->now_ms) + takes_ms;
    play->received_ms[receiver] = base_max(play->received_ms[receiver], play->now_ms) +
                                  takes_ms / CLUSTER_REPAIR_RECEIVERS_MAX;
    play->forecast->ends_ms = base_max(
        play->forecast->ends_ms, base_max(play->sent_ms[sender], play->received_ms[receiver]));
}

/* Counts the rebuild of a replica of group number `g`. The node `to` may have a replica of it already, which
 * then stays: only what that replica lacks is copied. */
static void add_rebuild(struct play *play, uint32_t g, uint32_t from, uint32_t to)
{
    struct admin_forecast *forecast = play->forecast;
    struct admin_forecast_replica *replica = add_replica(play, g, from);
    const struct cluster_map_replica *there =
        cluster_map_replica_on(&play->view->map.groups[g], to);
    const struct admin_replica_report *size =
        admin_status_shard(&play->view->status, replica->group).size;
    const struct admin_replica_report *said = admin_view_report_of(play->view, there);
    bool is_empty = replica->group == CLUSTER_PLACEMENT_GROUP || (there != NULL && there->voter);
    replica->to = to;
    replica->knows_bytes = is_empty || size->knows_bytes;
    replica->bytes = is_empty || !replica->knows_bytes ? 0 : size->bytes;
    if (said->rebuild != NULL)
        replica->bytes = base_max(replica->bytes, said->rebuild->bytes) - said->rebuild->bytes;
    if (forecast->rebuild_count++ == 0)
        forecast->begins_ms = play->now_ms;
    forecast->ends_ms = base_max(forecast->ends_ms, play->now_ms);
    forecast->nodes[position(play, to)].rebuilds++;
    forecast->nodes[position(play, to)].bytes += replica->bytes;
    if (replica->bytes > 0)
        time_copy(play, position(play, play->senders[g]), position(play, to), replica->bytes);
}

static void add_copies_under_way(struct play *play)
{
    for (uint32_t g = 0; g < play->map.group_count; g++) {
        const struct cluster_map_group *group = &play->map.groups[g];
        for (uint32_t i = 0; i < group->replica_count && !play->forecast->stops[g]; i++) {
            const struct cluster_map_replica *replica = &group->replicas[i];
            if (!replica->voter && replica->fate == CLUSTER_STAYS &&
                !is_gone(play, replica->node) &&
                play->map.nodes[position(play, replica->node)].state == CLUSTER_NODE_ACTIVE)
                add_rebuild(play, g, 0 /* from */, replica->node);
        }
    }
}

/* ---- Repair ---- */

/* Carries the step out if its replica is in group number `g`. */
static void take_step(struct play *play, uint32_t g, struct cluster_replacement step)
{
    struct cluster_map_group *group = &play->map.groups[g];
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].id != step.replica)
            continue;
        const char *obstacle = cluster_group_replace(group, i, step.node, &play->map.next_replica);
        TORC_ASSERT(obstacle == NULL); /* The planner has tried the step. */
        if (play->forecast->stops[g])  /* The planner does not know of damaged replicas. */
            add_wait(play, g, group->replicas[i].node, ADMIN_WAIT_MAJORITY);
        else
            add_rebuild(play, g, group->replicas[i].node, step.node);
    }
}

/* Plans once, and changes the map. Returns false if there was nothing to do. */
static bool repair_once(struct play *play)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    size_t count = cluster_disks_plan_repair(&play->facts->facts, steps, CLUSTER_GROUPS_MAX);
    for (size_t i = 0; i < count; i++) {
        for (uint32_t g = 0; g < play->map.group_count; g++)
            take_step(play, g, steps[i]);
    }
    return count > 0;
}

/* Gives the nodes up in the order in which they fell silent, and repairs after each. */
static void repair(struct play *play)
{
    for (uint64_t next_ms = 0; next_ms != BASE_NEVER;) {
        play->now_ms = next_ms;
        next_ms = BASE_NEVER;
        for (uint32_t at = 0; at < play->map.node_count; at++) {
            if (play->dead_ms[at] <= play->now_ms)
                play->liveness[at] = CLUSTER_DEAD;
            else if (play->dead_ms[at] < next_ms)
                next_ms = play->dead_ms[at];
        }
        while (repair_once(play))
            continue;
    }
    cluster_shortfall_find(&play->facts->facts, &play->shortfall);
}

static enum admin_wait why_waits(const struct play *play, const struct cluster_spread *spread,
                                 uint32_t g, const struct cluster_map_replica *replica)
{
    if (play->forecast->stops[g])
        return ADMIN_WAIT_MAJORITY;
    if (play->forecast->stops[0])
        return ADMIN_WAIT_PLACEMENT;
    if (play->forecast->replace_after_ms == 0 &&
        play->map.nodes[position(play, replica->node)].state == CLUSTER_NODE_ACTIVE)
        return ADMIN_WAIT_OPERATOR;
    switch (cluster_repair_obstacle(spread, play->liveness, &play->map.groups[g], replica)) {
    case CLUSTER_NO_OBSTACLE:
        return cluster_shortfall_has(&play->shortfall, &play->map, g, replica->node)
                   ? ADMIN_WAIT_ROOM
                   : ADMIN_WAIT_MEMBERS;
    case CLUSTER_NO_MAJORITY:
        return ADMIN_WAIT_MAJORITY;
    case CLUSTER_NO_PLACE:
        return ADMIN_WAIT_SPREAD;
    case CLUSTER_NO_NODE:
        break;
    }
    return ADMIN_WAIT_NODE;
}

static void add_waits(struct play *play)
{
    struct cluster_spread spread;
    cluster_spread_init(&spread, &play->map);
    for (uint32_t g = 0; g < play->map.group_count; g++) {
        const struct cluster_map_group *group = &play->map.groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            uint32_t node = group->replicas[i].node;
            if (group->replicas[i].fate != CLUSTER_LEAVES && is_gone(play, node))
                add_wait(play, g, node, why_waits(play, &spread, g, &group->replicas[i]));
        }
    }
}

/* A copy that was ordered without room waits on its node. */
static void judge_disks(struct play *play)
{
    struct cluster_spread spread;
    struct cluster_disks disks;
    cluster_spread_init(&spread, &play->map);
    cluster_disks_init(&disks, &play->facts->facts, &spread);
    for (uint32_t at = 0; at < play->map.node_count; at++) {
        struct admin_forecast_node *node = &play->forecast->nodes[at];
        node->missing = play->shortfall.missing[at];
        if (node->missing == 0 && node->bytes > 0)
            node->missing = cluster_disks_missing(&disks, at, 0, CLUSTER_RESERVE_LEAST);
        node->bytes += play->shortfall.bytes[at];
        play->forecast->full_count += node->missing > 0;
    }
}

void admin_forecast_make(const struct admin_view *view, const bool lost[CLUSTER_MAP_NODES_MAX],
                         struct admin_forecast *ret_forecast)
{
    static struct admin_facts facts;
    static struct play play;
    play = (struct play){.view = view, .forecast = ret_forecast, .facts = &facts};
    memset(ret_forecast, 0, sizeof(*ret_forecast));
    cluster_map_init(&play.map, view->map.allocator);
    cluster_map_copy(&play.map, &view->map);
    admin_facts_of(view, &facts);
    facts.facts.map = &play.map;
    facts.facts.liveness = play.liveness;
    lose_nodes(&play, lost);
    for (uint32_t g = 0; g < play.map.group_count; g++) {
        ret_forecast->stops[g] = stops(&play, &play.map.groups[g]);
        ret_forecast->stop_count += ret_forecast->stops[g];
    }
    find_senders(&play);
    add_copies_under_way(&play);
    if (!ret_forecast->stops[0])
        repair(&play);
    add_waits(&play);
    judge_disks(&play);
    cluster_map_fini(&play.map);
}

/*
 * Changes the members of the groups that are led here as the map wants (member_step.h), and tells
 * the placement group what their logs say.
 */
#include "lib/base/assert.h"
#include "ring/plan/nodes/repair.h"
#include "shard/node/repair/member_step.h"
#include "shard/node/repair/repair_int.h"

enum {
    BUSY_INTERVAL_MS_MIN = 20,
    BUSY_INTERVAL_MS_MAX = 100,
    IDLE_INTERVAL_MS = 1000,
    REPORTS_MAX = 256, /* Groups in one message. */
    LAG_WINDOW_SHARE =
        4, /* A learner may lag by this part of the window when it becomes a voter. */
    /* A swap may take so many election timeouts. Each swap that was undone doubles that for the next one, because the
     * new voter's disk may be slow and not broken. */
    SWAP_TIMEOUTS = 4,
    SWAP_DOUBLINGS_MAX = 5,
};

struct reports {
    Torc__Wire__Group groups[REPORTS_MAX], *pointers[REPORTS_MAX];
    struct node_members_message members[REPORTS_MAX];
    size_t count;
};

void node_members_message(const struct consensus_members *members,
                          struct node_members_message *ret_message)
{
    ret_message->count = members->count;
    for (uint32_t i = 0; i < members->count; i++) {
        Torc__Wire__Replica *replica = ret_message->pointers[i] = &ret_message->list[i];
        torc__wire__replica__init(replica);
        replica->id = members->list[i].replica;
        replica->node = members->list[i].node;
        replica->voter = members->list[i].voter;
        replica->joining = replica->id == members->swap.joining;
        replica->leaving = replica->id == members->swap.leaving;
    }
}

static void add_report(struct reports *reports, const struct node_replica *replica,
                       uint64_t applied)
{
    const struct consensus_members *members = shard_group_applied_members(replica->consensus);
    size_t at = reports->count++;
    Torc__Wire__Group *group = reports->pointers[at] = &reports->groups[at];
    node_members_message(members, &reports->members[at]);
    torc__wire__group__init(group);
    group->id = replica->group;
    group->order = members->order;
    group->reported_slot = applied;
    group->replicas = reports->members[at].pointers;
    group->n_replicas = members->count;
}

static void send_reports(struct node_core *node, struct reports *reports)
{
    Torc__Wire__ReportMembers report = TORC__WIRE__REPORT_MEMBERS__INIT;
    report.groups = reports->pointers;
    report.n_groups = reports->count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPORT_MEMBERS;
    place.report_members = &report;
    node_place(node, node_place_target(node), &place);
}

/* No voter leaves while the group waits for a new replica, and a place on a lost node never becomes one. */
static struct cluster_map_group without_places(const struct cluster_map *map,
                                               const struct cluster_map_group *group)
{
    struct cluster_map_group rest = *group;
    rest.replica_count = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (!cluster_map_is_place(map, &group->replicas[i]))
            rest.replicas[rest.replica_count++] = group->replicas[i];
    }
    return rest;
}

/* Times the swap from when this leader first sees it. A replica that leads again may begin with less time, and then
 * at worst undoes a swap that it could have finished. */
static bool swap_is_overdue(const struct node_core *node, const struct consensus_members *members,
                            struct node_swap *swap)
{
    if (!consensus_members_are_joint(members)) {
        swap->is_timed = false;
        return false;
    }
    if (!swap->is_timed) {
        swap->doublings = swap->joining != members->swap.joining
                              ? 0
                              : swap->doublings + (swap->doublings < SWAP_DOUBLINGS_MAX);
        swap->joining = members->swap.joining;
        swap->is_timed = true;
        swap->until_ms =
            node->now_ms +
            ((uint64_t)SWAP_TIMEOUTS * node->config.timing.election_timeout_ms << swap->doublings);
    }
    return node->now_ms >= swap->until_ms;
}

/* Takes the next step. Returns what the group waits for. */
static enum wire_trouble advance(struct node_repair *repair, struct node_replica *replica,
                                 const struct cluster_map_group *wanted,
                                 const struct consensus_info *info)
{
    struct node_core *node = repair->node;
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    shard_group_progress(replica->consensus, progress);
    uint64_t lag_max = node->config.timing.window_entries_max / LAG_WINDOW_SHARE + 1;
    const struct cluster_map_group reachable = without_places(&node->map, wanted);
    const struct consensus_members *members = shard_group_members(replica->consensus);
    struct shard_member_step step = shard_member_step(&(struct shard_member_facts){
        .leader = replica->replica,
        .map = &node->map,
        .wanted = &reachable,
        .members = members,
        .swap_is_overdue =
            swap_is_overdue(node, members, &node_replica_repair(node, replica)->swap),
        .progress = progress,
        .caught_up_slot = info->decided > lag_max ? info->decided - lag_max : 1});
    if (step.action == SHARD_MEMBERS_STAY)
        return step.obstacle;
    if (step.action == SHARD_MEMBERS_HAND_OVER)
        return node_hand_over(repair->health, replica, NODE_REPLICA_LEAVES)
                   ? WIRE_TROUBLE_NONE
                   : WIRE_TROUBLE_NO_NEXT_LEADER;
    enum torc_status status =
        shard_group_change(replica->consensus, &step.members, node->pool, node->now_ms);
    node_wake_replica(replica);
    return status == TORC_CONDITION ? WIRE_TROUBLE_NO_QUORUM : WIRE_TROUBLE_NONE;
}

/* Each step of a change waits for the next look, and a look costs more with more groups. */
static uint32_t busy_interval_ms(const struct node_core *node)
{
    uint32_t interval_ms = BUSY_INTERVAL_MS_MIN + node->map.group_count;
    if (interval_ms > BUSY_INTERVAL_MS_MAX)
        interval_ms = BUSY_INTERVAL_MS_MAX;
    /* The first try only wakes a resting group. The next must come before it rests again. */
    uint32_t awake_ms = node->config.timing.election_timeout_ms / 2;
    return interval_ms < awake_ms ? interval_ms : awake_ms;
}

uint64_t node_members_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    if (node_holds(node))
        return BASE_NEVER;
    if (node->now_ms < repair->members_at_ms)
        return repair->members_at_ms;
    struct reports *reports = NULL;
    bool changed_before = repair->members_change;
    repair->members_change = false;
    for (uint32_t g = 0; g < node->map.group_count; g++) {
        const struct cluster_map_group *wanted = &node->map.groups[g];
        struct node_replica *replica =
            wanted->order == 0 ? NULL : node_find_replica(node, wanted->id);
        struct consensus_info info;
        repair->members_change |=
            wanted->order > 0 && cluster_repair_is_under_way(&node->map, wanted);
        if (replica == NULL || replica->state != NODE_REPLICA_RUNNING)
            continue;
        shard_group_info(replica->consensus, &info);
        struct node_replica_repair *state = node_replica_repair(node, replica);
        state->change_obstacle = WIRE_TROUBLE_NONE;
        if (!info.serving || info.changing)
            continue;
        state->change_obstacle = advance(repair, replica, wanted, &info);
        if (!shard_members_are_news(shard_group_applied_members(replica->consensus), wanted))
            continue;
        if (reports == NULL) {
            reports = base_alloc(node->allocator, sizeof(*reports));
            reports->count = 0;
        }
        if (reports->count < REPORTS_MAX)
            add_report(reports, replica, info.applied);
    }
    if (repair->members_change && !changed_before)
        node_ask_for_map_now(node);
    if (reports != NULL)
        send_reports(node, reports);
    base_free(node->allocator, reports, sizeof(*reports));
    repair->members_at_ms =
        node_next_tick(node, repair->members_change ? busy_interval_ms(node) : IDLE_INTERVAL_MS);
    /* The birth of a successor is a step of the change too, and is tried again as often. */
    if (repair->members_change)
        node_births_retry_by(repair->lifecycle, repair->members_at_ms);
    return repair->members_at_ms;
}

bool node_members_change(const struct node_repair *repair)
{
    return repair->members_change;
}

enum wire_trouble node_change_obstacle(const struct node_replica *replica)
{
    return replica->repair == NULL ? WIRE_TROUBLE_NONE : replica->repair->change_obstacle;
}

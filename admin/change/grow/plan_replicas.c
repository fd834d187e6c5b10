/*
 * The last part of a plan: the replicas that move, when they move, and whether the disks have room.
 */
#include "admin/cli/report.h"
#include "admin/change/grow/plan_int.h"
#include "ring/plan/nodes/balance.h"
#include "ring/plan/nodes/disks.h"

static uint32_t position_of(const struct admin_resize_plan *plan, uint32_t node)
{
    return cluster_spread_position(&plan->later.map, node);
}

static uint32_t group_position(const struct admin_resize_plan *plan, uint32_t id)
{
    return (uint32_t)(cluster_map_find_group(&plan->later.map, id) - plan->later.map.groups);
}

/* Adds the replicas of the facts' map to the holdings, which have the order of the plan's nodes. */
static void tally(const struct admin_resize_plan *plan, const struct cluster_facts *facts,
                  struct admin_resize_holding *holdings)
{
    for (uint32_t g = 0; g < facts->map->group_count; g++) {
        const struct cluster_map_group *group = &facts->map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].fate == CLUSTER_LEAVES)
                continue;
            struct admin_resize_holding *holding =
                &holdings[position_of(plan, group->replicas[i].node)];
            holding->replicas++;
            holding->bytes += cluster_facts_shard(facts, g).bytes;
        }
    }
}

/* Returns the vnodes that the shard gives and gets. All zero if none are ordered. */
static struct admin_plan_shard traffic_of(const struct admin_resize_plan *plan, uint32_t id)
{
    const struct admin_plan_shard *shard =
        admin_resize_orders_vnodes(plan) ? admin_plan_shard(&plan->vnodes, id) : NULL;
    return shard == NULL ? (struct admin_plan_shard){.id = id} : *shard;
}

/* ---- When replicas move ---- */

/* Whether the group exists, and has a replica on a named node of `grow`. A plan for the other groups alone may prefer
 * other places for this one too, and would copy it a second time. */
static bool is_placed(const struct admin_resize_request *request,
                      const struct cluster_map_group *group)
{
    for (size_t i = 0; request->joiners != NULL && i < request->joiners->count; i++) {
        if (group->id < request->view->map.next_group &&
            cluster_map_replica_on(group, request->joiners->found[i].node.id) != NULL)
            return true;
    }
    return false;
}

static bool is_early(const struct admin_resize_plan *plan, uint32_t group)
{
    if (plan->cause == CLUSTER_CAUSE_SHRINK)
        return true;
    /* With any other reason for the vnodes, replicas on the new nodes would hide that these are still to move. */
    const struct admin_plan_shard shard = traffic_of(plan, group);
    return (plan->fills_shards || plan->vnodes.changes_choice) &&
           shard.got.bytes > shard.given.bytes;
}

/* Returns the size of the shard while its replicas move. */
static uint64_t bytes_of(const struct admin_resize_plan *plan,
                         const struct admin_resize_copies *copies, uint32_t group)
{
    const struct admin_plan_shard shard = traffic_of(plan, group);
    if (copies == &plan->early && shard.knows_size)
        return shard.now.bytes;
    return cluster_facts_shard(&plan->facts.facts, group_position(plan, group)).bytes;
}

/* The snapshots of a leader share its rate, and a node receives only a few at once. */
static void sum_up(const struct admin_resize_plan *plan, struct admin_resize_copies *copies)
{
    uint64_t sent_ms[CLUSTER_MAP_NODES_MAX] = {0}, received_ms[CLUSTER_MAP_NODES_MAX] = {0};
    for (const struct cluster_replica_move *move = copies->moves;
         move < copies->moves + copies->count; move++) {
        uint32_t leader = plan->facts.shards[group_position(plan, move->group)].leader;
        uint32_t sender = position_of(plan, leader != 0 ? leader : move->from);
        uint32_t receiver = position_of(plan, move->to);
        const Torc__Wire__StatusReply *reply = plan->later.replies[sender];
        uint64_t rate = reply == NULL
                            ? cluster_repair_rate(0, 0)
                            : cluster_repair_rate(admin_status_counter(reply, "rebuild_rate_max"),
                                                  reply->processors);
        uint64_t bytes = bytes_of(plan, copies, move->group), ms = bytes * 1000 / rate;
        copies->bytes += bytes;
        sent_ms[sender] += ms;
        received_ms[receiver] += ms / CLUSTER_REPAIR_RECEIVERS_MAX;
        copies->ms = sent_ms[sender] > copies->ms ? sent_ms[sender] : copies->ms;
        copies->ms = received_ms[receiver] > copies->ms ? received_ms[receiver] : copies->ms;
    }
}

/* Finds the steps from the groups of `before` to those of `later`. A shard that does not exist yet needs no copy: it
 * begins where it is to end. */
static void find_copies(const struct admin_resize_request *request, struct cluster_map *before,
                        struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    for (uint32_t g = 0; g < map->group_count && map->groups[g].id < request->view->map.next_group;
         g++) {
        const struct cluster_map_group *group = &before->groups[g];
        const struct cluster_spread_set goal = cluster_spread_set_of(map, &map->groups[g]);
        struct admin_resize_copies *copies = is_early(plan, group->id) ? &plan->early : &plan->late;
        size_t count = cluster_balance_steps(&spread, group, &goal, &copies->steps[copies->count],
                                             CLUSTER_GROUPS_MAX - copies->count);
        for (; count > 0; count--) {
            const struct cluster_replacement step = copies->steps[copies->count];
            copies->moves[copies->count++] = (struct cluster_replica_move){
                group->id, cluster_map_find_replica(before, step.replica)->node, step.node};
        }
    }
    sum_up(plan, &plan->early);
    sum_up(plan, &plan->late);
}

/* ---- Where replicas move ---- */

static void plan_by(struct admin_resize_plan *plan, enum cluster_measure by)
{
    const struct cluster_plan_options options = admin_facts_options(by);
    cluster_replica_plan(&plan->facts.facts, &options, CLUSTER_DRAINED_MOVE, &plan->replicas);
}

static void make_moves(struct admin_resize_plan *plan)
{
    for (uint32_t i = 0; i < plan->replicas.figures.count; i++) {
        const struct cluster_replacement step = plan->replicas.steps[i];
        cluster_map_find_replica(&plan->later.map, step.replica)->node = step.node;
    }
}

/* By load alone, a new node may get one busy replica, or none. So it first gets its share of the bytes. */
static void plan_by_size_and_load(struct admin_resize_plan *plan)
{
    struct cluster_plan_figures *figures = &plan->replicas.figures;
    plan_by(plan, CLUSTER_BY_LOAD);
    const uint32_t fullest = figures->fullest, before_per_mille = figures->most_before_per_mille;
    plan_by(plan, CLUSTER_BY_SIZE);
    make_moves(plan);
    for (uint32_t i = 0; i < figures->count; i++) {
        const struct cluster_replica_move move = plan->replicas.moves[i];
        uint64_t bytes = plan->facts.shards[group_position(plan, move.group)].bytes;
        uint64_t *free_bytes = &plan->facts.disks[position_of(plan, move.to)].free;
        *free_bytes -= *free_bytes < bytes ? *free_bytes : bytes;
    }
    plan_by(plan, CLUSTER_BY_LOAD);
    figures->fullest = fullest;
    figures->most_before_per_mille = before_per_mille;
}

static void move_replicas(const struct admin_resize_request *request,
                          struct admin_resize_plan *plan)
{
    struct cluster_map before;
    cluster_map_init(&before, plan->later.map.allocator);
    cluster_map_copy(&before, &plan->later.map);
    if (plan->cause == CLUSTER_CAUSE_GROW && plan->by == CLUSTER_BY_LOAD &&
        (admin_resize_orders_vnodes(plan) || admin_resize_replicas_are_next(request)))
        plan_by_size_and_load(plan);
    else
        plan_by(plan, plan->by);
    make_moves(plan);
    find_copies(request, &before, plan);
    cluster_map_fini(&before);
}

/* ---- Room for `shrink` ---- */

static int check_leavers(const struct admin_resize_request *request, struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    if (plan->replicas.figures.is_cut)
        return 0; /* The next plan goes on. */
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (size_t i = 0; i < request->leaver_count && !map->groups[g].closing; i++) {
            uint32_t node = request->leavers[i];
            if (cluster_map_replica_on(&map->groups[g], node) == NULL)
                continue;
            return ADMIN_RESIZE_REFUSE(
                plan, 1, "the replica of group %u cannot leave node %u: %s", map->groups[g].id,
                node,
                plan->replicas.lacks_room
                    ? "the other nodes have too little room on their disks. Make room, or name "
                      "fewer nodes"
                    : "a node of that shard does not answer; `torc-admin status` names it");
        }
    }
    return 0;
}

/* Each planner has checked only its own copies. Space that moves free does not count: compactions come later. */
static int check_room(const struct admin_resize_request *request, struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    uint64_t arriving[CLUSTER_MAP_NODES_MAX] = {0};
    struct cluster_spread spread;
    struct cluster_disks disks;
    cluster_spread_init(&spread, map);
    cluster_disks_init(&disks, &plan->facts.facts, &spread);
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        const struct cluster_map_group *present =
            cluster_map_find_group(&request->view->map, group->id);
        const struct admin_plan_shard shard = traffic_of(plan, group->id);
        for (uint32_t i = 0; i < group->replica_count; i++) {
            uint32_t node = group->replicas[i].node, at = position_of(plan, node);
            uint64_t bytes =
                cluster_map_replica_on(present, node) != NULL
                    ? shard.got.bytes
                    : cluster_facts_shard(&plan->facts.facts, g).bytes + shard.given.bytes;
            cluster_disks_take(&disks, at, bytes);
            arriving[at] += bytes;
        }
    }
    char bytes[ADMIN_NUMBER_SIZE], room[ADMIN_NUMBER_SIZE];
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (arriving[at] > 0 && !cluster_disks_have_room(&disks, at, 0))
            return ADMIN_RESIZE_REFUSE(
                plan, 1,
                "node %u has too little room on its disk: it would get %s, has %s free, and must "
                "keep a reserve. Make room, or name fewer nodes",
                map->nodes[at].id, admin_bytes(arriving[at], bytes),
                admin_bytes(plan->facts.disks[at].free, room));
    }
    return 0;
}

int admin_resize_plan_replicas(const struct admin_resize_request *request,
                               struct admin_resize_plan *plan)
{
    admin_facts_of(request->view, request->usage, &plan->facts);
    tally(plan, &plan->facts.facts, plan->now);
    admin_facts_of(&plan->later, request->usage, &plan->facts);
    /* By the time of the order, new shards have leaders, and new replicas are ready. */
    for (uint32_t g = 0; g < plan->later.map.group_count; g++) {
        plan->facts.shards[g].stays = is_placed(request, &plan->later.map.groups[g]);
        plan->facts.shards[g].unfit = 0;
    }
    move_replicas(request, plan);
    tally(plan, &plan->facts.facts, plan->then);
    if (plan->cause == CLUSTER_CAUSE_GROW)
        return 0;
    int code = check_leavers(request, plan);
    return code != 0 ? code : check_room(request, plan);
}

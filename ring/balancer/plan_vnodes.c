/*
 * Plans moves of vnodes with ring/plan/vnodes/balancer. The planner gets the mean amounts, and the present bytes for the
 * costs and the disks.
 */
#include "ring/balancer/plan_int.h"
#include "lib/base/assert.h"
#include "ring/plan/vnodes/balancer.h"
#include "ring/plan/vnodes/balancer_check.h"

enum { STEPS_MAX = 4000000 }; /* Holds a node's loop up for some 20 ms. */

struct work {
    struct ring_balance_request request;
    struct ring_balance_vnode *vnodes;
    struct ring_balance_shard *shards;
    uint64_t rooms[CLUSTER_MAP_NODES_MAX];
    uint32_t *targets;
    struct cluster_node_figures *figures; /* In the order of the map's groups. */
};

/* A plan of vnodes evens out shards, and may well add to the fullest node. So it leaves a tenth of each disk free. */
static int64_t room_of(const struct balancer_survey *survey, uint32_t first)
{
    enum { NEEDED_SHARE = 20 }; /* The ample reserve is twice the needed space. */
    struct cluster_disk disk = survey->disks[first];
    disk.needed = disk.size / NEEDED_SHARE;
    int64_t room = survey->rooms.rooms[first][CLUSTER_RESERVE_AMPLE];
    int64_t room_max = cluster_room_of(&disk, CLUSTER_RESERVE_AMPLE);
    return room < room_max ? room : room_max;
}

/* Each node gets its own part of a disk that it shares, since a shard may have several replicas on that disk.
 * One order takes half of the room: the data grows while it waits. */
static void read_rooms(struct work *work, const struct balancer_survey *survey)
{
    uint32_t sharers[CLUSTER_MAP_NODES_MAX] = {0}, count = survey->facts->map->node_count;
    for (uint32_t at = 0; at < count; at++)
        sharers[survey->rooms.firsts[at]]++;
    for (uint32_t at = 0; at < count; at++) {
        uint32_t first = survey->rooms.firsts[at];
        uint64_t bytes = cluster_room_bytes(room_of(survey, first), CLUSTER_RESERVE_AMPLE);
        work->rooms[at] = survey->liveness[at] == CLUSTER_ALIVE ? bytes / sharers[first] / 2 : 0;
    }
}

static void read_shards(struct work *work, const struct cluster_map *map)
{
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        struct ring_balance_shard *shard = &work->shards[g - 1];
        *shard = (struct ring_balance_shard){.id = group->id,
                                             .weight = cluster_map_weight(group),
                                             .disk_count = group->replica_count};
        for (uint32_t i = 0; i < group->replica_count; i++)
            shard->disks[i] = cluster_spread_position(map, group->replicas[i].node);
    }
}

/* A shard with the weight 0 that still has vnodes was being emptied, until an operator cancelled that. */
static void read_vnodes(struct work *work, const struct balancer_survey *survey)
{
    const struct cluster_map *map = survey->facts->map;
    for (size_t v = 0; v < survey->vnode_count; v++) {
        bool stays = survey->shards.holders[survey->owners[v]].capacity == 0;
        work->vnodes[v] =
            (struct ring_balance_vnode){.owner = map->owners[v],
                                        .target = map->owners[v],
                                        .bytes = survey->reports->vnodes[v].bytes,
                                        .amount = stays ? 0 : balancer_survey_amount(survey, v),
                                        .stays = stays};
    }
}

static void work_init(struct work *work, const struct base_allocator *allocator,
                      const struct balancer_survey *survey)
{
    const struct cluster_map *map = survey->facts->map;
    work->vnodes = base_alloc(allocator, survey->vnode_count * sizeof(*work->vnodes));
    work->targets = base_alloc(allocator, survey->vnode_count * sizeof(*work->targets));
    work->shards = base_alloc(allocator, map->group_count * sizeof(*work->shards));
    work->figures = base_alloc(allocator, map->group_count * sizeof(*work->figures));
    read_rooms(work, survey);
    read_shards(work, map);
    read_vnodes(work, survey);
    /* The gauge has seen a shard beyond the tolerance. The plan aims at half of it, so that small changes do not
     * cause the next one. Numbers of vnodes never change by themselves. */
    uint32_t goal =
        survey->by == CLUSTER_BY_VNODES ? 0 : survey->shards.limits.tolerance_per_mille / 2;
    goal = goal < 250 ? goal : 250; /* A starved shard has to get something. */
    work->request = (struct ring_balance_request){.by_load = survey->by == CLUSTER_BY_LOAD,
                                                  .vnodes = work->vnodes,
                                                  .vnode_count = (uint32_t)survey->vnode_count,
                                                  .shards = work->shards,
                                                  .shard_count = map->group_count - 1,
                                                  .disk_rooms = work->rooms,
                                                  .disk_count = map->node_count,
                                                  .tolerance_per_mille = goal,
                                                  .goal_per_mille = goal,
                                                  .steps_max = STEPS_MAX};
}

static void work_fini(struct work *work, const struct base_allocator *allocator,
                      const struct balancer_survey *survey)
{
    uint32_t group_count = survey->facts->map->group_count;
    base_free(allocator, work->vnodes, survey->vnode_count * sizeof(*work->vnodes));
    base_free(allocator, work->targets, survey->vnode_count * sizeof(*work->targets));
    base_free(allocator, work->shards, group_count * sizeof(*work->shards));
    base_free(allocator, work->figures, group_count * sizeof(*work->figures));
}

static void list_moves(struct balancer_plan *plan, struct work *work,
                       const struct balancer_survey *survey)
{
    const struct cluster_map *map = survey->facts->map;
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct balancer_holder *holder = &survey->shards.holders[g];
        work->figures[g] = (struct cluster_node_figures){
            .before = holder->mean, .after = holder->mean, .share = holder->share};
    }
    for (uint32_t v = 0; v < survey->vnode_count; v++) {
        if (work->targets[v] == map->owners[v])
            continue;
        const struct cluster_map_group *target = cluster_map_find_group(map, work->targets[v]);
        TORC_ASSERT(target != NULL);
        work->figures[survey->owners[v]].after -= work->vnodes[v].amount;
        work->figures[target - map->groups].after += work->vnodes[v].amount;
        plan->things[plan->count] = v;
        plan->places[plan->count++] = target->id;
    }
}

bool balancer_plan_vnodes(struct balancer_plan *plan, const struct base_allocator *allocator,
                          const struct balancer_survey *survey)
{
    struct work work;
    struct ring_balance_result result;
    work_init(&work, allocator, survey);
    bool is_worth = ring_balance(allocator, &work.request, work.targets, &result) == TORC_OK &&
                    result.changes > 0 &&
                    ring_balance_flaw(allocator, &work.request, work.targets, &result) == NULL;
    if (is_worth) {
        list_moves(plan, &work, survey);
        plan->decision = (struct cluster_decision){.subject = result.fullest,
                                                   .before_per_mille = result.before_per_mille,
                                                   .after_per_mille = result.after_per_mille,
                                                   .count = result.changes,
                                                   .bytes = result.bytes};
        is_worth = balancer_gauge_approves(&survey->shards, work.figures);
    }
    work_fini(&work, allocator, survey);
    return is_worth;
}

#include "ring/balancer/survey.h"

#include <string.h>

#include "ring/balancer/settings.h"
#include "lib/base/assert.h"

enum {
    FOLLOWERS = 2, /* As in ring_usage_load, by which `torc-admin rebalance` plans. */
    /* Planners keep twice the needed space free. So no move for the sake of load takes a disk beyond 80 %, and
     * the data has room to grow. */
    NEEDED_SHARE_BY_LOAD = 10,
};

/* ---- Samples ---- */

size_t balancer_sample_count(const struct cluster_map *map, enum cluster_measure by)
{
    return (size_t)(by == CLUSTER_BY_LOAD ? 2 : 1) << map->vnode_bits;
}

void balancer_samples_read(const struct balancer_reports *reports, enum cluster_measure by,
                           uint64_t *ret_samples)
{
    for (size_t v = 0; v < reports->count; v++) {
        const struct balancer_report *report = &reports->vnodes[v];
        if (by == CLUSTER_BY_LOAD) {
            ret_samples[v] = report->leader_load;
            ret_samples[reports->count + v] = report->follower_load;
        } else {
            ret_samples[v] = by == CLUSTER_BY_SIZE ? report->bytes : 1;
        }
    }
}

static uint64_t amount_of(const struct balancer_survey *survey, const uint64_t *samples,
                          size_t vnode)
{
    return samples[vnode] +
           (survey->by == CLUSTER_BY_LOAD ? FOLLOWERS * samples[survey->vnode_count + vnode] : 0);
}

uint64_t balancer_survey_amount(const struct balancer_survey *survey, size_t vnode)
{
    return amount_of(survey, survey->means, vnode);
}

/* ---- The map ---- */

static void free_arrays(struct balancer_survey *survey, const struct base_allocator *allocator)
{
    base_free(allocator, survey->owners, survey->vnode_count * sizeof(*survey->owners));
    base_free(allocator, survey->present, survey->shards.count * sizeof(*survey->present));
    base_free(allocator, survey->mean, survey->shards.count * sizeof(*survey->mean));
}

void balancer_survey_clear(struct balancer_survey *survey, const struct base_allocator *allocator)
{
    free_arrays(survey, allocator);
    balancer_gauge_resize(&survey->shards, allocator, 0);
    balancer_gauge_resize(&survey->nodes, allocator, 0);
    memset(survey, 0, sizeof(*survey));
}

static void read_map(struct balancer_survey *survey, const struct base_allocator *allocator,
                     const struct cluster_map *map)
{
    free_arrays(survey, allocator);
    survey->version = map->version;
    survey->vnode_count = (size_t)1 << map->vnode_bits;
    survey->owners = base_alloc(allocator, survey->vnode_count * sizeof(*survey->owners));
    survey->present = base_alloc(allocator, map->group_count * sizeof(*survey->present));
    survey->mean = base_alloc(allocator, map->group_count * sizeof(*survey->mean));
    balancer_gauge_resize(&survey->shards, allocator, map->group_count);
    balancer_gauge_resize(&survey->nodes, allocator, map->node_count);
    cluster_spread_init(&survey->spread, map);
    for (size_t v = 0; v < survey->vnode_count; v++) {
        const struct cluster_map_group *group = cluster_map_find_group(map, map->owners[v]);
        TORC_ASSERT(group != NULL);
        survey->owners[v] = (uint16_t)(group - map->groups);
    }
}

/* ---- Shards ---- */

static void add_vnode(struct balancer_survey *survey, struct cluster_shard_facts *shard,
                      const uint64_t *samples, size_t v)
{
    const struct balancer_report *report = &survey->reports->vnodes[v];
    shard->bytes += survey->by == CLUSTER_BY_SIZE ? samples[v] : report->bytes;
    if (survey->by == CLUSTER_BY_LOAD) {
        shard->load += samples[v];
        shard->follower_load += samples[survey->vnode_count + v];
    }
    if (report->group == survey->facts->map->owners[v])
        shard->leader = report->node;
}

static void add_up_shards(struct balancer_survey *survey, const uint64_t *present)
{
    const struct cluster_map *map = survey->facts->map;
    for (uint32_t g = 0; g < map->group_count; g++) {
        struct balancer_holder *holder = &survey->shards.holders[g];
        holder->id = map->groups[g].id;
        holder->capacity = g == 0 ? 0 : cluster_map_weight(&map->groups[g]);
        holder->mean = holder->present = 0;
        survey->present[g] = survey->mean[g] = (struct cluster_shard_facts){.bytes = 0};
    }
    for (size_t v = 0; v < survey->vnode_count; v++) {
        uint32_t g = survey->owners[v];
        survey->shards.holders[g].mean += amount_of(survey, survey->means, v);
        survey->shards.holders[g].present += amount_of(survey, present, v);
        add_vnode(survey, &survey->mean[g], survey->means, v);
        add_vnode(survey, &survey->present[g], present, v);
    }
}

/* ---- Nodes ---- */

static void read_disks(struct balancer_survey *survey)
{
    const struct cluster_map *map = survey->facts->map;
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct balancer_node *node = &survey->facts->nodes[at];
        uint64_t needed =
            survey->by == CLUSTER_BY_LOAD ? node->disk_size / NEEDED_SHARE_BY_LOAD : 0;
        survey->liveness[at] = node->liveness;
        survey->disks[at] = (struct cluster_disk){
            .size = node->disk_size,
            .free = node->disk_free,
            .id = node->disk_id,
            .needed = node->disk_needed > needed ? node->disk_needed : needed};
    }
}

/* Returns what one replica of the shard adds to its node. */
static uint64_t weight_of(const struct balancer_survey *survey,
                          const struct cluster_shard_facts *shard, bool leads)
{
    if (survey->by == CLUSTER_BY_LOAD)
        return leads ? shard->load : shard->follower_load;
    return survey->by == CLUSTER_BY_SIZE ? shard->bytes : 1;
}

static void add_group(struct balancer_survey *survey, uint32_t g)
{
    const struct cluster_map *map = survey->facts->map;
    const struct cluster_map_group *group = &map->groups[g];
    /* The nodes hand a shard over to its wanted leader, so an election that has just ended does not count. */
    uint32_t leader = cluster_map_replica_on(group, group->wanted_leader) != NULL
                          ? group->wanted_leader
                          : survey->present[g].leader;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        uint32_t node = group->replicas[i].node;
        struct balancer_holder *holder = &survey->nodes.holders[cluster_spread_position(map, node)];
        holder->mean += weight_of(survey, &survey->mean[g], node == leader);
        holder->present += weight_of(survey, &survey->present[g], node == leader);
    }
}

static void add_up_nodes(struct balancer_survey *survey)
{
    const struct cluster_map *map = survey->facts->map;
    const struct cluster_facts facts = {.map = map,
                                        .liveness = survey->liveness,
                                        .shards = survey->present,
                                        .disks = survey->disks};
    cluster_disks_init(&survey->rooms, &facts, &survey->spread);
    for (uint32_t at = 0; at < map->node_count; at++) {
        struct balancer_holder *holder = &survey->nodes.holders[at];
        holder->id = map->nodes[at].id;
        holder->capacity = survey->by == CLUSTER_BY_SIZE ? survey->rooms.capacities[at]
                                                         : cluster_facts_has_share(&facts, at);
        holder->mean = holder->present = 0;
    }
    for (uint32_t g = 0; g < map->group_count; g++)
        add_group(survey, g);
}

void balancer_survey_take(struct balancer_survey *survey, const struct base_allocator *allocator,
                          const struct balancer_facts *facts,
                          const struct balancer_reports *reports, const uint64_t *present,
                          const uint64_t *means)
{
    TORC_ASSERT(reports->count == (size_t)1 << facts->map->vnode_bits);
    if (survey->version != facts->map->version)
        read_map(survey, allocator, facts->map);
    survey->spread.map = facts->map;
    survey->facts = facts;
    survey->reports = reports;
    survey->by = balancer_measure(&facts->map->balancing);
    survey->means = means;
    add_up_shards(survey, present);
    read_disks(survey);
    add_up_nodes(survey);
}

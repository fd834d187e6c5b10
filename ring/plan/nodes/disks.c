#include "ring/plan/nodes/disks.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/nodes/shares.h"

enum { OTHER_FILES_SHARE = 8, LEAST_CAPACITY_SHARE = 256 };
#define DISK_BYTES_MAX (UINT64_C(1) << 55) /* So that the sum over all nodes fits. */

static uint64_t beyond_reserve(const struct cluster_disk *disk, uint64_t bytes)
{
    return bytes - base_min(bytes, cluster_room_reserve(disk, CLUSTER_RESERVE_AMPLE));
}

static void find_shared(struct cluster_disks *disks, const struct cluster_facts *facts,
                        const struct cluster_spread *spread)
{
    for (uint32_t at = 0; at < facts->map->node_count; at++) {
        const struct cluster_disk *disk = &facts->disks[at];
        uint32_t first = spread->hosts[at];
        while (spread->hosts[first] != spread->hosts[at] || facts->disks[first].id != disk->id ||
               facts->disks[first].size != disk->size)
            first++;
        disks->firsts[at] = first;
        for (enum cluster_reserve reserve = 0; reserve < CLUSTER_RESERVE_COUNT; reserve++) {
            int64_t room = cluster_room_of(disk, reserve);
            if (first == at || room < disks->rooms[first][reserve])
                disks->rooms[first][reserve] = room;
        }
    }
}

static void count_voters(struct cluster_disks *disks, const struct cluster_facts *facts)
{
    for (uint32_t g = 1; g < facts->map->group_count; g++) {
        const struct cluster_map_group *group = &facts->map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            uint32_t at = cluster_spread_position(facts->map, group->replicas[i].node);
            if (group->replicas[i].voter)
                disks->held[disks->firsts[at]] += cluster_facts_shard(facts, g).bytes;
        }
    }
}

/* The size of a new replica of group number `g`. Other files on a disk only raise its estimate. */
static uint64_t copy_bytes(const struct cluster_disks *disks, const struct cluster_facts *facts,
                           uint32_t g)
{
    const struct cluster_map_group *group = &facts->map->groups[g];
    uint64_t bytes = cluster_facts_shard(facts, g).bytes, least = bytes;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        uint32_t at = cluster_spread_position(facts->map, group->replicas[i].node);
        uint64_t held = disks->held[disks->firsts[at]];
        if (group->replicas[i].voter)
            least = base_min(least, cluster_room_compressed(&facts->disks[at], held, bytes));
    }
    return least;
}

static void count_learners(struct cluster_disks *disks, const struct cluster_facts *facts)
{
    for (uint32_t g = 1; g < facts->map->group_count; g++) {
        const struct cluster_map_group *group = &facts->map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            const struct cluster_map_replica *replica = &group->replicas[i];
            if (!replica->voter && replica->fate != CLUSTER_LEAVES)
                cluster_disks_take(disks, cluster_spread_position(facts->map, replica->node),
                                   copy_bytes(disks, facts, g));
        }
    }
}

/* Moves of replicas change `held` and the free space, but not their sum. */
static uint64_t capacity_of(const struct cluster_disk *disk, uint64_t held)
{
    uint64_t size = base_min(disk->size, DISK_BYTES_MAX), least = size / LEAST_CAPACITY_SHARE;
    uint64_t whole = beyond_reserve(disk, size);
    uint64_t usable = beyond_reserve(disk, base_min(disk->free, DISK_BYTES_MAX) + held);
    usable += usable / (OTHER_FILES_SHARE - 1);
    if (whole > 0 && usable >= whole)
        return size;
    uint64_t capacity = whole == 0 ? 0 : cluster_portion(size, usable, whole);
    return capacity > least ? capacity : least;
}

void cluster_disks_init(struct cluster_disks *disks, const struct cluster_facts *facts,
                        const struct cluster_spread *spread)
{
    uint64_t known_sum = 0, known_count = 0;
    uint32_t sharers[CLUSTER_MAP_NODES_MAX] = {0}, count = facts->map->node_count;
    *disks = (struct cluster_disks){.capacities = {0}};
    find_shared(disks, facts, spread);
    count_voters(disks, facts);
    count_learners(disks, facts);
    for (uint32_t at = 0; at < count; at++)
        sharers[disks->firsts[at]] += cluster_facts_has_share(facts, at);
    for (uint32_t at = 0; at < count; at++) {
        uint32_t first = disks->firsts[at];
        if (!cluster_facts_has_share(facts, at) || facts->disks[at].size == 0)
            continue;
        /* The nodes of a disk report at different times, but must get equal shares. */
        uint32_t reporter = first;
        while (disks->firsts[reporter] != first || !cluster_facts_has_share(facts, reporter))
            reporter++;
        uint64_t capacity =
            capacity_of(&facts->disks[reporter], disks->held[first]) / sharers[first];
        disks->capacities[at] = capacity == 0 ? 1 : capacity;
        known_sum += disks->capacities[at];
        known_count++;
    }
    for (uint32_t at = 0; at < count; at++) {
        if (cluster_facts_has_share(facts, at) && facts->disks[at].size == 0)
            disks->capacities[at] = known_count == 0 ? 1 : known_sum / known_count;
    }
}

uint64_t cluster_disks_missing(const struct cluster_disks *disks, uint32_t at, uint64_t bytes,
                               enum cluster_reserve reserve)
{
    uint32_t first = disks->firsts[at];
    return cluster_room_missing(disks->rooms[first][reserve],
                                cluster_room_cost(disks->taken[first] + bytes, reserve));
}

bool cluster_disks_have_room(const struct cluster_disks *disks, uint32_t at, uint64_t bytes)
{
    return disks->taken[disks->firsts[at]] + bytes == 0 ||
           cluster_disks_missing(disks, at, bytes, CLUSTER_RESERVE_AMPLE) == 0;
}

void cluster_disks_take(struct cluster_disks *disks, uint32_t at, uint64_t bytes)
{
    disks->taken[disks->firsts[at]] += bytes;
}

void cluster_disks_give_back(struct cluster_disks *disks, uint32_t at, uint64_t bytes)
{
    TORC_ASSERT(disks->taken[disks->firsts[at]] >= bytes);
    disks->taken[disks->firsts[at]] -= bytes;
}

/* ---- Repairs ---- */

struct repair {
    const struct cluster_facts *facts;
    struct cluster_disks *disks;
    bool may_overdraw;
};

static uint64_t repair_shortage(const void *context, uint32_t group, uint32_t node)
{
    const struct repair *repair = context;
    if (group == 0)
        return 0; /* The placement group is small, and no repair works without it. */
    uint64_t bytes = copy_bytes(repair->disks, repair->facts, group);
    uint64_t missing = cluster_disks_missing(repair->disks, node, bytes, CLUSTER_RESERVE_LEAST);
    if (repair->may_overdraw)
        return missing;
    return missing > 0 ? CLUSTER_REPAIR_NO_ROOM
                       : cluster_disks_missing(repair->disks, node, bytes, CLUSTER_RESERVE_AMPLE);
}

static void repair_take(void *context, uint32_t group, uint32_t node)
{
    struct repair *repair = context;
    cluster_disks_take(repair->disks, node, copy_bytes(repair->disks, repair->facts, group));
}

static size_t plan_repair(struct repair repair, struct cluster_replacement *ret_steps, size_t max)
{
    const struct cluster_facts *facts = repair.facts;
    const struct cluster_repair_room room = {&repair, repair_shortage, repair_take};
    struct cluster_spread spread;
    cluster_spread_init(&spread, facts->map);
    cluster_disks_init(repair.disks, facts, &spread);
    return cluster_repair_plan_with(facts->map, facts->liveness, &room, ret_steps, max);
}

size_t cluster_disks_plan_repair(const struct cluster_facts *facts,
                                 struct cluster_replacement *ret_steps, size_t max)
{
    struct cluster_disks disks;
    return plan_repair((struct repair){facts, &disks, .may_overdraw = false}, ret_steps, max);
}

size_t cluster_disks_plan_overdraft(const struct cluster_facts *facts,
                                    struct cluster_replacement *ret_steps, size_t max,
                                    struct cluster_disks *ret_disks)
{
    return plan_repair((struct repair){facts, ret_disks, .may_overdraw = true}, ret_steps, max);
}

/*
 * Single hand-overs are not enough. With replicas on consecutive nodes, a node that leads two shards
 * often shares none with a node that leads none. Then a chain of nodes must each pass a shard on to
 * the next: only the first and the last of them lead another number afterwards.
 */
#include "ring/plan/nodes/leaders.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum { NONE = CLUSTER_GROUPS_MAX };

struct leaderships {
    uint32_t counts[CLUSTER_MAP_NODES_MAX];
    /* The shards of each leader, as a list that ends with NONE. */
    uint32_t first[CLUSTER_MAP_NODES_MAX], next[CLUSTER_GROUPS_MAX];
};

static void list_leaderships(const struct cluster_leader_choice *shards, size_t shard_count,
                             struct leaderships *ret_led)
{
    for (uint32_t node = 0; node < CLUSTER_MAP_NODES_MAX; node++) {
        ret_led->counts[node] = 0;
        ret_led->first[node] = NONE;
    }
    for (uint32_t shard = 0; shard < shard_count; shard++) {
        uint32_t leader = shards[shard].leader;
        TORC_ASSERT(leader < CLUSTER_MAP_NODES_MAX);
        ret_led->counts[leader]++;
        ret_led->next[shard] = ret_led->first[leader];
        ret_led->first[leader] = shard;
    }
}

/* Goes back from the end of a chain to its start, and gives each node the shard that reached it. */
static void pass_on(struct cluster_leader_choice *shards, const uint32_t *reached_by,
                    uint32_t start, uint32_t end)
{
    for (uint32_t node = end; node != start;) {
        uint32_t giver = shards[reached_by[node]].leader;
        shards[reached_by[node]].leader = node;
        node = giver;
    }
}

/* Searches breadth first for the shortest chain from `start` to a node that leads at least two shards
 * fewer, and passes shards along it. Returns false if there is no such chain. */
static bool relieve(struct cluster_leader_choice *shards, size_t shard_count, uint32_t start)
{
    struct leaderships led;
    uint32_t reached_by[CLUSTER_MAP_NODES_MAX] = {0}, queue[CLUSTER_MAP_NODES_MAX] = {start};
    bool reached[CLUSTER_MAP_NODES_MAX] = {false};
    reached[start] = true;
    list_leaderships(shards, shard_count, &led);
    for (size_t at = 0, count = 1; at < count; at++) {
        for (uint32_t shard = led.first[queue[at]]; shard != NONE; shard = led.next[shard]) {
            for (uint32_t i = 0; i < shards[shard].candidate_count; i++) {
                uint32_t node = shards[shard].candidates[i];
                if (reached[node])
                    continue;
                reached[node] = true;
                reached_by[node] = shard;
                queue[count++] = node;
                if (led.counts[node] + 2 <= led.counts[start]) {
                    pass_on(shards, reached_by, start, node);
                    return true;
                }
            }
        }
    }
    return false;
}

void cluster_leaders_plan(struct cluster_leader_choice *shards, size_t shard_count)
{
    TORC_ASSERT(shard_count <= CLUSTER_GROUPS_MAX);
    uint64_t node_count = 0; /* A search costs as much for a node that does not exist. */
    for (const struct cluster_leader_choice *shard = shards; shard < shards + shard_count;
         shard++) {
        node_count = base_max(node_count, shard->leader + 1);
        for (uint32_t i = 0; i < shard->candidate_count; i++)
            node_count = base_max(node_count, shard->candidates[i] + 1);
    }
    /* Each chain lowers the sum of the squares of the nodes' counts, so the loop ends. */
    for (bool improved = true; improved;) {
        improved = false;
        for (uint32_t node = 0; node < node_count; node++)
            improved |= relieve(shards, shard_count, node);
    }
}

bool cluster_leaders_are_wanted_on(const struct cluster_map *map,
                                   const struct cluster_map_node *node)
{
    return map->preferred_zone[0] != '\0' && strcmp(node->zone, map->preferred_zone) == 0;
}

void cluster_leaders_keep_to_zone(const struct cluster_map *map,
                                  struct cluster_leader_choice *choice)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < choice->candidate_count; i++) {
        if (cluster_leaders_are_wanted_on(map, &map->nodes[choice->candidates[i]]))
            choice->candidates[kept++] = choice->candidates[i];
    }
    if (kept == 0)
        return;
    choice->candidate_count = kept;
    if (!cluster_leaders_are_wanted_on(map, &map->nodes[choice->leader]))
        choice->leader = choice->candidates[0];
}

uint32_t cluster_leaders_wanted(const struct cluster_map *map,
                                const struct cluster_map_group *group)
{
    bool fits = false, is_in_zone = false, has_voter_in_zone = false;
    for (uint32_t i = 0; group->wanted_leader != 0 && i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const struct cluster_map_node *node = cluster_map_find_node(map, replica->node);
        if (!replica->voter || replica->fate != CLUSTER_STAYS || node->state != CLUSTER_NODE_ACTIVE)
            continue;
        has_voter_in_zone |= cluster_leaders_are_wanted_on(map, node);
        if (node->id == group->wanted_leader) {
            fits = true;
            is_in_zone = cluster_leaders_are_wanted_on(map, node);
        }
    }
    return fits && (is_in_zone || !has_voter_in_zone) ? group->wanted_leader : 0;
}

/* Chooses the voter whose node leads the fewest so far. That leaves the plan little to do. */
static struct cluster_leader_choice first_choice(const struct cluster_map *map,
                                                 const struct cluster_map_group *group,
                                                 const uint32_t *counts)
{
    struct cluster_leader_choice choice = {.candidate_count = 0};
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, group->replicas[i].node);
        uint32_t at = (uint32_t)(node - map->nodes);
        if (!group->replicas[i].voter || node->state != CLUSTER_NODE_ACTIVE)
            continue;
        if (choice.candidate_count == 0 || counts[at] < counts[choice.leader])
            choice.leader = at;
        choice.candidates[choice.candidate_count++] = at;
    }
    cluster_leaders_keep_to_zone(map, &choice);
    return choice;
}

void cluster_leaders_prefer(const struct base_allocator *allocator, const struct cluster_map *map,
                            uint32_t *ret_nodes)
{
    uint32_t counts[CLUSTER_MAP_NODES_MAX] = {0};
    struct cluster_leader_choice *shards =
        base_alloc(allocator, map->group_count * sizeof(*shards));
    size_t count = 0;
    ret_nodes[0] = 0;
    for (uint32_t g = 1; g < map->group_count; g++) {
        shards[count] = first_choice(map, &map->groups[g], counts);
        ret_nodes[g] =
            shards[count].candidate_count > 0 && cluster_leaders_wanted(map, &map->groups[g]) == 0;
        if (ret_nodes[g] != 0)
            counts[shards[count++].leader]++;
    }
    cluster_leaders_plan(shards, count);
    for (uint32_t g = 1, i = 0; g < map->group_count; g++) {
        ret_nodes[g] = ret_nodes[g] != 0 ? map->nodes[shards[i++].leader].id
                                         : cluster_leaders_wanted(map, &map->groups[g]);
    }
    base_free(allocator, shards, map->group_count * sizeof(*shards));
}

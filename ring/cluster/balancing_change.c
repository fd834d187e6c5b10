#include "ring/cluster/balancing_change.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/balancing_codec.h"

static void drop_oldest(struct cluster_map *map)
{
    struct cluster_balancing *balancing = &map->balancing;
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        if (map->decided_by[vnode] == balancing->decisions[0].number)
            map->decided_by[vnode] = 0;
    }
    memmove(&balancing->decisions[0], &balancing->decisions[1],
            --balancing->decision_count * sizeof(balancing->decisions[0]));
}

uint32_t cluster_balancing_note(struct cluster_map *map, const Torc__Wire__Decision *decision,
                                enum cluster_moved moves, uint32_t count)
{
    struct cluster_balancing *balancing = &map->balancing;
    uint32_t kept = balancing->decision_count;
    uint32_t last = kept == 0 ? 0 : balancing->decisions[kept - 1].number;
    if (decision == NULL || count == 0 || map->feature_level < CLUSTER_LEVEL_BALANCE ||
        last == UINT32_MAX)
        return 0;
    if (kept == CLUSTER_DECISIONS_MAX)
        drop_oldest(map);
    struct cluster_decision *noted = &balancing->decisions[balancing->decision_count++];
    *noted = cluster_decision_read(decision);
    noted->number = last + 1;
    noted->moves = moves;
    noted->count = count;
    return noted->number;
}

/* Whether each of the ids names a shard of the map, and there is one value for each. */
static enum torc_status check_shards(const struct cluster_map *map, const uint32_t *ids,
                                     size_t count, size_t value_count,
                                     struct wire_sentence *ret_why)
{
    if (count != value_count || count > CLUSTER_GROUPS_MAX)
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "there must be one value for each of at most 4096 shards");
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == CLUSTER_PLACEMENT_GROUP || cluster_map_find_group(map, ids[i]) == NULL)
            return WIRE_REFUSE_FOR(ret_why, TORC_NOT_FOUND, WIRE_TROUBLE_NO_SUCH_SHARD);
    }
    return TORC_OK;
}

enum torc_status cluster_balancing_choose(struct cluster_map *map,
                                          const Torc__Wire__BalanceChoice *choice,
                                          bool *ret_changed, struct wire_sentence *ret_why)
{
    TORC_ASSERT(map->feature_level >= CLUSTER_LEVEL_BALANCE);
    enum torc_status status =
        check_shards(map, choice->groups, choice->n_groups, choice->n_weights, ret_why);
    if (status != TORC_OK)
        return status;
    bool fits = choice->by <= CLUSTER_BY_LOAD;
    for (size_t i = 0; i < choice->n_weights; i++)
        fits &= choice->weights[i] <= CLUSTER_WEIGHT_MAX;
    if (!fits)
        return WIRE_REFUSE(
            ret_why, TORC_INVALID,
            "a cluster is balanced by vnodes (0), size (1) or load (2), with weights of at "
            "most a million");
    uint32_t before[CLUSTER_GROUPS_MAX];
    for (uint32_t g = 0; g < map->group_count; g++)
        before[g] = cluster_map_weight(&map->groups[g]);
    (void)cluster_weights_read(choice, map);
    *ret_changed = !map->balancing.is_chosen || map->balancing.by != choice->by;
    for (uint32_t g = 0; g < map->group_count; g++)
        *ret_changed |= before[g] != cluster_map_weight(&map->groups[g]);
    map->balancing.is_chosen = true;
    map->balancing.by = (enum cluster_measure)choice->by;
    return TORC_OK;
}

enum torc_status cluster_balancing_set_auto(struct cluster_map *map,
                                            const Torc__Wire__AutoBalance *change,
                                            struct wire_sentence *ret_why)
{
    struct cluster_auto_balance automatic = cluster_auto_balance_read(change);
    const char *flaw = cluster_auto_balance_flaw(&automatic);
    if (flaw != NULL)
        return WIRE_REFUSE(ret_why, TORC_INVALID, flaw);
    map->version += !cluster_auto_balance_equal(&automatic, &map->balancing.automatic);
    map->balancing.automatic = automatic;
    return TORC_OK;
}

enum torc_status cluster_balancing_set_leaders(struct cluster_map *map,
                                               const Torc__Wire__SetLeaders *change,
                                               struct wire_sentence *ret_why)
{
    const Torc__Wire__WantedLeaders *leaders = change->leaders;
    if (change->map_version != 0 && change->map_version != map->version)
        return WIRE_REFUSE(ret_why, TORC_STALE,
                           "the map has changed since the leaders were planned; plan them again");
    enum torc_status status =
        leaders == NULL
            ? TORC_OK
            : check_shards(map, leaders->groups, leaders->n_groups, leaders->n_nodes, ret_why);
    if (status != TORC_OK)
        return status;
    uint32_t before[CLUSTER_GROUPS_MAX], count = 0;
    for (uint32_t g = 0; g < map->group_count; g++)
        before[g] = map->groups[g].wanted_leader;
    (void)cluster_wanted_leaders_read(leaders, map);
    for (uint32_t g = 0; g < map->group_count; g++)
        count += before[g] != map->groups[g].wanted_leader;
    /* The map does not know who leads, and many shards may be with their wanted leaders already. */
    uint32_t moved = change->decision == NULL ? 0 : change->decision->count;
    (void)cluster_balancing_note(map, change->decision, CLUSTER_MOVES_LEADERS,
                                 moved != 0 && moved < count ? moved : count);
    map->version += count > 0;
    return TORC_OK;
}

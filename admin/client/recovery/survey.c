#include "admin/client/recovery/survey.h"

#include "lib/base/search.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/recovery.h"

bool admin_recover_look_is_valid(const Torc__Wire__RecoverLook *look)
{
    if (look == NULL || look->storage.len != WIRE_ID_SIZE)
        return false;
    for (size_t i = 0; i < look->n_replicas; i++) {
        const Torc__Wire__Group *group = look->replicas[i]->group;
        if (group == NULL || (i > 0 && group->id <= look->replicas[i - 1]->group->id))
            return false;
    }
    return true;
}

uint32_t admin_recover_survey_find(const struct admin_recover_survey *survey, uint32_t node)
{
    size_t at = BASE_LOWER_BOUND(i, survey->count, survey->nodes[i] < node);
    return at < survey->count && survey->nodes[at] == node ? (uint32_t)at : survey->count;
}

/* ---- Groups ---- */

/* Inserts the id in order, unless the list has it. False: the list is full. */
static bool insert(uint32_t groups[CLUSTER_GROUPS_MAX], uint32_t *count, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, *count, groups[i] < id);
    if (at < *count && groups[at] == id)
        return true;
    if (*count == CLUSTER_GROUPS_MAX)
        return false;
    memmove(&groups[at + 1], &groups[at], (*count - at) * sizeof(*groups));
    groups[at] = id;
    ++*count;
    return true;
}

uint32_t admin_recover_survey_groups(const struct admin_recover_survey *survey,
                                     uint32_t ret_groups[CLUSTER_GROUPS_MAX])
{
    uint32_t count = survey->map.group_count;
    for (uint32_t i = 0; i < count; i++)
        ret_groups[i] = survey->map.groups[i].id;
    for (uint32_t at = 0; at < survey->count; at++) {
        for (size_t i = 0; i < survey->looks[at]->n_replicas; i++) {
            uint32_t id = survey->looks[at]->replicas[i]->group->id;
            if (!cluster_map_has_closed(&survey->map, id) && !insert(ret_groups, &count, id))
                return 0;
        }
    }
    return count;
}

static struct admin_recover_replica replica_at(const struct admin_recover_survey *survey,
                                               uint32_t at, uint32_t group)
{
    if (at == survey->count)
        return (struct admin_recover_replica){0};
    const Torc__Wire__RecoverLook *look = survey->looks[at];
    size_t i = BASE_LOWER_BOUND(j, look->n_replicas, look->replicas[j]->group->id < group);
    bool has = i < look->n_replicas && look->replicas[i]->group->id == group;
    return (struct admin_recover_replica){survey->nodes[at], has ? look->replicas[i] : NULL};
}

/* The decided slot counts first: another replica may have applied up to its own decided slot, and a
 * longer tail of undecided entries need not contain these entries. */
static bool has_more(const Torc__Wire__ReplicaLook *one, const Torc__Wire__ReplicaLook *other)
{
    return other == NULL || one->decided > other->decided ||
           (one->decided == other->decided && one->kept > other->kept);
}

static bool can_elect(const struct admin_recover_survey *survey, const Torc__Wire__Group *group)
{
    struct consensus_members members;
    uint32_t present = 0;
    if (!cluster_members_read(group->replicas, group->n_replicas, &members))
        return false;
    for (uint32_t i = 0; i < members.count; i++) {
        const struct consensus_member *member = &members.list[i];
        const Torc__Wire__ReplicaLook *look =
            replica_at(survey, admin_recover_survey_find(survey, member->node), group->id).look;
        if (look != NULL && look->replica == member->replica && look->votes && !look->stopped)
            present |= UINT32_C(1) << i;
    }
    return consensus_members_have_quorum(&members, present);
}

/* A change that is not decided follows the decided entries directly. Only some replicas may have it, and these may
 * refuse their votes to the others. So the members of each replica with the highest decided slot count. */
static bool all_can_elect(const struct admin_recover_survey *survey,
                          const Torc__Wire__ReplicaLook *best)
{
    for (uint32_t at = 0; at < survey->count; at++) {
        const Torc__Wire__ReplicaLook *look = replica_at(survey, at, best->group->id).look;
        if (look != NULL && look->usable && look->decided == best->decided &&
            !can_elect(survey, look->group))
            return false;
    }
    return true;
}

struct admin_recover_finding admin_recover_survey_judge(const struct admin_recover_survey *survey,
                                                        uint32_t group)
{
    struct admin_recover_finding finding = {0};
    for (uint32_t at = 0; at < survey->count; at++) {
        struct admin_recover_replica replica = replica_at(survey, at, group);
        if (replica.look == NULL)
            continue;
        if (replica.look->usable && has_more(replica.look, finding.best.look))
            finding.best = replica;
        if (replica.look->leads && has_more(replica.look, finding.leader.look))
            finding.leader = replica;
    }
    finding.lacks_majority =
        finding.leader.look == NULL &&
        (finding.best.look == NULL || !all_can_elect(survey, finding.best.look));
    return finding;
}

uint32_t admin_recover_survey_incomplete(const struct admin_recover_survey *survey)
{
    uint32_t groups[CLUSTER_GROUPS_MAX], group_count = admin_recover_survey_groups(survey, groups);
    uint32_t vnode_count = UINT32_C(1) << survey->map.vnode_bits, incomplete = vnode_count;
    bool *is_whole = base_alloc_zero(survey->map.allocator, vnode_count * sizeof(bool));
    for (uint32_t g = 0; g < group_count; g++) {
        const Torc__Wire__ReplicaLook *best =
            admin_recover_survey_judge(survey, groups[g]).best.look;
        for (size_t i = 0; best != NULL && i < best->n_whole; i++) {
            if (best->whole[i] >= vnode_count || is_whole[best->whole[i]])
                continue;
            is_whole[best->whole[i]] = true;
            incomplete--;
        }
    }
    base_free(survey->map.allocator, is_whole, vnode_count * sizeof(bool));
    return incomplete;
}

/* ---- The number of a run ---- */

static void raise_to(uint64_t *highest, uint64_t value)
{
    if (value > *highest)
        *highest = value;
}

static uint64_t highest_counter(const struct admin_recover_survey *survey)
{
    const struct cluster_map *map = &survey->map;
    uint64_t highest = map->version;
    raise_to(&highest, map->settings.version);
    raise_to(&highest, map->access_version);
    raise_to(&highest, map->next_replica);
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        raise_to(&highest, map->epochs[vnode]);
        raise_to(&highest, map->orders[vnode]);
    }
    for (uint32_t i = 0; i < map->group_count; i++) {
        raise_to(&highest, map->groups[i].order);
        raise_to(&highest, map->groups[i].reported_slot);
    }
    for (uint32_t at = 0; at < survey->count; at++) {
        const Torc__Wire__RecoverLook *look = survey->looks[at];
        raise_to(&highest, look->access_version);
        for (size_t i = 0; i < look->n_replicas; i++) {
            raise_to(&highest, look->replicas[i]->kept);
            raise_to(&highest, look->replicas[i]->round);
            raise_to(&highest, look->replicas[i]->group->order);
        }
    }
    return highest;
}

/* Returns the number of the base that is nearest to the counter. Lost entries have raised the counter
 * further, so the next base must leave room: at least half of the distance between two bases. */
static uint64_t nearest_base(uint64_t counter, uint64_t distance)
{
    return counter / distance + (counter % distance >= distance / 2);
}

uint64_t admin_recover_survey_number(const struct admin_recover_survey *survey)
{
    uint64_t taken = survey->map.recovery.begun;
    for (uint32_t at = 0; at < survey->count; at++)
        raise_to(&taken, survey->looks[at]->number);
    raise_to(&taken, nearest_base(highest_counter(survey), cluster_recovery_base(1)));
    raise_to(&taken, nearest_base(survey->map.next_group, cluster_recovery_group_base(1)));
    return taken + 1;
}

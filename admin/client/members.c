#include "admin/client/members.h"

#include "ring/cluster/codec.h"

static const Torc__Wire__ReplicaStatus *most_advanced(const struct admin_status *status,
                                                      uint32_t group)
{
    const Torc__Wire__ReplicaStatus *best = NULL;
    for (struct admin_walk at = {0}; admin_status_next_replica(status, &at);) {
        if (at.replica->group == group && at.replica->n_members > 0 &&
            (best == NULL || at.replica->decided > best->decided))
            best = at.replica;
    }
    return best;
}

bool admin_members_logged(const struct admin_status *status, uint32_t group,
                          struct consensus_members *ret_members)
{
    const Torc__Wire__ReplicaStatus *replica = admin_status_leader(status, group).replica;
    if (replica == NULL)
        replica = most_advanced(status, group);
    return replica != NULL &&
           cluster_members_read(replica->members, replica->n_members, ret_members);
}

const char *admin_members_swap_note(const struct admin_status *status, uint32_t group,
                                    uint64_t replica)
{
    struct consensus_members members;
    if (!admin_members_logged(status, group, &members))
        return "";
    if (members.swap.joining == replica)
        return "joins by a swap, so the shard also needs a majority of the new voters";
    return members.swap.leaving == replica ? "is being swapped out, and still votes" : "";
}

static bool is_reported(const struct admin_status *status, uint32_t group, uint32_t node)
{
    return admin_status_missing(status, group, node) == NULL;
}

/* A leader's only trouble is that disks are full, and it still votes then. */
static bool works(const struct admin_status *status, uint32_t group, uint32_t node)
{
    const Torc__Wire__ReplicaStatus *replica =
        admin_status_replica(admin_status_reply(status, node), group);
    return replica != NULL &&
           (admin_replica_leads(replica) ||
            (!replica->lost && replica->rebuild == NULL && replica->trouble[0] == '\0'));
}

static struct consensus_tally
tally_by(const struct admin_status *status, const struct cluster_map_group *group,
         bool (*is_present)(const struct admin_status *, uint32_t group, uint32_t node))
{
    struct consensus_members members;
    if (group == NULL)
        return (struct consensus_tally){0, 0};
    if (!admin_members_logged(status, group->id, &members)) {
        members = (struct consensus_members){0};
        members.count = cluster_map_members(group, members.list);
        /* Before its first order, all replicas of a group vote, whatever the map has marked. */
        for (uint32_t i = 0; i < members.count; i++)
            members.list[i].voter |= group->order == 0;
    }
    uint32_t present = 0;
    for (uint32_t i = 0; i < members.count; i++)
        present |= (uint32_t)is_present(status, group->id, members.list[i].node) << i;
    return consensus_members_tally(&members, present);
}

struct consensus_tally admin_members_tally(const struct admin_status *status,
                                           const struct cluster_map_group *group)
{
    return tally_by(status, group, is_reported);
}

struct consensus_tally admin_members_tally_working(const struct admin_status *status,
                                                   const struct cluster_map_group *group)
{
    return tally_by(status, group, works);
}

bool admin_members_allow_repair(const struct admin_status *status, uint32_t node)
{
    for (size_t g = 0; status->map != NULL && g < status->map->group_count; g++) {
        const struct cluster_map_group *group = &status->map->groups[g];
        bool is_needed = group->id == CLUSTER_PLACEMENT_GROUP;
        for (size_t i = 0; i < group->replica_count; i++)
            is_needed |= group->replicas[i].node == node;
        if (!is_needed || admin_status_is_led(status, group->id))
            continue;
        struct consensus_tally tally = admin_members_tally(status, group);
        if (tally.present < tally.voters && 2 * tally.present <= tally.voters)
            return false;
    }
    return true;
}

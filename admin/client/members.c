#include "admin/client/members.h"

const struct consensus_members *admin_members_logged(const struct admin_status *status,
                                                     uint32_t group)
{
    const struct admin_replica_report *best = admin_status_shard(status, group).leader;
    if (best != NULL)
        return &best->members;
    best = &admin_unreported;
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (at.replica->group == group && at.replica->members.count > 0 &&
            (best->members.count == 0 || at.replica->decided > best->decided))
            best = at.replica;
    }
    return &best->members;
}

const char *admin_members_swap_note(const struct admin_status *status, uint32_t group,
                                    uint64_t replica)
{
    const struct consensus_swap swap = admin_members_logged(status, group)->swap;
    if (swap.joining == replica)
        return "joins by a swap, so the shard also needs a majority of the new voters";
    return swap.leaving == replica ? "is being swapped out, and still votes" : "";
}

static bool is_reported(const struct admin_status *status, uint32_t group, uint32_t node)
{
    return admin_status_missing(status, group, node) == NULL;
}

/* A leader's only trouble is that disks are full, and it still votes then. */
static bool works(const struct admin_status *status, uint32_t group, uint32_t node)
{
    const struct admin_replica_report *replica =
        admin_report_replica(admin_status_report(status, node), group);
    return replica != NULL &&
           (admin_report_leads(replica) ||
            (!replica->lost && replica->rebuild == NULL && replica->trouble[0] == '\0'));
}

static struct consensus_tally
tally_by(const struct admin_status *status, const struct cluster_map_group *group,
         bool (*is_present)(const struct admin_status *, uint32_t group, uint32_t node))
{
    if (group == NULL)
        return (struct consensus_tally){0, 0};
    struct consensus_members members = *admin_members_logged(status, group->id);
    if (members.count == 0) {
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

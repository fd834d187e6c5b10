#include "admin/client/members.h"

#include "ring/cluster/codec.h"

static const Torc__Wire__ReplicaStatus *most_advanced(const struct admin_status *status,
                                                      uint32_t group)
{
    const Torc__Wire__ReplicaStatus *best = NULL;
    for (size_t n = 0; n < status->count; n++) {
        const Torc__Wire__StatusReply *reply = status->nodes[n].reply;
        for (size_t i = 0; reply != NULL && i < reply->n_replicas; i++) {
            const Torc__Wire__ReplicaStatus *replica = reply->replicas[i];
            if (replica->group == group && replica->n_members > 0 &&
                (best == NULL || replica->decided > best->decided))
                best = replica;
        }
    }
    return best;
}

bool admin_members_logged(const struct admin_status *status, uint32_t group,
                          struct consensus_members *ret_members)
{
    size_t node;
    const Torc__Wire__ReplicaStatus *replica = admin_status_leader(status, group, &node);
    if (replica == NULL)
        replica = most_advanced(status, group);
    return replica != NULL &&
           cluster_members_read(replica->members, replica->n_members, ret_members);
}

#include "admin/client/leader.h"

#include "lib/base/assert.h"
#include "paxos/consensus.h"

/* PREVIOUS { */
bool admin_node_is_up(const Torc__Wire__StatusReply *reply)
{
    return reply != NULL && reply->initialised && reply->trouble[0] == '\0';
}

bool admin_replica_leads(const Torc__Wire__ReplicaStatus *replica)
{
    return replica->role == CONSENSUS_LEADER && replica->serving;
}

struct base_generation admin_replica_generation(const Torc__Wire__ReplicaStatus *replica)
{
    const Torc__Wire__Generation *told = replica->generation;
    if (told == NULL || replica->lost)
        return (struct base_generation){0};
    return (struct base_generation){
        .round = told->round, .node = told->node, .incarnation = told->incarnation};
}

/* } PREVIOUS */

uint32_t admin_leader_next(const uint32_t *nodes, size_t count, uint32_t asked, uint32_t named)
{
    TORC_ASSERT(count > 0);
    if (named != 0 && named != asked)
        return named;
    size_t at = 0;
    while (at < count && nodes[at] != asked)
        at++;
    return nodes[(at + 1) % count];
}

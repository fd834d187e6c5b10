#include "admin/cli/protocols.h"

#include <string.h>

#include "admin/cli/report.h"
#include "ring/cluster/map.h"

const char *admin_consensus_name(uint32_t consensus)
{
    return consensus <= CLUSTER_CONSENSUS_PAXOS  ? "paxos"
           : consensus == CLUSTER_CONSENSUS_RAFT ? "raft"
                                                 : "unknown";
}

const char *admin_commit_name(uint32_t commit)
{
    return commit == CLUSTER_COMMIT_TWO_PHASE     ? "2pc"
           : commit == CLUSTER_COMMIT_THREE_PHASE ? "3pc"
                                                  : "unknown";
}

bool admin_name_find(const char *name, const char *(*name_of)(uint32_t), uint32_t first,
                     uint32_t last, uint32_t *ret_number)
{
    for (uint32_t number = first; number <= last; number++) {
        if (strcmp(name, name_of(number)) == 0) {
            *ret_number = number;
            return true;
        }
    }
    return false;
}

bool admin_consensus_find(const char *name, uint32_t *ret_consensus)
{
    return admin_name_find(name, admin_consensus_name, CLUSTER_CONSENSUS_PAXOS,
                           CLUSTER_CONSENSUS_RAFT, ret_consensus);
}

bool admin_commit_find(const char *name, uint32_t *ret_commit)
{
    return admin_name_find(name, admin_commit_name, CLUSTER_COMMIT_TWO_PHASE,
                           CLUSTER_COMMIT_THREE_PHASE, ret_commit);
}

int admin_consensus_option(const char *given, uint32_t *ret_consensus)
{
    if (given == NULL)
        *ret_consensus = 0;
    else if (!admin_consensus_find(given, ret_consensus))
        return admin_refuse("--consensus is '%s'; it must be paxos or raft", given);
    return 0;
}

int admin_protocol_options(const struct admin_protocol_options *given,
                           struct admin_protocols *ret_protocols)
{
    struct admin_protocols protocols = {0};
    int code = admin_consensus_option(given->consensus, &protocols.consensus);
    if (code != 0)
        return code;
    if (given->commit != NULL && !admin_commit_find(given->commit, &protocols.commit))
        return admin_refuse("--commit is '%s'; it must be 2pc or 3pc", given->commit);
    if (protocols.commit == CLUSTER_COMMIT_THREE_PHASE && !given->experimental)
        return admin_refuse("--commit 3pc needs --experimental. Three-phase commit is unsafe under "
                            "network partitions: one shard may commit a transaction that another "
                            "aborts. It also costs an extra round, and gains nothing on shards "
                            "that are replicated. Leave --commit out to get two-phase commit");
    *ret_protocols = protocols;
    return 0;
}

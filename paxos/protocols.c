#include "paxos/protocols.h"

#include <string.h>

#include "lib/base/assert.h"
#include "paxos/multipaxos/paxos.h"
#include "paxos/raft/raft.h"

static const struct consensus_type *const types[CONSENSUS_PROTOCOL_COUNT] = {
    [CONSENSUS_PAXOS] = &paxos_type,
    [CONSENSUS_RAFT] = &raft_type,
};

const struct consensus_type *consensus_protocol_type(enum consensus_protocol protocol)
{
    TORC_ASSERT(protocol < CONSENSUS_PROTOCOL_COUNT);
    return types[protocol];
}

enum torc_status consensus_protocol_parse(const char *name, enum consensus_protocol *ret_protocol)
{
    for (int i = 0; i < CONSENSUS_PROTOCOL_COUNT; i++) {
        if (strcmp(name, types[i]->name) == 0) {
            *ret_protocol = (enum consensus_protocol)i;
            return TORC_OK;
        }
    }
    return TORC_NOT_FOUND;
}

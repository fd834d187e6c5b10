#include "tests/sim/protocol.h"

#include "paxos/shared/messages.h"

static enum consensus_protocol number_of(const struct sim *sim, uint32_t group)
{
    return shard_group_protocol(sim->groups[group].consensus);
}

const struct sim_protocol *sim_protocol_of(const struct sim *sim, uint32_t group)
{
    return number_of(sim, group) == CONSENSUS_RAFT ? &sim_raft : &sim_paxos;
}

uint32_t sim_protocol_traits(const struct sim *sim, uint32_t group, uint8_t type)
{
    switch (type) {
    case REPLICA_CANVASS_REPLY:
        return SIM_VOTES;
    case REPLICA_HEARTBEAT:
    case REPLICA_TRANSFER:
        return SIM_LEADS | SIM_VOUCHES;
    case REPLICA_HEARTBEAT_REPLY:
        return SIM_REPORTS;
    default:
        return sim_protocol_of(sim, group)->traits(type);
    }
}

const char *sim_protocol_message_name(const struct sim *sim, uint32_t group, uint8_t type)
{
    return consensus_protocol_type(number_of(sim, group))->message_name(type);
}

#include "paxos/protocols.h"

#include <criterion/criterion.h>

/* Each protocol is found by the name of its type. */
Test(protocols, names_lead_back_to_their_protocols)
{
    enum consensus_protocol protocol = CONSENSUS_RAFT;
    cr_assert_eq(consensus_protocol_parse("paxos", &protocol), TORC_OK);
    cr_assert_eq(protocol, CONSENSUS_PAXOS);
    cr_assert_str_eq(consensus_protocol_type(protocol)->name, "paxos");
    cr_assert_eq(consensus_protocol_parse("raft", &protocol), TORC_OK);
    cr_assert_eq(protocol, CONSENSUS_RAFT);
    cr_assert_str_eq(consensus_protocol_type(protocol)->name, "raft");
}

/* A name must match exactly. */
Test(protocols, other_names_are_not_found)
{
    enum consensus_protocol protocol;
    cr_assert_eq(consensus_protocol_parse("", &protocol), TORC_NOT_FOUND);
    cr_assert_eq(consensus_protocol_parse("Raft", &protocol), TORC_NOT_FOUND);
    cr_assert_eq(consensus_protocol_parse("paxos2", &protocol), TORC_NOT_FOUND);
}

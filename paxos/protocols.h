/* paxos/protocols -- the protocols that implement consensus.h. */
#ifndef TORC_PAXOS_PROTOCOLS_H
#define TORC_PAXOS_PROTOCOLS_H

#include "paxos/consensus.h"

enum consensus_protocol { CONSENSUS_PAXOS = 0, CONSENSUS_RAFT = 1, CONSENSUS_PROTOCOL_COUNT };

/* The type for consensus_new. Its name is "paxos" or "raft". */
const struct consensus_type *consensus_protocol_type(enum consensus_protocol protocol);
/* TORC_NOT_FOUND: no protocol has this name. */
enum torc_status consensus_protocol_parse(const char *name,
                                          enum consensus_protocol *ret_protocol) TORC_MUST_CHECK;

#endif /* TORC_PAXOS_PROTOCOLS_H */

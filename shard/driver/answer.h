/*
 * shard/driver/answer -- the answers and beacons that the driver sends itself, without the node's core.
 */
#ifndef TORC_SHARD_DRIVER_ANSWER_H
#define TORC_SHARD_DRIVER_ANSWER_H

#include <protobuf-c/protobuf-c.h>

#include "lib/net/net.h"
#include "shard/store/log/superblock.h"
#include "lib/wire/envelope.h"

struct shard_answer {
    struct net *net;
    const struct store_superblock *superblock; /* Names the sender. */
    uint64_t route;
    uint64_t number;       /* For the envelope. Only peers and routers look at it. */
    struct net_peer *peer; /* Not NULL: the message goes to this peer, and along no route. */
};

void shard_answer_send(const struct shard_answer *answer, enum wire_type type,
                       const ProtobufCMessage *body);

/* Answers DIAGNOSE with the recent log lines and the text of the metrics, which may be empty. */
void shard_answer_diagnostics(const struct shard_answer *answer, struct base_bytes metrics);
/* Answers a Diagnose that wants the node's callers. False: this one does not, and nothing was sent. */
bool shard_answer_callers(const struct shard_answer *answer, struct base_bytes diagnose);

#endif /* TORC_SHARD_DRIVER_ANSWER_H */

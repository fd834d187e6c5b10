/*
 * tests/unit/router/lone_sequencer -- a relay with a sequencer whose term never ends, for tests without whole nodes.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_LONE_SEQUENCER_H
#define TORC_TESTS_UNIT_ROUTER_LONE_SEQUENCER_H

#include "shard/node/pubsub/sequencer.h"

struct lone_sequencer {
    struct shard_relay relay;
    struct shard_sequencer sequencer;
    uint32_t leader; /* Not 0: it only relays, and names this node as the sequencer. */
};

/* The relay must have its allocator, its function for sending, and its context. */
void lone_sequencer_init(struct lone_sequencer *node, uint32_t incarnation);
void lone_sequencer_fini(struct lone_sequencer *node);
/* Takes the packed body of a RELAY, and answers. */
void lone_sequencer_receive(struct lone_sequencer *node, uint64_t route, struct base_bytes body,
                            struct base_bytes payload, uint64_t now_ms);

#endif /* TORC_TESTS_UNIT_ROUTER_LONE_SEQUENCER_H */

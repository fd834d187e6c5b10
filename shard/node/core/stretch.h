/*
 * shard/node/core/stretch -- how much longer the timeouts of consensus are while large messages arrive.
 *
 * With keys, ZeroMQ encrypts each message as a whole, and the heartbeats of all groups wait behind it. An
 * election would send the same entries again, and so cause the next election. So a node waits longer, by
 * the size of the largest message that it has lately received.
 */
#ifndef TORC_SHARD_NODE_CORE_STRETCH_H
#define TORC_SHARD_NODE_CORE_STRETCH_H

#include <stddef.h>
#include <stdint.h>

enum {
    SHARD_STRETCH_STEP_SIZE = 256 << 10, /* Each whole step of a message's size adds */
    SHARD_STRETCH_STEP_MS = 64,          /* this time, */
    SHARD_STRETCH_MS_MAX = 2048,         /* up to this sum. */
    /* A message counts for the rest of its period, and for the next one. */
    SHARD_STRETCH_PERIOD_MS = 5000,
};

struct shard_stretch {       /* Starts as all zero. */
    uint64_t period;         /* The last one with a large message. */
    uint32_t ms, earlier_ms; /* For the largest message of that period, and of the one before it. */
};

void shard_stretch_note(struct shard_stretch *stretch, size_t message_size, uint64_t now_ms);
uint32_t shard_stretch_ms(const struct shard_stretch *stretch, uint64_t now_ms);

#endif /* TORC_SHARD_NODE_CORE_STRETCH_H */

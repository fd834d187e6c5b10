/*
 * shard/leader/linger -- decides whether writes wait a moment longer for others, so that more of them
 * share an entry. Pure.
 *
 * An entry costs each replica a sync and several wake-ups, however few writes it has. With ten writes that
 * is almost half of their CPU time. So while the machine is busy, the leader lets a moment pass after an
 * entry that several writes have shared. Other threads need the processors meanwhile. On a machine with
 * idle processors no write waits for that (docs/adr/0004-writes-share-an-entry.md).
 */
#ifndef TORC_SHARD_LEADER_LINGER_H
#define TORC_SHARD_LEADER_LINGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SHARD_LINGER_REQUESTS_MIN = 4, /* After a smaller entry, too few writes would come. */
    SHARD_LINGER_BUSY_PERCENT = 67,
    SHARD_LINGER_MS_MAX = 4,
    SHARD_LINGER_SIZE_ENOUGH =
        32 << 10, /* So many bytes of writes outweigh the cost of their entry. */
};

/* Open, so that it can be embedded. All zero at first, and to end a wait. */
struct shard_linger {
    bool follows; /* A wait follows the entry that is under way. */
    uint64_t proposed_ms;
    uint64_t until_ms; /* 0: there is no wait. */
};

/* An entry with so many requests was proposed. */
void shard_linger_proposed(struct shard_linger *linger, uint32_t request_count,
                           uint32_t busy_percent, uint64_t now_ms);
/* Call it in each turn in which another entry may be proposed, also if no write waits. Returns true if the
 * writes should wait until `until_ms`. They wait at most as long as the last entry took. */
bool shard_linger_waits(struct shard_linger *linger, size_t waiting_size, uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_LINGER_H */

/*
 * shard/node/pubsub/tickets -- the sequencer's locks on keys (docs/understand/pubsub.md#tickets).
 *
 * Granted tickets have no key in common. A ticket also waits for the earlier waiting ones on its keys, unless its number
 * has the bit WIRE_TICKET_PASSES. The tickets of leaders have shards in the place of keys, and meet no others.
 */
#ifndef TORC_SHARD_NODE_PUBSUB_TICKETS_H
#define TORC_SHARD_NODE_PUBSUB_TICKETS_H

#include "lib/base/builder.h"
#include "lib/base/hash_table.h"
#include "lib/base/status.h"

enum { SHARD_TICKETS_MAX = 1 << 16, SHARD_TICKETS_SIZE_MAX = 16 << 20 };

struct shard_ticket {
    uint64_t session, id;
    struct base_builder keys; /* As in wire_ticket_add_key. Empty: all keys. */
    bool is_granted;
    uint64_t grant; /* The number of tickets that were granted before it. */
};

/* Open, so that callers can read the list. */
struct shard_tickets {
    struct shard_ticket *list; /* The oldest first. */
    size_t count, capacity;
    size_t size;                    /* The bytes of all keys. */
    struct base_hash_table granted; /* The keys of the granted tickets. */
    uint64_t grant_count;
    bool has_changed;
};

static inline struct shard_tickets shard_tickets_empty(const struct base_allocator *allocator)
{
    return (struct shard_tickets){.granted = base_hash_table_empty(allocator)};
}

/* Frees the memory, and leaves no ticket. */
void shard_tickets_fini(struct shard_tickets *tickets);
/* Appends a ticket that waits, with a copy of the keys. False: a limit is reached. */
bool shard_tickets_add(struct shard_tickets *tickets, uint64_t session, uint64_t id,
                       struct base_bytes keys) TORC_MUST_CHECK;
/* Marks the newest ticket as granted by an earlier sequencer. */
void shard_tickets_restore(struct shard_tickets *tickets);
/* Removes the ticket if it exists, or with `id` 0 all of the session. Returns whether any on keys was granted. */
bool shard_tickets_remove(struct shard_tickets *tickets, uint64_t session, uint64_t id);
/* Whether a ticket on keys lasts that was granted before `grant_count` had this value. */
bool shard_tickets_have_older(const struct shard_tickets *tickets, uint64_t grant_count);
/* Grants the tickets that need not wait any longer, and calls `granted` for each. */
void shard_tickets_grant(struct shard_tickets *tickets,
                         void (*granted)(void *context, uint64_t session), void *context);

#endif /* TORC_SHARD_NODE_PUBSUB_TICKETS_H */

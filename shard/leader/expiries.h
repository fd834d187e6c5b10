/*
 * shard/leader/expiries -- publishes the keyspace notifications of expired keys and fields
 * (docs/understand/pubsub.md#expiries).
 *
 * Each entry lies behind the barrier of one leader. That leader's node publishes the entry's expiries when it has
 * applied them, even if it has ceased to lead by then. So each event is published once, however the leaders change.
 *
 * A removal holds a ticket on its keys. A write that meets an expired key first may hold that ticket itself, so
 * answers, votes and moves wait until the event is out. Otherwise `expired` could follow the write's own event, when the key lives again.
 *
 * The next leader could give the same answer. So a leader holds its shard's ticket until all its entries are
 * published, and takes no write before it has that ticket.
 */
#ifndef TORC_SHARD_LEADER_EXPIRIES_H
#define TORC_SHARD_LEADER_EXPIRIES_H

#include "lib/base/builder.h"
#include "paxos/consensus.h"
#include "ring/cluster/map.h"
#include "shard/machine/machine.h"

struct wire_publisher;

/* Open, so that it can be embedded. The owner sets the first five fields, and zeroes the others. */
struct shard_expiries {
    struct wire_publisher *publisher; /* NULL: nothing is published. */
    const struct cluster_map *map;
    struct shard_machine *machine;
    const struct base_allocator *allocator;
    uint32_t group;

    /* The expiries of applied entries, as in struct wire_report: those of the removal with the ticket, and all others. */
    struct base_builder removed, met;
    struct base_builder held; /* The answers that wait. */
    uint64_t met_mark;        /* The last event of `met`. */
    uint64_t
        steps_mark; /* The owner sets it to the mark for which transactions and moves must wait. */

    struct base_generation generation; /* The last one at which this replica has led. */
    uint64_t last_slot;                /* Its last entry. 0: all of its entries are published. */
    uint64_t led_ms;
    bool leads;
    bool is_replaced;     /* The barrier of a later leader is applied. */
    uint64_t ticket;      /* For one removal. 0: there is none. */
    uint64_t ticket_slot; /* That removal. 0: it is not proposed yet. */

    uint64_t shard_ticket;
    uint64_t waits_until_ms; /* For that ticket. 0: the leadership `generation` takes writes. */
    bool lacks_ticket;       /* It takes writes although a successor would not wait for it. */
    uint64_t lost_slot;      /* The last entry of such a time, if that is not published yet. */
};

/* Asks for a ticket on the keys of a request that removes them. False: it needs none. */
bool shard_expiries_ask(struct shard_expiries *expiries, struct base_bytes request);
bool shard_expiries_may_remove(const struct shard_expiries *expiries);
/* That request has become the entry `slot`, or with 0 none. */
void shard_expiries_proposed(struct shard_expiries *expiries, uint64_t slot);

/* Call it in each turn, after the replica has proposed its entries and before it applies any. */
void shard_expiries_follow(struct shard_expiries *expiries, const struct consensus_info *info,
                           uint64_t now_ms);
/* Whether the leader must neither take writes nor act, because a predecessor may still publish. */
bool shard_expiries_await_predecessor(const struct shard_expiries *expiries,
                                      const struct consensus_info *info);
/* Call it before an entry is applied. */
void shard_expiries_applying(struct shard_expiries *expiries, const struct shard_apply *apply);
/* Call it when the applied changes are written. Returns the mark for which their answers must wait, or 0. */
uint64_t shard_expiries_publish(struct shard_expiries *expiries);

bool shard_expiries_hold_steps(const struct shard_expiries *expiries);
/* Keeps a copy of the answer until the events up to the mark are out. */
void shard_expiries_hold(struct shard_expiries *expiries, uint64_t mark,
                         const struct shard_outcome *answered);
bool shard_expiries_have_answer(const struct shard_expiries *expiries);
/* Gives `answer` those that need not wait any longer. */
void shard_expiries_release(struct shard_expiries *expiries,
                            void (*answer)(void *context, struct wire_client_id client,
                                           uint64_t number, struct base_bytes bytes),
                            void *context);

/* Frees the memory. The events of own entries that are not applied yet count as lost. */
void shard_expiries_end(struct shard_expiries *expiries);

#endif /* TORC_SHARD_LEADER_EXPIRIES_H */

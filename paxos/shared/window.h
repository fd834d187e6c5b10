/*
 * paxos/shared/window -- the log entries that a replica has in memory, by slot.
 *
 *      first            applied          decided               last
 *        |--- cached ------|--- to apply ---|--- undecided ------|
 *        no slot is missing                 Paxos may have holes
 *
 * The window is a ring buffer: slot s is at index s modulo the capacity, a power of two that only
 * grows. The window owns one reference to each value. Its users bound its size.
 */
#ifndef TORC_PAXOS_SHARED_WINDOW_H
#define TORC_PAXOS_SHARED_WINDOW_H

#include "paxos/consensus.h"

struct replica_slot {
    struct consensus_entry entry; /* entry.slot is 0 if the slot is empty. */
    /* The log batch that has the slot's newest record. The entry is durable once this batch is
     * synced. */
    uint64_t seq;
    /* Only Multi-Paxos uses the rest: it decides each slot by itself. */
    uint64_t sent_ms; /* Leader only: when the entry was last sent. */
    /* Leader only: members that have durably accepted the entry at the leader's generation. */
    uint32_t acks;
    /* The entry is known to be decided, even if it lies above the decided slot. */
    bool learned;
};

struct replica_window {
    const struct base_allocator *allocator;
    struct replica_slot *slots;
    size_t capacity;
    uint64_t first; /* The lowest slot that the window can hold. */
    uint64_t last;  /* The highest slot with an entry; first - 1 if there is none. */
    struct base_generation origin_before; /* Origin of the entry in slot first - 1. */
};

/* Makes an empty window for slots from `first` > 0 on. Borrows `allocator`. */
void replica_window_init(struct replica_window *window, const struct base_allocator *allocator,
                         uint64_t first);
void replica_window_fini(struct replica_window *window);
/* Returns NULL for an empty slot and for slots outside [first, last]. The pointer is valid until
 * the next put. */
struct replica_slot *replica_window_get(const struct replica_window *window, uint64_t slot);
/* Stores an entry, replacing any entry of the same slot, and takes a reference to its value.
 * Requires slot >= first. Resets seq, sent_ms, acks and learned. */
struct replica_slot *replica_window_put(struct replica_window *window,
                                        const struct consensus_entry *entry);
/* Removes all entries up to `slot` <= last. */
void replica_window_drop(struct replica_window *window, uint64_t slot);
/* Removes all entries above `slot` >= first - 1. */
void replica_window_truncate(struct replica_window *window, uint64_t slot);
/* Size of the values in the slots above `slot`. */
size_t replica_window_bytes_above(const struct replica_window *window, uint64_t slot);

/* Size of the entry's value in bytes. */
static inline size_t replica_value_size(const struct consensus_entry *entry)
{
    return entry->value == NULL ? 0 : entry->value->size;
}

/* Size of the value plus the memory that the window needs for the slot. */
static inline size_t replica_entry_cost(const struct consensus_entry *entry)
{
    return sizeof(struct replica_slot) + replica_value_size(entry);
}

#endif /* TORC_PAXOS_SHARED_WINDOW_H */

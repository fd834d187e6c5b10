/*
 * shard/leader/remover -- the part of upkeep that decides when the leader removes expired keys, frees garbage
 * and sweeps the expiry index, and how much at a time (shard/machine/expiry/removal.h). The kinds take turns, so a
 * backlog of one delays another by at most one entry.
 */
#ifndef TORC_SHARD_LEADER_REMOVER_H
#define TORC_SHARD_LEADER_REMOVER_H

#include "shard/leader/expiries.h"
#include "shard/leader/leader.h"
#include "shard/leader/pace.h"

/* Open, so that it can be embedded. The owner sets the first four fields. */
struct shard_remover {
    const struct base_allocator *allocator;
    struct shard_machine *machine;
    size_t request_size_max;         /* The limit for a request that is alone in its entry. */
    struct shard_expiries *expiries; /* NULL: removals need no tickets. */
    struct base_builder request;     /* A removal of keys that waits for its ticket. */
    struct shard_remover_kind {
        struct shard_pace pace;
        uint32_t shares; /* The size for which the running search has begun. */
        uint64_t at_ms;  /* The next search begins no earlier, unless there is a backlog. */
    } kinds[SHARD_REMOVAL_KIND_COUNT];
    uint32_t first_kind;    /* This kind has the next turn. */
    uint64_t sweep_from_ms; /* When the last step of the sweep was proposed, */
    bool is_sweeping;       /* and whether that step is still under way. */
    /* Removes no keys and no fields. The removal of a field gives its hash a new version. If a flush is prepared, that
     * version would be above the flush's mark, and the hash would survive. */
    bool is_held;
};

/* Call it when this replica begins or ceases to lead. */
void shard_remover_reset(struct shard_remover *remover);
/* Gives up the removal that waits for its ticket, and frees its memory. */
void shard_remover_drop_request(struct shard_remover *remover);
/* Takes note of what applied entries have added and removed. Call it in each turn. */
void shard_remover_update(struct shard_remover *remover);
/* Proposes an entry if one is due, and returns its slot, or else 0. Call it only when the last one is applied.
 * `stamp` is the clock that an entry would get now. */
uint64_t shard_remover_turn(struct shard_remover *remover, uint64_t now_ms, uint64_t stamp,
                            const struct shard_leader_sink *sink);
/* Returns when the next turn is needed, which may be `now_ms`. BASE_NEVER: not before something happens. */
uint64_t shard_remover_wake_at(const struct shard_remover *remover, uint64_t now_ms,
                               uint64_t stamp);
/* Whether a search waits for the disk, or has rows from it that no entry has yet. */
bool shard_remover_is_searching(const struct shard_remover *remover);

/* Whether the writers of some kind have to wait. */
bool shard_remover_slows_writers(const struct shard_remover *remover);
/* Whether this request is one of theirs. */
bool shard_remover_slows(const struct shard_remover *remover, const struct wire_request *request);

#endif /* TORC_SHARD_LEADER_REMOVER_H */

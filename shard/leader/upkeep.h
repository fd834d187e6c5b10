/*
 * shard/leader/upkeep -- proposes the entries that a group needs besides clients' writes: GENESIS,
 * which gives a new group its vnodes; TICK, which moves the group's clock; the removal of expired
 * keys and garbage (remover.h); SETTINGS, which copies the limits and the loading mark from the map; the steps that count
 * old rows, and that purge flushed ones; the entries for indexes of names (indexer.h); the steps that finish long
 * transactions; TRIM, which drops rows of the key journal; REPORTED (witness.h); and CLOSE, which ends a group before it
 * is removed. Has at most one such entry under way.
 */
#ifndef TORC_SHARD_LEADER_UPKEEP_H
#define TORC_SHARD_LEADER_UPKEEP_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "ring/cluster/codec.h"
#include "shard/leader/indexer.h"
#include "shard/leader/leader.h"
#include "shard/leader/remover.h"
#include "shard/leader/witness.h"
#include "shard/machine/machine.h"

/* The fields are public so that the service can embed the struct. */
struct shard_upkeep {
    const struct base_allocator *allocator;
    const struct cluster_birth *birth; /* Has the group's first vnodes. */
    const struct cluster_map *map;
    struct shard_machine *machine;
    struct shard_remover remover;
    struct shard_indexer indexer;
    struct shard_witness witness;
    bool closes;      /* The cluster map wants to remove the group. */
    bool is_held;     /* A recovery is under way, so the map may be one that was set back. */
    bool tick_wanted; /* A read found a key that has expired now, but not by the group's clock. */
    uint64_t slot;    /* Slot of the last proposed entry. 0: none under this leadership. */
    uint64_t now_ms;  /* The monotonic clock at this turn. */
    uint64_t count_at_ms; /* The next step of a count is not proposed earlier. */
    /* The same for the purge. While a step is under way (`is_purging`): when that step was proposed. */
    uint64_t purge_at_ms;
    bool is_purging;
    /* At abandon_at_ms (0: not set), `abandoned` takes the value of `watched`. Both are clocks of the group. */
    uint64_t abandon_at_ms, watched, abandoned;
    bool is_short_of_space; /* The disk of a voter is nearly full. */
    /* The recorder of `trim_history` no longer needs the key journal before `trim_position`. */
    uint64_t trim_history, trim_position;
    bool has_trimmed; /* The last entry that was not urgent was a TRIM. */
    bool has_stepped; /* The last entry was a step of a long transaction. */
};

/* Call it when this replica begins or ceases to lead. */
void shard_upkeep_reset(struct shard_upkeep *upkeep);
/* Whether the last proposed entry is not applied yet. */
bool shard_upkeep_is_waiting(const struct shard_upkeep *upkeep);
/* Proposes an entry if one is due. `stamp` is the clock that an entry would get now. */
void shard_upkeep_turn(struct shard_upkeep *upkeep, uint64_t stamp,
                       const struct shard_leader_sink *sink);
/* Returns when a count, the purge or the beginning of a sweep needs a turn, always after `now_ms`. BASE_NEVER: none does. */
uint64_t shard_upkeep_wake_at(const struct shard_upkeep *upkeep, uint64_t now_ms);
/* Returns when the request records of an idle group need a turn, which may be `now_ms`. */
uint64_t shard_upkeep_records_at(const struct shard_upkeep *upkeep, uint64_t now_ms,
                                 uint64_t stamp);
/* Whether rows of the key journal wait for a TRIM. */
bool shard_upkeep_has_to_trim(const struct shard_upkeep *upkeep);
/* Returns when long transactions need a turn, which may be at once. */
uint64_t shard_upkeep_stages_at(const struct shard_upkeep *upkeep);

#endif /* TORC_SHARD_LEADER_UPKEEP_H */

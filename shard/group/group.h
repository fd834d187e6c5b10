/*
 * shard/group/group -- one replica of a group. It runs consensus, hands records to the log and
 * messages to the peers, and writes the changes of decided entries to the state store.
 *
 * A data group (shard/leader/service.h) and the placement group (shard/placement/placement.h)
 * differ in their state. The owner of the state drives the group: it calls shard_group_turn, which
 * returns the entries to apply and the reads that have ended. The group never calls its owner.
 */
#ifndef TORC_SHARD_GROUP_GROUP_H
#define TORC_SHARD_GROUP_GROUP_H

#include <stdint.h>

#include "lib/base/deadline.h"
#include "paxos/consensus.h"
#include "paxos/protocols.h"
#include "shard/machine/machine.h"
#include "shard/group/turn.h"
#include "shard/settings/list.h"
#include "shard/store/state/kv.h"

struct shard_group; /* Opaque. */

struct shard_timing { /* As in struct consensus_config. */
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_FIELD)
    uint32_t rest_interval_ms;
    uint32_t lease_ms, clock_drift_per_mille;
    uint32_t window_entries_max;
    size_t window_bytes_max, cache_bytes_max, message_bytes_max;
    uint32_t reads_max;
};

struct shard_group_config {
    uint32_t id;
    enum consensus_protocol protocol;
    uint64_t replica;
    uint32_t node, incarnation;
    const struct consensus_member *members; /* The applied members. Borrowed for the call. */
    uint32_t member_count;
    uint64_t members_order;
    struct consensus_swap members_swap;
    struct shard_timing timing;
    size_t apply_bytes_max; /* Entries of about this size share one write to the state store. */
    uint64_t seed;
};

/* Returns the protocol that a valid enum cluster_consensus of a map or a birth stands for. */
enum consensus_protocol shard_group_protocol(uint32_t consensus);
/* Makes the configuration for consensus. It borrows `members`. */
void shard_group_consensus_config(const struct shard_group_config *config,
                                  struct consensus_config *ret_consensus);
/* Borrows `kv` and `allocator` for the group's life, and the entries of `boot` for the
 * call. TORC_INVALID: the configuration breaks a rule of consensus. TORC_DAMAGED: neither the state nor
 * the log has some decided entry. */
enum torc_status shard_group_new(const struct shard_group_config *config,
                                 const struct consensus_boot *boot, struct store_kv *kv,
                                 const struct base_allocator *allocator, uint64_t now_ms,
                                 struct shard_group **ret_group) TORC_MUST_CHECK;
void shard_group_free(struct shard_group *group); /* NULL is a no-op. */
/* Frees each idle buffer that has more than keep_max bytes. Call it between turns. */
void shard_group_trim(struct shard_group *group, size_t keep_max);

/* Passes an event to consensus, and returns the status of consensus_step. TORC_DAMAGED: the group
 * has stopped. */
enum torc_status shard_group_step(struct shard_group *group,
                                  const struct consensus_event *event) TORC_MUST_CHECK;
/* Proposes the bytes in `value` and takes a reference to it. Statuses of shard_group_step. */
enum torc_status shard_group_propose(struct shard_group *group, struct base_buffer *value,
                                     uint64_t now_ms) TORC_MUST_CHECK;
/* Proposes these members. TORC_BUSY also if the pool is full. */
enum torc_status shard_group_change(struct shard_group *group,
                                    const struct consensus_members *members, struct base_pool *pool,
                                    uint64_t now_ms) TORC_MUST_CHECK;
enum torc_status shard_group_read(struct shard_group *group, uint64_t id,
                                  enum consensus_read_mode mode, uint64_t now_ms) TORC_MUST_CHECK;

/* Whether this replica leads and has a lease that is still valid at `now_ms` (paxos/consensus.h).
 */
bool shard_group_lease_holds(const struct shard_group *group, uint64_t now_ms);

enum shard_group_event {
    SHARD_GROUP_IDLE = 0, /* Nothing more is due: the turn is over. */
    SHARD_GROUP_READS,    /* Reads that shard_group_read began have ended. */
    SHARD_GROUP_DECIDED,  /* The caller must apply the next decided entry to its state. */
    SHARD_GROUP_APPLIED,  /* Everything applied so far is written, so outcomes may be shown. */
};
struct shard_applied {
    uint64_t logged_size; /* The size of some entries, */
    uint64_t stored_size; /* and that of their changes, or their own if that is larger. */
};
struct shard_group_output { /* An event sets only its own fields. */
    /* SHARD_GROUP_READS */
    const struct consensus_read *reads;
    uint32_t read_count;
    /* SHARD_GROUP_DECIDED: the entry, and the batch that takes its changes. */
    struct shard_apply apply;
    struct store_batch *batch;
    /* SHARD_GROUP_APPLIED */
    struct shard_applied sizes;
};
/* Runs the group's turn up to the next event, and returns that. Gives records and messages of
 * consensus to `turn`. Call it until it returns SHARD_GROUP_IDLE.
 *
 * *ret_output points into the group: use it before the next call. After SHARD_GROUP_READS, do not
 * propose or read until then. After SHARD_GROUP_DECIDED, call shard_group_applied next. */
enum shard_group_event shard_group_turn(struct shard_group *group, struct shard_turn *turn,
                                        struct shard_group_output *ret_output) TORC_MUST_CHECK;
/* Reports that the caller has applied the decided entry. TORC_IO: it has not, because the entry is
 * effective and rows of it are not in memory. The group then returns the entry again in its next turn, which the caller has to bring about.
 * Any other status but TORC_OK stops the group for good, and the batch is never written. */
void shard_group_applied(struct shard_group *group, enum torc_status status);

/* Latest time for the next turn, on the monotonic clock. BASE_NEVER: the group has stopped. */
uint64_t shard_group_wake_at(const struct shard_group *group);
/* As consensus_info. A group that has stopped is a follower without a leader. */
void shard_group_info(const struct shard_group *group, struct consensus_info *ret_info);
/* As consensus_counters. */
const struct consensus_counters *shard_group_counters(const struct shard_group *group);
/* As consensus_entry_at. */
const struct consensus_entry *shard_group_entry_at(const struct shard_group *group, uint64_t slot);
/* The sum of stored_size over all entries that the group has applied since its start. */
uint64_t shard_group_stored_size(const struct shard_group *group);
uint32_t shard_group_id(const struct shard_group *group);
uint64_t shard_group_replica(const struct shard_group *group);
/* As consensus_members, consensus_applied_members and consensus_progress. */
const struct consensus_members *shard_group_members(const struct shard_group *group);
const struct consensus_members *shard_group_applied_members(const struct shard_group *group);
void shard_group_progress(const struct shard_group *group, struct consensus_progress *ret_progress);

/* Adds the last decided mark to the batch. A mark that the log has already changes nothing. False: the
 * group has logged none since its start. */
bool shard_group_log_mark(const struct shard_group *group, struct shard_log_batch *batch);
/* Returns the member on a node, or NULL. Valid until the next step. */
const struct consensus_member *shard_group_member_on(const struct shard_group *group,
                                                     uint32_t node);
/* Writes the node ids of the voters, and returns their number. */
uint32_t shard_group_voters(const struct shard_group *group,
                            uint32_t ret_nodes[CONSENSUS_MEMBERS_MAX]);
/* Says why the group has stopped for good: its state or an entry did not decode, or shard_group_end
 * was called. TORC_OK: it has not stopped. */
enum torc_status shard_group_trouble(const struct shard_group *group);
/* Lets the group apply no entry after `slot` before the time `until_ms`, which is not BASE_NEVER.
 * Consensus goes on. */
void shard_group_pause_after(struct shard_group *group, uint64_t slot, uint64_t until_ms);
/* Stops the group for good, because its replica is removed or damaged. */
void shard_group_end(struct shard_group *group);
/* Whether the state store has refused the last write. The group repeats it and applies nothing else
 * until then. */
bool shard_group_is_stalled(const struct shard_group *group);
/* Says why: TORC_BUSY, or TORC_FULL if the disk has no room. TORC_OK: the group is not stalled. */
enum torc_status shard_group_stall(const struct shard_group *group);
/* Whether the group has finished the work of its last turn: all its records are durable, and all its decided
 * entries are applied and written. */
bool shard_group_is_idle(const struct shard_group *group);
/* Notes in the history what holds the group up. Call it after the group's turns, with its present `info`. */
void shard_group_note_holdup(struct shard_group *group, const struct consensus_info *info,
                             uint64_t now_ms);
const struct shard_history *shard_group_history(const struct shard_group *group);
/* Aborts if an invariant is broken. Linear cost. */
void shard_group_check(const struct shard_group *group);

#endif /* TORC_SHARD_GROUP_GROUP_H */

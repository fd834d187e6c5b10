/*
 * shard/machine/machine -- the state machine of one group: applies the entries of its log to its
 * keys, and answers clients' requests.
 *
 * Deterministic: an operation is evaluated when its entry is applied, in slot order, and from
 * replicated state only. So replicas that have applied the same slot have the same rows, apart
 * from their counts of bytes. No result depends on consensus, messages or time: shard/group/group.h calls it.
 *
 * This header declares what the top layer does. It includes the interfaces of the layers below, which
 * shard/machine/README.md lists.
 *
 * Keys of the state (first byte, then big-endian numbers, so that byte order is their order):
 *
 *     'b' group32 token64 ...            a piece of a split value: see shard/machine/format/pieces.h
 *     'c' group32 token64 page           as 'd': a page of a collection; see shard/machine/rows/pages.h
 *     'd' group32 token64 key            u64 version, u64 expiry ms (0 none), value; or a head
 *     'e' group32 expiry64 token64 key   u64 version                          the expiry index
 *     'f' group32 number64 ...           a name in an index: see shard/machine/format/names.h
 *     'g' group32 'h'                    the indexes of names, and how far each is filled
 *     'g' group32 'a'                    applied slot, barrier, clock, state hash (one value)
 *     'g' group32 'r' slot64             the request records of one entry
 *     'g' group32 'v' vnode32            the vnode's state (owned, moving), epochs, deletion clock
 *     'g' group32 'o' vnode32            sealed vnode: keys whose newest value the new owner lacks
 *     'g' group32 'l'                    settings: limits, loading mark, and their version
 *     'g' group32 'w' page64             keys that were deleted lately, for WATCH
 *     'g' group32 'p' attempt            prepared attempt: age, locks, changes, answer
 *     'g' group32 'q' attempt            pre-committed attempt: the participants, the answer
 *     'g' group32 'f' attempt            finished attempt: committed or aborted
 *     'g' group32 'm' group32            mark: all earlier attempts of that coordinator are over
 *     'g' group32 'c' attempt            attempt that this group committed: the participants
 *     'g' group32 'e' attempt            the part of a round: see shard/machine/txn/round_parts.c
 *     'g' group32 'g' attempt            a round that this group has ordered: see round_places.c
 *     'g' group32 't' stage              a stage of a long transaction: see shard/machine/locks/stages.h
 *     'g' group32 'u' stage index32      one of its parts: locks and changes
 *     'g' group32 'x'                    the last recovery: see shard/machine/vnodes/recover.h
 *     'g' group32 'y'                    how far the sweep of the index has come: see sweep.c
 *     'g' group32 'z'                    a standby's position in its source's history: see load.c
 *     'g' group32 'j', 'g' group32 'k'   the key journal: see shard/machine/format/journal.h
 *     'g' group32 'M' number64           a commit whose sender owes messages: see shard/machine/state/owed.h
 *     'g' group32 's' ...                the sums of the other rows: see shard/machine/format/sums.h
 *     'g' group32 'b' segment32          this replica's count of bytes: see shard/machine/state/bytes.h
 *     'g' group32 'n', 'g' group32 'i'   not the machine's: see shard/snapshot/start.h
 *
 * Ownership: the configuration is copied; kv and allocator are borrowed for the machine's life.
 * Bytes of entries and requests are borrowed for the call. Single-threaded.
 */
#ifndef TORC_SHARD_MACHINE_MACHINE_H
#define TORC_SHARD_MACHINE_MACHINE_H

#include <stdint.h>

#include "lib/base/generation.h"
#include "shard/machine/locks/locks.h"
#include "shard/machine/requests/requests.h"
#include "shard/machine/state/state.h"
#include "shard/machine/txn/rounds.h"
#include "shard/machine/txn/txn.h"
#include "shard/machine/vnodes/vnodes.h"

/* Reads the group's state. A group without stored state starts empty and owns no vnodes.
 * TORC_DAMAGED: the stored state does not decode. TORC_NEWER: a later version of torc wrote it. */
enum torc_status shard_machine_open(const struct shard_machine_config *config, struct store_kv *kv,
                                    const struct base_allocator *allocator,
                                    struct shard_machine **ret_machine) TORC_MUST_CHECK;
void shard_machine_close(struct shard_machine *machine); /* NULL is a no-op. */

/* ---- Applying ---- */

struct shard_apply {
    uint64_t slot;                  /* Must follow the last applied slot. */
    struct base_generation barrier; /* Newest barrier after this entry. */
    bool effective;                 /* False: the entry changes only applied slot and barrier. */
    struct base_bytes entry;        /* A wire_entry. Empty if the entry is not effective. */
    /* Keeps the entry's rows that had to be fetched. NULL: the apply may wait for the disk. */
    struct store_hold *hold;
};

/*
 * Applies one entry: adds its changes to `batch` and its outcomes to `outcomes`. Reads the changes
 * that the batch already has, so several entries may share one batch. The caller must write the
 * batch to kv before it shows an outcome to anybody, and before it reads from the machine. If that
 * write returns TORC_BUSY, the caller keeps batch and outcomes, and applies nothing until the write
 * has succeeded.
 *
 * TORC_IO: rows of the entry are not in memory, and nothing has changed. Repeat the call when the hold
 * is ready.
 * TORC_MALFORMED: the entry does not decode. It changed nothing, so the changes of earlier entries
 * in the batch may be written. The group must stop on this node, but not the process.
 * TORC_DAMAGED: the stored state does not decode. The group must stop here too. Machine and batch
 * are now inconsistent: close the machine, and free the batch without writing it.
 */
enum torc_status shard_machine_apply(struct shard_machine *machine, const struct shard_apply *apply,
                                     struct store_batch *batch,
                                     struct shard_outcomes *outcomes) TORC_MUST_CHECK;
/* Asks for the rows that an entry will probably read when it is applied later. The entry need not be
 * decided, nor valid. Returns true if some are not in memory. */
bool shard_machine_prefetch(struct shard_machine *machine, struct base_bytes entry,
                            struct store_hold *hold);
/* Tells the machine that the batch was written. Call it once for each written batch, before the
 * next read: a read between an apply and this call fails an assertion. Frees unusually large
 * buffers. */
void shard_machine_applied(struct shard_machine *machine);

/* ---- Answering ---- */

/*
 * Answers a read-only request from the applied state. The caller must have made sure that this
 * state is new enough for the promised consistency (paxos/consensus.h, reads). `stamp` is the clock
 * that the leader would give to an entry now.
 * TORC_OK: the answer was added to `outcomes`.
 * TORC_STALE: a key has expired by `stamp`, but not yet by the group's clock. Get a TICK entry
 * into the log and applied, then repeat the call.
 * TORC_BUSY: a transaction has locked a key. Repeat the call after further entries were applied.
 * TORC_IO: rows are not in memory. Repeat the call when `hold` is ready. If `hold` is NULL, the read
 * waits for the disk instead.
 * TORC_DAMAGED: the stored state does not decode.
 */
enum torc_status shard_machine_read(struct shard_machine *machine,
                                    const struct wire_request *request, uint64_t stamp,
                                    struct store_hold *hold,
                                    struct shard_outcomes *outcomes) TORC_MUST_CHECK;

/* Says that the request will be read in a moment. See store_kv_expect. */
void shard_machine_expect(struct shard_machine *machine, const struct wire_request *request);

/*
 * Decides whether the leader may propose a client's request that writes. `stamp` is the clock that
 * the leader would give to an entry now. It is needed because the clock of an idle group stands
 * still, and may be far behind.
 * TORC_EXISTS: the request is a retry, or too late. Its answer was added to `outcomes`: do not propose.
 * TORC_BUSY: the request records have reached their limit.
 * TORC_INVALID: the request's last time is too far ahead, or the request is marked as internal.
 * Only the leader itself makes internal requests.
 */
enum torc_status shard_machine_admit(struct shard_machine *machine,
                                     const struct wire_request *request, uint64_t stamp,
                                     struct shard_outcomes *outcomes) TORC_MUST_CHECK;

/* Frees each idle buffer that has more than keep_max bytes. Call it between entries. */
void shard_machine_trim(struct shard_machine *machine, size_t keep_max);

/* ---- Entries that the leader itself makes ---- */

/* Each *_write function below writes one internal request to `at`, and returns its size. */

/* TICK only moves the group's clock to the entry's stamp. */
size_t shard_tick_write(uint8_t *at, size_t capacity);
/* CLOSE ends the group: it never owns a vnode again. It does nothing if the group is still used
 * when the entry is applied (shard_machine_is_unused). */
size_t shard_close_write(uint8_t *at, size_t capacity);

/* ---- Status ---- */

/* Returns true if the group owns the vnode in the applied state. */
bool shard_machine_owns(const struct shard_machine *machine, uint32_t vnode);
unsigned shard_machine_vnode_bits(const struct shard_machine *machine);

struct shard_machine_info {
    uint64_t applied;
    struct base_generation barrier;
    uint64_t clock;
    uint64_t hash; /* Hash of all writes so far. Replicas at the same applied slot have the same. */
    uint8_t level; /* The highest feature level that an applied entry has named, or 0. */
    bool genesis;  /* The group has applied GENESIS. */
    bool closed;   /* The group has applied CLOSE, and never owns a vnode again. */
    uint32_t vnodes_owned;
    uint64_t records_count, records_bytes;
    uint64_t records_first_time; /* An entry after this clock deletes some of the records. */
    uint64_t next_expiry_ms; /* No removable key expires earlier. 0: no key is known to expire. */
    size_t txn_prepared;     /* Prepared attempts. */
    size_t txn_ends;         /* Finished attempts that the group has to remember. */
    size_t txn_unfinished;   /* See shard_machine_unfinished and shard_machine_place. */
    struct shard_settings settings;
    struct shard_machine_counters counters;
};
void shard_machine_info(const struct shard_machine *machine, struct shard_machine_info *ret_info);

/* The promise of a reply about the versions of later changes (docs/understand/reads.md#reads-of-several-shards). */
struct shard_settled {
    uint64_t clock;          /* Every change from now on gives its key a higher version, */
    uint64_t unversioned_at; /* or else changes this value. */
};
/* The cost is linear in the number of transactions that hold locks. */
struct shard_settled shard_machine_settled(const struct shard_machine *machine);

/* Some fields of the info, for a leader's timers: these ask in each turn, for each group. */
uint64_t shard_machine_applied_slot(const struct shard_machine *machine);
uint64_t shard_machine_clock(const struct shard_machine *machine);
uint64_t shard_machine_records_bytes(const struct shard_machine *machine);
/* The last applied slot whose changes are on disk. A restart replays the log after it, so those
 * entries must be kept. */
uint64_t shard_machine_flushed(struct shard_machine *machine);
/* Aborts if an invariant is broken. The cost is linear in the number of records. */
void shard_machine_check(const struct shard_machine *machine);

#endif /* TORC_SHARD_MACHINE_MACHINE_H */

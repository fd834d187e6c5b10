/*
 * shard/machine/machine -- the state machine of one group: applies the entries of its log to its
 * keys, and answers clients' requests.
 *
 * Deterministic: an operation is evaluated when its entry is applied, in slot order, and from
 * replicated state only. So replicas that have applied the same slot have the same bytes. The
 * machine knows nothing of consensus, messages or time: shard/group/group.h calls it.
 *
 * Keys of the state (first byte, then big-endian numbers, so that byte order is their order):
 *
 *     'b' group32 token64 ...            a piece of a split value: see shard/machine/pieces.h
 *     'c' group32 token64 page           as 'd': a page of a collection; see shard/machine/pages.h
 *     'd' group32 token64 key            u64 version, u64 expiry ms (0 none), value; or a head
 *     'e' group32 expiry64 token64 key   u64 version                          the expiry index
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
 *     'g' group32 't' stage              a stage of a long transaction: see shard/machine/stages.h
 *     'g' group32 'u' stage index32      one of its parts: locks and changes
 *     'g' group32 'x'                    the last recovery: see shard/machine/recover.h
 *     'g' group32 'y'                    how far the sweep of the index has come: see sweep.c
 *     'g' group32 's' ...                the sums of the other rows: see shard/machine/sums.h
 *     'g' group32 'n', 'g' group32 'i'   not the machine's: see shard/snapshot/start.h
 *
 * Ownership: the configuration is copied; kv and allocator are borrowed for the machine's life.
 * Bytes of entries and requests are borrowed for the call. Single-threaded.
 */
#ifndef TORC_SHARD_MACHINE_MACHINE_H
#define TORC_SHARD_MACHINE_MACHINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/counters.h"
#include "base/generation.h"
#include "base/status.h"
#include "shard/machine/settings.h"
#include "shard/settings/list.h"
#include "store/state/kv.h"
#include "txn/entry.h"
#include "txn/participant.h"
#include "txn/voter.h"
#include "wire/op.h"

struct shard_machine; /* Opaque. */

struct shard_machine_config {
    uint32_t group;
    uint32_t vnode_bits;       /* Q = 2^vnode_bits. */
    struct wire_limits limits; /* In force until a SETTINGS entry replaces them. */
    /* request_time_max_ms says how far ahead of the clock a request's last time may be. When the
     * request records reach records_bytes_max, writes are answered BUSY until old records expire.
     * Replicas go by the leader's limit, which its entries name. */
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_FIELD, BASE_SETTING_SKIP)
    /* Gives the limit if records_bytes_max is 0. Borrowed. Otherwise it may be NULL. */
    struct shard_records_budget *records_budget;
    /* The work after which an entry is full. It must be the same on all replicas, so only tests set
     * it. 0: SHARD_WORK_MAX. */
    uint64_t work_max;
    /* Counts the lookaheads of all machines of the node, which limits their memory. NULL: no limit. */
    uint32_t *lookahead_count;
};

/* Work is counted in bytes of values that are read, written, searched or answered. */
enum { SHARD_WORK_MAX = 32 << 20 };
static inline uint64_t shard_work_max(uint64_t configured)
{
    return configured != 0 ? configured : SHARD_WORK_MAX;
}

/* Tells the leader what an applied request or operation did. */
enum shard_outcome_kind {
    SHARD_ANSWERED = 1, /* `answer` goes to the client. */
    SHARD_LOCKED,       /* A transaction has locked a key, so the request did nothing. `answer` is
                           the request: propose it again when the lock is released. */
    SHARD_DEFERRED,     /* The entry was full, so the request did nothing. `answer` is the request:
                           propose it again. */
    SHARD_TXN_PREPARE,  /* `result` says whether the attempt is prepared. If it is REFUSED,
                           `answer` says why. */
    SHARD_TXN_END,      /* The attempt has ended in this group. */
    SHARD_TXN_COMMIT,   /* This group has decided to commit the attempt. That also ended it here. */
    SHARD_TXN_REFUSE,   /* A client's transaction is refused. `result` DONE: another outcome has
                           the answer. BLOCKED: an attempt still has locks and may commit, so the
                           entry did nothing. */
    SHARD_TXN_FORGET,   /* All participants have applied the commit of the attempt. */
    SHARD_TXN_UNDECIDED, /* A DECIDE of the attempt did nothing. */
    SHARD_TXN_PRECOMMIT, /* The attempt is pre-committed, unless it had ended. */
    SHARD_VNODE_MOVES,   /* An entry about the moving vnode `number` was applied. It did nothing if
                           the vnode was not in the state that the entry needs. */
    SHARD_RECOVERY,      /* An entry RECOVER of the run `number` was applied. */
    SHARD_COLLECTION_WRITTEN, /* The key with the token `number` is or was a collection. */
    SHARD_PART_FINISHED,      /* A part of a long transaction has released its locks. */
};
struct shard_outcome {
    enum shard_outcome_kind kind;
    struct wire_client_id client; /* ANSWERED, LOCKED, DEFERRED, REFUSE: who sent the request. */
    uint64_t number;              /* The request's number, or the vnode. */
    struct txn_attempt attempt;   /* PREPARE, END, COMMIT, FORGET. */
    enum txn_prepare_result result;
    struct base_bytes answer; /* Encoded (wire/op.h). Borrowed from the outcomes. */
};

/* The outcomes of all entries applied since the last clear, in their order. Clearing keeps the
 * memory for the next ones. */
struct shard_outcomes;
struct shard_outcomes *shard_outcomes_new(const struct base_allocator *allocator);
void shard_outcomes_free(struct shard_outcomes *outcomes);
void shard_outcomes_clear(struct shard_outcomes *outcomes);
/* Frees the memory of an empty list if it is more than keep_max bytes. */
void shard_outcomes_trim(struct shard_outcomes *outcomes, size_t keep_max);
/* Gets the outcome at *cursor, which starts as 0. Returns false at the end. The leader's own
 * operations have outcomes only if they are about transactions, moving vnodes or a recovery. */
bool shard_outcomes_next(const struct shard_outcomes *outcomes, size_t *cursor,
                         struct shard_outcome *ret_outcome);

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

/* Returns the work of all entries and reads since the last call. */
uint64_t shard_machine_take_work(struct shard_machine *machine);
/* After shard_machine_apply has returned TORC_IO: whether the entry still waits for rows that it iterates
 * over. Its hold tells about the other rows. */
bool shard_machine_looks_ahead(const struct shard_machine *machine);
/* Frees the rows that were read for that entry. Call it if the entry will never be applied: other
 * groups may wait for the memory. */
void shard_machine_drop_lookahead(struct shard_machine *machine);
/* The rows that SCAN, COUNT and CLEAR have read since the start. */
uint64_t shard_machine_rows_walked(const struct shard_machine *machine);

/*
 * Decides whether the leader may propose a client's request that writes. `stamp` is the clock that
 * the leader would give to an entry now. It is needed because the clock of an idle group stands
 * still, and may be far behind.
 * TORC_EXISTS: the request is a retry. The recorded answer was added to `outcomes`: do not propose.
 * TORC_BUSY: the request records have reached their limit.
 * TORC_INVALID: the request's last time is too far ahead, or the request is marked as internal.
 * Only the leader itself makes internal requests.
 */
enum torc_status shard_machine_admit(struct shard_machine *machine,
                                     const struct wire_request *request, uint64_t stamp,
                                     struct shard_outcomes *outcomes) TORC_MUST_CHECK;

/* Frees each idle buffer that has more than keep_max bytes. Call it between entries. */
void shard_machine_trim(struct shard_machine *machine, size_t keep_max);

/* The limit of the request records that a leader names in its next entry. */
uint64_t shard_machine_records_max(const struct shard_machine *machine);
/* Returns true if the request records have room for an answer of this size now. */
bool shard_machine_takes_record(const struct shard_machine *machine, size_t answer_size);

/* ---- Entries that the leader itself makes ---- */

/* Each *_write function below writes one internal request to `at`, and returns its size. */

/* GENESIS gives a new group its first vnodes, with their epochs. It does nothing if the group has
 * applied a GENESIS before. */
struct shard_vnode {
    uint32_t vnode;
    uint64_t epoch;
};
size_t shard_genesis_size(uint32_t vnode_count);
size_t shard_genesis_write(const struct shard_vnode *vnodes, uint32_t vnode_count, uint8_t *at,
                           size_t capacity);
/* TICK only moves the group's clock to the entry's stamp. */
size_t shard_tick_write(uint8_t *at, size_t capacity);
/* CLOSE ends the group: it never owns a vnode again. It does nothing if the group is still used
 * when the entry is applied (shard_machine_is_unused). */
size_t shard_close_write(uint8_t *at, size_t capacity);

/* ---- Transactions over several groups: queries of the leader ---- */

/* The applied state of all attempts: prepared ones with their locks, and how others ended. Borrowed
 * for the machine's life. */
const struct txn_participant *shard_machine_participant(const struct shard_machine *machine);
/* Gets attempt number `i`, from 0, that this group has committed by its own decision, and that
 * some participants may not have applied yet. Returns false if there are no more. *ret_groups are
 * the participants, u32 each, borrowed until the next apply. */
bool shard_machine_unfinished(const struct shard_machine *machine, size_t i,
                              struct txn_attempt *ret_attempt, struct base_bytes *ret_groups);
/* Gets the answer of a prepared attempt. The caller releases it. TORC_NOT_FOUND: the attempt is not
 * prepared. TORC_DAMAGED. */
enum torc_status shard_machine_prepared_answer(struct shard_machine *machine,
                                               const struct txn_attempt *attempt,
                                               struct store_value *ret_value) TORC_MUST_CHECK;
/* Returns the request with its keys as they are stored and locked, which differ after a swap of
 * databases. `encoded` stays as it is. Valid until the next call that changes the machine. */
struct wire_request shard_request_stored(struct shard_machine *machine,
                                         const struct wire_request *request);
/* Returns true if all keys of a request are those of clients, if it is one swap of all vnodes, or if
 * it is a valid request about stages. */
bool shard_request_keys_fit(const struct shard_machine *machine,
                            const struct wire_request *request);
/* Returns true if the request must wait because a swap of databases is prepared. */
bool shard_swap_holds_back(const struct shard_machine *machine, const struct wire_request *request);
/* Returns true if a transaction has a lock that conflicts with the stored request. Applied now, a write
 * would be LOCKED; a read would return TORC_BUSY. */
bool shard_txn_has_locked(const struct shard_machine *machine, const struct wire_request *request);
/* Returns true if the group owns the vnode in the applied state. */
bool shard_machine_owns(const struct shard_machine *machine, uint32_t vnode);
unsigned shard_machine_vnode_bits(const struct shard_machine *machine);
/* Lists the locks that a part of a transaction needs: one for each operation. `wants` must have
 * room for op_count locks. Their keys are borrowed from the request. Returns their number. */
size_t shard_txn_wants(const struct wire_request *request, struct txn_lock_want *wants);
/* In the answer of a DECIDE, a result with this version stands for the next one of the group's own part. */
#define SHARD_TXN_OWN_RESULT UINT64_MAX
/* Returns true for the operations TXN_*. */
bool shard_op_is_txn(enum wire_op_type type);
/* Writes the internal request with one operation TXN_*. The caller has already written the
 * operation's value (txn/entry.h) at `at` + SHARD_TXN_VALUE_AT. Returns the request's size. */
enum { SHARD_TXN_VALUE_AT = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE };
size_t shard_txn_op_write(enum wire_op_type type, size_t value_size, uint8_t *at, size_t capacity);

/* Returns true if the group has begun, has no rows of any vnode, has nothing prepared, and has
 * committed nothing that other groups still have to apply. Only then does CLOSE act. */
bool shard_machine_is_unused(const struct shard_machine *machine);

/* ---- Status ---- */

/* Count from shard_machine_open on. They never influence behaviour. */
/* clang-format off */
#define SHARD_MACHINE_COUNTERS(X)                                                                  \
    X(from_records, NULL, TOTAL, "requests",                                                       \
      "Retries that were answered from the record of the first execution.")                        \
    X(too_late, NULL, TOTAL, "requests",                                                           \
      "Requests that were refused because their last time had passed.")                            \
    X(deferred, NULL, TOTAL, "requests", "Requests that a full entry has left for a later one.")   \
    X(entry_work_most, NULL, GAUGE, "bytes",                                                       \
      "For the simulator: the most work that an entry had done before a request that it still "    \
      "ran.")
/* clang-format on */

struct shard_machine_counters {
    SHARD_MACHINE_COUNTERS(BASE_COUNTER_FIELD)
};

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
    size_t txn_unfinished;   /* See shard_machine_unfinished. */
    struct shard_settings settings;
    struct shard_machine_counters counters;
};
void shard_machine_info(const struct shard_machine *machine, struct shard_machine_info *ret_info);
/* The last applied slot whose changes are on disk. A restart replays the log after it, so those
 * entries must be kept. */
uint64_t shard_machine_flushed(struct shard_machine *machine);
/* Aborts if an invariant is broken. The cost is linear in the number of records. */
void shard_machine_check(const struct shard_machine *machine);

#endif /* TORC_SHARD_MACHINE_MACHINE_H */

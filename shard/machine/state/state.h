/*
 * shard/machine/state/state -- the types that all layers of the state machine and its users share: the
 * configuration, the outcomes of entries, and the counters. machine.h includes it.
 */
#ifndef TORC_SHARD_MACHINE_STATE_STATE_H
#define TORC_SHARD_MACHINE_STATE_STATE_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/counters.h"
#include "lib/base/status.h"
#include "shard/machine/state/settings.h"
#include "shard/settings/list.h"
#include "shard/store/state/kv.h"
#include "shard/txn/entry.h"
#include "shard/txn/participant.h"
#include "shard/txn/voter.h"
#include "lib/wire/op.h"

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
    SHARD_ROUND_PREPARED, /* The group has stored its part of the round. `number`: its patience in ms. */
    SHARD_ROUND_DEFERRED, /* The entry was full, so its TXN_RUN_LISTED must be proposed again. */
    SHARD_ROUND_PLACED,   /* This group has given the round a place. */
    SHARD_ROUND_DENIED,   /* A TXN_DENY_PLACE was applied. */
    SHARD_VNODE_MOVES,    /* An entry about the moving vnode `number` was applied. It did nothing if
                           the vnode was not in the state that the entry needs. */
    SHARD_RECOVERY,       /* An entry RECOVER of the run `number` was applied. */
    SHARD_COLLECTION_WRITTEN, /* The key with the token `number` is or was a collection. */
    SHARD_PART_FINISHED,      /* A part of a long transaction has released its locks. */
};
struct shard_outcome {
    enum shard_outcome_kind kind;
    struct wire_client_id client; /* ANSWERED, LOCKED, DEFERRED, REFUSE: who sent the request. */
    uint64_t number;              /* The request's number, or the vnode. */
    struct txn_attempt attempt;   /* PREPARE, END, COMMIT, FORGET. */
    enum txn_prepare_result result;
    struct base_bytes answer; /* Encoded (lib/wire/op.h). Borrowed from the outcomes. */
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

/* After shard_machine_apply has returned TORC_IO: whether the entry still waits for rows that it iterates
 * over. Its hold tells about the other rows. */
bool shard_machine_looks_ahead(const struct shard_machine *machine);
/* Frees the rows that were read for that entry. Call it if the entry will never be applied: other
 * groups may wait for the memory. */
void shard_machine_drop_lookahead(struct shard_machine *machine);

/* Count from shard_machine_open on. They never influence behaviour. */
/* clang-format off */
#define SHARD_MACHINE_COUNTERS(X)                                                                  \
    X(from_records, NULL, TOTAL, "requests",                                                       \
      "Retries that were answered from the record of the first execution.")                        \
    X(too_late, NULL, TOTAL, "requests",                                                           \
      "Requests that were refused because their deadline had passed.")                            \
    X(deferred, NULL, TOTAL, "requests", "Requests that a full entry has left for a later one.")   \
    X(entry_work_most, NULL, GAUGE, "bytes",                                                       \
      "For the simulator: the most work that an entry had done before a request that it still "    \
      "ran.")
/* clang-format on */

struct shard_machine_counters {
    SHARD_MACHINE_COUNTERS(BASE_COUNTER_FIELD)
};

/* ---- Parts of the state that a higher layer keeps ---- */

enum shard_removal_kind {
    SHARD_REMOVAL_KEYS,    /* Expired keys, and garbage that was made below feature level 14. */
    SHARD_REMOVAL_GARBAGE, /* Pages that no collection owns any more (pages.h). */
    SHARD_REMOVAL_SWEEP,   /* Outdated index rows from below feature level 14 (sweep.c). */
    SHARD_REMOVAL_KIND_COUNT,
};

/* The row of recover.h. All zero: no recovery has touched the shard. The loss that it describes is part of
 * the map's report once a recovery with at least this number has ended. Until then later runs
 * keep it. */
struct shard_loss {
    uint32_t number; /* The last run that has forced or settled the shard. */
    bool waits;      /* The shard was forced, and serves nobody until it has applied RECOVER. */
    bool was_forced;
    uint64_t time_ms; /* With was_forced: later writes may be lost. 0: any write may be. */
    uint32_t listed_count;
    uint32_t *listed; /* Its vnodes that may lack keys of any age, ascending. */
};

/* `written` is called for each row of a watched vnode that an applied entry writes or deletes,
 * before the batch is written. It borrows the key, and may call the machine only with shard_vnode_at. */
struct shard_vnode_watcher {
    void (*written)(void *context, uint32_t vnode, struct base_bytes key);
    void *context;
};

#endif /* TORC_SHARD_MACHINE_STATE_STATE_H */

/*
 * router/transaction/state/transaction -- a transaction from its command to its reply: what it needs, and how it ends.
 * It does not know how batches run.
 *
 * A transaction may run in many batches, but takes effect in at most one. It ends once, with a reply or a failure, and
 * only when the courier has no request of its call.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_TRANSACTION_H
#define TORC_ROUTER_TRANSACTION_STATE_TRANSACTION_H

#include "lib/base/hash_table.h"
#include "router/command/command_int.h"
#include "router/command/key/executor.h"
#include "router/command/key/plan.h"
#include "router/transaction/state/statements.h"

enum {
    ROUTER_CLAIMS_MAX = 16, /* Claims only avoid conflicts, so further keys need none. */
    ROUTER_BATCH_COUNT_MAX = 256,
    /* The same for pipelined commands. Each is one operation, and their connection has one batch at a time. */
    ROUTER_PIPELINED_COUNT_MAX = 2048,
    /* The scripts of a queue each read the keys of their own job, and the next batch waits for this one. So a
     * batch of so many transactions spends whole runs to save rounds (predictor.h). */
    ROUTER_CROWDED_COUNT = 8,
    ROUTER_RESERVE_FROM_CONFLICTS = 2,
    ROUTER_USED_BITS = 8192,
    ROUTER_USED_SHARE_ALL = 1 << 16,
    ROUTER_BATCH_SIZE_MAX = 256 << 10, /* Bytes of commands. A larger transaction runs alone. */
    ROUTER_TRANSACTION_KEYS_MAX = WIRE_OPS_MAX - 1,
};

/* A batch has the traits of all its transactions. */
enum router_traits {
    ROUTER_WRITES = 1,
    /* It returns values that should not be in the answer to a request that writes (direct.c). */
    ROUTER_RETURNS_VALUES = 2,
    ROUTER_IS_CONDITIONAL = 4, /* It watches keys, or is an MSETNX. */
    ROUTER_COMPUTES = 8,       /* Nodes cannot run it by themselves. */
    /* The values of its scripts' KEYS are too large to be fetched ahead, so only their sizes are. Pages
     * are not fetched ahead either. */
    ROUTER_FETCHES_ON_DEMAND = 16,
};

/* A router must know these before a transaction with scripts or functions begins. */
enum router_code_needs {
    ROUTER_NEEDS_MAP = 1,
    ROUTER_NEEDS_GENERATION = 2,
    ROUTER_NEEDS_FUNCTIONS = 4,
};

/* Why the transactions of a batch run again. The table in retry.c says what each reason means, and what follows.
 * If several apply, the first one counts. */
enum router_retry {
    ROUTER_RETRY_NONE,
    ROUTER_RETRY_WITHDRAWN,
    ROUTER_RETRY_MET_ROUND,
    ROUTER_RETRY_LARGE_VALUES,
    ROUTER_RETRY_SHARED_FAILURE,
    ROUTER_RETRY_LOCK_WAIT,
    ROUTER_RETRY_NO_TIME,
    ROUTER_RETRY_POOL_FULL,
    ROUTER_RETRY_GUESS_TOO_LARGE,
    ROUTER_RETRY_LIMITS_CHANGED,
    ROUTER_RETRY_REQUEST_TOO_LARGE,
    ROUTER_RETRY_PREFETCH_TOO_LARGE,
    ROUTER_RETRY_COMMIT_TOO_LARGE,
    ROUTER_RETRY_CONFLICT,
    ROUTER_RETRY_DISPLACED,
    ROUTER_RETRY_OTHERS_WAIT,
    ROUTER_RETRY_GUESSED,
    ROUTER_RETRY_SLOW_GUESS,
    ROUTER_RETRY_SLOW,
    ROUTER_RETRY_MUST_WAIT,
    ROUTER_RETRY_COUNT,
};

enum router_transaction_kind {
    ROUTER_OF_COMMAND,
    ROUTER_OF_EXEC,
    ROUTER_OF_PIPELINE, /* A single operation, which is a transaction only to keep its place (pipeline.h). */
    ROUTER_OF_BLOCKING, /* A blocking command without a waiter. */
};

struct router_claim {
    uint64_t hash;
    uint32_t group; /* 0: not known. */
};

/* An EXEC, a script, a command on several keys, or a command of a pipeline. It is the work of a call. */
struct router_transaction {
    struct router_call *call;
    struct router_statements statements;
    struct base_builder watches; /* Encoded CHECKs, or one guard (below). */
    bool watch_failed;           /* One of them has failed in the commit of an earlier run. */
    bool is_exec, is_pipelined;
    /* It is ROUTER_OF_BLOCKING. With must_wait it goes back to its connection, to get a waiter. */
    bool may_block, must_wait;
    bool
        expects_small_values; /* So it lacks ROUTER_RETURNS_VALUES, and shards refuse it if they are large. */
    bool publishes;           /* Its words show a PUBLISH, or an earlier run has had messages. */
    bool has_publish; /* Its words show a PUBLISH, or its script has run one. */
    bool has_ranges;  /* Shards refuse it if one is beyond their budget. */
    /* For withdrawal.h: its words show that it has takes, and no other writes. Its commit was kept back. */
    bool only_takes, is_withdrawn;
    bool takes;             /* Its words show takes, whatever else it does. */
    bool may_only_take;     /* Its words show no other write, but its scripts may have one. */
    bool reads_and_removes; /* Its words show a read, and behind it a write that adds nothing. */
    /* The client's user when the transaction began. It holds a reference, so all its runs have the same
     * rights, whoever else is in the batch. NULL: no users were stored. */
    struct acl_user *user;
    unsigned traits;
    uint64_t deadline_us;
    size_t counted_size; /* Its part of connection->transactions_size. */

    struct router_claim claims[ROUTER_CLAIMS_MAX];
    size_t claim_count;
    uint64_t pattern_claim; /* The hash of the claim for the first pattern that it lists, or 0. */
    bool takes_turns;       /* If not, the claims only tell which groups it needs. */
    bool
        writes_to_shards; /* It only writes plainly, and to several shards. Or the batch of its pipeline does. */
    /* In a round: the position of its first operation, their number, and whether they do not run. */
    uint16_t round_position, round_op_count;
    bool is_cut; /* Or it was sent back for meeting a round. Either way it wants the next one. */
    uint64_t refused_us;  /* When a round first left it out for its own keys. 0: none has. */
    uint64_t round_at_us; /* It joins no round before then. */
    size_t batch_count_max;
    size_t first_window_count; /* The largest batch that the window allowed at first. */
    bool is_slow;              /* It runs alone, and others do not wait for it. */
    size_t
        room; /* The bytes of the pool that its next run waits for (pool.c). 0: it does not wait. */
    bool was_displaced;      /* Its script has lost its place once (eval.c). */
    bool guesses_only_alone; /* A run with guesses has broken up its batch (retry.c). */
    bool avoids_company;     /* A commit that it shared with other keys has failed (retry.c). */
    bool has_made_room;      /* It has left a batch once, so that others could join it (retry.c). */
    uint32_t conflicts;
    /* The keys that its last batch had, as encoded reads, and how long that batch took. */
    struct base_builder last_keys;
    uint64_t last_us;
    struct base_builder stops; /* Statements of its scripts that have lacked pages in any run. */
    uint32_t guessed_runs;     /* predictor.c */
    uint32_t range_runs;       /* Runs that have guessed bytes of strings (ranges_ahead.c). */
    bool has_guessed_keys;     /* last_keys has come from such a run. */
    bool has_guessed_early;
    /* When it has become long (batch.h), by the router's monotonic clock and by the nodes' time. 0: it is not long. The
     * older of two transactions gets a lock first, so with its wall clock one router could starve all others. */
    uint64_t long_since_us, long_since_unix_us;
    uint32_t long_conflicts; /* Its conflicts since then. */
    uint64_t
        locks_since_unix_us; /* Not 0: since then its batches take locks, though it is not long. */

    /* The audit log has these flushes already: a bit for each database, then one for FLUSHALL. */
    uint8_t audited_flushes[(UINT8_MAX + 1) / 8 + 1];
    size_t
        audited_statements; /* Likewise, for commands that delete code: so many first statements. */

    /* The results of the present run. */
    struct base_builder reply;     /* It lacks the statements that run after the commit. */
    struct base_builder messages;  /* To be published after the commit (lib/wire/relay.h). */
    struct base_builder monitored; /* The commands of its scripts, as lines of MONITOR. */
    struct base_builder called;    /* The same as notes for INFO (activity.h). */
    struct router_lookups lookups;
    bool is_void;                /* Nothing takes effect, and `reply` is all of the reply. */
    bool has_taken, has_written; /* A take has changed a key. Another command has. */
    bool script_has_removed;     /* A script has called a command that writes and adds nothing. */

    /* For catalog.c. */
    unsigned code_needs;    /* enum router_code_needs. 0: it has all that it needs. */
    uint64_t code_asked_us; /* When it came. */

    struct router_waiter *waiter; /* Not NULL: it is a blocking command (waiters.h). */
    /* Not NULL: a pop stores this receipt. Without a waiter: the transaction is a later step of the receipt. */
    struct router_receipt *receipt;
    struct router_handover *handover; /* Not NULL: another router runs it (home/origin.h). */
    struct router_guests *guests;     /* Not NULL: it is of another router (home/guests.h). */
    bool stays;                       /* It has come back, and is not handed over again. */
    struct router_batch *batch;       /* NULL: it waits. */
    struct router_transaction *previous, *next, *next_in_batch;
};

struct router_batch_list {
    struct router_batch *first, *last;
};

struct router_transactions {
    struct router_transaction *first, *last; /* All, in the order of their arrival. */
    bool changed;                            /* A waiting one may be able to begin. */
    bool has_must_wait;
    uint64_t lapse_at_us; /* When claims lapse for which one waits. */
    /* The batches that wait for no outcome. Held ones have committed, and their replies wait (catalog.h). */
    struct router_batch_list ready, yielded, held;
    struct router_list
        publishing; /* The batches that wait for the sequencer (commit/messages.h). */
    struct router_claimed *claimed; /* scheduler.c */
    size_t claimed_capacity;
    struct base_hash_table claimed_by_hash;
    uint64_t slowest_step_us; /* How long a recent batch has waited for its answers. */
    size_t run_count;         /* Scripts that have begun and not ended. */
    uint64_t displace_at_us;  /* When eval.c may look again for scripts that wait long. */
    size_t pool_size;         /* Bytes of all workspaces but that of `outside_pool`. */
    struct router_batch *outside_pool;
    /* For slices.c: an idle fiber, the command that may pass the shared memory, and the bytes of all. */
    struct router_slices *spare_slices, *largest_slices;
    size_t slices_size;
    struct router_catalog *catalog;
    struct router_waiters *waiters;
    struct router_keeper *keeper;    /* NULL: the router has never used receipts. */
    struct router_staging *stagings; /* A list, for their timers. */
    struct router_rounds *rounds;
    uint64_t
        crowded_until_us; /* Until then, plain writes to several shards share batches (scheduler.c). */
    /* A bit for the hash of each key that the router itself computes on. A plain write of a collection
     * joins those batches, whose commits it would make fail. */
    uint8_t used[ROUTER_USED_BITS / 8];
    uint32_t
        used_share; /* So many of ROUTER_USED_SHARE_ALL recent other transactions had such a key. */
    /* For home/: the hot keys, or NULL. Then the router's state as an origin, and as a home. */
    struct router_homes *homes;
    struct router_list reply_rows;
    uint64_t last_handover;
    struct router_list guests, returns;
    size_t guest_count, guests_size;
    struct router_predictor *predictor;
    uint64_t retries[ROUTER_RETRY_COUNT]; /* For the metric transaction_retries_total. */
    struct base_builder ops;              /* For the request that is being made. */
};

static inline struct router_transactions *router_transactions_of(const struct router *router)
{
    return router->command_state->transactions;
}

static inline bool router_key_is_used(const struct router_transactions *all, uint64_t hash)
{
    return (all->used[hash % ROUTER_USED_BITS / 8] >> hash % 8 & 1) != 0;
}

static inline bool router_ops_next(const struct base_builder *ops, size_t *cursor,
                                   struct wire_op *ret_op)
{
    return wire_op_next(&(struct wire_request){.ops = base_builder_bytes(ops)}, cursor, ret_op);
}

/*
 * In the place of its watches, the EXEC of a loader may have a *guard*: a PUT with a condition. The transaction then
 * has no effect unless the condition holds and all its commands succeed, and the PUT is part of it. A loader's cluster
 * keeps expired keys, and so does the transaction.
 */
static inline bool router_transaction_is_guarded(const struct router_transaction *transaction)
{
    return transaction->watches.size > 0 && transaction->watches.data[0] == WIRE_OP_PUT;
}

/* Makes a waiting transaction of connection->queued, as the work of a new call of this type. For an
 * EXEC it takes connection->watches too. `table` has the rows of the statements. */
void router_transaction_new(struct router *router, struct router_connection *connection,
                            const struct router_command_table *table,
                            const struct router_command *command, enum router_transaction_kind kind,
                            const struct router_call_type *type);
/* The transaction must be in no batch. */
void router_transaction_free(struct router *router, struct router_transaction *transaction);
/* A parked transaction is in no list, so that idle waiters cost the scheduler nothing. Resuming gives it a
 * new deadline. It must be resumed before it ends. */
void router_transaction_park(struct router *router, struct router_transaction *transaction);
void router_transaction_resume(struct router *router, struct router_transaction *transaction);

void router_transaction_claim(struct router *router, struct router_transaction *transaction,
                              struct base_bytes key);
bool router_transaction_has_claimed(const struct router_transaction *transaction,
                                    uint64_t key_hash);
/* Whether it needs a group without a leader. Transactions on healthy groups must not share its fate. */
bool router_transaction_lacks_leader(const struct router *router,
                                     const struct router_transaction *transaction);
/* Whether its timeout has not passed. */
bool router_transaction_has_time(const struct router *router,
                                 const struct router_transaction *transaction);
/* A shard has refused its values. Makes it, and the later commands of its pipeline, read their values before a commit. */
void router_transaction_expect_large_values(struct router_transaction *transaction);
/* Returns how many transactions a batch may have that this one joins now. */
size_t router_transaction_batch_max(const struct router_transaction *transaction);
/* Drops the results of its last run. */
void router_transaction_forget_run(struct router_transaction *transaction);
/* Whether its reply may have the only copy of some data. */
bool router_transaction_hands_out(const struct router_transaction *transaction);
/* Whether the run of a blocking command has found nothing. */
bool router_transaction_found_nothing(const struct router_transaction *transaction);
/* Adds the run of a transaction that has taken effect to the statistics. */
void router_transaction_count_run(struct router *router,
                                  const struct router_transaction *transaction);
/* Runs a PUBLISH: keeps its message for after the commit, and writes its reply. */
void router_transaction_publish(struct router *router, struct router_transaction *transaction,
                                const struct router_statement *statement, struct base_builder *out);
/* Both end a transaction that is in no batch, and free it. */
void router_transaction_succeed(struct router *router, struct router_transaction *transaction);
void router_transaction_fail(struct router *router, struct router_transaction *transaction,
                             const struct router_outcome *outcome);
/* Makes the reply of a transaction whose condition does not hold. */
void router_transaction_decline(struct router_transaction *transaction);
/* Makes the plan of an OPERATION, KEY or COMPUTED statement. False: the error is in router->scratch. */
bool router_statement_plan(struct router *router, const struct router_statement *statement,
                           const struct wire_limits *limits, struct router_plan *ret_plan);
/* Runs a LOCAL or REFUSED statement. */
void router_statement_run_local(struct router *router, struct router_connection *connection,
                                const struct router_statement *statement, struct base_builder *out);

#endif /* TORC_ROUTER_TRANSACTION_STATE_TRANSACTION_H */

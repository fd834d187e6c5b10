/*
 * router/command/transaction/transaction_int -- what the files of this folder share. README.md has the way
 * of a transaction through them.
 */
#ifndef TORC_ROUTER_COMMAND_TRANSACTION_TRANSACTION_INT_H
#define TORC_ROUTER_COMMAND_TRANSACTION_TRANSACTION_INT_H

#include "router/command/command_int.h"
#include "router/command/key/plan.h"
#include "router/command/transaction/statements.h"
#include "router/command/transaction/workspace.h"
#include "router/script/script.h"

enum {
    ROUTER_CLAIMS_MAX = 16, /* Claims only avoid conflicts, so further keys need none. */
    ROUTER_BATCH_COUNT_MAX = 256,
    ROUTER_RESERVE_FROM_CONFLICTS = 2,
    ROUTER_BATCH_SIZE_MAX = 256 << 10, /* Bytes of commands. A larger transaction runs alone. */
    ROUTER_TRANSACTION_KEYS_MAX = WIRE_OPS_MAX - 1,
};

/* A batch has the traits of all its transactions. */
enum router_traits {
    ROUTER_WRITES = 1,
    ROUTER_RETURNS_VALUES = 2,
    ROUTER_IS_CONDITIONAL = 4, /* It watches keys, or is an MSETNX. */
    ROUTER_COMPUTES = 8,       /* Nodes cannot run it by themselves. */
    ROUTER_KEY_BY_KEY = 16,    /* It costs too much for one request, and need not be one. */
};

struct router_claim {
    uint64_t hash;
    uint32_t group; /* 0: not known. */
};

/* An EXEC, a script, or a command on several keys. It is the work of a call. */
struct router_transaction {
    struct router_call *call;
    struct router_statements statements;
    struct base_builder watches; /* Encoded CHECKs. */
    bool watch_failed;           /* One of them has failed in the commit of an earlier run. */
    bool is_exec;
    unsigned traits;
    uint64_t deadline_us;
    size_t counted_size; /* Its part of connection->transactions_size. */

    struct router_claim claims[ROUTER_CLAIMS_MAX];
    size_t claim_count;
    bool takes_turns; /* If not, the claims only tell which groups it needs. */
    size_t batch_count_max;
    bool is_slow; /* It runs alone, and others do not wait for it. */
    size_t
        room; /* The bytes of the pool that its next run waits for (pool.c). 0: it does not wait. */
    bool was_displaced; /* Its script has lost its place once (eval.c). */
    uint32_t conflicts;
    /* The keys that its last batch had, as encoded reads, and how long that batch took. */
    struct base_builder last_keys;
    uint64_t last_us;

    /* The results of the present run. */
    struct base_builder reply;    /* It lacks the statements that run after the commit. */
    struct base_builder deferred; /* Statements of scripts that run after the commit. */
    bool is_void;                 /* Nothing takes effect, and `reply` is all of the reply. */

    struct router_batch *batch; /* NULL: it waits. */
    struct router_transaction *previous, *next, *next_in_batch;
};

enum router_phase {
    ROUTER_PHASE_FORMING, /* Transactions may still join. */
    ROUTER_PHASE_DIRECT,  /* Nodes run its operations. The later phases are for other batches. */
    ROUTER_PHASE_RESERVING,
    ROUTER_PHASE_RUNNING,
    ROUTER_PHASE_COMMITTING,
};

/* The script that a batch runs now. */
struct router_eval {
    struct router_script *script; /* NULL: none. */
    struct router_script_run *run;
    struct router_script_step step; /* CALLS: that command has no reply yet. */
    struct base_builder reply;
    uint8_t database;
    bool read_only, killed;
    uint32_t slices;
    uint64_t began_us, resumed_us, computed_us;
};

/* Transactions that run one after the other, and take effect by one request. */
struct router_batch {
    struct router *router;
    struct router_transaction *first, *last;
    size_t count, count_max, size;
    struct router_batch *merged_into; /* While it is FORMING. */
    enum router_phase phase;
    unsigned traits;
    struct wire_limits limits; /* As they were when it began. */
    uint64_t began_us, deadline_us;
    uint64_t yielded_us; /* Since when it lets others run. 0: it does not. */

    size_t pending;                /* Requests and walks without an outcome. */
    struct router_outcome failure; /* Type 0: none. */
    bool conflicts;                /* Keys that it has read have changed. */
    bool overflows;                /* It has too many keys or bytes. */
    size_t
        lacked_room; /* Not 0: it overflows only because the pool had no room for so many bytes. */
    bool is_displaced; /* Its script has lost its place, so it must run again. */
    uint64_t offsets;  /* DIRECT: the sum of the offsets at which it writes into values. */
    int64_t sum;       /* KEY_BY_KEY: of the results so far, */
    size_t keys_left;  /* and the number of keys without one. */

    struct router_workspace space;
    size_t counted_size; /* Its part of transactions_size of the first transaction's connection. */
    size_t pooled_size;  /* Its part of the pool. */
    size_t read_count;
    uint32_t reserve_ms, reserved_group; /* Groups up to that one were asked. */
    struct router_transaction *current;
    size_t statement; /* The next one of `current`. */
    size_t work;      /* Commands that it has run since it last stopped. */
    struct router_eval eval;
    struct router_call *walk;
    bool has_walked;
    uint64_t walked_swaps; /* How often databases were swapped before its walks. */

    struct router_batch *next; /* In the list of ready or of yielded batches. */
};

struct router_batch_list {
    struct router_batch *first, *last;
};

struct router_transactions {
    struct router_transaction *first, *last; /* All, in the order of their arrival. */
    bool changed;                            /* A waiting one may be able to begin. */
    uint64_t lapse_at_us;                    /* When claims lapse for which one waits. */
    struct router_batch_list ready, yielded;
    struct router_claimed *claimed; /* scheduler.c */
    size_t claimed_capacity;
    struct router_scripts *scripts;
    size_t run_count;        /* Scripts that have begun and not ended. */
    uint64_t displace_at_us; /* When eval.c may look again for scripts that wait long. */
    size_t pool_size;        /* Bytes of all workspaces but that of `outside_pool`. */
    struct router_batch *outside_pool;
    struct base_builder ops; /* For the request that is being made. */
};

static inline struct router_transactions *router_transactions_of(const struct router *router)
{
    return router->command_state->transactions;
}

static inline bool router_ops_next(const struct base_builder *ops, size_t *cursor,
                                   struct wire_op *ret_op)
{
    return wire_op_next(&(struct wire_request){.ops = base_builder_bytes(ops)}, cursor, ret_op);
}

/* Whether nodes know WIRE_OP_WATCH. */
static inline bool router_nodes_watch(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->feature_level >= CLUSTER_LEVEL_GUARDS;
}

/* ---- transaction.c ---- */

/* Begins a transaction of connection->queued. For an EXEC it takes connection->watches too. */
void router_transaction_begin(struct router *router, struct router_connection *connection,
                              const struct router_command *command, bool is_exec);
void router_transaction_claim(struct router *router, struct router_transaction *transaction,
                              struct base_bytes key);
/* Whether it needs a group without a leader. Transactions on healthy groups must not share its fate. */
bool router_transaction_lacks_leader(const struct router *router,
                                     const struct router_transaction *transaction);
/* Both end a transaction that is in no batch, and free it. */
void router_transaction_succeed(struct router *router, struct router_transaction *transaction);
void router_transaction_fail(struct router *router, struct router_transaction *transaction,
                             const struct router_outcome *outcome);
/* Makes the reply of a transaction whose condition does not hold. */
void router_transaction_decline(struct router_transaction *transaction);
/* Makes the plan of a KEY or COMPUTED statement. False: the error is in router->scratch. */
bool router_statement_plan(struct router *router, const struct router_statement *statement,
                           const struct wire_limits *limits, struct router_plan *ret_plan);
/* Runs a LOCAL or REFUSED statement. */
void router_statement_run_local(struct router *router, struct router_connection *connection,
                                const struct router_statement *statement, struct base_builder *out);

/* ---- scheduler.c ---- */

void router_batch_list_append(struct router_batch_list *list, struct router_batch *batch);

/* ---- batch.c ---- */

/* Goes on with a batch that is ready, or has yielded. May free it. */
void router_batch_advance(struct router_batch *batch);
/* Its transactions wait again. */
void router_batch_free(struct router_batch *batch);
/* Sends transactions->ops as one request, and empties it. Sets `overflows` if it is too large. */
void router_batch_send(struct router_batch *batch, size_t op_count, uint32_t part);
/* Takes the outcome of a request. */
void router_batch_done(struct router *router, struct router_call *call, uint32_t part,
                       const struct router_outcome *outcome);
/* Counts a request or walk as ended. `failure` may be NULL. */
void router_batch_settle(struct router_batch *batch, const struct router_outcome *failure);
/* Sets `overflows` if the workspace or the replies have passed a limit, and returns it. */
bool router_batch_overflows(struct router_batch *batch);

/* ---- pool.c ---- */

/* Whether there is memory for a waiting transaction to begin. */
bool router_pool_admits(const struct router *router, const struct router_transaction *transaction);
/* Gives a new batch the memory that its admitted transaction has waited for. */
void router_pool_enter(struct router_batch *batch, const struct router_transaction *transaction);
void router_pool_leave(struct router_batch *batch);
/* Counts the workspace of a batch that has not sent its commit. False: the batch overflows, and its
 * values are freed. So no command may be in the middle of its run. */
bool router_pool_holds(struct router_batch *batch);
/* Frees a batch of one transaction that lacks room, and has the transaction wait for memory. */
void router_pool_wait(struct router_batch *batch);

/* ---- direct.c ---- */

void router_direct_send(struct router_batch *batch);
/* Makes the replies of all transactions. */
void router_direct_answered(struct router_batch *batch, const struct wire_answer *answer);

/* ---- key_by_key.c ---- */

/* Whether a batch that has overflown is one command that may take effect key by key. */
bool router_key_by_key_takes(const struct router_batch *batch);
void router_key_by_key_send(struct router_batch *batch);
/* Takes the outcome for one key. The last one makes the reply. */
void router_key_by_key_done(struct router_batch *batch, const struct router_outcome *outcome);

/* ---- optimistic.c ---- */

enum router_progress {
    ROUTER_DONE,
    ROUTER_WAITS,  /* For rows or a walk. Nothing has changed, and the same call comes again. */
    ROUTER_YIELDS, /* Other clients come first, then the same call comes again. */
    ROUTER_LEAVES, /* The present transaction must run alone, so the batch breaks up. */
};

void router_optimistic_begin(struct router_batch *batch);
/* DONE: the commit is under way, or none is needed. */
enum router_progress router_optimistic_advance(struct router_batch *batch);
void router_optimistic_answered(struct router_batch *batch, uint32_t part,
                                const struct wire_answer *answer);
/* Prepares the next run of the transactions after a conflict. */
void router_optimistic_remember(struct router_batch *batch);
/* Whether the batch has run for so long that it must yield. */
bool router_optimistic_is_spent(const struct router_batch *batch);
/* Marks the present transaction as slow. False: it must leave its batch. */
bool router_optimistic_go_alone(struct router_batch *batch);

/* ---- execute.c ---- */

/* One command that runs on the workspace of a batch. */
struct router_execution {
    struct router_batch *batch;
    const struct router_statement *statement;
    unsigned protocol;
    struct base_builder *out;
};

/* Wants the rows that the words of a statement name. */
void router_execute_want(struct router_batch *batch, const struct router_statement *statement);
/* Runs a command on keys. Not for scripts and LOCAL commands. */
enum router_progress router_execute(const struct router_execution *execution);
/* Returns the wanted row of a client's key. NULL: the key is too long to exist. */
struct router_row *router_execute_row(struct router_batch *batch, uint8_t database,
                                      struct base_bytes name, enum router_depth depth);
/* Runs an operation on such a row. */
const struct wire_result *router_execute_op(struct router_batch *batch,
                                            const struct router_row *row, struct wire_op op);

/* ---- listing.c, eval.c ---- */

enum router_progress router_listing_run(const struct router_execution *execution);
enum router_progress router_eval_run(const struct router_execution *execution);
/* Keeps a PUBLISH for after the commit, and replies what it would reply now. */
void router_execute_later(const struct router_execution *execution);
/* Whether a script has stopped many times, and went on lately. Then no node has held it up. */
bool router_eval_keeps_going(const struct router_batch *batch);
void router_eval_end(struct router_batch *batch);

#endif /* TORC_ROUTER_COMMAND_TRANSACTION_TRANSACTION_INT_H */

/*
 * router/transaction/state/batch -- a batch, and what all ways of running it share: its requests, its limits
 * and the rows of its workspace. phase.c decides how it runs.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_BATCH_H
#define TORC_ROUTER_TRANSACTION_STATE_BATCH_H

#include "router/command/key/executor.h"
#include "router/script/script.h"
#include "router/transaction/state/patterns.h"
#include "router/transaction/state/transaction.h"
#include "router/transaction/state/workspace.h"

/* Only phase.c changes the phase of a batch. It has the table of transitions, and README.md draws them. */
enum router_phase {
    ROUTER_PHASE_FORMING, /* Transactions may still join. */
    ROUTER_PHASE_ASKING,  /* It waits for a ticket, before or after its run (commit/messages.h). */
    ROUTER_PHASE_DIRECT,  /* Nodes run its operations, as one request. */
    ROUTER_PHASE_ROUND, /* The same as a round (commit/round.h). The later phases are for other batches. */
    ROUTER_PHASE_RESERVING,
    ROUTER_PHASE_LOCKING, /* Instead of reserving, for a batch that takes locks. Also before it lists keys. */
    ROUTER_PHASE_RUNNING,
    ROUTER_PHASE_COMMITTING,
    ROUTER_PHASE_STAGING, /* Instead of committing by one request, for a batch that takes locks. */
    ROUTER_PHASE_STAGED,  /* Its stages are committed, and it waits for the shards no longer. */
    ROUTER_PHASE_COUNT,
};

enum { ROUTER_SAMPLES_MAX = 4, ROUTER_TICKETS_MAX = 2 };

/* The script that a batch runs now. */
struct router_eval {
    struct router_script *script; /* NULL: none. */
    const struct router_statement *statement;
    struct router_script_run *run;
    struct router_script_step step; /* CALLS: that command has no reply yet. */
    struct base_builder reply;
    uint8_t database;
    bool read_only, killed, has_written;
    bool lacks_map;   /* It has begun before the router knew which version it reports. */
    bool has_removed; /* It has called a command that writes and adds nothing. */
    bool has_tracked; /* Its declared keys are tracked. */
    bool has_stopped; /* The command in `step` has stopped for pages. */
    /* A ZREM behind a range of a sorted set probably removes what this pop would. 0: there was no range. */
    enum collection_command_id implied_pop;
    /* For predictor.c: the first kinds of command that have stopped for pages, and a reply of each. */
    struct router_sample {
        const struct router_command *command;
        struct base_builder reply;
    } samples[ROUTER_SAMPLES_MAX];
    uint32_t range_guess_count; /* For ranges_ahead.c. */
    uint32_t slices;
    uint64_t began_us, resumed_us, computed_us;
};

/* The element that a script of the batch has popped last. It belongs to pops_ahead.c. */
struct router_popped {
    const struct router_transaction *by; /* NULL: no script has popped. */
    struct router_row *from;
    bool is_from_end;
    uint8_t size;
    uint8_t element[64];
    size_t key_count; /* The batch has predicted so many keys from elements. */
};

/* The part of a batch that belongs to predictor.c. */
struct router_prediction {
    /* The row for which a script has last stopped, and that script's transaction. */
    const struct router_row *stopped_at;
    const struct router_transaction *stopped_in;
    /* The series of numbered keys that the batch reads ahead, or NULL. Then the batch's first number, and how
     * many numbers it has wanted before its run. */
    struct router_series *series;
    int64_t first_number, number_count;
    struct router_popped popped;
    /* first->stops as it was when the batch began, the first of these commands that may lack pages, and how
     * often that one was tried. */
    struct router_statements foreseen;
    size_t foreseen_at;
    uint32_t foreseen_tries;
    uint32_t script_stops, guessing_yields;
    uint32_t guess_count;        /* A batch with guesses never commits. */
    uint32_t range_guess_count;  /* So many of them were bytes of strings. */
    size_t whole_count;          /* Large strings that commands have needed whole, or got ahead. */
    bool is_cut_short;           /* A script has guessed too many bytes, so the run ends. */
    struct router_habits *early; /* Not NULL: this script has guessed after a single wait. */
    size_t guessed_size;         /* Bytes of the last of first->stops, if its reply was guessed. */
    bool has_later_stop;         /* A script behind the first one has stopped for pages. */
};

/* The part of a batch that belongs to commit/messages.c. */
struct router_publishing {
    uint64_t
        tickets[ROUTER_TICKETS_MAX]; /* In the order in which it has asked for them. 0: none. */
    size_t covered_count; /* It has asked for so many first rows of its workspace before its run. */
    bool
        checks_reads; /* It has read other rows, so even a commit without writes must check them. */
    bool probes;      /* It waits for a shard's leader before it asks. */
    bool is_stopped;  /* It lacks a ticket or a sequencer, and its run is about to end. */
    bool has_published, had_ticket;
    bool is_late;           /* The sequencer may have taken its ticket away before the commit. */
    uint64_t mark;          /* The replies wait for the messages up to here, */
    uint64_t replies_at_us; /* and until then. */
    bool waits;
    uint64_t until_us;
    struct router_link link;
};

/* Transactions that run one after the other, and take effect by one request. */
struct router_batch {
    struct router *router;
    struct router_transaction *first, *last;
    size_t count, count_max, size;
    struct router_batch *merged_into; /* While it is FORMING. */
    bool has_company;                 /* Transactions have joined it only to share its requests, */
    bool has_strangers;               /* and it has pipelines. */
    bool is_round;      /* It is formed to be a round, and may be too large for anything else. */
    uint8_t parts_flag; /* For its last request: WIRE_REQUEST_AVOIDS_PARTS, PASSES_PARTS or 0. */
    struct router_round *round;
    uint64_t lapses_us;   /* A round: from then on, the next one no longer waits for it. */
    size_t waiting_count; /* Transactions that wait for its keys or its connections. */
    enum router_phase phase;
    bool is_light; /* It has a transaction of a light client (router/connection/throttle.h). */
    unsigned traits;
    struct wire_limits limits; /* As they were when it began. */
    uint64_t began_us, deadline_us;
    uint64_t stepped_us;   /* When it last had all the answers that it waited for. */
    uint64_t explained_us; /* Its transactions know the causes of their waits up to this time. */
    uint64_t yielded_us;   /* Since when it lets others run. 0: it does not. */

    size_t pending;                /* Requests and walks without an outcome. */
    struct router_outcome failure; /* Type 0: none. Only batch.c sets it. */
    bool conflicts;                /* Keys that it has read have changed. */
    bool overflows;                /* It has too many keys or bytes. */
    bool has_too_many_bytes;       /* Its workspace has passed transaction_size_max. */
    size_t
        lacked_room; /* Not 0: it overflows only because the pool had no room for so many bytes. */
    bool is_displaced;            /* Its script has lost its place, so it must run again. */
    enum router_retry leaves_for; /* The reason behind ROUTER_LEAVES. */

    struct router_workspace space;
    size_t counted_size; /* Its part of transactions_size of the first transaction's connection. */
    size_t pooled_size;  /* Its part of the pool. */
    size_t read_count;
    uint64_t instant; /* The courier's, from before the first read. */
    /* Several reads must be checked even if nothing is written: a key may have changed since that instant, or the
     * batch has watches, walks or reservations. */
    bool needs_check;
    bool has_fetched_ahead; /* It has asked for values that its scripts may not need. */
    uint32_t reserve_ms, reserved_group; /* Groups up to that one were asked. */
    struct router_staging *staging;      /* NULL: it has no stages. */
    uint64_t locks_since_unix_us;        /* The earliest of its transactions. 0: none has one. */
    /* A command has added data, and no removal of the same script came before it. If not, the commit
     * has WIRE_OP_DRAINS. */
    bool fills;
    bool has_trimmed, is_quiet,
        has_made_consumer; /* Effects of the last command on a stream, for events.c. */
    bool has_set_expiry, has_removed_expiry; /* The same for a string. */
    uint8_t field_events;                    /* The same for the fields of a hash. */
    struct router_transaction *current;
    size_t statement; /* The next one of `current`. */
    size_t work;      /* Commands that it has run since it last stopped. */
    struct router_eval eval;
    struct router_slices *slices; /* Not NULL: a command is in the middle of its run (slices.h). */
    uint64_t seed;                /* For the next command on collections. 0: none has run. */
    struct base_builder
        *reply_copy;        /* Not NULL: it gets that command's reply (lib/collection/reply.h). */
    size_t command_count;   /* Commands on keys that have ended. */
    size_t page_stop_count; /* How often a command has stopped for pages. */
    size_t scouted_count;   /* Later statements that were tried (collections.h). */
    struct router_prediction prediction;
    struct router_call *walk;
    struct router_patterns *patterns;
    const char *no_time;            /* Not NULL: a read had this in its outcome. */
    bool meets_refusal_of_expiries; /* A read had `refuses_expiries`. */
    bool has_walked;
    size_t listed_count;   /* Keys that its walks have seen. */
    uint64_t walked_swaps; /* How often databases were swapped before its walks. */

    struct router_publishing publishing;

    /* For catalog.c. After the commit, the replies wait for these. */
    bool changes_code; /* All routers must notice that. */
    uint64_t held_until_us;
    uint64_t last_store; /* The scripts up to this number must be stored. */

    struct router_batch *next; /* In the list of ready, of yielded or of held batches. */
};

enum router_progress {
    ROUTER_DONE,
    ROUTER_WAITS,  /* For rows or a walk. Nothing has changed, and the same call comes again. */
    ROUTER_YIELDS, /* Other clients come first, then the same call comes again. */
    ROUTER_LEAVES, /* The batch breaks up, and its transactions run again (router_batch_leave). */
};

/* One command that runs on the workspace of a batch. */
struct router_execution {
    struct router_batch *batch;
    const struct router_statement *statement;
    unsigned protocol;
    struct base_builder *out;
};

void router_batch_list_append(struct router_batch_list *list, struct router_batch *batch);

/* ---- States ---- */

/* Whether the router has run all statements of the batch. */
static inline bool router_batch_has_run(const struct router_batch *batch)
{
    return batch->phase == ROUTER_PHASE_COMMITTING || batch->phase == ROUTER_PHASE_STAGING ||
           batch->phase == ROUTER_PHASE_STAGED;
}

/* Whether no phase follows. Such a batch has taken effect once it has all its outcomes and no setback. */
static inline bool router_batch_is_in_last_phase(const struct router_batch *batch)
{
    return batch->phase == ROUTER_PHASE_DIRECT || batch->phase == ROUTER_PHASE_COMMITTING ||
           batch->phase == ROUTER_PHASE_STAGED;
}

/* A setback keeps an attempt from going on. If it has several, the first one counts. */
enum router_setback {
    ROUTER_SETBACK_NONE = 0,
    ROUTER_SETBACK_FAILURE = 1,
    ROUTER_SETBACK_OVERFLOW = 2,
    ROUTER_SETBACK_CONFLICT = 4,
    ROUTER_SETBACK_DISPLACEMENT = 8,
};

static inline enum router_setback router_batch_setback(const struct router_batch *batch)
{
    return batch->failure.type != 0 ? ROUTER_SETBACK_FAILURE
           : batch->overflows       ? ROUTER_SETBACK_OVERFLOW
           : batch->conflicts       ? ROUTER_SETBACK_CONFLICT
           : batch->is_displaced    ? ROUTER_SETBACK_DISPLACEMENT
                                    : ROUTER_SETBACK_NONE;
}

/* Notes why a running batch must break up, and returns LEAVES. The caller must pass that on to attempt.c. */
enum router_progress router_batch_leave(struct router_batch *batch, enum router_retry reason);
/* Has the attempt fail as soon as its requests have ended. This replaces an earlier failure. */
void router_batch_fail(struct router_batch *batch, struct router_outcome failure);
/* The same with the type NOTHING_DONE. `reason` may be NULL. */
void router_batch_time_out(struct router_batch *batch, const char *reason);
/* The same for an answer that does not fit its request. */
void router_batch_fail_malformed(struct router_batch *batch);

/* ---- Limits ---- */

/* Counts so many bytes for the batch in the memory of its first transaction's connection. */
void router_batch_count_size(struct router_batch *batch, size_t size);
/* Sets `overflows` if the workspace or the replies have passed a limit, and returns it. */
bool router_batch_overflows(struct router_batch *batch);
/* Whether the batch has run for so long that it must yield. */
bool router_batch_is_spent(const struct router_batch *batch);
/* Marks the present transaction as slow. False: it is not alone, and the caller must return LEAVES. */
bool router_batch_go_alone(struct router_batch *batch);

/* A transaction with many keys or bytes becomes *long*. It then runs alone, has long_timeout_ms for all its
 * runs, and commits in parts (staging.h). Returns false if the batch cannot be long. */
bool router_batch_go_long(struct router_batch *batch);
void router_batch_go_long_if_large(struct router_batch *batch);
/* Whether there is a map and the settings allow that, once a transaction is alone. */
bool router_batch_may_be_long(const struct router_batch *batch);

static inline bool router_batch_is_long(const struct router_batch *batch)
{
    return batch->first->long_since_us != 0;
}

/* Whether it locks its keys after a conflict, and commits in parts. A batch that lists keys does so without being
 * long. So does a batch on a hash with steady expiries, so that its transactions stay together. */
static inline bool router_batch_takes_locks(const struct router_batch *batch)
{
    return router_batch_is_long(batch) || batch->locks_since_unix_us != 0;
}

/* Whether none of its writes take effect. A transaction that must take back writes is alone in its batch. */
static inline bool router_batch_is_void(const struct router_batch *batch)
{
    return batch->count == 1 && batch->first->is_void;
}

/* Many scripts are under way at any time. Only those that have been slow for a while are shown or killed. */
static inline bool router_transaction_runs_for_long(const struct router_transaction *transaction)
{
    enum { AGE_MIN_US = 1000000 };
    const struct router_batch *batch = transaction->batch;
    return transaction->is_slow && batch != NULL && batch->eval.script != NULL &&
           batch->router->now_us - batch->eval.began_us >= AGE_MIN_US;
}

/* ---- Requests ---- */

/* Notes that a command writes, for `fills`. */
void router_batch_note_write(struct router_batch *batch, bool adds);
/* The flags for operations of the commit that add data. */
uint8_t router_batch_adding_flags(const struct router_batch *batch);
/* Only for feature level 23, at which walks lock no patterns. Appends the CHECK that a commit needs after a walk, on a
 * key that the commit has anyway. Returns the number of operations, which may be 0. */
size_t router_batch_walks_check(const struct router_batch *batch, struct base_bytes key,
                                struct base_builder *ops);
/* Sets `failure` if the commit's operations have an expiry that was computed from a wrong clock. */
bool router_batch_lacks_time(struct router_batch *batch, const struct base_builder *ops);

/* Adds the waits of one of its requests to all its transactions. */
void router_batch_add_waits(struct router_batch *batch, uint64_t began_us,
                            const struct wire_waits *waits);
/* Sends transactions->ops as one request, and empties it. Sets `overflows` if it is too large. */
void router_batch_send(struct router_batch *batch, size_t op_count, uint32_t part);
/* Counts a request or walk as ended. The last one makes the batch ready. `failure` may be NULL. */
void router_batch_settle(struct router_batch *batch, const struct router_outcome *failure);

/* ---- Rows ---- */

/* Returns the wanted row of a client's key. NULL: the key is too long to exist. */
struct router_row *router_batch_row(struct router_batch *batch, uint8_t database,
                                    struct base_bytes name, enum router_depth depth);
/* Runs an operation on such a row, of which enough must have been read. */
const struct wire_result *router_batch_run(struct router_batch *batch, const struct router_row *row,
                                           struct wire_op op);

#endif /* TORC_ROUTER_TRANSACTION_STATE_BATCH_H */

/*
 * shard/machine/requests/requests_int -- checks and runs the requests of clients, for the top layer and for
 * transactions.
 */
#ifndef TORC_SHARD_MACHINE_REQUESTS_REQUESTS_INT_H
#define TORC_SHARD_MACHINE_REQUESTS_REQUESTS_INT_H

#include "lib/collection/string_ops.h"
#include "shard/machine/format/prepared.h"
#include "shard/machine/requests/requests.h"
#include "shard/machine/rows/rows_int.h"

/* ---- request.c ---- */

enum shard_request_fate {
    SHARD_REQUEST_RAN = 1, /* Also if one of its CHECKs failed, or if it costs too much. */
    SHARD_REQUEST_REFUSED, /* The answer says why, or comes from the record of a first execution. */
    SHARD_REQUEST_BLOCKED, /* A transaction has locked a key: there is no answer. */
    SHARD_REQUEST_DEFERRED, /* The entry is full: there is no answer. */
};
/* Checks and runs a request, and adds its answer to the outcomes, but no record. `with_record`:
 * this group would have the request's record, so it also looks for one, and checks the last time.
 * A request that a full entry defers counts as BLOCKED. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_request_evaluate(struct shard_run *run, const struct wire_request *request,
                                        bool with_record, enum shard_request_fate *ret_fate,
                                        struct base_bytes *ret_answer) TORC_MUST_CHECK;

/* Runs a client's operation by its row in lib/wire/ops.def, and adds its result. `token` is that of its key, if it
 * is on one. TORC_OK, TORC_DAMAGED, TORC_STALE, TORC_IO. */
enum torc_status shard_op_run(struct shard_run *run, const struct wire_op *op,
                              uint64_t token) TORC_MUST_CHECK;

/* The three steps of shard_request_evaluate follow, for a caller that does more between them. */

/* The places on the ring that a request touches. */
struct shard_request_plan {
    /* For each operation: the token of its key; the first token of a walk with WIRE_OP_COVER; or
     * 0. */
    const uint64_t *tokens;
    uint32_t record_vnode; /* The vnode of the first written key. SHARD_RECORD_VNODE_NONE: none. */
    bool writes;
    size_t values_max; /* In the answer, if the request runs as a whole or not at all. */
};
/* Valid until the next plan is made. */
struct shard_request_plan shard_request_plan(struct shard_machine *machine,
                                             const struct wire_request *request);
/* Makes the checks 1 to 3 of request.c. Returns true if one of them has answered the request, so that it
 * must not run. */
bool shard_answer_without_running(struct shard_run *run, const struct wire_request *request,
                                  const struct shard_request_plan *plan,
                                  struct base_bytes *ret_answer);
/* Makes the checks 4 to 6, then runs the request. Does not record it. */
enum torc_status shard_request_check_and_run(struct shard_run *run,
                                             const struct wire_request *request,
                                             const struct shard_request_plan *plan,
                                             bool is_recorded, enum shard_request_fate *ret_fate,
                                             struct base_bytes *ret_answer) TORC_MUST_CHECK;

/* As shard_machine_read, for a request that shard_request_stored has returned. Stops at the first row that
 * is not in memory. */
enum torc_status shard_request_read(struct shard_machine *machine,
                                    const struct wire_request *request, uint64_t stamp,
                                    struct store_hold *hold,
                                    struct shard_outcomes *outcomes) TORC_MUST_CHECK;

/* ---- ops.c, collections.c and walk.c ---- */

/* Returns true if the row meets the operation's condition. Not for the conditions of EXPIRE. */
bool shard_op_holds(const struct wire_op *op, const struct shard_row *row);
/* Runs an operation ON_KEY, and adds its result. `token` is that of its key. TORC_OK, TORC_DAMAGED,
 * TORC_STALE, TORC_IO. TORC_CONDITION: it has done nothing, since its string is long or would become long. */
enum torc_status shard_key_op_run(struct shard_run *run, const struct wire_op *op,
                                  uint64_t token) TORC_MUST_CHECK;
/* The operations ON_PAGES (collections.c). Statuses as above. */
enum torc_status shard_collection_run(struct shard_run *run, const struct wire_op *op,
                                      uint64_t token) TORC_MUST_CHECK;

/* Whether a part of a round may have this RANGE, which then runs without a budget. A trial cannot bound that run: an
 * earlier round may remove the element at which an LREM has stopped, or a cut may leave out the DEL before it. So the
 * whole stored collection must fit the budget. The run then passes at most that, and what is written in the meantime.
 * TORC_OK, TORC_TOO_LARGE, TORC_DAMAGED. */
enum torc_status shard_range_fits_round(struct shard_run *run,
                                        const struct wire_op *op) TORC_MUST_CHECK;

/* A FETCH_RANGES whose key has this row of a large string (ranges.c). Statuses as above. */
enum torc_status shard_ranges_run(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                  struct shard_row *row) TORC_MUST_CHECK;

static inline struct collection_string_limits
shard_string_limits(const struct shard_machine *machine)
{
    const struct shard_settings *settings = &machine->settings;
    return (struct collection_string_limits){
        settings->limits.value_size_max,
        wire_string_size_max(&settings->limits, settings->string_size_max, machine->state.level)};
}

/* For split_rows.h: a string that becomes long needs all its pieces, whatever room the answer has. */
static inline struct wire_op shard_op_on_all_bytes(struct base_bytes key)
{
    return (struct wire_op){.type = WIRE_OP_BIT_COUNT, .b = UINT64_MAX, .key = key};
}

/* Runs an operation for which shard_key_op_run has returned TORC_CONDITION. Its other statuses are the same. */
enum torc_status shard_long_string_run(struct shard_run *run, const struct wire_op *op,
                                       uint64_t token) TORC_MUST_CHECK;

/* Names the pages that an operation on a collection or a long string will read, if its key has this row. */
void shard_collection_name(struct shard_needs *needs, const struct wire_op *op, uint64_t token,
                           const struct shard_data *row);

/* Removes expired fields of a hash that stays, as many as run->freed allows. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_fields_remove(struct shard_run *run, struct base_bytes key, uint64_t token,
                                     const struct shard_row *row) TORC_MUST_CHECK;
/* Names the pages that it will read. */
void shard_fields_name(struct shard_needs *needs, struct base_bytes key);

/* SCAN, COUNT and CLEAR. */
shard_run_function shard_walk_run;
/* Runs the trial of a CLEAR (iterations.c), and names the other rows that it will read. */
void shard_walk_name(struct shard_needs *needs, const struct wire_op *op);

/* ---- watched.c ---- */

/* Evaluates a CHECK on the row of its key. TORC_OK: it holds. TORC_CONDITION: it does not.
 * TORC_DAMAGED, TORC_STALE, TORC_IO. */
enum torc_status shard_check_run(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                 const struct shard_row *row) TORC_MUST_CHECK;

/* ---- databases.c ---- */

/* Reads the table of databases again if it may have changed. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_databases_update(struct shard_run *run) TORC_MUST_CHECK;
shard_run_function shard_swap_run;

/* ---- work.c ---- */

/* Returns true if the entry has done so much that only what is cheap or must be done may follow.
 * Never below feature level 7. */
bool shard_entry_is_full(const struct shard_run *run);

/* Returns true if a limit that stops one operation of this run must refuse the whole request. */
static inline bool shard_wait_runs_whole(const struct shard_run *run)
{
    return run->tentative != NULL && run->machine->state.level >= CLUSTER_LEVEL_STEADY;
}

enum shard_verdict {
    SHARD_VERDICT_RUNS = 1,
    SHARD_VERDICT_TRIED,     /* Only its run can tell whether the request passes a limit. */
    SHARD_VERDICT_DEFERRED,  /* The entry is full. */
    SHARD_VERDICT_BUSY,      /* The request records have no room for the answer. */
    SHARD_VERDICT_TOO_LARGE, /* The request passes a limit in any entry. */
};
/* Decides whether a request of an entry may run, and changes no row. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_request_judge(struct shard_run *run, const struct wire_request *request,
                                     const struct shard_request_plan *plan, bool is_recorded,
                                     enum shard_verdict *ret_verdict) TORC_MUST_CHECK;
static inline bool shard_op_limits_zeros(const struct wire_op *op)
{
    return wire_op_is_small(op) && wire_op_offset(op) > 0;
}
/* Adds the zeros with which such an operation would fill its value. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_zeros_add(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                 uint64_t *zeros) TORC_MUST_CHECK;
/* Whether one request or part may add so many. */
bool shard_zeros_fit(const struct shard_machine *machine, uint64_t zeros);

/* ---- tentative.c ---- */

/* Returns a run whose changes stay in machine->tentative, and whose answer no client gets. */
struct shard_run shard_tentative_begin(const struct shard_run *run);
void shard_tentative_end(struct shard_machine *machine);
/* Makes those changes at once. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_tentative_keep(struct shard_run *run) TORC_MUST_CHECK;
/* Returns the prepared row with those changes, and with the locks of `request`. The row is valid until the
 * next one is made or finished. */
struct base_bytes shard_prepared_make(struct shard_machine *machine, const struct txn_age *age,
                                      uint64_t since, const struct wire_request *request,
                                      struct base_bytes answer);
/* Deletes a prepared row, and makes its changes if it is committed. *ret_prepared is valid as long as a row
 * of shard_prepared_make. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_prepared_finish(struct shard_run *run, struct base_bytes state_key,
                                       bool commits,
                                       struct shard_prepared *ret_prepared) TORC_MUST_CHECK;

#endif /* TORC_SHARD_MACHINE_REQUESTS_REQUESTS_INT_H */

/*
 * shard/machine/txn/rounds_int -- applies the steps of rounds (docs/understand/transactions.md#rounds): round_parts.c those of a group
 * that has keys of the round, and round_places.c those of its ordering group.
 *
 * Both keep a copy of each of their rows in memory, so no step waits for one of those rows.
 */
#ifndef TORC_SHARD_MACHINE_TXN_ROUNDS_INT_H
#define TORC_SHARD_MACHINE_TXN_ROUNDS_INT_H

#include "shard/machine/txn/rounds.h"
#include "shard/machine/txn/txn_int.h"

/* Returns the index of the round's row, or `count`. */
static inline size_t round_row_find(const struct shard_round_row *rows, size_t count,
                                    const struct txn_attempt *attempt)
{
    size_t i = 0;
    while (i < count && txn_attempt_compare(&rows[i].attempt, attempt) != 0)
        i++;
    return i;
}

/* A round has a request record of its own in a group. It has the results of the group's part, or says that the round
 * gets no place. No request has such a number. */
static inline struct shard_record round_record(const struct txn_attempt *attempt)
{
    const struct wire_round_id id = shard_round_of_attempt(attempt);
    return (struct shard_record){.client = id.router,
                                 .number = id.number | WIRE_ROUND_BIT,
                                 .vnode = SHARD_RECORD_VNODE_NONE};
}

static inline bool round_record_find(const struct shard_machine *machine,
                                     const struct txn_attempt *attempt, uint64_t clock,
                                     struct shard_record *ret_record)
{
    const struct shard_record name = round_record(attempt);
    return shard_records_find(&machine->records, name.client, name.number, clock, ret_record);
}

/* Adds the answer to a step, and returns it. `bytes` NULL: its result is NIL. */
static inline struct base_bytes round_answer(struct shard_run *run,
                                             const struct wire_request *request,
                                             const struct base_bytes *bytes)
{
    shard_answer_begin(run, WIRE_DONE, request->number, run->machine->state.clock,
                       run->machine->databases.swaps);
    shard_answer_result(
        run, &(struct wire_result){.kind = bytes != NULL ? WIRE_RESULT_BYTES : WIRE_RESULT_NIL,
                                   .bytes = bytes != NULL ? *bytes : base_bytes_of(NULL, 0)});
    return shard_answer_end(run, request->client, request->number);
}

/* ---- round_parts.c ---- */

/* These two apply a stored request. Their fates are RAN and DEFERRED. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_round_prepare_run(struct shard_run *run, const struct wire_request *request,
                                         enum shard_request_fate *ret_fate,
                                         struct base_bytes *ret_answer) TORC_MUST_CHECK;
enum torc_status shard_round_commit_run(struct shard_run *run, const struct wire_request *request,
                                        enum shard_request_fate *ret_fate) TORC_MUST_CHECK;
/* Answers a ROUND_COMMIT whose part has run. Returns false if the group has no such results. */
bool shard_round_results_answer(struct shard_run *run, const struct wire_request *request);
/* Apply TXN_RUN_LISTED. */
shard_fits_function shard_round_listed_fits;
shard_run_function shard_round_listed_run;
static inline struct base_bytes shard_round_listed(struct base_bytes value)
{
    return base_bytes_of(value.data + TXN_ATTEMPT_SIZE, value.size - TXN_ATTEMPT_SIZE);
}
/* Ends the round in this group without running its part, if the group has one. */
void shard_round_part_drop(struct shard_run *run, const struct txn_attempt *attempt);
/* Gets the stored operations of the round's part. Returns false if the group has none. */
bool shard_round_part_ops(const struct shard_machine *machine, const struct txn_attempt *attempt,
                          struct wire_request *ret_ops);
/* Whether a ROUND_PREPARE reads the keys of these operations. */
bool shard_round_part_reads_rows(const struct wire_request *ops);
enum torc_status shard_round_part_load(struct shard_machine *machine, struct base_bytes key,
                                       struct base_bytes value) TORC_MUST_CHECK;

/* ---- round_places.c ---- */

/* Applies a ROUND_DECIDE, and returns its answer. */
struct base_bytes shard_round_decide_run(struct shard_run *run, const struct wire_request *request);
/* Apply TXN_DENY_PLACE. */
shard_fits_function shard_place_denial_fits;
shard_run_function shard_place_denial_run;
/* Removes the attempt from the list, if it is a round that has a place. */
void shard_place_forget(struct shard_run *run, const struct txn_attempt *attempt);
enum torc_status shard_place_load(struct shard_machine *machine, struct base_bytes key,
                                  struct base_bytes value) TORC_MUST_CHECK;

#endif /* TORC_SHARD_MACHINE_TXN_ROUNDS_INT_H */

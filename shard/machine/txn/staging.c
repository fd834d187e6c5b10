/*
 * Applies the parts of long transactions (shard/machine/locks/stages.h): prepares them, and finishes them one by one.
 */
#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/txn/txn_int.h"

/* Limits for all stages of a group together. Replicas apply entries by them, so other ones need a new
 * feature level. The last part may pass a size. */
enum { STAGES_MAX = 64, LOCKS_SIZE_MAX = 128 << 20 };
#define ROWS_SIZE_MAX (UINT64_C(4) << 30)

/* ---- Whether a part may be prepared ---- */

static bool is_full(struct shard_staged_size size)
{
    return size.locks >= LOCKS_SIZE_MAX || size.rows >= ROWS_SIZE_MAX;
}

static bool has_room(const struct shard_machine *machine, bool opens)
{
    struct shard_staged_size size = {0, 0};
    size_t count = opens;
    for (const struct shard_stage *stage = machine->stages; stage != NULL; stage = stage->next) {
        size.locks += stage->size.locks;
        size.rows += stage->size.rows;
        count++;
    }
    return count <= STAGES_MAX && !is_full(size);
}

struct refusal {
    enum wire_answer_status status; /* 0: the part is not refused. */
    uint64_t detail;
};

static struct refusal failure(enum wire_part_failure why, uint64_t op_index)
{
    return (struct refusal){WIRE_CHECK_FAILED, (uint64_t)why << 32 | op_index};
}

static struct refusal keys_refusal(const struct shard_machine *machine,
                                   const struct wire_request *rest)
{
    unsigned bits = machine->config.vnode_bits;
    struct wire_op op;
    for (size_t cursor = 0, i = 1; wire_op_next(rest, &cursor, &op); i++) {
        if (!shard_vnode_owned(machine, ring_vnode(ring_token(op.key, bits), bits)))
            return failure(WIRE_PART_MOVED, i);
        /* A part does not see the changes of earlier ones, so it must not use a key that they write. */
        if (op.type != WIRE_OP_STORE_MORE &&
            txn_locks_conflict(txn_participant_locks(machine->participant), op.key,
                               TXN_LOCK_SHARED))
            return (struct refusal){WIRE_REFUSED, TORC_INVALID};
    }
    return (struct refusal){0, 0};
}

/* The part must not have to wait for a lock. */
static struct refusal part_refusal(const struct shard_machine *machine,
                                   const struct wire_request *stored)
{
    struct wire_request rest;
    struct wire_op op = shard_first_op(stored, &rest);
    const struct shard_stage *stage = shard_stage_find(machine, op.key);
    bool opens = stage == NULL && op.a == 0;
    if (stage != NULL && is_full(stage->size))
        return (struct refusal){WIRE_REFUSED, WIRE_REFUSED_COSTLY};
    if ((!opens && !shard_stage_is_whole(machine, &op)) || !has_room(machine, opens) ||
        shard_part_verdict(machine, stored) != TXN_LOCK_FREE)
        return failure(WIRE_PART_AGAIN, 0);
    return keys_refusal(machine, &rest);
}

/* ---- Preparing a part ---- */

/* Stores the changes that the tentative run has made, and locks the keys. */
static enum torc_status part_keep(struct shard_run *run, const struct wire_request *stored,
                                  struct base_bytes answer, struct shard_pages tree)
{
    struct shard_machine *machine = run->machine;
    struct shard_stage_key room;
    struct wire_request rest;
    struct base_bytes key = shard_first_op(stored, &rest).key;
    struct txn_age age = shard_stage_age(key);
    struct shard_stage *stage = shard_stage_find(machine, key);
    if (stage == NULL)
        stage = shard_stage_new(machine, key);
    struct base_bytes row = shard_prepared_make(machine, &age, machine->state.clock, &rest,
                                                shard_pattern_cover(&rest, answer));
    shard_run_put(run, shard_part_row_key(machine, stage->key, stage->part_count++, &room), row);
    stage->used = machine->state.clock;
    stage->tree_token = tree.token;
    stage->tree_id = tree.id;
    shard_stage_store(run, stage);
    return shard_stage_lock(machine, stage, row);
}

/* Unlike an attempt, a part may use a key that only a lock keeps from expiring. That lock is of its own
 * transaction, and stays until after the commit. */
static enum torc_status part_prepare(struct shard_run *run, const struct wire_request *stored,
                                     enum shard_request_fate *ret_fate,
                                     struct base_bytes *ret_answer)
{
    const struct shard_stage *stage =
        shard_stage_find(run->machine, shard_first_op(stored, &(struct wire_request){0}).key);
    shard_rows_settle(run);
    if (shard_removal_run_before(run, stored) != TORC_OK)
        return TORC_DAMAGED;
    struct shard_run tentative = shard_tentative_begin(run);
    if (stage != NULL)
        tentative.stored_tree = (struct shard_pages){stage->tree_token, stage->tree_id};
    enum torc_status status =
        shard_request_evaluate(&tentative, stored, true /* with_record */, ret_fate, ret_answer);
    if (status == TORC_OK && *ret_fate == SHARD_REQUEST_RAN &&
        wire_answer_status_of(*ret_answer) == WIRE_DONE)
        status = part_keep(run, stored, *ret_answer, tentative.stored_tree);
    shard_tentative_end(run->machine);
    return status;
}

enum torc_status shard_part_run(struct shard_run *run, const struct wire_request *stored,
                                enum shard_request_fate *ret_fate, struct base_bytes *ret_answer)
{
    if (shard_txn_has_locked(run->machine, stored)) {
        *ret_fate = SHARD_REQUEST_BLOCKED;
        return TORC_OK;
    }
    struct refusal refusal = part_refusal(run->machine, stored);
    if (refusal.status == 0 && part_prepare(run, stored, ret_fate, ret_answer) != TORC_OK)
        return TORC_DAMAGED;

    if (refusal.status != 0) { /* It is recorded, or a late copy could still add the part. */
        shard_answer_begin(run, refusal.status, stored->number, run->clock, refusal.detail);
        *ret_answer = shard_answer_end(run, stored->client, stored->number);
        *ret_fate = SHARD_REQUEST_RAN;
    } else if (*ret_fate ==
               SHARD_REQUEST_BLOCKED) { /* No lock is in its way, so the entry is full. */
        *ret_fate = SHARD_REQUEST_DEFERRED;
    } else {
        shard_outcomes_add(run->outcomes, &(struct shard_outcome){.kind = SHARD_ANSWERED,
                                                                  .client = stored->client,
                                                                  .number = stored->number,
                                                                  .answer = *ret_answer});
    }
    return TORC_OK;
}

/* ---- Finishing a part ---- */

/* Parts are finished in their order. Each part of a collection has a lock on its key, so the key is free
 * only when all pages are written. */
enum torc_status shard_stage_step_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    const struct shard_stage *due = shard_stage_to_finish(machine, op->a);
    if (due == NULL)
        return TORC_OK;
    struct shard_stage *stage =
        shard_stage_find(machine, base_bytes_of(due->key, sizeof(due->key)));
    struct shard_stage_key room;
    struct shard_prepared part;
    struct base_bytes key = shard_part_row_key(machine, stage->key, stage->finished_count++, &room);
    if (stage->state == SHARD_STAGE_OPEN)
        stage->state = SHARD_STAGE_ABORTED;
    if (shard_prepared_finish(run, key, stage->state == SHARD_STAGE_COMMITTED, &part) != TORC_OK)
        return TORC_DAMAGED;
    shard_stage_unlock(machine, stage);
    shard_stage_store(run, stage);
    shard_index_unblock(machine, SHARD_BLOCKER_LOCK);
    shard_outcomes_add(run->outcomes, &(struct shard_outcome){.kind = SHARD_PART_FINISHED});
    return TORC_OK;
}

/* Checks a part of a long transaction (stages.h): its form, its locks, and its place in its stage. */
#include "lib/base/mutant.h"
#include "shard/machine/locks/stages_int.h"

struct wire_op shard_first_op(const struct wire_request *request, struct wire_request *ret_rest)
{
    struct wire_op op;
    size_t size = 0;
    bool has_op = wire_op_next(request, &size, &op);
    TORC_ASSERT(has_op);
    *ret_rest = (struct wire_request){
        .op_count = (uint16_t)(request->op_count - 1),
        .ops = base_bytes_of(request->ops.data + size, request->ops.size - size)};
    return op;
}

bool shard_stage_request_fits(const struct wire_request *request)
{
    struct wire_request rest;
    struct wire_op first = shard_first_op(request, &rest), op;
    if (first.type == WIRE_OP_STAGE && rest.op_count == 1 &&
        rest.ops.data[0] == WIRE_OP_LOCK_PATTERN)
        return true;
    for (size_t cursor = 0; wire_op_next(&rest, &cursor, &op);) {
        if (first.type == WIRE_OP_STAGE
                ? !shard_key_takes_operations(op.key)
                : first.type != WIRE_OP_STAGE_COMMIT || op.type != first.type)
            return false;
    }
    return first.type != WIRE_OP_STAGE || rest.op_count > 0;
}

bool shard_request_locks_all_vnodes(const struct wire_request *request)
{
    struct wire_request rest;
    struct wire_op op;
    return shard_first_op(request, &rest).type == WIRE_OP_STAGE &&
           wire_op_next(&rest, &(size_t){0}, &op) && op.type == WIRE_OP_LOCK_PATTERN && op.a == 0;
}

/* A transaction may have two stages in a group, with locks on one key. The order of these locks differs
 * between replicas, so no result may depend on which of them was found. */
static bool has_open_stage(const struct shard_machine *machine, const struct txn_age *age)
{
    for (const struct shard_stage *stage = machine->stages; stage != NULL; stage = stage->next) {
        if (stage->state == SHARD_STAGE_OPEN && txn_age_compare(&stage->first->hold.age, age) == 0)
            return true;
    }
    return false;
}

/* A part shares no lock that another transaction has. Otherwise two long transactions could both read a
 * key, and then wait for each other to write it. */
enum txn_lock_verdict shard_part_verdict(const struct shard_machine *machine,
                                         const struct wire_request *stored)
{
    const struct txn_locks *locks = txn_participant_locks(machine->participant);
    struct txn_age age = shard_stage_age(shard_first_op(stored, &(struct wire_request){0}).key);
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(stored, &cursor, &op);) {
        const struct txn_hold *hold = op.type == WIRE_OP_LOCK_PATTERN
                                          ? shard_pattern_other_holder(machine, op.key, &age)
                                          : txn_locks_other_holder(locks, op.key, &age);
        if (hold == NULL)
            continue;
        bool gives_way = hold->is_staged && txn_age_compare(&hold->age, &age) < 0 &&
                         has_open_stage(machine, &hold->age);
        return gives_way ? TXN_LOCK_YIELD : TXN_LOCK_WAIT;
    }
    return TXN_LOCK_FREE;
}

/* Locks are on stored keys. After a swap of databases those are no longer the keys that the router meant. */
bool shard_stage_is_whole(const struct shard_machine *machine, const struct wire_op *op)
{
    const struct shard_stage *stage = shard_stage_find(machine, op->key);
    return stage != NULL && stage->state == SHARD_STAGE_OPEN && stage->part_count == op->a &&
           (stage->swaps == machine->databases.swaps || TORC_MUTANT(STAGE_IGNORES_SWAPS));
}

/* Tells whether the locks of transactions are in the way of a request or of a move. */
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "lib/wire/round.h"
#include "shard/machine/locks/stages_int.h"

bool shard_swap_is_prepared(const struct shard_machine *machine)
{
    return machine->swaps_prepared > 0;
}

uint64_t shard_swaps_committed(const struct shard_machine *machine)
{
    return machine->swaps_committed;
}

struct shard_scope shard_scope_of(const struct shard_machine *machine,
                                  const struct wire_request *request)
{
    struct wire_op first, op;
    size_t cursor = 0;
    if (machine->state.level < CLUSTER_LEVEL_SAFE || !shard_request_locks_all(request) ||
        !wire_op_next(request, &cursor, &first) || first.a == BASE_ALL_DATABASES)
        return (struct shard_scope){0};
    while (wire_op_next(request, &cursor, &op)) {
        if (op.a != first.a)
            return (struct shard_scope){0};
    }
    return (struct shard_scope){true, (uint8_t)first.a,
                                (uint8_t)(first.type == WIRE_OP_SWAP ? first.b : first.a)};
}

void shard_swap_note(struct shard_machine *machine, const struct txn_lock_want *first_lock,
                     struct shard_scope scope)
{
    if (shard_txn_is_of_swap(first_lock))
        machine->swap_scope = ++machine->swaps_prepared == 1 ? scope : (struct shard_scope){0};
}

/* Its coordinator may be down for long, so it holds as little as it can. A swap changes the stored numbers of only its
 * two databases. A walk, a pattern or a stage does not say by its key what it touches, so it always waits. */
bool shard_swap_holds_key(const struct shard_machine *machine, struct base_bytes key)
{
    const struct shard_scope scope = machine->swap_scope;
    if (!shard_swap_is_prepared(machine) || TORC_MUTANT(SWAP_LOCKS_NOTHING))
        return false;
    if (!scope.is_limited || key.size == 0)
        return true;
    const struct base_key read = base_key_read(key);
    if (read.kind != BASE_KEY_NAMED)
        return read.kind != BASE_KEY_CODE;
    return read.database == shard_database_stored(&machine->databases, scope.first) ||
           read.database == shard_database_stored(&machine->databases, scope.second);
}

bool shard_swap_holds_back(const struct shard_machine *machine, const struct wire_request *request)
{
    struct wire_op op;
    if (!shard_swap_is_prepared(machine) || shard_request_is_swap(request))
        return false;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (shard_swap_holds_key(machine, op.key))
            return true;
    }
    return false;
}

uint64_t shard_oldest_lock(const struct shard_machine *machine, uint64_t clock)
{
    const struct txn_prepared *prepared;
    for (const struct shard_stage *stage = machine->stages; stage != NULL; stage = stage->next)
        clock = base_earlier(clock, stage->opened);
    for (size_t i = 0; (prepared = txn_participant_prepared(machine->participant, i)) != NULL; i++)
        clock = base_earlier(clock, prepared->hold.since);
    return clock;
}

bool shard_txn_is_of_swap(const struct txn_lock_want *first_lock)
{
    return base_key_read(first_lock->key).kind == BASE_KEY_TABLE;
}

size_t shard_round_part_count(const struct shard_machine *machine)
{
    return machine->rounds.part_count;
}

bool shard_request_may_pass_parts(const struct shard_machine *machine,
                                  const struct wire_request *request, uint64_t clock)
{
    const struct txn_locks *locks = txn_participant_locks(machine->participant);
    struct wire_op op;
    struct base_bytes key = {NULL, 0};
    if (!request->passes_parts && !shard_request_has_one_key(request) &&
        !TORC_MUTANT(ROUND_PASSED_BY_MANY))
        return false;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op); key = op.key) {
        if (op.key.size == 0 ||
            (!base_bytes_equal(op.key, key) && !TORC_MUTANT(ROUND_PASSED_BY_LATE) &&
             txn_locks_conflict_by(locks, op.key, shard_lock_mode(&op), clock)))
            return false;
    }
    return true;
}

bool shard_request_belongs_in_round(const struct shard_machine *machine,
                                    const struct wire_request *request)
{
    const struct txn_locks *locks = txn_participant_locks(machine->participant);
    struct wire_op op;
    if (!request->avoids_parts || machine->rounds.part_count == 0)
        return false;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (txn_locks_conflict_with_part(locks, op.key, shard_lock_mode(&op)))
            return true;
    }
    return false;
}

bool shard_request_has_one_key(const struct wire_request *request)
{
    struct wire_op first, op;
    size_t cursor = 0;
    (void)wire_op_next(request, &cursor, &first);
    while (wire_op_next(request, &cursor, &op)) {
        if (!base_bytes_equal(op.key, first.key))
            return false;
    }
    return shard_key_takes_operations(first.key) && first.key.size > 0;
}

/* An entry may have ended between two operations of one MULTI. So no request passes until the next one has run the rest. */
static bool has_half_run_part(const struct shard_machine *machine)
{
    for (size_t i = 0; i < machine->rounds.part_count; i++) {
        if (machine->rounds.parts[i].has_begun)
            return true;
    }
    return false;
}

bool shard_txn_has_locked(const struct shard_machine *machine, const struct wire_request *request)
{
    const struct txn_locks *locks = txn_participant_locks(machine->participant);
    struct wire_op op;
    if (txn_locks_count(locks) == 0 || wire_request_is_of_round(request))
        return false;
    if (shard_swap_holds_back(machine, request))
        return true;
    /* A prepared transaction has its versions already. A flush before its commit would take its keys in this group,
     * and leave those in a group where it is prepared later. */
    if (shard_request_is_flush(request) && !TORC_MUTANT(FLUSH_PASSES_LOCKS))
        return true;
    /* A part has the stored keys of the time of its prepare, but its round takes effect at its decision. */
    if (shard_request_is_swap(request) && machine->rounds.part_count > 0)
        return true;
    if (wire_request_is_staged(request))
        return shard_part_verdict(machine, request) == TXN_LOCK_WAIT;
    bool passes_parts = request->passes_parts && !has_half_run_part(machine);
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        /* CLEAR has no key, and may meet any lock. SCAN and COUNT may pass over locked keys. */
        if (op.key.size == 0 ? wire_op_writes(op.type)
            : passes_parts   ? txn_locks_conflict_by(locks, op.key, shard_lock_mode(&op), 0)
                             : txn_locks_conflict(locks, op.key, shard_lock_mode(&op)))
            return true;
    }
    return false;
}

size_t shard_txn_wants(const struct wire_request *request, struct txn_lock_want *wants)
{
    struct wire_op op;
    size_t count = 0;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);)
        wants[count++] = (struct txn_lock_want){op.key, shard_lock_mode(&op)};
    return count;
}

bool shard_txn_locks_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    unsigned vnode_bits = machine->config.vnode_bits;
    const struct txn_prepared *prepared;
    if (machine->state.level >= CLUSTER_LEVEL_COSTS && shard_swap_is_prepared(machine))
        return true; /* A flush locks only one table for all its vnodes. */
    for (size_t i = 0; (prepared = txn_participant_prepared(machine->participant, i)) != NULL;
         i++) {
        const struct txn_lock *cursor = NULL;
        struct txn_lock_want lock;
        while (txn_hold_next(&prepared->hold, &cursor, &lock)) {
            if (ring_vnode(ring_token(lock.key, vnode_bits), vnode_bits) == vnode)
                return true;
        }
    }
    return shard_stage_in_vnode(machine, vnode) != NULL && !TORC_MUTANT(STAGE_VNODE_SEALED);
}

/* The planted bugs that need code of their own in the steps of a request through a shard. lib/base/mutant.h says what
 * each does. */
#include "shard/leader/service_int.h"
#include "shard/machine/format/prepared.h"
#include "shard/machine/machine.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/split_rows.h"
#include "tests/sim/planted/narrow.h"
#include "tests/sim/planted/wrap.h"

/* ---- Reads at a follower ---- */

static bool is_at_follower;

WRAP(shard_service_request);
uint32_t wrapped_shard_service_request(struct shard_service *service,
                                       const struct shard_request_batch *batch,
                                       struct shard_clocks *clocks, struct shard_turn *turn)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    is_at_follower = info.role != CONSENSUS_LEADER;
    uint32_t denied = real_shard_service_request(service, batch, clocks, turn);
    is_at_follower = false;
    return denied;
}

WRAP(wire_request_read);
enum torc_status wrapped_wire_request_read(struct base_bytes bytes,
                                           const struct wire_limits *limits,
                                           struct wire_request *ret_request)
{
    enum torc_status status = real_wire_request_read(bytes, limits, ret_request);
    if (TORC_MUTANT(FOLLOWER_READS) && is_at_follower && status == TORC_OK &&
        ret_request->op_count == 1 && ret_request->ops.data[0] == WIRE_OP_GET)
        ret_request->flags = WIRE_REQUEST_STALE;
    return status;
}

/* ---- Sealed vnodes ---- */

/* The bug takes sealed vnodes for owned while a request runs. A vnode that is really owned has no destination. */
static void sealed_vnodes_set(struct shard_machine *machine, enum move_state state)
{
    for (uint32_t vnode = 0; TORC_MUTANT(MOVE_SEALED_SERVES) && vnode < shard_vnode_count(machine);
         vnode++) {
        const struct move_vnode *move = &shard_vnode_state(machine, vnode)->move;
        if (move->state == MOVE_SEALED || (move->state == MOVE_OWNED && move->to != 0))
            shard_vnode_to_change(machine, vnode)->move.state = state;
    }
}

WRAP(shard_answer_without_running);
bool wrapped_shard_answer_without_running(struct shard_run *run, const struct wire_request *request,
                                          const struct shard_request_plan *plan,
                                          struct base_bytes *ret_answer)
{
    sealed_vnodes_set(run->machine, MOVE_OWNED);
    bool is_answered = real_shard_answer_without_running(run, request, plan, ret_answer);
    sealed_vnodes_set(run->machine, MOVE_SEALED);
    return is_answered;
}

WRAP(shard_request_check_and_run);
enum torc_status wrapped_shard_request_check_and_run(struct shard_run *run,
                                                     const struct wire_request *request,
                                                     const struct shard_request_plan *plan,
                                                     bool is_recorded,
                                                     enum shard_request_fate *ret_fate,
                                                     struct base_bytes *ret_answer)
{
    sealed_vnodes_set(run->machine, MOVE_OWNED);
    enum torc_status status =
        real_shard_request_check_and_run(run, request, plan, is_recorded, ret_fate, ret_answer);
    sealed_vnodes_set(run->machine, MOVE_SEALED);
    return status;
}

WRAP(shard_request_read);
enum torc_status wrapped_shard_request_read(struct shard_machine *machine,
                                            const struct wire_request *request, uint64_t stamp,
                                            struct store_hold *hold,
                                            struct shard_outcomes *outcomes)
{
    sealed_vnodes_set(machine, MOVE_OWNED);
    enum torc_status status = real_shard_request_read(machine, request, stamp, hold, outcomes);
    sealed_vnodes_set(machine, MOVE_SEALED);
    return status;
}

/* ---- Operations ---- */

WRAP(shard_check_run);
enum torc_status wrapped_shard_check_run(struct shard_run *run, const struct wire_op *op,
                                         uint64_t token, const struct shard_row *row)
{
    TORC_ONLY_IF(WATCH_ABSENT_BY_STATE, !row->live);
    return real_shard_check_run(run, op, token, row);
}

/* While a request runs, the group's clock is that of its last operation. */
WRAP(shard_key_op_run);
enum torc_status wrapped_shard_key_op_run(struct shard_run *run, const struct wire_op *op,
                                          uint64_t token)
{
    if (TORC_MUTANT(VERSION_SHARED))
        run->clock = run->machine->state.clock;
    return real_shard_key_op_run(run, op, token);
}

/* ---- Commits ---- */

static bool is_committing_changes;

WRAP(shard_changes_commit);
void wrapped_shard_changes_commit(const struct shard_machine *machine, bool begins)
{
    is_committing_changes = begins;
    real_shard_changes_commit(machine, begins);
}

WRAP(shard_prepared_change_next);
bool wrapped_shard_prepared_change_next(struct base_bytes changes, size_t *cursor,
                                        struct shard_change *ret_change)
{
    return real_shard_prepared_change_next(changes, cursor, ret_change) &&
           !(TORC_MUTANT(TXN_HALF) && is_committing_changes && *cursor == changes.size);
}

WRAP(shard_split_commit);
void wrapped_shard_split_commit(struct shard_run *run, struct base_bytes state_key,
                                struct shard_data head, struct base_bytes changed)
{
    if (TORC_MUTANT(PIECE_NOT_COMMITTED) && changed.size > 0)
        changed.size--; /* The list ends before a piece that is not whole. */
    real_shard_split_commit(run, state_key, head, changed);
}

/* ---- The end of an entry ---- */

WRAP(shard_databases_update);
enum torc_status wrapped_shard_databases_update(struct shard_run *run)
{
    if (TORC_MUTANT(SWAP_NOT_MOVED) && run->machine->databases_version != 0)
        return TORC_OK; /* A swap sets the version to 0, and a move does not. */
    return real_shard_databases_update(run);
}

WRAP(shard_state_put);
void wrapped_shard_state_put(struct shard_run *run)
{
    if (!TORC_MUTANT(APPLIED_APART) || run->machine->state.slot % 2 == 0)
        real_shard_state_put(run);
}

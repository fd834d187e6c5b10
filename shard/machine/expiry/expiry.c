#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/pages.h"

/*
 * Removes expired keys, and the expired fields of hashes.
 *
 * The leader searches the expiry index (removal.c) and proposes REMOVE_EXPIRED, whose value lists the index
 * rows that it found: u64 version, u64 expiry, u16 key size, key for each. Every replica checks them again
 * when it applies the entry, because the keys may have been written in between.
 */

bool shard_removal_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct shard_index_row item;
    size_t cursor = 0;
    while (shard_removal_item_next(op->value, &cursor, &item)) {
        if (item.key.size == 0 || item.expiry_ms == 0)
            return false;
    }
    return cursor == op->value.size && op->a < SHARD_SHARES_MAX && op->b <= SHARD_SWEEP_END;
}

static bool is_locked(const struct shard_machine *machine, struct base_bytes key)
{
    return txn_locks_conflict(txn_participant_locks(machine->participant), key, TXN_LOCK_EXCLUSIVE);
}

bool shard_removal_is_blocked(const struct shard_machine *machine, uint64_t token,
                              struct base_bytes key, enum shard_blocker *ret_blocker)
{
    if (shard_vnode_is_in_transit(machine, ring_vnode(token, machine->config.vnode_bits)))
        *ret_blocker = SHARD_BLOCKER_MOVE;
    else if (is_locked(machine, key))
        *ret_blocker = SHARD_BLOCKER_LOCK;
    else
        return false;
    return true;
}

static void row_expire(struct shard_run *run, uint64_t token, struct base_bytes key,
                       const struct shard_row *row)
{
    struct shard_discard discard = shard_discard_note(run, token, row);
    shard_row_expire(run, token, key, row);
    shard_discard_end(run, &discard, true /* is_replaced */);
}

static enum torc_status removal_run(struct shard_run *run, const struct shard_index_row *item)
{
    unsigned vnode_bits = run->machine->config.vnode_bits;
    uint64_t token = ring_token(item->key, vnode_bits);
    enum shard_blocker blocker;
    if (shard_removal_is_blocked(run->machine, token, item->key, &blocker))
        return TORC_OK;
    if (!shard_vnode_owned(run->machine, ring_vnode(token, vnode_bits))) {
        /* The vnode has left, or its rows are being deleted. These are compared with the new
         * owner's before, so they must not change here: only the index row goes. */
        shard_index_delete(run, item->expiry_ms, token, item->key);
        return TORC_OK;
    }
    if (base_key_is_page(item->key))
        return shard_garbage_free(run, item->key, item->expiry_ms);
    struct shard_row row;
    enum torc_status status = shard_row_read(run, token, item->key, &row);
    if (status != TORC_OK)
        return status;
    /* The index row is outdated if the key has another expiry now, or no row. If the key was
     * written again with the same expiry, the index row belongs to the new row, and both stay until
     * an entry names the new version. */
    bool is_outdated =
        !row.stored || (shard_row_due_ms(&row) != item->expiry_ms && !TORC_MUTANT(REMOVAL_BLIND));
    if (is_outdated && !TORC_MUTANT(INDEX_ROW_KEPT)) {
        shard_index_delete(run, item->expiry_ms, token, item->key);
    } else if (row.live && shard_expired(row.fields_ms, run->clock)) {
        /* The version does not matter, or a hash that clients keep writing would never get its turn. */
        status = shard_fields_remove(run, item->key, token, &row);
    } else if ((!row.live && row.stored_version == item->version) || TORC_MUTANT(REMOVAL_BLIND)) {
        row_expire(run, token, item->key, &row);
    }
    shard_row_release(&row);
    return status;
}

static enum torc_status items_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_index_row item;
    run->freed.more_shares = op->a;
    /* The leader finds the rows that a full entry leaves, and names them in its next one. */
    for (size_t cursor = 0;
         !shard_entry_is_full(run) && shard_removal_item_next(op->value, &cursor, &item);) {
        bool is_garbage = item.expiry_ms >= SHARD_GARBAGE_MS && base_key_is_page(item.key);
        if (shard_removals_are_off(run->machine,
                                   is_garbage ? SHARD_REMOVAL_GARBAGE : SHARD_REMOVAL_KEYS))
            continue;
        enum torc_status status = removal_run(run, &item);
        if (status != TORC_OK)
            return status;
        if (is_garbage && shard_freed_is_spent(run->machine, &run->freed)) {
            run->machine->queues[SHARD_REMOVAL_GARBAGE].is_behind = true;
            break;
        }
    }
    return TORC_OK;
}

enum torc_status shard_removal_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_removal_queue *keys = &run->machine->queues[SHARD_REMOVAL_KEYS],
                               *garbage = &run->machine->queues[SHARD_REMOVAL_GARBAGE];
    uint64_t keys_load = keys->load, garbage_load = garbage->load;
    enum torc_status status = op->b != 0 ? shard_sweep_run(run, op) : items_run(run, op);
    keys->removed += keys_load - keys->load;
    garbage->removed += garbage_load - garbage->load;
    return status;
}

enum torc_status shard_removal_run_before(struct shard_run *run, const struct wire_request *request)
{
    struct shard_machine *machine = run->machine;
    unsigned vnode_bits = machine->config.vnode_bits;
    struct wire_op op;
    if (machine->state.level < CLUSTER_LEVEL_SAFE || !shard_index_may_have_rows(machine) ||
        shard_removals_are_off(machine, SHARD_REMOVAL_KEYS))
        return TORC_OK;
    run->clock = machine->state.clock;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        enum wire_op_kind kind = wire_op_info(op.type)->kind;
        if (kind != WIRE_KIND_KEY && kind != WIRE_KIND_PAGES)
            continue;
        uint64_t token = ring_token(op.key, vnode_bits);
        struct shard_row row;
        if (!shard_vnode_owned(machine, ring_vnode(token, vnode_bits)) ||
            shard_removal_is_blocked(machine, token, op.key, &(enum shard_blocker){0}))
            continue;
        const uint64_t work = machine->work;
        enum torc_status status = shard_row_read_for(run, token, op.key, VALUE_USE_HEAD, &row);
        if (status != TORC_OK)
            return status;
        /* The request reads the row again. If this read counted too, it could fill the entry before the request, which
         * would then be deferred, and lose its reservation, at every try. */
        run->entry_work += machine->work - work;
        if (row.stored && !row.live && row.flushed == 0)
            row_expire(run, token, op.key, &row);
        shard_row_release(&row);
    }
    return TORC_OK;
}

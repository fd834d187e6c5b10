#include "lib/base/mutant.h"
#include "shard/machine/requests/requests_int.h"

/*
 * Evaluates CHECKs. A plain CHECK looks at the key as it is now. One with WIRE_OP_WATCH must also have
 * held ever since the client's WATCH, and the row cannot tell that: an absent key may have been written
 * and deleted, and any key may have been swapped into another database and back.
 */

/* Returns true if the key has not existed at any time after `clock`. */
static bool is_absent_since(const struct shard_machine *machine, uint64_t token,
                            struct base_bytes key, const struct shard_row *row, uint64_t clock)
{
    if (row->live || (row->stored && shard_row_ended(row) > clock))
        return false;
    uint32_t vnode = ring_vnode(token, machine->config.vnode_bits);
    return shard_deleted_keys_last(machine, vnode, key) <= clock;
}

/* Checks that the watched name has stayed absent in the database with this stored number, too. */
static enum torc_status absent_check(struct shard_run *run, const struct wire_op *op,
                                     uint64_t token, uint8_t database)
{
    const struct base_allocator *allocator = run->machine->allocator;
    struct base_bytes name = base_key_read(op->key).name;
    size_t size = BASE_KEY_HEAD_SIZE + name.size;
    if (name.size == 0 || size > UINT16_MAX) /* shard_request_stored leaves such a key as it is. */
        return TORC_OK;
    uint8_t *memory = base_alloc(allocator, size);
    struct base_bytes key = base_key_write(memory, database, name);
    struct shard_row row;
    enum torc_status status = shard_row_read(run, token, key, &row);
    if (status == TORC_OK) {
        /* A transaction from before the swap may still be about to write the key. */
        if (!is_absent_since(run->machine, token, key, &row, op->a) ||
            txn_locks_conflict(txn_participant_locks(run->machine->participant), key,
                               TXN_LOCK_SHARED))
            status = TORC_CONDITION;
        shard_row_release(&row);
    }
    base_free(allocator, memory, size);
    return status;
}

/* Goes back through the swaps since the WATCH. As in Redis, a swap breaks the watch only if it
 * concerns the key's database, and the key exists on one of its sides. */
static enum torc_status swaps_check(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    const struct shard_database_table *table = &run->machine->databases;
    if (op->b > table->swaps || table->swaps - op->b > table->recent_count)
        return TORC_CONDITION;
    uint8_t database = base_key_read(op->key).database;
    enum torc_status status = TORC_OK;
    for (uint64_t i = 0; i < table->swaps - op->b && status == TORC_OK; i++) {
        const uint8_t *pair = table->recent[i];
        uint8_t before = database == pair[0] ? pair[1] : database == pair[1] ? pair[0] : database;
        if (before != database && !TORC_MUTANT(WATCH_IGNORES_SWAPS))
            status = op->condition == WIRE_IF_ABSENT ? absent_check(run, op, token, before)
                                                     : TORC_CONDITION;
        database = before;
    }
    return status;
}

/* A condition on the value may need the pieces of a split one. */
static enum torc_status condition_check(struct shard_run *run, const struct wire_op *op,
                                        uint64_t token, struct shard_row row)
{
    row.held = (struct store_value){0}; /* The caller releases what it has read. */
    enum torc_status status = shard_row_load(run, token, op, &row);
    if (status == TORC_OK && !shard_op_holds(op, &row))
        status = TORC_CONDITION;
    shard_row_release(&row);
    return status;
}

/* The expiry of a field gives its key no new version. So a transaction says from which time on it would have seen
 * something else. A WATCH knows no such time, and fails as it would after the removal that is due. */
static bool fields_hold(struct shard_run *run, const struct wire_op *op,
                        const struct shard_row *row)
{
    uint64_t until_ms = (op->flags & WIRE_OP_WATCH) != 0 ? row->fields_ms : op->b;
    uint64_t clock = run->stamp > run->clock ? run->stamp : run->clock;
    run->read_overdue |= shard_expired(until_ms, run->clock);
    return !shard_expired(until_ms, shard_expiry_clock(run, op->key, clock)) ||
           TORC_MUTANT(FIELD_COMMIT_UNTIMED);
}

enum torc_status shard_check_run(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                 const struct shard_row *row)
{
    TORC_ASSERT(op->type == WIRE_OP_CHECK);
    if (row->fields_ms != 0 && op->condition == WIRE_IF_VERSION && !fields_hold(run, op, row))
        return TORC_CONDITION;
    if ((op->flags & WIRE_OP_WATCH) == 0)
        return condition_check(run, op, token, *row);
    if (op->condition == WIRE_IF_ALWAYS)
        return op->b == run->machine->databases.swaps ? TORC_OK : TORC_CONDITION;
    bool holds = op->condition == WIRE_IF_ABSENT
                     ? is_absent_since(run->machine, token, op->key, row, op->a) ||
                           TORC_MUTANT(WATCH_ABSENT_BY_STATE)
                     : row->live && row->version == op->a;
    return holds ? swaps_check(run, op, token) : TORC_CONDITION;
}

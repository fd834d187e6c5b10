#include "lib/wire/round.h"
#include "shard/machine/locks/stages_int.h"
#include "shard/machine/requests/requests_int.h"

/*
 * Swaps databases, and gives keys the numbers under which their databases are stored.
 *
 * After the first swap each vnode has a row with the table (database_table.h). So moves and snapshots
 * carry it like any other row. A swap is one transaction that writes the rows of all vnodes, and while
 * it is prepared no other request on its two databases runs. So whenever one runs, all vnodes of the group have the same
 * table, and the machine keeps one copy of it.
 */

enum torc_status shard_databases_update(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    uint8_t key[BASE_KEY_TABLE_SIZE];
    struct shard_row row;
    uint32_t vnode = 0;
    if (machine->databases_version == machine->vnodes_version)
        return TORC_OK;
    bool has_swapped = machine->databases_version == 0;
    machine->databases_version = machine->vnodes_version;
    if (has_swapped)
        shard_note_unversioned(machine); /* A name now leads to the row of another database. */
    uint64_t epoch = shard_vnode_next_owned(machine, 0, &vnode)
                         ? shard_vnode_state(machine, vnode)->move.epoch
                         : 0;
    /* While the group owns a vnode, only a swap changes its table. Moves of other vnodes do not. */
    if (!has_swapped && epoch == machine->databases_epoch && vnode == machine->databases_vnode)
        return TORC_OK;
    machine->databases = (struct shard_database_table){0};
    machine->databases_vnode = vnode;
    machine->databases_epoch = epoch;
    if (epoch == 0)
        return TORC_OK;
    uint64_t token = shard_vnode_first_token(machine, vnode);
    enum torc_status status = shard_row_read(run, token, base_key_table_write(key, token), &row);
    if (status != TORC_OK)
        return status;
    if (row.live)
        status = shard_database_table_read(row.value, &machine->databases);
    shard_row_release(&row);
    return status;
}

enum torc_status shard_swap_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_database_table table = run->machine->databases;
    shard_database_table_swap(&table, (uint8_t)op->a, (uint8_t)op->b);
    if (!shard_is_guarded(run->machine)) /* Older nodes could not read the last swaps. */
        table.recent_count = 0;
    size_t size =
        shard_database_table_write(&table, shard_row_value(run, SHARD_DATABASE_TABLE_SIZE_MAX));
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_OK, .version = run->clock});
    uint64_t token = ring_token(op->key, run->machine->config.vnode_bits);
    shard_row_put(run, token, op->key, NULL, 0 /* expiry */, size);
    run->machine->databases_version = 0;
    return TORC_OK;
}

static bool flush_fits(const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type != WIRE_OP_FLUSH)
            return false;
    }
    return true;
}

bool shard_request_keys_fit(const struct shard_machine *machine, const struct wire_request *request)
{
    struct wire_op op, first = {0};
    size_t cursor = 0;
    bool swap = shard_request_is_swap(request);
    if (wire_op_info(request->ops.data[0])->kind == WIRE_KIND_STAGE)
        return shard_stage_request_fits(request);
    /* A router sends a step to another group if its map no longer has the right one. */
    if (wire_request_is_of_round(request))
        return wire_op_next(request, &cursor, &op) && op.a == machine->config.group;
    if (request->ops.data[0] == WIRE_OP_LOCK_PATTERN)
        return request->op_count == 1;
    if (shard_request_is_flush(request))
        return flush_fits(request);
    if (swap && request->op_count != 1U << machine->config.vnode_bits)
        return false;
    for (uint32_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        if (!swap && (!shard_key_takes_operations(op.key) || op.type == WIRE_OP_STORE_MORE))
            return false;
        if (swap && i == 0)
            first = op;
        if (swap && (op.type != WIRE_OP_SWAP || op.a != first.a || op.b != first.b ||
                     base_key_token(op.key) != shard_vnode_first_token(machine, i)))
            return false;
    }
    return true;
}

static struct base_bytes pattern_stored(const struct shard_machine *machine, struct base_bytes key,
                                        uint8_t *at)
{
    struct base_pattern pattern = base_key_pattern(key);
    if (pattern.database != BASE_ALL_DATABASES)
        pattern.database = shard_database_stored(&machine->databases, (uint8_t)pattern.database);
    return base_key_pattern_write(at, base_key_token(key), pattern);
}

struct wire_request shard_request_stored(struct shard_machine *machine,
                                         const struct wire_request *request)
{
    struct wire_request stored = *request;
    struct wire_op op;
    if (machine->databases.count == 0)
        return stored;
    size_t size = 0, capacity = request->ops.size + (size_t)request->op_count * BASE_KEY_HEAD_SIZE;
    uint8_t *at = base_builder_resize(&machine->stored_ops, capacity);
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        struct base_key key = base_key_read(op.key);
        if (key.kind == BASE_KEY_NAMED && key.name.size > 0 &&
            key.name.size <= UINT16_MAX - BASE_KEY_HEAD_SIZE)
            op.key =
                base_key_write(at + size + WIRE_OP_HEADER_SIZE,
                               shard_database_stored(&machine->databases, key.database), key.name);
        if (key.kind == BASE_KEY_PATTERN)
            op.key = pattern_stored(machine, op.key, at + size + WIRE_OP_HEADER_SIZE);
        size += wire_op_write(at + size, capacity - size, &op);
    }
    stored.ops = base_bytes_of(at, size);
    return stored;
}

#include "shard/machine/vnodes/recover.h"

#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/rows/rows_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

enum { ROW_HEAD_SIZE = 16, FLAG_WAITS = 1, FLAG_FORCED = 2, CLOCK_SIZE = 8 };

/* ---- The row ---- */

enum { LOSS_LETTER = 'x' };

/* Replaces the list by an uninitialised one. */
static void listed_resize(struct shard_machine *machine, uint32_t count)
{
    struct shard_loss *loss = &machine->loss;
    base_free(machine->allocator, loss->listed, loss->listed_count * sizeof(uint32_t));
    loss->listed = count == 0 ? NULL : base_alloc(machine->allocator, count * sizeof(uint32_t));
    loss->listed_count = count;
}

static enum torc_status row_read(struct shard_machine *machine, struct base_bytes row)
{
    struct shard_loss *loss = &machine->loss;
    if (row.size > 0 && row.data[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    if (row.size < ROW_HEAD_SIZE || row.size % 4 != 0 || row.data[0] != SHARD_STATE_VERSION ||
        row.data[1] > (FLAG_WAITS | FLAG_FORCED) || base_get_le16(row.data + 2) != 0 ||
        (row.size - ROW_HEAD_SIZE) / 4 > shard_vnode_count(machine))
        return TORC_DAMAGED;
    loss->waits = (row.data[1] & FLAG_WAITS) != 0;
    loss->was_forced = (row.data[1] & FLAG_FORCED) != 0;
    loss->number = base_get_le32(row.data + 4);
    loss->time_ms = base_get_le64(row.data + 8);
    listed_resize(machine, (uint32_t)((row.size - ROW_HEAD_SIZE) / 4));
    for (uint32_t i = 0; i < loss->listed_count; i++) {
        uint32_t vnode = base_get_le32(row.data + ROW_HEAD_SIZE + 4 * (size_t)i);
        if (vnode >= shard_vnode_count(machine) || (i > 0 && vnode <= loss->listed[i - 1]))
            return TORC_DAMAGED;
        loss->listed[i] = vnode;
    }
    return TORC_OK;
}

static void row_put(struct shard_run *run)
{
    const struct shard_loss *loss = &run->machine->loss;
    uint8_t key[SHARD_KEY_STATE_SIZE];
    size_t size = ROW_HEAD_SIZE + 4 * (size_t)loss->listed_count;
    uint8_t *row = base_alloc_zero(run->machine->allocator, size);
    row[0] = SHARD_STATE_VERSION;
    row[1] = (uint8_t)((loss->waits ? FLAG_WAITS : 0) | (loss->was_forced ? FLAG_FORCED : 0));
    base_put_le32(row + 4, loss->number);
    base_put_le64(row + 8, loss->time_ms);
    for (uint32_t i = 0; i < loss->listed_count; i++)
        base_put_le32(row + ROW_HEAD_SIZE + 4 * (size_t)i, loss->listed[i]);
    shard_run_put(run, shard_state_row_key(run->machine, LOSS_LETTER, key),
                  base_bytes_of(row, size));
    base_free(run->machine->allocator, row, size);
}

enum torc_status shard_loss_open(struct shard_machine *machine)
{
    return shard_state_row_load(machine, LOSS_LETTER, row_read);
}

void shard_loss_close(struct shard_machine *machine)
{
    listed_resize(machine, 0);
    machine->loss = (struct shard_loss){0};
}

const struct shard_loss *shard_machine_loss(const struct shard_machine *machine)
{
    return &machine->loss;
}

const struct shard_database_table *shard_machine_databases(const struct shard_machine *machine)
{
    return &machine->databases;
}

/* Gives the row to run `number`, and forgets a loss that an ended recovery has reported. */
static void take_over(struct shard_machine *machine, uint32_t number, uint32_t ended)
{
    if (machine->loss.number <= ended)
        shard_loss_close(machine);
    machine->loss.number = number;
}

enum torc_status shard_loss_put_forced(const struct base_allocator *allocator, struct store_kv *kv,
                                       struct store_batch *batch, const struct shard_force *force)
{
    /* Enough of a machine to read and write one row with its sums. */
    struct shard_machine machine = {
        .config = {.group = force->group, .vnode_bits = RING_VNODE_BITS_MAX},
        .kv = kv,
        .allocator = allocator};
    struct shard_loss *loss = &machine.loss;
    enum torc_status status = shard_sums_load(allocator, kv, NULL, force->group, &machine.sums);
    if (status == TORC_OK)
        status = shard_loss_open(&machine);
    if (status == TORC_OK) {
        take_over(&machine, force->number, force->ended);
        if (!loss->was_forced || force->time_ms < loss->time_ms)
            loss->time_ms = force->time_ms;
        loss->was_forced = loss->waits = true;
        row_put(&(struct shard_run){.machine = &machine, .batch = batch});
    }
    shard_loss_close(&machine);
    shard_sums_free(machine.sums);
    return status;
}

/* ---- The entry ---- */

void shard_recover_write(const struct shard_settlement *settlement, struct base_builder *request)
{
    struct base_bytes shares = settlement->shares, table = settlement->table;
    size_t head_size = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    size_t size = shares.size == 0 ? 0 : CLOCK_SIZE + shares.size + table.size;
    uint8_t *at = base_builder_resize(request, head_size + size), *value = at + head_size;
    if (size > 0) {
        base_put_le64(value, settlement->clock);
        memcpy(value + CLOCK_SIZE, shares.data, shares.size);
    }
    if (size > 0 && table.size > 0)
        memcpy(value + CLOCK_SIZE + shares.size, table.data, table.size);
    const struct wire_op op = {.type = WIRE_OP_RECOVER,
                               .a = settlement->number,
                               .b = settlement->ended,
                               .value = base_bytes_of(value, size)};
    size_t written = shard_internal_write(&op, at, head_size + size);
    TORC_ASSERT(written == head_size + size);
}

/* Reads the table of a value that has a byte for each vnode. */
static enum torc_status table_read(const struct shard_machine *machine, struct base_bytes value,
                                   struct shard_database_table *ret_table)
{
    size_t at = CLOCK_SIZE + shard_vnode_count(machine);
    *ret_table = (struct shard_database_table){0};
    return value.size == at ? TORC_OK
                            : shard_database_table_read(
                                  base_bytes_of(value.data + at, value.size - at), ret_table);
}

bool shard_recover_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    struct shard_database_table table;
    if (op->value.size < CLOCK_SIZE + shard_vnode_count(machine))
        return op->value.size == 0;
    for (uint32_t vnode = 0; vnode < shard_vnode_count(machine); vnode++) {
        if (op->value.data[CLOCK_SIZE + vnode] > SHARD_WINS_LISTED)
            return false;
    }
    return table_read(machine, op->value, &table) == TORC_OK;
}

/* Rows that have come from another shard have versions by its clock, and versions must only rise. A
 * shard that keeps its own vnodes keeps its clock too: one that is ahead would make its keys expire
 * early. */
static void clock_raise(struct shard_run *run, uint64_t clock, const uint8_t *shares)
{
    struct shard_machine *machine = run->machine;
    bool gets_rows = false;
    for (uint32_t vnode = 0; vnode < shard_vnode_count(machine); vnode++)
        gets_rows |= shares[vnode] != SHARD_LOSES && !shard_vnode_owned(machine, vnode);
    if (clock > SHARD_CLOCK_STAMP_MAX)
        clock = SHARD_CLOCK_STAMP_MAX;
    if (gets_rows && clock > machine->state.clock)
        run->clock = machine->state.clock = clock;
}

static void vnode_settle(struct shard_run *run, uint32_t vnode, uint64_t owner_epoch)
{
    struct shard_machine *machine = run->machine;
    struct move_vnode move = shard_vnode_state(machine, vnode)->move;
    enum move_state before = move.state;
    if (!move_vnode_settle(&move, owner_epoch))
        return;
    struct shard_vnode_state *state = shard_vnode_to_change(machine, vnode);
    state->move = move;
    /* Lost entries may have written and deleted any key, so no WATCH of an absent key may hold. */
    if (owner_epoch != 0 && (before != MOVE_OWNED || machine->loss.waits)) {
        state->deleted = run->clock;
        shard_records_note_forgotten(&machine->records, run->clock);
        shard_deleted_keys_add_vnode(run, vnode);
    }
    if (before == MOVE_SEALED)
        shard_move_open_delete(run, vnode);
    shard_arrivals_end(&machine->arrivals, vnode);
    shard_vnode_changed(run, vnode, before);
}

/* Gives the vnode this table, as a swap would. */
static enum torc_status table_put(struct shard_run *run, uint32_t vnode,
                                  const struct shard_database_table *table)
{
    uint8_t key_bytes[BASE_KEY_TABLE_SIZE], encoded[SHARD_DATABASE_TABLE_SIZE_MAX];
    uint64_t token = shard_vnode_first_token(run->machine, vnode);
    struct base_bytes key = base_key_table_write(key_bytes, token);
    size_t size = table->swaps == 0 ? 0 : shard_database_table_write(table, encoded);
    struct shard_row row;
    enum torc_status status = shard_row_read(run, token, key, &row);
    if (status != TORC_OK)
        return status;
    bool is_equal = base_bytes_equal(row.value, base_bytes_of(encoded, size));
    shard_row_release(&row);
    if (!is_equal && size == 0) {
        shard_row_drop(run, token, key, NULL);
    } else if (!is_equal) {
        memcpy(shard_row_value(run, size), encoded, size);
        shard_row_put(run, token, key, NULL, 0 /* expiry */, size);
    }
    return TORC_OK;
}

static void listed_take(struct shard_machine *machine, const uint8_t *shares)
{
    uint32_t count = 0;
    for (uint32_t vnode = 0; vnode < shard_vnode_count(machine); vnode++)
        count += shares[vnode] == SHARD_WINS_LISTED;
    listed_resize(machine, count);
    for (uint32_t vnode = 0, i = 0; i < count; vnode++) {
        if (shares[vnode] == SHARD_WINS_LISTED)
            machine->loss.listed[i++] = vnode;
    }
}

static enum torc_status settle(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    const uint8_t *shares = op->value.data + CLOCK_SIZE;
    struct shard_database_table table;
    enum torc_status status = table_read(machine, op->value, &table);
    TORC_ASSERT(status == TORC_OK);
    /* A shard that owns all vnodes swaps without a transaction, so it may have swapped since its report. */
    if (machine->databases.swaps > table.swaps || TORC_MUTANT(RECOVER_TABLES_DIFFER))
        table = machine->databases;
    clock_raise(run, base_get_le64(op->value.data), shares);
    for (uint32_t vnode = 0; vnode < shard_vnode_count(machine) && status == TORC_OK; vnode++) {
        bool wins = shares[vnode] != SHARD_LOSES && !machine->state.closed;
        /* While the shard keeps its own vnodes and knows of no swap, no row of a table is stored. */
        bool has_no_table = table.swaps == 0 && shard_vnode_owned(machine, vnode);
        vnode_settle(run, vnode, wins ? op->a << 32 : 0); /* cluster_recovery_base */
        if (wins && !has_no_table)
            status = table_put(run, vnode, &table);
    }
    machine->databases_version = 0;
    take_over(machine, (uint32_t)op->a, (uint32_t)op->b);
    machine->loss.waits = false;
    shard_note_unversioned(
        machine); /* A lost replica may have named a clock that is given out again. */
    listed_take(machine, shares);
    row_put(run);
    return status;
}

enum torc_status shard_recover_run(struct shard_run *run, const struct wire_op *op)
{
    const struct shard_machine *machine = run->machine;
    bool is_new =
        op->a > machine->loss.number || (op->a == machine->loss.number && machine->loss.waits);
    shard_outcomes_add(run->outcomes,
                       &(struct shard_outcome){.kind = SHARD_RECOVERY, .number = op->a});
    /* An attempt or a stage could commit in a vnode that the shard has lost, which stops the replica. */
    if (op->value.size == 0 || !is_new || !machine->state.genesis ||
        ((txn_participant_prepared_count(machine->participant) > 0 || machine->stages != NULL) &&
         !TORC_MUTANT(RECOVER_UNDRAINED)))
        return TORC_OK;
    return settle(run, op);
}

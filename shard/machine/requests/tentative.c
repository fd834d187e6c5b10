/*
 * Runs a request without showing its changes, keeps them in a prepared row (prepared.h), and makes them
 * later. Attempts of two-phase commit and parts of long transactions both work so. A request that a limit
 * may stop halfway needs no prepared row: its changes are made or dropped right after its run.
 */
#include "shard/machine/locks/locks_int.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/split_rows.h"

struct shard_run shard_tentative_begin(const struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct shard_run tentative = *run;
    tentative.tentative = machine->tentative;
    tentative.outcomes = machine->tentative_outcomes;
    tentative.read_overdue = false;
    tentative.stored_tree = (struct shard_pages){0, 0};
    store_batch_clear(machine->tentative);
    shard_outcomes_clear(machine->tentative_outcomes);
    return tentative;
}

void shard_tentative_end(struct shard_machine *machine)
{
    if (store_batch_size(machine->tentative) > SHARD_MEMORY_KEPT_MAX) {
        store_batch_free(machine->tentative);
        machine->tentative = store_batch_new(machine->allocator);
    }
}

/* ---- Prepared rows ---- */

/* Returns room for `more` bytes at the end of the row, which *size bytes have so far. The row may
 * move. */
static uint8_t *prepared_grow(struct shard_machine *machine, size_t *size, size_t more)
{
    uint8_t *bytes = base_builder_resize(&machine->prepared, *size + more);
    *size += more;
    return bytes + *size - more;
}

static size_t locks_write(struct shard_machine *machine, size_t size,
                          const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        uint8_t *at = prepared_grow(machine, &size, SHARD_PREPARED_LOCK_SIZE + op.key.size);
        at[0] = (uint8_t)shard_lock_mode(&op);
        at[1] = 0;
        base_put_le16(at + 2, (uint16_t)op.key.size);
        memcpy(at + SHARD_PREPARED_LOCK_SIZE, op.key.data, op.key.size);
    }
    return size;
}

static size_t changes_write(struct shard_machine *machine, size_t size)
{
    struct base_bytes state_key, row;
    for (size_t cursor = 0; store_batch_next(machine->tentative, &cursor, &state_key, &row);) {
        size_t key_size = state_key.size - SHARD_KEY_DATA_SIZE;
        uint8_t *at =
            prepared_grow(machine, &size, SHARD_PREPARED_CHANGE_SIZE + key_size + row.size);
        base_put_le16(at, (uint16_t)key_size);
        base_put_le16(at + 2, 0);
        base_put_le32(at + 4, (uint32_t)row.size);
        memcpy(at + SHARD_PREPARED_CHANGE_SIZE, state_key.data + SHARD_KEY_DATA_SIZE, key_size);
        memcpy(at + SHARD_PREPARED_CHANGE_SIZE + key_size, row.data, row.size);
    }
    return size;
}

struct base_bytes shard_prepared_make(struct shard_machine *machine, const struct txn_age *age,
                                      uint64_t since, const struct wire_request *request,
                                      struct base_bytes answer)
{
    size_t size = 0;
    shard_changes_prepared(machine, request);
    uint8_t *head = prepared_grow(machine, &size, SHARD_PREPARED_HEAD_SIZE);
    memset(head, 0, SHARD_PREPARED_HEAD_SIZE);
    const struct shard_scope scope = shard_scope_of(machine, request);
    head[0] = SHARD_STATE_VERSION;
    head[1] = scope.is_limited;
    head[2] = scope.first;
    head[3] = scope.second;
    base_put_le32(head + 4, request->op_count);
    base_put_le32(head + 8, (uint32_t)store_batch_count(machine->tentative));
    base_put_le32(head + 12, (uint32_t)answer.size);
    txn_age_write(head + 16, age);
    base_put_le64(head + 16 + TXN_AGE_SIZE, since);
    size = locks_write(machine, size, request);
    size = changes_write(machine, size);
    memcpy(prepared_grow(machine, &size, answer.size), answer.data, answer.size);
    return base_bytes_of(machine->prepared.data, size);
}

/* ---- Making the changes ---- */

/* Makes one change that is committed, with the version that the tentative run gave to it. */
static enum torc_status change_run(struct shard_run *run, const struct shard_change *change)
{
    struct shard_row old;
    unsigned vnode_bits = run->machine->config.vnode_bits;
    uint64_t token = ring_token(change->key, vnode_bits);
    /* A vnode cannot leave while a transaction has locked one of its keys. */
    if (!shard_vnode_owned(run->machine, ring_vnode(token, vnode_bits)))
        return TORC_DAMAGED;
    enum torc_status status = shard_row_read(run, token, change->key, &old);
    if (status != TORC_OK)
        return status;
    run->clock = change->data.version;
    if (change->deleted) {
        shard_row_delete(run, token, change->key, &old);
    } else if (change->data.piece_size != 0) {
        status = shard_row_commit_pieces(run, token, change, &old);
    } else {
        struct base_bytes value = change->data.value;
        uint8_t *at = shard_row_value(run, value.size);
        if (value.size > 0)
            memcpy(at, value.data, value.size);
        (change->data.is_head ? shard_row_put_head : shard_row_put)(
            run, token, change->key, &old, change->data.expiry_ms, value.size);
    }
    shard_row_release(&old);
    return status;
}

enum torc_status shard_tentative_keep(struct shard_run *run)
{
    uint64_t clock = run->clock;
    struct base_bytes state_key, row;
    enum torc_status status = TORC_OK;
    TORC_ASSERT(run->tentative == NULL && !run->has_drafts);
    for (size_t cursor = 0; status == TORC_OK &&
                            store_batch_next(run->machine->tentative, &cursor, &state_key, &row);) {
        struct shard_change change;
        bool is_read = shard_change_read(base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE,
                                                       state_key.size - SHARD_KEY_DATA_SIZE),
                                         row, &change);
        TORC_ASSERT(is_read);
        run->has_written_pages |= base_key_is_page(change.key) && !change.deleted;
        status = change_run(run, &change);
    }
    run->clock = clock;
    return status;
}

static enum torc_status changes_run(struct shard_run *run, const struct shard_prepared *prepared)
{
    uint64_t clock = run->clock;
    struct shard_change change;
    enum torc_status status = TORC_OK;
    shard_changes_commit(run->machine, true /* begins */);
    for (size_t at = 0;
         status == TORC_OK && shard_prepared_change_next(prepared->changes, &at, &change);)
        status = change_run(run, &change);
    shard_changes_commit(run->machine, false /* begins */);
    run->clock = clock;
    return status;
}

enum torc_status shard_prepared_finish(struct shard_run *run, struct base_bytes state_key,
                                       bool commits, struct shard_prepared *ret_prepared)
{
    struct store_value held = {0};
    if (shard_run_get(run, state_key, &held) != TORC_OK)
        return TORC_DAMAGED;
    /* Copies the row: its bytes may be in the batch, which moves when the changes are added. */
    uint8_t *bytes = base_builder_resize(&run->machine->prepared, held.bytes.size + 1);
    struct base_bytes row = base_bytes_of(bytes, held.bytes.size);
    memcpy(bytes, held.bytes.data, held.bytes.size);
    if (held.handle != NULL)
        store_value_release(&held);
    if (shard_prepared_read(row, ret_prepared) != TORC_OK ||
        (commits && changes_run(run, ret_prepared) != TORC_OK))
        return TORC_DAMAGED;
    shard_run_delete(run, state_key);
    return TORC_OK;
}

#include "lib/base/key.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/machine_int.h"
#include "shard/machine/requests/flush.h"
#include "shard/machine/requests/load.h"
#include "shard/machine/rows/pages.h"
#include "shard/machine/rows/split_rows.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/names_int.h"
#include "shard/machine/txn/rounds_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

/*
 * Names the rows that a request or an entry will read, so that those that are not in memory come from
 * the disk together, and before anything has changed (docs/understand/storage.md#rows-that-are-not-in-memory).
 *
 * All this is only a hint. If a row is not named here, the loop waits for the disk when the entry reads
 * it, and the result is the same. A write reads too: the sums need the row that it replaces (run.c).
 *
 * Some rows are known only from others: the pieces of a value from its head, the row in the expiry index
 * from the key's row, the changes of a transaction from its prepared row. So it may take a few rounds
 * until nothing is missing.
 */

/* ---- Clients' operations ---- */

void shard_machine_expect(struct shard_machine *machine, const struct wire_request *request)
{
    struct wire_request stored = shard_request_stored(machine, request);
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&stored, &cursor, &op);) {
        if (op.key.size > 0)
            store_kv_expect(machine->kv, shard_key_locate(machine, op.key).state_key);
    }
}

/* Names the row of the operation's key, and the pages that the operation will read. */
static struct shard_named_key op_key_name(struct shard_needs *needs, const struct wire_op *op)
{
    struct shard_named_key named = shard_key_locate(needs->machine, op->key);
    struct store_value row;
    if (!shard_needs_key_find(needs, &named, &row))
        return named;
    if (named.stored.is_head && (wire_op_info(op->type)->kind == WIRE_KIND_PAGES ||
                                 (collection_string_has_op(op->type) &&
                                  collection_head_is_long_string(named.stored.value))))
        shard_collection_name(needs, op, named.token, &named.stored);
    named.stored.value.data = NULL;
    shard_needs_release(&row);
    return named;
}

/* Returns the expiry that the operation will probably set, or 0. */
static uint64_t new_expiry_ms(const struct shard_needs *needs, const struct wire_op *op)
{
    if (op->expiry_mode == WIRE_EXPIRY_RELATIVE)
        return base_hlc_to_ms(needs->clock) + op->b;
    return op->expiry_mode == WIRE_EXPIRY_ABSOLUTE ? op->b : 0;
}

static void pieces_name(struct shard_needs *needs, const struct shard_named_key *named,
                        const struct wire_op *op)
{
    const struct wire_op whole = shard_op_on_all_bytes(op->key);
    bool outgrows = collection_string_op_outgrows(op, named->stored.value.size,
                                                  shard_string_limits(needs->machine));
    shard_split_name(needs, named->state_key, &named->stored, outgrows ? &whole : op,
                     needs->machine->settings.limits.request_size_max);
}

static void key_op_name(struct shard_needs *needs, const struct wire_op *op)
{
    struct shard_named_key named = op_key_name(needs, op);
    enum wire_op_kind kind = wire_op_info(op->type)->kind;
    if (kind != WIRE_KIND_KEY && kind != WIRE_KIND_PAGES)
        return;
    if (kind == WIRE_KIND_KEY && named.stored.piece_size != 0 && shard_needs_have_room(needs))
        pieces_name(needs, &named, op);
    if (needs->is_missing && named.stored.version == 0 && kind == WIRE_KIND_KEY &&
        value_op_use(op) == VALUE_USE_BYTES)
        shard_split_guess(needs, named.state_key);
    bool is_expired = shard_expired(named.due_ms, needs->clock); /* A prepare removes it. */
    if (!wire_op_writes(op->type) && !is_expired)
        return;
    shard_sums_expect(needs->machine->sums,
                      ring_vnode(named.token, needs->machine->config.vnode_bits));
    shard_needs_index(needs, &named, named.due_ms);
    shard_needs_index(needs, &named, new_expiry_ms(needs, op));
    if (is_expired || (op->type == WIRE_OP_DELETE && named.stored.version != 0))
        shard_needs_deletion_rows(needs, &named);
}

static void stage_name(struct shard_needs *needs, const uint8_t *stage_key)
{
    struct shard_stage_key room;
    shard_needs_row(needs, shard_stage_row_key(needs->machine, stage_key, &room));
}

static void stage_op_name(struct shard_needs *needs, const struct wire_op *op)
{
    struct shard_stage_key room;
    stage_name(needs, op->key.data);
    if (op->type == WIRE_OP_STAGE)
        shard_needs_row(needs,
                        shard_part_row_key(needs->machine, op->key.data, (uint32_t)op->a, &room));
}

void shard_needs_request(struct shard_needs *needs, const struct wire_request *stored)
{
    struct wire_op op;
    needs->earlier_size = needs->found_size + needs->missing_size;
    needs->reply_size = 0;
    for (size_t cursor = 0; wire_op_next(stored, &cursor, &op);) {
        if (wire_op_info(op.type)->kind == WIRE_KIND_STAGE)
            stage_op_name(needs, &op);
        else if (op.type == WIRE_OP_FLUSH)
            shard_flush_name(needs, &op);
        else if (op.key.size > 0 && op.type != WIRE_OP_LOCK_PATTERN)
            key_op_name(needs, &op);
        else if (op.type == WIRE_OP_CLEAR)
            shard_walk_name(needs, &op);
        else if (op.type == WIRE_OP_LOAD)
            shard_load_name(needs, &op);
    }
}

/* ---- Transactions ---- */

static void attempt_name(struct shard_needs *needs, enum shard_attempt_letter letter,
                         const struct txn_attempt *attempt)
{
    struct attempt_key key;
    shard_needs_row(needs, attempt_key(needs->machine, letter, attempt, &key));
}

static void prepare_name(struct shard_needs *needs, struct base_bytes value)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct txn_entry_prepare entry;
    struct wire_request request;
    if (txn_entry_prepare_read(value, &entry) != TORC_OK ||
        wire_request_read(entry.request, &no_limits, &request) != TORC_OK)
        return;
    request = shard_request_stored(needs->machine, &request);
    shard_needs_request(needs, &request);
}

static void change_name(struct shard_needs *needs, const struct shard_change *change)
{
    struct shard_named_key named = shard_needs_key(needs, change->key);
    if (change->data.piece_size != 0) {
        struct shard_piece_keys keys =
            shard_piece_keys_new(needs->machine->allocator, named.state_key);
        struct base_bytes piece;
        uint32_t index;
        for (size_t at = 0;
             shard_changed_piece_next(&change->data, change->pieces, &at, &index, &piece);)
            shard_needs_row(needs, shard_piece_key(&keys, index));
        shard_piece_keys_free(&keys);
    }
    shard_needs_index(needs, &named, named.due_ms);
    if (change->deleted)
        shard_needs_deletion_rows(needs, &named);
    else
        shard_needs_index(needs, &named, shard_data_due_ms(&change->data));
}

static void prepared_name(struct shard_needs *needs, struct base_bytes state_key, bool commits)
{
    struct store_value row;
    struct shard_prepared prepared;
    struct shard_change change;
    if (!shard_needs_find(needs, state_key, &row))
        return;
    if (commits && shard_prepared_read(row.bytes, &prepared) == TORC_OK) {
        for (size_t at = 0; shard_prepared_change_next(prepared.changes, &at, &change);)
            change_name(needs, &change);
    }
    shard_needs_release(&row);
}

/* Names what the end of an attempt reads. If the same entry prepares the attempt, its row is not there
 * yet, and the PREPARE has named the keys. */
static void end_name(struct shard_needs *needs, const struct txn_attempt *attempt, bool commits)
{
    struct attempt_key key;
    if (txn_participant_hold(needs->machine->participant, attempt) == NULL)
        return;
    if (txn_participant_precommitted(needs->machine->participant, attempt))
        attempt_name(needs, SHARD_ATTEMPT_PRECOMMITTED, attempt);
    prepared_name(needs, attempt_key(needs->machine, SHARD_ATTEMPT_PREPARED, attempt, &key),
                  commits);
}

static void step_name(struct shard_needs *needs, const struct wire_op *op)
{
    const struct shard_stage *stage = shard_stage_to_finish(needs->machine, op->a);
    struct shard_stage_key room;
    if (stage == NULL)
        return;
    stage_name(needs, stage->key);
    prepared_name(needs,
                  shard_part_row_key(needs->machine, stage->key, stage->finished_count, &room),
                  stage->state == SHARD_STAGE_COMMITTED);
}

static void listed_name(struct shard_needs *needs, uint32_t orderer, struct base_bytes list)
{
    struct wire_round_place place;
    struct wire_request ops;
    while (wire_round_place_next(&list, &place)) {
        const struct txn_attempt attempt = shard_attempt_of_round(orderer, place.id);
        if (shard_round_part_ops(needs->machine, &attempt, &ops))
            shard_needs_request(needs, &ops);
    }
}

void shard_needs_round(struct shard_needs *needs, const struct wire_request *request)
{
    struct wire_request ops;
    const struct wire_op step = shard_first_op(request, &ops);
    struct base_bytes list;
    uint32_t orderer;
    if (step.type == WIRE_OP_ROUND_COMMIT && wire_round_commit_read(step.value, &orderer, &list))
        listed_name(needs, orderer, list);
    if (step.type == WIRE_OP_ROUND_PREPARE && shard_round_part_reads_rows(&ops)) {
        ops = shard_request_stored(needs->machine, &ops);
        shard_needs_request(needs, &ops);
    }
}

static void txn_op_name(struct shard_needs *needs, const struct wire_op *op)
{
    struct txn_entry_end end;
    struct txn_entry_commit commit;
    struct txn_attempt attempt;
    if (op->type == WIRE_OP_TXN_PREPARE)
        prepare_name(needs, op->value);
    else if (op->type == WIRE_OP_TXN_END && txn_entry_end_read(op->value, &end) == TORC_OK)
        end_name(needs, &end.attempt, end.end == TXN_COMMITTED);
    else if ((op->type == WIRE_OP_TXN_COMMIT || op->type == WIRE_OP_TXN_DECIDE) &&
             txn_entry_commit_read(op->value, &commit) == TORC_OK)
        end_name(needs, &commit.attempt, true /* commits */);
    else if (op->type == WIRE_OP_TXN_DO_COMMIT &&
             txn_entry_forget_read(op->value, &attempt) == TORC_OK)
        end_name(needs, &attempt, true /* commits */);
    else if (op->type == WIRE_OP_TXN_RUN_LISTED)
        listed_name(needs, base_get_le32(op->value.data), shard_round_listed(op->value));
    else if (op->type == WIRE_OP_TXN_FORGET &&
             txn_entry_forget_read(op->value, &attempt) == TORC_OK)
        attempt_name(needs, SHARD_ATTEMPT_COMMITTED, &attempt);
}

/* ---- Expiry and moves ---- */

static void removal_name(struct shard_needs *needs, const struct wire_op *op)
{
    struct shard_index_row item;
    needs->freed.more_shares = op->a;
    if (op->b != 0)
        shard_sweep_name(needs);
    for (size_t cursor = 0; shard_removal_item_next(op->value, &cursor, &item);) {
        if (item.expiry_ms >= SHARD_GARBAGE_MS &&
            shard_freed_is_spent(needs->machine, &needs->freed))
            return;
        struct shard_named_key named = shard_needs_key(needs, item.key);
        shard_needs_index(needs, &named, item.expiry_ms);
        if (op->b == 0 && base_key_is_page(item.key))
            shard_garbage_name(needs, item.key);
        else if (op->b == 0)
            shard_needs_deletion_rows(needs, &named);
        if (op->b == 0 && named.stored.is_head && named.due_ms == item.expiry_ms &&
            named.due_ms != named.stored.expiry_ms)
            shard_fields_name(needs, item.key);
    }
}

/* Names what a step reads when the group gains or loses the vnode by it. The group reads its table of
 * databases from its first vnode (databases.c), and that may be another one after the step. */
static void ownership_name(struct shard_needs *needs, const struct move_entry *entry)
{
    const struct shard_machine *machine = needs->machine;
    uint8_t key[BASE_KEY_TABLE_SIZE];
    uint32_t vnode = entry->vnode;
    bool may_be_first = false;
    if (entry->kind == MOVE_ENTRY_SEAL) /* The same entry may seal all vnodes before this one. */
        may_be_first = shard_vnode_next_owned(machine, vnode + 1, &vnode);
    else if (entry->kind == MOVE_ENTRY_ACTIVATE || entry->kind == MOVE_ENTRY_REFUSED)
        may_be_first = machine->databases_epoch == 0 || vnode < machine->databases_vnode;
    if (may_be_first)
        (void)shard_needs_key(needs,
                              base_key_table_write(key, shard_vnode_first_token(machine, vnode)));
    if (entry->kind == MOVE_ENTRY_ACTIVATE && machine->deleted_keys != NULL)
        shard_deleted_keys_name(needs);
}

static void move_name(struct shard_needs *needs, struct base_bytes value)
{
    struct move_entry entry;
    struct move_row row;
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    if (move_entry_read(value, &entry) != TORC_OK)
        return;
    shard_key_vnode_write(key, needs->machine->config.group, entry.vnode);
    shard_needs_row(needs, base_bytes_of(key, sizeof(key)));
    if (entry.kind == MOVE_ENTRY_DELETE) {
        shard_move_deletion_name(needs, entry.vnode);
        return;
    }
    if (entry.kind != MOVE_ENTRY_CHUNK && entry.kind != MOVE_ENTRY_FINAL) {
        shard_key_open_write(key, needs->machine->config.group, entry.vnode);
        shard_needs_row(needs, base_bytes_of(key, sizeof(key)));
        ownership_name(needs, &entry);
        return;
    }
    struct shard_arrival arrival = {.token = UINT64_MAX};
    if (entry.kind == MOVE_ENTRY_CHUNK)
        arrival = shard_arrivals_peek(&needs->machine->arrivals, entry.vnode, &entry.copy);
    for (size_t cursor = 0; move_row_next(entry.rows, &cursor, &row);) {
        struct shard_named_key named = {
            .key = row.key, .token = ring_token(row.key, needs->machine->config.vnode_bits)};
        if (!shard_arrival_is_new(&arrival, named.token))
            named = shard_needs_key(needs, row.key);
        shard_needs_index(needs, &named, named.due_ms);
        const struct shard_data data = {
            .expiry_ms = row.expiry_ms, .value = row.value, .is_head = row.is_head};
        shard_needs_index(needs, &named, shard_data_due_ms(&data));
    }
}

void shard_needs_internal(struct shard_needs *needs, const struct wire_op *op)
{
    if (shard_op_is_txn(op->type))
        txn_op_name(needs, op);
    else if (op->type == WIRE_OP_REMOVE_EXPIRED)
        removal_name(needs, op);
    else if (op->type == WIRE_OP_MOVE)
        move_name(needs, op->value);
    else if (op->type == WIRE_OP_INDEXES || op->type == WIRE_OP_INDEX_STEP)
        shard_names_name(needs, op);
    else if (op->type == WIRE_OP_STAGE_STEP)
        step_name(needs, op);
    else if (op->type == WIRE_OP_COUNT_ROWS)
        shard_first_count_name(needs);
    else if (op->type == WIRE_OP_FILL_COUNTS)
        shard_counts_fill_name(needs);
    else if (op->type == WIRE_OP_PURGE)
        shard_purge_name(needs);
}

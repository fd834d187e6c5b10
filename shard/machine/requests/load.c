#include "shard/machine/requests/load.h"

#include "lib/base/mutant.h"
#include "shard/machine/format/load_items.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/emptying.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/settings.h"

enum { POSITION_LETTER = 'z' }; /* The position is stored behind the u8 format. */

static uint64_t row_count(const struct shard_machine *machine, uint32_t vnode)
{
    uint32_t pages = shard_part_of_pages(vnode, machine->config.vnode_bits);
    return shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode).rows +
           shard_sums_of_part(machine->sums, pages).rows;
}

/* ---- Checking ---- */

/* Whether a shard could have stored the row. Pages are checked when they are read, as are those of a router. */
static bool row_fits(const struct shard_machine *machine, const struct move_row *row)
{
    unsigned bits = machine->config.vnode_bits;
    enum base_key_kind kind = base_key_read(row->key).kind;
    uint64_t token = ring_token(row->key, bits);
    struct shard_database_table table;
    struct collection_head head;
    if (!base_key_kind_is_stored(kind))
        return false;
    if (kind == BASE_KEY_FLUSH &&
        (machine->state.level < CLUSTER_LEVEL_COSTS || row->value.size > 0 || row->expiry_ms != 0))
        return false;
    if ((kind == BASE_KEY_TABLE || kind == BASE_KEY_PAGE || kind == BASE_KEY_FLUSH) &&
        token != shard_vnode_first_token(machine, ring_vnode(token, bits)))
        return false;
    if (row->is_head)
        return kind == BASE_KEY_NAMED && collection_head_read(row->value, &head);
    if (row->present && kind == BASE_KEY_TABLE)
        return row->expiry_ms == 0 && shard_database_table_read(row->value, &table) == TORC_OK;
    return true;
}

static enum shard_load_outcome item_check(const struct shard_machine *machine,
                                          const struct wire_op *op,
                                          const struct shard_load_item *item)
{
    unsigned bits = machine->config.vnode_bits;
    bool is_row = item->kind == SHARD_LOAD_ROW;
    if (item->kind == SHARD_LOAD_POSITION)
        return SHARD_LOAD_GOES_ON;
    if (is_row ? !row_fits(machine, &item->row) || (item->row.present && op->b == 0)
               : item->vnode >= shard_vnode_count(machine))
        return SHARD_LOAD_INVALID;
    if (!shard_vnode_owned(machine, is_row ? ring_vnode(ring_token(item->row.key, bits), bits)
                                           : item->vnode))
        return SHARD_LOAD_NOT_OWNED;
    if (item->kind == SHARD_LOAD_COUNT)
        return SHARD_LOAD_GOES_ON;
    return machine->settings.history.id != 0 ? SHARD_LOAD_HAS_HISTORY : SHARD_LOAD_GOES_ON;
}

/* Each loader first raises the version of the settings. So nothing that an earlier one has sent can change a row. */
static enum shard_load_outcome op_check(const struct shard_machine *machine,
                                        const struct wire_op *op)
{
    const struct shard_settings *settings = &machine->settings;
    if (op->a > settings->version || !shard_sums_first_count(machine->sums)->is_done)
        return SHARD_LOAD_EARLY;
    if (settings->mark != WIRE_MARK_STANDBY ||
        (op->a < settings->version && !TORC_MUTANT(STANDBY_LATE_LOAD_COUNTS)))
        return SHARD_LOAD_REPLACED;
    return SHARD_LOAD_GOES_ON;
}

/* ---- Running ---- */

static void row_write(struct shard_run *run, uint64_t token, const struct move_row *row,
                      const struct shard_row *old)
{
    uint64_t clock = run->clock;
    run->clock = row->version;
    /* An expired row must stay, since the source may still extend it. Its version must be below its expiry. To a
     * client that has watched the key, that write is a deletion. */
    if (shard_expired(row->expiry_ms, run->clock)) {
        if (old->stored && !base_key_is_page(row->key)) {
            shard_deleted_keys_add(run, row->key, clock);
            shard_vnode_deleted(run, ring_vnode(token, run->machine->config.vnode_bits), clock);
        }
        run->clock = base_hlc_from_ms(row->expiry_ms) - 1;
        shard_note_unversioned(run->machine);
    }
    uint8_t *value = shard_row_value(run, row->value.size);
    if (row->value.size > 0)
        memcpy(value, row->value.data, row->value.size);
    (row->is_head ? shard_row_put_head : shard_row_put)(run, token, row->key, old, row->expiry_ms,
                                                        row->value.size);
    run->clock = clock;
}

/* Rows get versions of this shard, so the order of the items must say which rows a mark flushes. In an image and in
 * a point, the marks of a vnode come before its keys. So a new mark flushes all rows that the vnode has by then. A
 * repeated mark must not do that again. */
static void mark_load(struct shard_run *run, uint64_t token, const struct move_row *row)
{
    struct shard_machine *machine = run->machine;
    uint32_t vnode = ring_vnode(token, machine->config.vnode_bits);
    uint16_t database = base_key_flush_database(row->key);
    if (shard_mark_source(machine, vnode, database) == row->version && row->version != 0)
        return;
    run->clock = ++machine->state.clock;
    (void)shard_row_value(run, 0);
    shard_row_put(run, token, row->key, NULL, 0 /* expiry */, 0 /* size */);
    shard_mark_set_source(run, vnode, database, row->version);
}

/* A row that was written and flushed between two points comes after its mark. */
static bool is_flushed_in_source(const struct shard_machine *machine, uint64_t token,
                                 const struct move_row *row)
{
    uint32_t vnode = ring_vnode(token, machine->config.vnode_bits);
    const struct base_key key = base_key_read(row->key);
    return key.kind == BASE_KEY_NAMED &&
           (row->version < shard_mark_source(machine, vnode, key.database) ||
            row->version < shard_mark_source(machine, vnode, BASE_ALL_DATABASES));
}

static enum torc_status row_run(struct shard_run *run, const struct move_row *row)
{
    struct shard_machine *machine = run->machine;
    uint64_t token = ring_token(row->key, machine->config.vnode_bits);
    struct shard_row old;
    enum torc_status status = shard_row_read(run, token, row->key, &old);
    if (status != TORC_OK)
        return status;
    struct move_row own = *row;
    /* This shard may have given the source's version already, or may give it later. */
    if (!TORC_MUTANT(STANDBY_VERSION_REUSED))
        own.version = run->clock;
    if (is_flushed_in_source(machine, token, row))
        own.version = 1; /* Below any mark. */
    if (row->present && base_key_is_flush(row->key))
        mark_load(run, token, row);
    else if (row->present)
        row_write(run, token, &own, &old);
    else if (old.stored)
        shard_row_delete(run, token, row->key, &old);
    shard_row_release(&old);
    machine->deletion = (struct shard_deletion){0};
    if (base_key_read(row->key).kind == BASE_KEY_TABLE)
        machine->databases_version = 0;
    return TORC_OK;
}

/* For WATCH and for caches, any key of the vnode may have been deleted. */
static enum torc_status empty_run(struct shard_run *run, uint32_t vnode)
{
    enum torc_status status = shard_emptying_step(run, vnode);
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return status;
    shard_vnode_deleted(run, vnode, run->clock);
    shard_deleted_keys_add_vnode(run, vnode);
    shard_changes_all(run->machine);
    run->machine->databases_version = 0;
    return TORC_OK;
}

static void position_put(struct shard_run *run, struct base_bytes position)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    struct base_builder *value = &run->machine->value;
    *base_builder_resize(value, 1) = SHARD_STATE_VERSION;
    base_builder_append(value, position);
    shard_run_put(run, shard_state_row_key(run->machine, POSITION_LETTER, key),
                  base_builder_bytes(value));
}

/* Takes items, and notes in `result` how far it has come. The first item always runs, so the loader makes progress
 * even in full entries. */
static enum torc_status items_run(struct shard_run *run, const struct wire_op *op,
                                  struct wire_result *result)
{
    const struct shard_machine *machine = run->machine;
    enum torc_status status = TORC_OK;
    struct shard_load_item item;
    for (size_t cursor = 0, i = 0; cursor < op->value.size && i < SHARD_LOAD_ITEMS_MAX; i++) {
        result->version = shard_load_item_next(op->value, &cursor, &item)
                              ? item_check(machine, op, &item)
                              : SHARD_LOAD_INVALID;
        if (result->version != SHARD_LOAD_GOES_ON || (i > 0 && shard_entry_is_full(run)))
            break;
        if (item.kind == SHARD_LOAD_ROW)
            status = row_run(run, &item.row);
        else if (item.kind == SHARD_LOAD_POSITION)
            position_put(run, item.position);
        else if (item.kind == SHARD_LOAD_COUNT && row_count(machine, item.vnode) != item.rows)
            result->version = SHARD_LOAD_COUNT_DIFFERS;
        /* Only the rows of the first item's iteration have been fetched. */
        else if (item.kind == SHARD_LOAD_EMPTY && i == 0 && row_count(machine, item.vnode) > 0)
            status = empty_run(run, item.vnode);
        if (status != TORC_OK || result->version != SHARD_LOAD_GOES_ON ||
            (item.kind == SHARD_LOAD_EMPTY && row_count(machine, item.vnode) > 0))
            break;
        result->number = cursor;
    }
    return status;
}

static enum torc_status position_answer(struct shard_run *run)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    struct wire_result result = {.kind = WIRE_RESULT_BYTES};
    struct store_value row = {0};
    enum torc_status status =
        shard_run_get(run, shard_state_row_key(run->machine, POSITION_LETTER, key), &row);
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return status;
    if (status == TORC_OK && row.bytes.size > 0 && row.bytes.data[0] == SHARD_STATE_VERSION)
        result.bytes = base_bytes_of(row.bytes.data + 1, row.bytes.size - 1);
    shard_answer_result(run, &result);
    shard_needs_release(&row);
    return TORC_OK;
}

enum torc_status shard_load_run(struct shard_run *run, const struct wire_op *op)
{
    if (op->value.size == 0)
        return position_answer(run);
    struct shard_removal_queue *queues = run->machine->queues;
    uint64_t keys_load = queues[SHARD_REMOVAL_KEYS].load;
    uint64_t garbage_load = queues[SHARD_REMOVAL_GARBAGE].load;
    struct wire_result result = {.kind = WIRE_RESULT_BYTES,
                                 .version = run->tentative != NULL ? SHARD_LOAD_INVALID
                                                                   : op_check(run->machine, op)};
    enum torc_status status =
        result.version == SHARD_LOAD_GOES_ON ? items_run(run, op, &result) : TORC_OK;
    /* After a promotion, writers slow down only for the load that they add themselves. */
    queues[SHARD_REMOVAL_KEYS].load = keys_load;
    queues[SHARD_REMOVAL_GARBAGE].load = garbage_load;
    if (status == TORC_OK)
        shard_answer_result(run, &result);
    return status;
}

void shard_load_settings_changed(struct shard_run *run, const struct shard_settings *before)
{
    struct shard_machine *machine = run->machine;
    bool was_standby = shard_settings_are_standby(before);
    bool is_standby = shard_settings_are_standby(&machine->settings);
    if (before->mark == machine->settings.mark || (!was_standby && !is_standby))
        return;
    /* A router would go on serving from its cache while the shard keeps clients out. */
    shard_changes_all(machine);
    machine->deletion = (struct shard_deletion){0};
    /* Clients may change rows from now on, so a later loader must not continue from the position. */
    uint8_t key[SHARD_KEY_STATE_SIZE];
    if (!is_standby)
        shard_run_delete(run, shard_state_row_key(machine, POSITION_LETTER, key));
}

/* ---- Naming ---- */

/* After a table may have changed, the group reads that of its first vnode (databases.c). */
static void table_name(struct shard_needs *needs)
{
    uint8_t key[BASE_KEY_TABLE_SIZE];
    uint32_t vnode;
    if (shard_vnode_next_owned(needs->machine, 0, &vnode))
        (void)shard_needs_key(
            needs, base_key_table_write(key, shard_vnode_first_token(needs->machine, vnode)));
}

/* A key that is not stored may still be deleted, since an earlier item may write it. */
static void row_name(struct shard_needs *needs, const struct move_row *row)
{
    const struct shard_data data = {
        .expiry_ms = row->expiry_ms, .value = row->value, .is_head = row->is_head};
    struct shard_named_key named = shard_needs_key(needs, row->key);
    shard_needs_index(needs, &named, named.due_ms);
    shard_needs_index(needs, &named, shard_data_due_ms(&data));
    if (!base_key_is_page(row->key) &&
        (!row->present || shard_expired(row->expiry_ms, needs->clock)))
        shard_needs_deletion_rows(needs, &named);
    if (base_key_read(row->key).kind == BASE_KEY_TABLE)
        table_name(needs);
}

static void empty_name(struct shard_needs *needs, uint32_t vnode)
{
    const struct shard_named_key any = {.token = shard_vnode_first_token(needs->machine, vnode)};
    shard_needs_deletion_rows(needs, &any);
    table_name(needs);
    shard_emptying_name(needs, vnode);
}

void shard_load_name(struct shard_needs *needs, const struct wire_op *op)
{
    const struct shard_machine *machine = needs->machine;
    uint8_t key[SHARD_KEY_STATE_SIZE];
    struct shard_load_item item;
    shard_needs_row(needs, shard_state_row_key(machine, POSITION_LETTER, key));
    if (op_check(machine, op) != SHARD_LOAD_GOES_ON)
        return;
    for (size_t cursor = 0, i = 0;
         i < SHARD_LOAD_ITEMS_MAX && shard_load_item_next(op->value, &cursor, &item) &&
         item_check(machine, op, &item) == SHARD_LOAD_GOES_ON;
         i++) {
        if (item.kind == SHARD_LOAD_ROW)
            row_name(needs, &item.row);
        else if (item.kind == SHARD_LOAD_EMPTY && i == 0 && row_count(machine, item.vnode) > 0)
            empty_name(needs, item.vnode);
    }
}

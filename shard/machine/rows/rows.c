#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "shard/machine/rows/split_rows.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/settings.h"

static struct base_bytes data_key(struct shard_machine *machine, uint64_t token,
                                  struct base_bytes key)
{
    size_t size = SHARD_KEY_DATA_SIZE + key.size;
    uint8_t *at = base_builder_resize(&machine->key, size);
    shard_key_data_write(at, machine->config.group, token, key);
    return base_bytes_of(at, size);
}

/* Makes the row that of a key that does not exist, because no row is stored or it has expired. Its
 * version is the newest deletion or expiry that may have concerned the key. */
static void row_set_absent(const struct shard_run *run, uint64_t token, struct shard_row *row)
{
    const struct shard_machine *machine = run->machine;
    uint32_t vnode = ring_vnode(token, machine->config.vnode_bits);
    uint64_t deleted = shard_vnode_state(machine, vnode)->deleted;
    uint64_t expired = row->stored ? shard_row_ended(row) : 0;
    row->live = false;
    row->version = deleted > expired ? deleted : expired;
    row->value = base_bytes_of(NULL, 0);
}

/* Reads the row as earlier operations of the same PREPARE have left it. Returns false if none has
 * changed it. */
static bool row_read_tentative(struct shard_run *run, uint64_t token, struct base_bytes key,
                               struct shard_row *ret_row)
{
    if (run->tentative == NULL)
        return false;
    struct base_bytes bytes, state_key = data_key(run->machine, token, key);
    const struct shard_draft *draft = shard_drafts_find(&run->machine->drafts, state_key);
    if (draft != NULL && draft->data.piece_size != 0) /* It is read like a stored row. */
        return false;
    bool is_draft = draft != NULL && draft->state == SHARD_DRAFT_CHANGED;
    if (is_draft)
        bytes = shard_draft_row(draft);
    else if (store_batch_find(run->tentative, state_key, &bytes) != TORC_OK)
        return false;
    struct shard_row row = {.stored_version = base_get_le64(bytes.data),
                            .draft = is_draft ? SHARD_DRAFT_CHANGED : SHARD_DRAFT_VOID};
    uint64_t expiry_ms = base_get_le64(bytes.data + 8);
    row.version = row.stored_version;
    row.stored = row.live = expiry_ms != SHARD_ROW_DELETED_MS;
    if (row.live) {
        row.expiry_ms = expiry_ms;
        row.value =
            base_bytes_of(bytes.data + SHARD_DATA_HEAD_SIZE, bytes.size - SHARD_DATA_HEAD_SIZE);
    }
    struct shard_data data;
    if (expiry_ms > SHARD_ROW_DELETED_MS && shard_data_read(bytes, &data) == TORC_OK) {
        row.expiry_ms = data.expiry_ms;
        row.head = row.value = data.value;
    }
    *ret_row = row;
    return true;
}

/* Puts as much of a stored row into a draft as later operations may need. Returns how much. */
static enum shard_draft_state draft_make(struct shard_run *run, struct base_bytes state_key,
                                         const struct shard_data *data, enum value_use use)
{
    struct shard_drafts *drafts = &run->machine->drafts;
    struct shard_draft *draft = shard_drafts_add(drafts, state_key);
    size_t size = data->value.size;
    draft->data = *data;
    draft->data.value.data = NULL;
    draft->state = SHARD_DRAFT_HEAD;
    if (use == VALUE_USE_HEAD || data->piece_size != 0 ||
        (use == VALUE_USE_BYTES && run->kept_size >= SHARD_DRAFTS_KEPT_SIZE_MAX))
        return draft->state;
    run->kept_size += use == VALUE_USE_BYTES ? size : 0;
    memcpy(shard_draft_resize(drafts, draft, size), data->value.data, size);
    return draft->state = SHARD_DRAFT_KEPT;
}

/* Gets a row from its draft if that has enough for `use`, or else from the state. Sets row->held and
 * row->draft. TORC_NOT_FOUND, TORC_DAMAGED, TORC_IO. */
static enum torc_status data_get(struct shard_run *run, struct base_bytes state_key,
                                 enum value_use use, struct shard_row *row,
                                 struct shard_data *ret_data)
{
    const struct shard_draft *draft =
        run->has_drafts ? shard_drafts_find(&run->machine->drafts, state_key) : NULL;
    if (draft != NULL && (draft->state != SHARD_DRAFT_HEAD || use == VALUE_USE_HEAD ||
                          draft->data.piece_size != 0)) {
        row->draft = draft->state;
        *ret_data = draft->data;
        if (draft->data.piece_size != 0)
            ret_data->value.data = NULL;
        return TORC_OK;
    }
    enum torc_status status = shard_run_get(run, state_key, &row->held);
    TORC_ASSERT(status == TORC_OK || status == TORC_NOT_FOUND || status == TORC_IO);
    if (status == TORC_OK)
        status = shard_data_read(row->held.bytes, ret_data);
    if (status == TORC_IO && use == VALUE_USE_BYTES)
        shard_split_guess(&(struct shard_needs){.machine = run->machine, .hold = run->hold},
                          state_key);
    if (status == TORC_NOT_FOUND)
        *ret_data = (struct shard_data){0};
    if (use == VALUE_USE_BYTES && run->hold != NULL &&
        (status == TORC_OK || status == TORC_NOT_FOUND))
        shard_split_note_read(run, ret_data);
    if (status != TORC_OK || ret_data->is_head)
        return status;
    if (ret_data->piece_size != 0 && shard_split_is_small(run->machine, ret_data))
        run->machine->work -= row->held.bytes.size - SHARD_DATA_HEAD_SIZE;
    if (ret_data->piece_size != 0 ? run->has_drafts : shard_needs_draft(run, ret_data->value.size))
        row->draft = draft_make(run, state_key, ret_data, use);
    return TORC_OK;
}

/* For the row of a hash with expiring fields. Returns the time from which on the key is absent, or 0. */
static uint64_t fields_note(struct shard_row *row)
{
    struct collection_times times = collection_head_times(row->head);
    row->fields_count = (uint32_t)times.count;
    row->fields_ms = times.first_ms;
    return shard_earlier_ms(row->expiry_ms, times.last_ms);
}

enum torc_status shard_row_read(struct shard_run *run, uint64_t token, struct base_bytes key,
                                struct shard_row *ret_row)
{
    return shard_row_read_for(run, token, key, VALUE_USE_BYTES, ret_row);
}

enum torc_status shard_row_read_for(struct shard_run *run, uint64_t token, struct base_bytes key,
                                    enum value_use use, struct shard_row *ret_row)
{
    struct shard_row row = {0};
    struct shard_data data;
    if (row_read_tentative(run, token, key, ret_row))
        return TORC_OK;
    enum torc_status status = data_get(run, data_key(run->machine, token, key), use, &row, &data);
    if (status == TORC_NOT_FOUND) {
        row_set_absent(run, token, &row);
        *ret_row = row;
        return TORC_OK;
    }
    if (status != TORC_OK)
        goto fail_decode;
    row.stored = true;
    row.stored_version = data.version;
    row.expiry_ms = data.expiry_ms;
    if (data.piece_size != 0)
        row.split = data;
    if (data.is_head)
        row.head = data.value;
    uint64_t end_ms = collection_head_is_timed(row.head) ? fields_note(&row) : data.expiry_ms;
    /* A key that has expired before the flush counts as expired, with the version that it had then. */
    uint64_t flushed = shard_flushed_at(run->machine, token, key, data.version);
    if (flushed != 0 &&
        !shard_expired(end_ms,
                       shard_settings_keep_expired(&run->machine->settings) ? 0 : flushed)) {
        row.flushed = flushed;
        row_set_absent(run, token, &row);
    } else if (end_ms != 0 &&
               (flushed != 0 || shard_expired(end_ms, shard_expiry_clock(run, key, run->clock)))) {
        row.ended_by_fields = end_ms != data.expiry_ms;
        row.expiry_ms = end_ms;
        row_set_absent(run, token, &row);
    } else {
        run->read_overdue |= shard_expired(end_ms, run->clock);
        if (shard_expired(row.fields_ms, run->clock))
            shard_note_unversioned(run->machine); /* Only the field's removal gives a version. */
        row.live = true;
        row.version = data.version;
        row.value = data.value;
        if (end_ms != 0 && shard_expired(end_ms, shard_expiry_clock(run, key, run->stamp))) {
            status = TORC_STALE;
            goto fail_decode;
        }
    }
    *ret_row = row;
    return TORC_OK;

fail_decode:
    shard_row_release(&row);
    return status;
}

enum torc_status shard_row_load(struct shard_run *run, uint64_t token, const struct wire_op *op,
                                struct shard_row *row)
{
    if (!shard_row_is_split(row))
        return TORC_OK;
    /* row->split has all of the head. While the head is held, the row cache can make no room for pieces. */
    shard_row_release(row);
    enum torc_status status =
        shard_split_load(run, data_key(run->machine, token, op->key), op, row);
    if (status != TORC_OK)
        shard_row_release(row);
    return status;
}

enum torc_status shard_row_gather(struct shard_run *run, uint64_t token, const struct wire_op *op,
                                  struct shard_row *row, struct base_builder *contents)
{
    shard_row_release(row);
    return shard_split_gather(run, data_key(run->machine, token, op->key), row, op->value,
                              contents);
}

enum torc_status shard_row_cost(struct shard_run *run, uint64_t token, const struct wire_op *op,
                                struct shard_split_cost *ret_cost)
{
    return shard_split_cost(run, data_key(run->machine, token, op->key), op, ret_cost);
}

void shard_row_release(struct shard_row *row)
{
    if (row->held.handle != NULL)
        store_value_release(&row->held);
    row->held = (struct store_value){0};
}

uint8_t *shard_row_value(struct shard_run *run, size_t size)
{
    struct shard_machine *machine = run->machine;
    return base_builder_resize(&machine->value,
                               SHARD_DATA_HEAD_SIZE + size + SHARD_HEAD_TAIL_SIZE) +
           SHARD_DATA_HEAD_SIZE;
}

/* Reports the key to the leader if it moves the vnode to or from another group. */
static void report_written(const struct shard_run *run, uint64_t token, struct base_bytes key)
{
    if (run->machine->watch.count > 0)
        shard_vnode_written(run->machine, token, key);
}

/* The row is replaced as a whole, so its draft is outdated, and need not be written. */
static void draft_drop(struct shard_run *run, struct base_bytes state_key)
{
    struct shard_draft *draft = shard_drafts_find(&run->machine->drafts, state_key);
    if (draft != NULL)
        shard_draft_drop(&run->machine->drafts, draft);
}

static void row_store(struct shard_run *run, struct base_bytes state_key, struct base_bytes row)
{
    if (run->tentative != NULL)
        store_batch_put(run->tentative, state_key, row);
    else
        shard_split_put(run, state_key, row);
}

/* Rows of other vnodes are copies of a move. */
static bool is_owned(const struct shard_machine *machine, uint64_t token)
{
    return shard_vnode_owned(machine, ring_vnode(token, machine->config.vnode_bits));
}

/* Counts a client's key whose expired row is removed or replaced. */
static void expiry_count(struct shard_machine *machine, uint64_t token, struct base_bytes key,
                         const struct shard_row *old)
{
    if (old->live || old->flushed != 0 || base_key_read(key).kind != BASE_KEY_NAMED ||
        !is_owned(machine, token))
        return;
    if (old->ended_by_fields)
        machine->fields_expired += old->fields_count;
    else
        machine->keys_expired++;
}

/* Each field with an expiry is a unit of load (removal.h). */
static void fields_load_add(struct shard_machine *machine, uint64_t token, int64_t count)
{
    if (is_owned(machine, token))
        machine->queues[SHARD_REMOVAL_KEYS].load += (uint64_t)count;
}

/* Does all that goes with a write of a row, except to store it. `due_ms` is its place in the index, or 0. */
static void row_written(struct shard_run *run, uint64_t token, struct base_bytes key,
                        const struct shard_row *old, uint64_t due_ms)
{
    if (run->tentative != NULL)
        return;
    report_written(run, token, key);
    if (run->machine->changes != NULL || run->machine->expiries != NULL)
        shard_changes_row(run->machine, token, key, old, false /* is_deleted */);
    if (old != NULL && (old->expiry_ms | old->fields_ms) != 0 && old->stored) {
        expiry_count(run->machine, token, key, old);
        if (old->fields_count != 0)
            fields_load_add(run->machine, token, -(int64_t)old->fields_count);
        if (shard_row_due_ms(old) != due_ms)
            shard_index_delete(run, shard_row_due_ms(old), token, key);
    }
    if (due_ms != 0)
        shard_index_put(run, due_ms, token, key);
}

/* For a head that is timed, or that replaces a timed one. Returns its place in the index. Whoever has removed or
 * overwritten the fields that expired first, the first expiry has changed. */
static uint64_t fields_written(struct shard_run *run, uint64_t token, struct base_bytes key,
                               const struct shard_row *old, uint64_t expiry_ms,
                               struct base_bytes head)
{
    struct collection_times times = collection_head_times(head);
    if (run->tentative != NULL)
        return expiry_ms;
    fields_load_add(run->machine, token, (int64_t)times.count);
    if (old != NULL && old->live && shard_expired(old->fields_ms, run->clock) &&
        times.first_ms != old->fields_ms && is_owned(run->machine, token))
        shard_changes_fields(run->machine, key);
    return shard_earlier_ms(expiry_ms, times.first_ms);
}

/* Lets the leader wake the routers whose clients wait for the key. */
static void collection_written(struct shard_run *run, uint64_t token)
{
    if (run->tentative == NULL)
        shard_outcomes_add(run->outcomes, &(struct shard_outcome){.kind = SHARD_COLLECTION_WRITTEN,
                                                                  .number = token});
}

static void row_put(struct shard_run *run, uint64_t token, struct base_bytes key,
                    const struct shard_row *old, uint64_t expiry_ms, size_t value_size,
                    bool is_head)
{
    struct shard_machine *machine = run->machine;
    TORC_ASSERT(machine->value.capacity >= SHARD_DATA_HEAD_SIZE + value_size);
    /* Below level 7 a PREPARE may run into the millisecond in which a key expires that it has
     * written. An operation that keeps this expiry then leaves a key that is gone at once.
     * But a round's part keeps its key from expiring, and later operations must still find that key. */
    if (shard_expired(expiry_ms, run->clock) && !shard_settings_keep_expired(&machine->settings) &&
        (run->tentative != NULL ||
         shard_expired(expiry_ms, shard_expiry_clock(run, key, run->clock)))) {
        TORC_ASSERT(run->tentative != NULL);
        shard_row_delete(run, token, key, old);
        return;
    }
    shard_data_head_write(machine->value.data, run->clock, expiry_ms);
    uint64_t due_ms = expiry_ms;
    if (is_head) {
        struct base_bytes head = {machine->value.data + SHARD_DATA_HEAD_SIZE, value_size};
        if (collection_head_is_timed(head) || (old != NULL && old->fields_ms != 0))
            due_ms = fields_written(run, token, key, old, expiry_ms, head);
        shard_data_mark_head(machine->value.data, value_size);
        value_size += SHARD_HEAD_TAIL_SIZE;
    }
    if (is_head || (old != NULL && old->head.size > 0))
        collection_written(run, token);
    struct base_bytes state_key = data_key(machine, token, key);
    draft_drop(run, state_key);
    row_store(run, state_key,
              base_bytes_of(machine->value.data, SHARD_DATA_HEAD_SIZE + value_size));
    row_written(run, token, key, old, due_ms);
}

void shard_row_put(struct shard_run *run, uint64_t token, struct base_bytes key,
                   const struct shard_row *old, uint64_t expiry_ms, size_t value_size)
{
    row_put(run, token, key, old, expiry_ms, value_size, false /* is_head */);
}

void shard_row_put_head(struct shard_run *run, uint64_t token, struct base_bytes key,
                        const struct shard_row *old, uint64_t expiry_ms, size_t head_size)
{
    row_put(run, token, key, old, expiry_ms, head_size, true /* is_head */);
}

void shard_row_patch(struct shard_run *run, uint64_t token, struct base_bytes key,
                     const struct shard_row *old, const struct value_change *value)
{
    struct shard_machine *machine = run->machine;
    size_t old_size = old->value.size;
    if (old->live && old->head.size > 0) { /* Only its expiry changes. */
        memcpy(shard_row_value(run, old_size), old->head.data, old_size);
        shard_row_put_head(run, token, key, old, value->expiry_ms, old_size);
        return;
    }
    if (shard_row_is_split(old)) {
        shard_split_patch(run, data_key(machine, token, key), old, value);
        row_written(run, token, key, old, value->expiry_ms);
        return;
    }
    if (old->split.piece_size != 0) /* The value has expired, and a new one begins. */
        draft_drop(run, data_key(machine, token, key));
    if (!shard_needs_draft(run, value->size) || shard_expired(value->expiry_ms, run->clock)) {
        uint8_t *at = shard_row_value(run, value->size);
        if (old_size > 0)
            memcpy(at, old->value.data, old_size);
        value_patch(value, at, old_size);
        shard_row_put(run, token, key, old, value->expiry_ms, value->size);
        return;
    }
    struct shard_draft *draft = shard_drafts_add(&machine->drafts, data_key(machine, token, key));
    /* Counts the write that is to come, so that the entry is full before its drafts are too many. */
    machine->work += value->size - (draft->state == SHARD_DRAFT_CHANGED ? old_size : 0);
    uint8_t *at = shard_draft_resize(&machine->drafts, draft, value->size);
    if (draft->state < SHARD_DRAFT_KEPT && old_size > 0)
        memcpy(at, old->value.data, old_size);
    value_patch(value, at, old_size);
    draft->state = SHARD_DRAFT_CHANGED;
    draft->data.version = run->clock;
    draft->data.expiry_ms = value->expiry_ms;
    shard_data_head_write(draft->row, run->clock, value->expiry_ms);
    row_written(run, token, key, old, value->expiry_ms);
}

enum torc_status shard_row_commit_pieces(struct shard_run *run, uint64_t token,
                                         const struct shard_change *change,
                                         const struct shard_row *old)
{
    if ((old->split.piece_size != change->data.piece_size && !shard_has_pending(&old->split)) ||
        shard_pieces_hash(&old->split) != change->data.pieces_hash)
        return TORC_DAMAGED;
    shard_split_commit(run, data_key(run->machine, token, change->key), change->data,
                       change->pieces);
    row_written(run, token, change->key, old, change->data.expiry_ms);
    return TORC_OK;
}

void shard_rows_settle(struct shard_run *run)
{
    struct shard_drafts *drafts = &run->machine->drafts;
    struct shard_draft *draft;
    struct base_bytes state_key;
    for (size_t cursor = 0; (draft = shard_drafts_next(drafts, &cursor, &state_key)) != NULL;) {
        if (draft->state == SHARD_DRAFT_CHANGED && draft->data.piece_size != 0)
            shard_split_settle(run, state_key, draft);
        else if (draft->state == SHARD_DRAFT_CHANGED)
            row_store(run, state_key, shard_draft_row(draft));
        shard_draft_drop(drafts, draft);
    }
    shard_drafts_clear(drafts);
    run->has_drafts = false;
}

enum { DELETION_PERIOD_MS = 60 * 1000 };

static uint64_t deletion_period(const struct shard_machine *machine)
{
    return base_hlc_to_ms(machine->state.clock) / DELETION_PERIOD_MS;
}

static void deletion_count(struct shard_machine *machine)
{
    struct shard_deletion_count *deletions = &machine->deletions;
    uint64_t period = deletion_period(machine);
    if (period != deletions->period) {
        deletions->previous = period == deletions->period + 1 ? deletions->current : 0;
        deletions->current = 0;
        deletions->period = period;
    }
    deletions->current++;
}

uint64_t shard_rows_deleted_lately(const struct shard_machine *machine)
{
    const struct shard_deletion_count *deletions = &machine->deletions;
    uint64_t passed = deletion_period(machine) - deletions->period;
    return passed > 1 ? 0 : deletions->current + (passed == 0 ? deletions->previous : 0);
}

void shard_row_drop(struct shard_run *run, uint64_t token, struct base_bytes key,
                    const struct shard_row *old)
{
    if (!base_key_is_page(key)) /* Walks never step over pages. */
        deletion_count(run->machine);
    report_written(run, token, key);
    shard_run_delete(run, data_key(run->machine, token, key));
    if (old != NULL && old->stored && shard_row_due_ms(old) != 0)
        shard_index_delete(run, shard_row_due_ms(old), token, key);
}

/* Deletes a row, and notes the deletion in its vnode. In a PREPARE, only notes it as tentative. */
static void row_remove(struct shard_run *run, uint64_t token, struct base_bytes key,
                       const struct shard_row *old, uint64_t clock)
{
    draft_drop(run, data_key(run->machine, token, key));
    if (run->tentative != NULL) {
        uint8_t head[SHARD_DATA_HEAD_SIZE];
        base_put_le64(head, clock);
        base_put_le64(head + 8, SHARD_ROW_DELETED_MS);
        store_batch_put(run->tentative, data_key(run->machine, token, key),
                        base_bytes_of(head, sizeof(head)));
        return;
    }
    shard_row_drop(run, token, key, old);
    if (base_key_is_page(key)) /* No client can watch it. */
        return;
    if (old != NULL && old->stored)
        expiry_count(run->machine, token, key, old);
    if (old != NULL && old->fields_count != 0)
        fields_load_add(run->machine, token, -(int64_t)old->fields_count);
    if (old != NULL && old->head.size > 0)
        collection_written(run, token);
    if (run->machine->changes != NULL || run->machine->expiries != NULL)
        shard_changes_row(run->machine, token, key, old, true /* is_deleted */);
    shard_deleted_keys_add(run, key, clock);
    shard_vnode_deleted(run, ring_vnode(token, run->machine->config.vnode_bits), clock);
}

void shard_row_delete(struct shard_run *run, uint64_t token, struct base_bytes key,
                      const struct shard_row *old)
{
    row_remove(run, token, key, old, run->clock);
}

void shard_row_expire(struct shard_run *run, uint64_t token, struct base_bytes key,
                      const struct shard_row *old)
{
    TORC_ASSERT(old->stored && (!old->live || TORC_MUTANT(REMOVAL_BLIND)));
    row_remove(run, token, key, old, shard_row_ended(old));
}

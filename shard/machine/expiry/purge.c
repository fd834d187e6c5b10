#include "shard/machine/expiry/purge.h"

#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/rows/pages.h"
#include "shard/machine/state/counts_int.h"

/* The most that one entry does. All replicas must use the same limits, so these never change. */
enum {
    STEP_DELETIONS_MAX = 512,
    STEP_ROWS_MAX = 8192,
    STEP_BYTES_MAX = 1 << 20,
    SEEK_ROWS = 512, /* A seek counts as so many rows. */
};

struct step {
    const struct shard_machine *machine;
    struct shard_merge merge;
    struct shard_purge_position position;
    /* The entry deletes these keys, which are encoded as by wire_key_write.
     * An empty key stands for all marks of its token's vnode. */
    struct base_builder keys;
    size_t deletions, rows, bytes;
    bool has_met_lock;
};

/* Finds the first owned vnode with marks, starting with `vnode`. */
static bool marked_find(const struct shard_machine *machine, uint32_t vnode, uint32_t *ret_vnode)
{
    for (; machine->counts.mark_count > 0 && shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        *ret_vnode = vnode;
        if (shard_vnode_owned(machine, vnode) && shard_mark_next(machine, vnode, &(uint16_t){0}))
            return true;
    }
    return false;
}

/* A standby loses rows only by the deletions of its source. */
bool shard_purge_is_due(const struct shard_machine *machine)
{
    uint32_t vnode;
    return !shard_removals_are_off(machine, SHARD_REMOVAL_GARBAGE) &&
           (marked_find(machine, machine->counts.head.purge.vnode, &vnode) ||
            marked_find(machine, 0, &vnode));
}

bool shard_purge_is_blocked(const struct shard_machine *machine)
{
    return machine->counts.is_purge_blocked;
}

size_t shard_purge_write(uint8_t *at, size_t capacity)
{
    return shard_internal_write(&(struct wire_op){.type = WIRE_OP_PURGE}, at, capacity);
}

/* ---- Finding rows ---- */

static void seek(struct step *step)
{
    struct shard_vnode_range range;
    shard_vnode_range(step->machine, step->position.vnode, step->position.token, &range);
    shard_merge_seek(&step->merge, base_bytes_of(range.first, sizeof(range.first)));
    step->rows += SEEK_ROWS;
}

static void deletion_add(struct step *step, uint64_t token, struct base_bytes key)
{
    uint8_t *at = base_builder_grow(&step->keys, WIRE_KEY_HEADER_SIZE + key.size);
    base_put_le64(at, token);
    base_put_le16(at + 8, (uint16_t)key.size);
    if (key.size > 0)
        memcpy(at + WIRE_KEY_HEADER_SIZE, key.data, key.size);
    step->deletions++;
}

static struct base_bytes deletion_next(const struct step *step, size_t *cursor, uint64_t *ret_token)
{
    const uint8_t *at = step->keys.data + *cursor;
    struct base_bytes key = base_bytes_of(at + WIRE_KEY_HEADER_SIZE, base_get_le16(at + 8));
    *ret_token = base_get_le64(at);
    *cursor += WIRE_KEY_HEADER_SIZE + key.size;
    return key;
}

static bool is_full(const struct step *step)
{
    return step->deletions >= STEP_DELETIONS_MAX || step->rows >= STEP_ROWS_MAX ||
           step->bytes >= STEP_BYTES_MAX;
}

/* A transaction has seen a locked row, and may have prepared the garbage of its pages. So the row stays, and with it
 * the marks, until the next pass. */
static enum torc_status row_take(struct step *step, uint64_t token, struct base_bytes key,
                                 struct base_bytes row)
{
    struct shard_data data;
    enum shard_blocker blocker;
    enum torc_status status = shard_data_read(row, &data);
    step->position.token = token;
    step->rows++;
    step->bytes += key.size + row.size;
    if (status != TORC_OK || shard_flushed_at(step->machine, token, key, data.version) == 0)
        return status;
    if (shard_removal_is_blocked(step->machine, token, key, &blocker)) {
        step->has_met_lock = true;
        step->position.keeps_marks = true;
        return TORC_OK;
    }
    step->bytes += shard_pieces_deletion_work(&data, SHARD_KEY_DATA_SIZE + key.size);
    deletion_add(step, token, key);
    return TORC_OK;
}

/* Follows the last row of a vnode. False: the step ends. */
static bool vnode_end(struct step *step)
{
    uint32_t vnode = step->position.vnode;
    if (!step->position.keeps_marks || TORC_MUTANT(PURGE_FORGETS_LOCKED))
        deletion_add(step, shard_vnode_first_token(step->machine, vnode), base_bytes_of(NULL, 0));
    bool has_next = marked_find(step->machine, vnode + 1, &vnode);
    step->position = (struct shard_purge_position){.vnode = has_next ? vnode : 0};
    return has_next && !is_full(step);
}

/* TORC_OK, TORC_IO, TORC_DAMAGED. */
static enum torc_status rows_find(struct step *step)
{
    for (seek(step);;) {
        struct base_bytes state_key, row, key;
        uint64_t token;
        enum torc_status status = shard_merge_next(&step->merge, &state_key, &row);
        if (status == TORC_NOT_FOUND) {
            (void)vnode_end(step);
            return TORC_OK;
        }
        if (status == TORC_OK)
            status = shard_key_data_read(state_key, &token, &key);
        if (status != TORC_OK)
            return status;
        uint32_t vnode = ring_vnode(token, step->machine->config.vnode_bits);
        if (vnode > step->position.vnode && !vnode_end(step))
            return TORC_OK;
        if (vnode > step->position.vnode) /* The iteration has missed the marks of a vnode. */
            return TORC_DAMAGED;
        if (vnode < step->position.vnode) {
            seek(step);
        } else if (is_full(step) && token != step->position.token) {
            step->position.token = token;
            return TORC_OK;
        } else if ((status = row_take(step, token, key, row)) != TORC_OK) {
            return status;
        }
    }
}

/* Call it only if a purge is due. The caller frees step->keys. */
static enum torc_status step_find(struct step *step, const struct shard_machine *machine,
                                  struct shard_merge merge)
{
    uint8_t end[SHARD_KEY_SPACE_SIZE];
    uint32_t vnode = 0;
    *step = (struct step){.machine = machine,
                          .merge = merge,
                          .position = machine->counts.head.purge,
                          .keys = base_builder_empty(machine->allocator)};
    bool is_found =
        marked_find(machine, step->position.vnode, &vnode) || marked_find(machine, 0, &vnode);
    TORC_ASSERT(is_found);
    if (vnode != step->position.vnode)
        step->position = (struct shard_purge_position){.vnode = vnode};
    shard_key_space_end_write(end, 'd', machine->config.group);
    step->merge.end = base_bytes_of(end, sizeof(end));
    enum torc_status status = rows_find(step);
    shard_merge_close(&step->merge);
    step->merge = (struct shard_merge){0};
    return status;
}

static void marks_name(struct shard_needs *needs, uint64_t token)
{
    uint32_t vnode = ring_vnode(token, needs->machine->config.vnode_bits);
    uint8_t key[BASE_KEY_TABLE_SIZE];
    for (uint16_t database = 0; shard_mark_next(needs->machine, vnode, &database); database++)
        shard_needs_deletion(needs, base_key_flush_write(key, token, database));
}

void shard_purge_name(struct shard_needs *needs)
{
    struct shard_merge merge;
    struct step step;
    if (!shard_purge_is_due(needs->machine) || !shard_needs_merge(needs, &merge))
        return;
    bool is_missing = step_find(&step, needs->machine, merge) == TORC_IO;
    needs->is_missing |= is_missing;
    for (size_t cursor = 0; !is_missing && cursor < step.keys.size;) {
        uint64_t token;
        struct base_bytes key = deletion_next(&step, &cursor, &token);
        if (key.size > 0)
            shard_needs_deletion(needs, key);
        else
            marks_name(needs, token);
    }
    base_builder_fini(&step.keys);
}

/* ---- Deleting ---- */

static enum torc_status key_delete(struct shard_run *run, uint64_t token, struct base_bytes key)
{
    struct shard_row row;
    enum torc_status status = shard_row_read_for(run, token, key, VALUE_USE_HEAD, &row);
    if (status != TORC_OK)
        return status;
    if (row.stored && !row.live) {
        struct shard_discard discard = shard_discard_note(run, token, &row);
        shard_row_expire(run, token, key, &row);
        shard_discard_end(run, &discard, true /* is_replaced */);
    }
    shard_row_release(&row);
    return TORC_OK;
}

static void marks_delete(struct shard_run *run, uint64_t token)
{
    uint32_t vnode = ring_vnode(token, run->machine->config.vnode_bits);
    uint8_t key[BASE_KEY_TABLE_SIZE];
    for (uint16_t database = 0; shard_mark_next(run->machine, vnode, &database); database++)
        shard_row_delete(run, token, base_key_flush_write(key, token, database), NULL);
}

enum torc_status shard_purge_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct step step;
    (void)op;
    if (!shard_purge_is_due(machine))
        return TORC_OK;
    enum torc_status status = step_find(&step, machine, shard_run_merge(run));
    for (size_t cursor = 0; status == TORC_OK && cursor < step.keys.size;) {
        uint64_t token;
        struct base_bytes key = deletion_next(&step, &cursor, &token);
        if (key.size > 0)
            status = key_delete(run, token, key);
        else
            marks_delete(run, token);
    }
    base_builder_fini(&step.keys);
    const struct shard_counts_head before = machine->counts.head;
    machine->counts.head.purge = step.position;
    machine->counts.is_purge_blocked = step.has_met_lock && step.deletions == 0;
    shard_counts_head_store(run, &before);
    return status;
}

#include "shard/machine/rows/emptying.h"

#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"

enum {
    /* The most that one step removes, so that no entry delays the group. Values count, because
     * they are read. */
    DELETE_ROWS_MAX = 256,
    DELETE_BYTES_MAX = 1024 * 1024,
    GONE_HEAD_SIZE = 18, /* For each row to be deleted: u64 token, u64 expiry, u16 key size. */
};

/* Lists the next rows to delete in the machine's value memory. TORC_OK: there may be more rows.
 * TORC_NOT_FOUND: these are the last. TORC_IO, TORC_DAMAGED. */
static enum torc_status gone_collect(struct shard_machine *machine, struct shard_merge *merge,
                                     size_t *ret_size)
{
    size_t size = 0, bytes = 0;
    for (int rows = 0; rows < DELETE_ROWS_MAX && bytes < DELETE_BYTES_MAX; rows++) {
        struct base_bytes state_key, state_value, key;
        struct shard_data data;
        uint64_t token;
        enum torc_status status = shard_merge_next(merge, &state_key, &state_value);
        if (status == TORC_OK)
            status = shard_key_data_read(state_key, &token, &key);
        if (status == TORC_OK)
            status = shard_data_read(state_value, &data);
        if (status != TORC_OK) {
            *ret_size = size;
            return status;
        }
        uint8_t *at = base_builder_resize(&machine->value, size + GONE_HEAD_SIZE + key.size) + size;
        base_put_le64(at, token);
        base_put_le64(at + 8, shard_data_due_ms(&data));
        base_put_le16(at + 16, (uint16_t)key.size);
        memcpy(at + GONE_HEAD_SIZE, key.data, key.size);
        size += GONE_HEAD_SIZE + key.size;
        bytes +=
            state_key.size + state_value.size + shard_pieces_deletion_work(&data, state_key.size);
    }
    *ret_size = size;
    return TORC_OK;
}

static uint64_t page_count(const struct shard_machine *machine, uint32_t vnode)
{
    return shard_sums_of_part(machine->sums, shard_part_of_pages(vnode, machine->config.vnode_bits))
        .rows;
}

/* Lists the next pages to delete. They all have one token, so the search goes on at the last one's key. */
static enum torc_status gone_pages_find(struct shard_machine *machine, uint32_t vnode,
                                        struct shard_merge merge, size_t *ret_size)
{
    const struct shard_deletion *deletion = &machine->deletion;
    struct shard_vnode_range range;
    shard_vnode_page_range(machine, vnode, &range);
    merge.end = base_bytes_of(range.end, range.end_size);
    shard_merge_seek(&merge, deletion->vnode == vnode && deletion->page[0] != 0
                                 ? base_bytes_of(deletion->page, sizeof(deletion->page))
                                 : base_bytes_of(range.first, sizeof(range.first)));
    enum torc_status status = gone_collect(machine, &merge, ret_size);
    shard_merge_close(&merge);
    return status;
}

/* Does that for a vnode: first for its pages, then for its keys. `merge` says where the rows come from. */
static enum torc_status gone_find(struct shard_machine *machine, uint32_t vnode,
                                  struct shard_merge merge, size_t *ret_size)
{
    struct shard_vnode_range range;
    if (page_count(machine, vnode) > 0 || (machine->state.level >= CLUSTER_LEVEL_COLLECTIONS &&
                                           !shard_sums_first_count(machine->sums)->is_done)) {
        enum torc_status status = gone_pages_find(machine, vnode, merge, ret_size);
        if (status != TORC_NOT_FOUND || *ret_size > 0)
            return status == TORC_NOT_FOUND ? TORC_OK : status;
    }
    shard_vnode_range(machine, vnode,
                      machine->deletion.vnode == vnode ? machine->deletion.token : 0, &range);
    merge.end = base_bytes_of(range.end, range.end_size);
    shard_merge_seek(&merge, base_bytes_of(range.first, sizeof(range.first)));
    enum torc_status status = gone_collect(machine, &merge, ret_size);
    shard_merge_close(&merge);
    return status;
}

void shard_emptying_name(struct shard_needs *needs, uint32_t vnode)
{
    struct shard_machine *machine = needs->machine;
    struct shard_merge merge;
    size_t size;
    if (!shard_needs_merge(needs, &merge))
        return;
    if (gone_find(machine, vnode, merge, &size) == TORC_IO) {
        needs->is_missing = true;
        return;
    }
    for (size_t cursor = 0; cursor < size;) {
        const uint8_t *at = machine->value.data + cursor;
        size_t key_size = base_get_le16(at + 16);
        if (base_get_le64(at + 8) != 0) /* Only a key with an expiry has a further row. */
            shard_needs_deletion(needs, base_bytes_of(at + GONE_HEAD_SIZE, key_size));
        cursor += GONE_HEAD_SIZE + key_size;
    }
}

static void gone_drop(struct shard_run *run, size_t size)
{
    struct shard_machine *machine = run->machine;
    for (size_t cursor = 0; cursor < size;) {
        const uint8_t *at = machine->value.data + cursor;
        uint64_t token = base_get_le64(at);
        struct shard_row old = {.stored = true, .expiry_ms = base_get_le64(at + 8)};
        size_t key_size = base_get_le16(at + 16);
        struct base_bytes key = base_bytes_of(at + GONE_HEAD_SIZE, key_size);
        shard_row_drop(run, token, key, &old);
        if (base_key_is_page(key))
            shard_key_data_write(machine->deletion.page, machine->config.group, token, key);
        machine->deletion.token = token;
        cursor += GONE_HEAD_SIZE + key_size;
    }
}

enum torc_status shard_emptying_step(struct shard_run *run, uint32_t vnode)
{
    struct shard_machine *machine = run->machine;
    if (machine->deletion.vnode != vnode)
        machine->deletion = (struct shard_deletion){.vnode = vnode};
    size_t size;
    enum torc_status status = gone_find(machine, vnode, shard_run_merge(run), &size);
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return status;
    gone_drop(run, size);
    if (status == TORC_OK)
        return TORC_OK;
    /* Rows that the iteration has missed would come back to life when the vnode is filled again. */
    if (!shard_sum_equal(shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode),
                         (struct shard_sum){0}) ||
        page_count(machine, vnode) > 0) {
        shard_sums_note_mismatch(machine->sums);
        return TORC_DAMAGED;
    }
    return TORC_NOT_FOUND;
}

#include "shard/node/backup/steps.h"

#include "lib/base/slice.h"
#include "shard/txn/entry.h"

enum { SUMMARY_HEAD_SIZE = 60, FLAG_LOADING = 1, FLAG_KNOWN = 2, FLAG_TABLES = 4, FLAG_CLOSED = 8 };
/* With this flag a summary ends with the u32 number of its flushes, and those. */
enum { FLAG_FLUSHES = 16, FLUSH_SIZE = 14 };

void node_step_pair_add(struct base_builder *arguments, struct node_step_pair pair)
{
    uint8_t *at = base_builder_grow(arguments, NODE_STEP_PAIR_SIZE);
    base_put_le32(at, pair.shard);
    base_put_le64(at + 4, pair.number);
}

bool node_step_pair_next(struct base_bytes *rest, struct node_step_pair *ret_pair)
{
    if (rest->size < NODE_STEP_PAIR_SIZE)
        return false;
    const uint8_t *at = base_slice_take(rest, NODE_STEP_PAIR_SIZE).data;
    *ret_pair = (struct node_step_pair){base_get_le32(at), base_get_le64(at + 4)};
    return true;
}

void node_summary_vnode_add(struct base_builder *vnodes, const struct node_summary_vnode *vnode)
{
    uint8_t *at = base_builder_grow(vnodes, NODE_SUMMARY_VNODE_SIZE);
    base_put_le32(at, vnode->vnode);
    base_put_le64(at + 4, vnode->epoch);
    base_put_le64(at + 12, vnode->keys.rows);
    base_put_le64(at + 20, vnode->keys.hash);
    base_put_le64(at + 28, vnode->pages.rows);
    base_put_le64(at + 36, vnode->pages.hash);
}

bool node_summary_vnode_next(struct base_bytes *rest, struct node_summary_vnode *ret_vnode)
{
    if (rest->size < NODE_SUMMARY_VNODE_SIZE)
        return false;
    const uint8_t *at = base_slice_take(rest, NODE_SUMMARY_VNODE_SIZE).data;
    *ret_vnode =
        (struct node_summary_vnode){.vnode = base_get_le32(at),
                                    .epoch = base_get_le64(at + 4),
                                    .keys = {base_get_le64(at + 12), base_get_le64(at + 20)},
                                    .pages = {base_get_le64(at + 28), base_get_le64(at + 36)}};
    return true;
}

void node_summary_flush_add(struct base_builder *flushes, const struct node_summary_flush *flush)
{
    uint8_t *at = base_builder_grow(flushes, FLUSH_SIZE);
    base_put_le32(at, flush->vnode);
    base_put_le16(at + 4, flush->marks);
    base_put_le64(at + 6, flush->flushed_rows);
}

bool node_summary_flush_next(struct base_bytes *rest, struct node_summary_flush *ret_flush)
{
    if (rest->size < FLUSH_SIZE)
        return false;
    const uint8_t *at = base_slice_take(rest, FLUSH_SIZE).data;
    *ret_flush = (struct node_summary_flush){base_get_le32(at), base_get_le16(at + 4),
                                             base_get_le64(at + 6)};
    return true;
}

void node_summary_add(struct base_builder *answer, const struct node_summary *summary)
{
    uint8_t *at = base_builder_grow(answer, SUMMARY_HEAD_SIZE);
    base_put_le32(at, summary->shard);
    base_put_le32(at + 4, (summary->is_loading ? FLAG_LOADING : 0U) |
                              (summary->is_closed ? FLAG_CLOSED : 0U) |
                              (summary->is_known ? FLAG_KNOWN : 0U) |
                              (summary->has_tables ? FLAG_TABLES : 0U) |
                              (summary->flushes.size > 0 ? FLAG_FLUSHES : 0U));
    base_put_le32(at + 8, (uint32_t)(summary->vnodes.size / NODE_SUMMARY_VNODE_SIZE));
    base_put_le32(at + 12, (uint32_t)(summary->prepared.size / TXN_ATTEMPT_SIZE));
    base_put_le32(at + 16, (uint32_t)(summary->committed.size / TXN_ATTEMPT_SIZE));
    base_put_le64(at + 20, summary->digest);
    base_put_le64(at + 28, summary->clock);
    base_put_le64(at + 36, summary->journal.history);
    base_put_le64(at + 44, summary->journal.first);
    base_put_le64(at + 52, summary->journal.end);
    base_builder_append(answer, summary->vnodes);
    base_builder_append(answer, summary->prepared);
    base_builder_append(answer, summary->committed);
    if (summary->flushes.size > 0)
        base_put_le32(base_builder_grow(answer, sizeof(uint32_t)),
                      (uint32_t)(summary->flushes.size / FLUSH_SIZE));
    base_builder_append(answer, summary->flushes);
}

bool node_summary_next(struct base_bytes *rest, struct node_summary *ret_summary)
{
    if (rest->size < SUMMARY_HEAD_SIZE)
        return false;
    const uint8_t *at = rest->data;
    uint64_t vnodes_size = (uint64_t)base_get_le32(at + 8) * NODE_SUMMARY_VNODE_SIZE;
    uint64_t prepared_size = (uint64_t)base_get_le32(at + 12) * TXN_ATTEMPT_SIZE;
    uint64_t committed_size = (uint64_t)base_get_le32(at + 16) * TXN_ATTEMPT_SIZE;
    uint64_t size = SUMMARY_HEAD_SIZE + vnodes_size + prepared_size + committed_size;
    size_t count_size = (base_get_le32(at + 4) & FLAG_FLUSHES) != 0 ? sizeof(uint32_t) : 0;
    if (size + count_size > rest->size)
        return false;
    uint64_t flushes_size = count_size == 0 ? 0 : (uint64_t)base_get_le32(at + size) * FLUSH_SIZE;
    if (size + count_size + flushes_size > rest->size)
        return false;
    (void)base_slice_take(rest, SUMMARY_HEAD_SIZE);
    *ret_summary = (struct node_summary){.shard = base_get_le32(at),
                                         .is_loading = (base_get_le32(at + 4) & FLAG_LOADING) != 0,
                                         .has_tables = (base_get_le32(at + 4) & FLAG_TABLES) != 0,
                                         .is_closed = (base_get_le32(at + 4) & FLAG_CLOSED) != 0,
                                         .is_known = (base_get_le32(at + 4) & FLAG_KNOWN) != 0,
                                         .digest = base_get_le64(at + 20),
                                         .clock = base_get_le64(at + 28),
                                         .journal = {.history = base_get_le64(at + 36),
                                                     .first = base_get_le64(at + 44),
                                                     .end = base_get_le64(at + 52)}};
    ret_summary->vnodes = base_slice_take(rest, vnodes_size);
    ret_summary->prepared = base_slice_take(rest, prepared_size);
    ret_summary->committed = base_slice_take(rest, committed_size);
    (void)base_slice_take(rest, count_size);
    ret_summary->flushes = base_slice_take(rest, flushes_size);
    return true;
}

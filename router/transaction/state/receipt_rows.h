/*
 * router/transaction/state/receipt_rows -- the rows that store the receipts of pops (docs/understand/pops.md#receipts). They are rows of
 * code (lib/base/key.h), so no client can name or list them.
 *
 *     {receiptsN}         index N, from 0 to 63: for each receipt u64 id, u64 stamp, u32 number of parts
 *     {receiptsN}ID.P     part P of the content of a receipt. ID has 16 hexadecimal digits
 *
 * The tag puts the parts into the vnode of their index. An index without receipts has no row. A stamp is the
 * clock of the index's shard, in milliseconds. The parts together are
 *
 *     u8 origin, u8 database, words (lib/collection/words.h): the key, then the elements as they were popped
 *
 * In a sorted set each member is followed by its score, as text. Numbers are little-endian. These forms must
 * never change.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_RECEIPT_ROWS_H
#define TORC_ROUTER_TRANSACTION_STATE_RECEIPT_ROWS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/key.h"

enum {
    ROUTER_RECEIPT_INDEX_COUNT = 64,
    ROUTER_RECEIPT_ENTRY_SIZE = 20,
    ROUTER_RECEIPT_KEY_SIZE = BASE_KEY_HEAD_SIZE + 40,
};

/* Where the elements came from. */
enum router_origin {
    ROUTER_NO_ORIGIN = 0,
    ROUTER_FROM_LEFT = 'l',
    ROUTER_FROM_RIGHT = 'r',
    ROUTER_FROM_SORTED_SET = 'z',
};

struct router_receipt_entry {
    uint64_t id, stamp_ms;
    uint32_t part_count;
};

struct base_bytes router_receipt_index_key(uint8_t at[ROUTER_RECEIPT_KEY_SIZE], unsigned index);
struct base_bytes router_receipt_part_key(uint8_t at[ROUTER_RECEIPT_KEY_SIZE], unsigned index,
                                          uint64_t id, uint32_t part);

/* ---- An index ---- */

static inline size_t router_receipt_entry_count(struct base_bytes index)
{
    return index.size / ROUTER_RECEIPT_ENTRY_SIZE;
}

struct router_receipt_entry router_receipt_entry_at(struct base_bytes index, size_t place);
void router_receipt_entry_append(struct base_builder *index, struct router_receipt_entry entry);

/* ---- The content ---- */

/* `reply` is that of a blocking pop that has taken elements, in the form of lib/collection/reply.h. */
void router_receipt_content_write(struct base_builder *out, enum router_origin origin,
                                  uint8_t database, struct base_bytes reply);

/* The command that puts the elements back. Its words borrow the content. */
struct router_undo {
    struct base_bytes *args;
    size_t arg_count, capacity;
    uint8_t database;
};

/* `undo` must be all zero, or from an earlier call. False: the content is damaged. */
bool router_undo_read(const struct base_allocator *allocator, struct base_bytes content,
                      struct router_undo *undo);
void router_undo_fini(const struct base_allocator *allocator, struct router_undo *undo);

#endif /* TORC_ROUTER_TRANSACTION_STATE_RECEIPT_ROWS_H */

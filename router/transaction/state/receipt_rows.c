#include "router/transaction/state/receipt_rows.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/collection/reply.h"
#include "lib/collection/words.h"

enum { NAME_CAPACITY = ROUTER_RECEIPT_KEY_SIZE - BASE_KEY_HEAD_SIZE, CONTENT_HEAD_SIZE = 2 };

struct base_bytes router_receipt_index_key(uint8_t at[ROUTER_RECEIPT_KEY_SIZE], unsigned index)
{
    char name[NAME_CAPACITY];
    TORC_ASSERT(index < ROUTER_RECEIPT_INDEX_COUNT);
    (void)snprintf(name, sizeof(name), "{receipts%u}", index);
    return base_key_code_write(at, base_bytes_text(name));
}

struct base_bytes router_receipt_part_key(uint8_t at[ROUTER_RECEIPT_KEY_SIZE], unsigned index,
                                          uint64_t id, uint32_t part)
{
    char name[NAME_CAPACITY];
    TORC_ASSERT(index < ROUTER_RECEIPT_INDEX_COUNT);
    (void)snprintf(name, sizeof(name), "{receipts%u}%016" PRIx64 ".%" PRIu32, index, id, part);
    return base_key_code_write(at, base_bytes_text(name));
}

/* ---- An index ---- */

struct router_receipt_entry router_receipt_entry_at(struct base_bytes index, size_t place)
{
    TORC_ASSERT(place < router_receipt_entry_count(index));
    const uint8_t *at = index.data + place * ROUTER_RECEIPT_ENTRY_SIZE;
    return (struct router_receipt_entry){.id = base_get_le64(at),
                                         .stamp_ms = base_get_le64(at + 8),
                                         .part_count = base_get_le32(at + 16)};
}

void router_receipt_entry_append(struct base_builder *index, struct router_receipt_entry entry)
{
    uint8_t *at = base_builder_grow(index, ROUTER_RECEIPT_ENTRY_SIZE);
    base_put_le64(at, entry.id);
    base_put_le64(at + 8, entry.stamp_ms);
    base_put_le32(at + 16, entry.part_count);
}

/* ---- The content ---- */

void router_receipt_content_write(struct base_builder *out, enum router_origin origin,
                                  uint8_t database, struct base_bytes reply)
{
    struct collection_part part;
    char score[32];
    uint8_t *head = base_builder_grow(out, CONTENT_HEAD_SIZE);
    head[0] = (uint8_t)origin;
    head[1] = database;
    for (size_t cursor = 0; collection_part_next(reply, &cursor, &part);) {
        if (part.kind == COLLECTION_BULK) {
            collection_word_append(out, part.text);
        } else if (part.kind == COLLECTION_SCORE) {
            /* ZADD refuses the smallest scores as decimal numbers, since those are not exact. */
            (void)snprintf(score, sizeof(score), "%a", part.score);
            collection_word_append(out, base_bytes_text(score));
        }
    }
}

static void arg_add(const struct base_allocator *allocator, struct router_undo *undo,
                    struct base_bytes arg)
{
    undo->args = base_array_reserve(allocator, undo->args, &undo->capacity, undo->arg_count + 1,
                                    sizeof(*undo->args));
    undo->args[undo->arg_count++] = arg;
}

bool router_undo_read(const struct base_allocator *allocator, struct base_bytes content,
                      struct router_undo *undo)
{
    struct base_bytes word;
    size_t cursor = CONTENT_HEAD_SIZE;
    if (content.size < cursor || !collection_word_next(content, &cursor, &word))
        return false;
    uint8_t origin = content.data[0];
    bool is_sorted = origin == ROUTER_FROM_SORTED_SET;
    if (!is_sorted && origin != ROUTER_FROM_LEFT && origin != ROUTER_FROM_RIGHT)
        return false;
    undo->database = content.data[1];
    undo->arg_count = 0;
    arg_add(allocator, undo,
            base_bytes_text(is_sorted                    ? "zadd"
                            : origin == ROUTER_FROM_LEFT ? "lpush"
                                                         : "rpush"));
    arg_add(allocator, undo, word);
    if (is_sorted) /* A member that was added again keeps its new score. */
        arg_add(allocator, undo, base_bytes_text("nx"));
    size_t first = undo->arg_count;
    while (collection_word_next(content, &cursor, &word))
        arg_add(allocator, undo, word);
    /* The element that was popped first is pushed last. This also puts each score before its member. */
    for (size_t low = first, high = undo->arg_count - 1; low < high; low++, high--) {
        word = undo->args[low];
        undo->args[low] = undo->args[high];
        undo->args[high] = word;
    }
    size_t count = undo->arg_count - first;
    return cursor == content.size && count > 0 && (!is_sorted || count % 2 == 0);
}

void router_undo_fini(const struct base_allocator *allocator, struct router_undo *undo)
{
    base_array_free(allocator, undo->args, &undo->capacity, sizeof(*undo->args));
    *undo = (struct router_undo){.args = NULL};
}

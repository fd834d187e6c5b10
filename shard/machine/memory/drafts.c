#include "shard/machine/memory/drafts.h"

#include "lib/base/assert.h"

enum { DRAFTS_KEPT_MAX = 1024 }; /* The index and list of more drafts are freed with them. */

void shard_drafts_init(struct shard_drafts *drafts, const struct base_allocator *allocator)
{
    *drafts = (struct shard_drafts){.allocator = allocator, .index = store_batch_new(allocator)};
}

void shard_drafts_fini(struct shard_drafts *drafts)
{
    for (size_t i = 0; i < store_batch_count(drafts->index); i++)
        shard_draft_drop(drafts, &drafts->list[i]);
    base_array_free(drafts->allocator, drafts->list, &drafts->capacity, sizeof(*drafts->list));
    store_batch_free(drafts->index);
}

void shard_drafts_clear(struct shard_drafts *drafts)
{
    if (drafts->capacity > DRAFTS_KEPT_MAX) {
        shard_drafts_fini(drafts);
        shard_drafts_init(drafts, drafts->allocator);
    }
    for (size_t i = 0; i < store_batch_count(drafts->index); i++)
        shard_draft_drop(drafts, &drafts->list[i]);
    store_batch_clear(drafts->index);
}

void shard_drafts_trim(struct shard_drafts *drafts, size_t keep_max)
{
    if (store_batch_count(drafts->index) > 0 ||
        drafts->capacity * sizeof(*drafts->list) <= keep_max)
        return;
    shard_drafts_fini(drafts);
    shard_drafts_init(drafts, drafts->allocator);
}

static struct shard_draft *draft_of(const struct shard_drafts *drafts, struct base_bytes key)
{
    struct base_bytes place;
    if (store_batch_find(drafts->index, key, &place) != TORC_OK)
        return NULL;
    return &drafts->list[base_get_le64(place.data)];
}

struct shard_draft *shard_drafts_find(const struct shard_drafts *drafts, struct base_bytes key)
{
    struct shard_draft *draft = draft_of(drafts, key);
    return draft == NULL || draft->state == SHARD_DRAFT_VOID ? NULL : draft;
}

struct shard_draft *shard_drafts_add(struct shard_drafts *drafts, struct base_bytes key)
{
    struct shard_draft *draft = draft_of(drafts, key);
    if (draft != NULL)
        return draft;
    size_t count = store_batch_count(drafts->index);
    uint8_t place[sizeof(uint64_t)];
    base_put_le64(place, count);
    store_batch_put(drafts->index, key, base_bytes_of(place, sizeof(place)));
    drafts->list = base_array_reserve(drafts->allocator, drafts->list, &drafts->capacity, count + 1,
                                      sizeof(*drafts->list));
    drafts->list[count] = (struct shard_draft){.state = SHARD_DRAFT_VOID};
    return &drafts->list[count];
}

struct shard_draft *shard_drafts_next(const struct shard_drafts *drafts, size_t *cursor,
                                      struct base_bytes *ret_key)
{
    struct base_bytes place;
    if (!store_batch_next(drafts->index, cursor, ret_key, &place))
        return NULL;
    return &drafts->list[base_get_le64(place.data)];
}

uint8_t *shard_draft_resize(struct shard_drafts *drafts, struct shard_draft *draft, size_t size)
{
    const struct base_allocator *allocator = drafts->allocator;
    size_t needed = SHARD_DATA_HEAD_SIZE + size;
    if (needed > draft->capacity) {
        /* Room to spare keeps a run of APPENDs linear. Doubling would waste up to 8 MiB a value. */
        size_t capacity = draft->row == NULL ? needed : needed + needed / 4;
        draft->row = allocator->resize(allocator->context, draft->row, draft->capacity, capacity);
        draft->capacity = capacity;
    }
    draft->data.value = base_bytes_of(draft->row + SHARD_DATA_HEAD_SIZE, size);
    return draft->row + SHARD_DATA_HEAD_SIZE;
}

struct shard_draft_piece *shard_draft_piece(struct shard_drafts *drafts, struct shard_draft *draft,
                                            uint32_t index, size_t size)
{
    TORC_ASSERT(size > 0 && size <= draft->data.piece_size);
    size_t count = draft->piece_count;
    draft->pieces = base_array_reserve(drafts->allocator, draft->pieces, &draft->piece_count,
                                       (size_t)index + 1, sizeof(*draft->pieces));
    memset(draft->pieces + count, 0, (draft->piece_count - count) * sizeof(*draft->pieces));
    struct shard_draft_piece *piece = &draft->pieces[index];
    piece->bytes = base_array_reserve(drafts->allocator, piece->bytes, &piece->capacity, size, 1);
    return piece;
}

void shard_draft_drop(struct shard_drafts *drafts, struct shard_draft *draft)
{
    TORC_ASSERT(draft->data.piece_size != 0 ||
                (draft->row != NULL) == (draft->state >= SHARD_DRAFT_KEPT));
    for (size_t i = 0; i < draft->piece_count; i++)
        base_array_free(drafts->allocator, draft->pieces[i].bytes, &draft->pieces[i].capacity, 1);
    base_array_free(drafts->allocator, draft->pieces, &draft->piece_count, sizeof(*draft->pieces));
    base_free(drafts->allocator, draft->row, draft->capacity);
    *draft = (struct shard_draft){.state = SHARD_DRAFT_VOID};
}

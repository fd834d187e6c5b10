/*
 * lib/collection/stream_int -- the keys and values in the second tree of a stream, for stream.c and producers.c.
 */
#ifndef TORC_LIB_COLLECTION_STREAM_INT_H
#define TORC_LIB_COLLECTION_STREAM_INT_H

#include "lib/base/assert.h"
#include "lib/base/slice.h"
#include "lib/collection/stream.h"

enum { NUMBER_SIZE = 8, ID_SIZE = 16, OWNED_SIZE = 1 + NUMBER_SIZE, FIELDS_MAX = 6 };

/* Each tree has memory for one key, which is valid until the next one is made. */
static inline struct base_bytes key_make(struct collection *stream, char letter, uint64_t owner,
                                         struct base_bytes name)
{
    struct base_builder *key = &stream->keys[1];
    *base_builder_resize(key, 1) = (uint8_t)letter;
    if (letter != 'a' && letter != 'g')
        base_put_be64(base_builder_grow(key, NUMBER_SIZE), owner);
    base_builder_append(key, name);
    return base_builder_bytes(key);
}

static inline struct base_bytes id_write(uint8_t at[ID_SIZE], struct collection_id id)
{
    base_put_be64(at, id.ms);
    base_put_be64(at + NUMBER_SIZE, id.sequence);
    return base_bytes_of(at, ID_SIZE);
}

static inline struct collection_id id_read(const uint8_t *at)
{
    return (struct collection_id){base_get_be64(at), base_get_be64(at + NUMBER_SIZE)};
}

static inline struct base_bytes id_key(struct collection *stream, char letter, uint64_t owner,
                                       struct collection_id id)
{
    uint8_t bytes[ID_SIZE];
    return key_make(stream, letter, owner, id_write(bytes, id));
}

static inline bool is_sound(struct collection *stream, bool holds)
{
    if (!holds)
        collection_trouble(stream, TORC_DAMAGED);
    return holds;
}

/* An item of the second tree: numbers, and then perhaps a name. */
struct record {
    struct base_bytes key, rest;
    uint64_t numbers[FIELDS_MAX];
};

static inline bool record_read(struct collection *stream, struct collection_item item, size_t count,
                               struct record *ret_record)
{
    if (!is_sound(stream, item.key.size > 0 && item.value.size >= count * NUMBER_SIZE))
        return false;
    *ret_record =
        (struct record){.key = item.key, .rest = base_slice_from(item.value, count * NUMBER_SIZE)};
    for (size_t i = 0; i < count; i++)
        ret_record->numbers[i] = base_get_be64(item.value.data + i * NUMBER_SIZE);
    return true;
}

static inline bool record_find(struct collection *stream, struct base_bytes key, size_t count,
                               struct record *ret_record)
{
    struct collection_item item = {.key = key};
    return collection_tree_find(collection_second_tree(stream), key, NULL /* rank */,
                                &item.value) &&
           record_read(stream, item, count, ret_record);
}

static inline bool record_at(struct collection *stream, uint64_t rank, size_t count,
                             struct record *ret_record)
{
    struct collection_item item;
    return collection_tree_get(collection_second_tree(stream), rank, &item) &&
           record_read(stream, item, count, ret_record);
}

static inline void record_put(struct collection *stream, const struct record *record, size_t count)
{
    struct base_builder value = base_builder_empty(stream->config.allocator);
    TORC_ASSERT(count <= FIELDS_MAX);
    base_builder_reserve(&value, count * NUMBER_SIZE + record->rest.size);
    for (size_t i = 0; i < count; i++)
        base_put_be64(base_builder_grow(&value, NUMBER_SIZE), record->numbers[i]);
    base_builder_append(&value, record->rest);
    (void)collection_tree_put(collection_second_tree(stream),
                              (struct collection_item){record->key, base_builder_bytes(&value)});
    base_builder_fini(&value);
}

static inline struct collection_span span_of(const struct collection *stream, uint64_t first,
                                             uint64_t end)
{
    return (struct collection_span){first,
                                    end > first && stream->trouble == TORC_OK ? end - first : 0};
}

static inline uint64_t owner_rank(struct collection *stream, char letter, uint64_t owner)
{
    return collection_tree_rank(collection_second_tree(stream),
                                key_make(stream, letter, owner, base_bytes_of(NULL, 0)));
}

/* For keys that go on with a number behind their owner. */
static inline uint64_t number_rank(struct collection *stream, char letter, uint64_t owner,
                                   uint64_t number)
{
    uint8_t bytes[NUMBER_SIZE];
    base_put_be64(bytes, number);
    return collection_tree_rank(
        collection_second_tree(stream),
        key_make(stream, letter, owner, base_bytes_of(bytes, sizeof(bytes))));
}

static inline struct collection_span owner_span(struct collection *stream, char letter,
                                                uint64_t owner)
{
    uint64_t first = owner_rank(stream, letter, owner);
    return span_of(stream, first, owner_rank(stream, letter, owner + 1));
}

static inline void span_remove(struct collection *stream, struct collection_span span)
{
    collection_tree_remove(collection_second_tree(stream), span.first, span.count);
}

#endif /* TORC_LIB_COLLECTION_STREAM_INT_H */

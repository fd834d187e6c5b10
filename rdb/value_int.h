/*
 * rdb/value_int -- what value.c and stream.c share.
 */
#ifndef TORC_RDB_VALUE_INT_H
#define TORC_RDB_VALUE_INT_H

#include "rdb/value.h"

struct rdb_reader {
    struct rdb_input *input;
    struct collection *collection;
    size_t size_max;                   /* The limit for all items of the collection. */
    struct base_builder first, second; /* Memory for strings. */
};

/* To be called before each addition, with the size of its largest word. A few bytes of input can stand for
 * many items, so the size of the input is no bound. False: the input has a failure. */
static inline bool rdb_reader_has_room(struct rdb_reader *reader, size_t word_size)
{
    const struct collection *collection = reader->collection;
    uint64_t size = collection_size(collection);
    return rdb_input_require(reader->input,
                             word_size <= collection->config.value_size_max &&
                                 size <= reader->size_max && collection->trouble == TORC_OK,
                             RDB_TOO_LARGE);
}

/* ---- stream.c ---- */

/* `version` is from 1 to 5. The writer writes version 2. */
void rdb_stream_read(struct rdb_reader *reader, unsigned version);
void rdb_stream_write(struct collection *stream, struct base_builder *out);

#endif /* TORC_RDB_VALUE_INT_H */

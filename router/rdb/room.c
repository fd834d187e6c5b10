/*
 * router/rdb/room -- bounds the memory of a collection while it is read.
 */
#include "router/rdb/value_int.h"

bool rdb_reader_has_room(struct rdb_reader *reader, size_t word_size)
{
    struct collection *collection = reader->collection;
    const struct rdb_spill *spill = reader->spill;
    if (spill != NULL && collection_size(collection) > spill->size_max &&
        !collection->head.is_flat && rdb_input_is_ok(reader->input) &&
        rdb_input_require(reader->input, spill->take(spill->context, collection), RDB_TOO_LARGE)) {
        bool is_extended = collection->head.is_extended;
        collection_start(collection, collection->head.type);
        collection->head.is_extended = is_extended;
        collection->head.is_flat = false; /* A flat portion would have other keys. */
    }
    return rdb_input_require(reader->input,
                             word_size <= collection->config.value_size_max &&
                                 collection_size(collection) <= reader->size_max &&
                                 collection->trouble == TORC_OK,
                             RDB_TOO_LARGE);
}

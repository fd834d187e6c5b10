/*
 * rdb/value -- reads and writes collections in the format of Redis's RDB files. A byte before each value
 * gives its *form*: the type, and how the elements are laid out.
 */
#ifndef TORC_RDB_VALUE_H
#define TORC_RDB_VALUE_H

#include "collection/collection.h"
#include "rdb/packed.h"

enum { RDB_FORM_STRING = 0 };

/* BASE_TYPE_NONE: the form is unknown, or is that of a module's value. */
enum base_type rdb_form_type(uint8_t form);

/* Replaces the collection by the value at the front of the input. If the input notes a failure, the
 * caller must drop the collection. Duplicates, a NaN, and a collection without elements (except a stream)
 * are MALFORMED. An element past config.value_size_max, or pages past input->room, are TOO_LARGE. */
void rdb_value_read(struct rdb_input *input, uint8_t form, struct collection *collection);

/* Appends the form and the value, as Redis 7.0 and all later servers read them. It asks for all pages. If
 * the collection is in trouble afterwards, the output means nothing. */
void rdb_value_write(struct collection *collection, struct base_builder *out);

/* ---- Collections that are larger than memory ---- */

/* Takes a collection in portions while it is read. A function that fails makes the value TOO_LARGE. */
struct rdb_spill {
    uint64_t size_max; /* A collection that is not flat is taken when its items have more bytes. */
    /* Takes the items of both trees. The reader then goes on with an empty collection. Only the taker can
     * see that two portions have the same key in a tree, which makes the value malformed. */
    bool (*take)(void *context, struct collection *collection);
    /* These two are a scratch file, for more than `pending_max` pending entries of a stream's group. Each
     * group writes it from the start on, and then reads one entry at a time. */
    bool (*write)(void *context, uint64_t offset, const void *from, size_t size);
    bool (*read)(void *context, uint64_t offset, void *to, size_t size);
    size_t pending_max;
    void *context;
};

/* Like rdb_value_read, for an input with a window. The collection keeps the last portion. It also reads two
 * kinds of values that Redis loads from files: empty ones, and hashes whose fields expire no longer. */
void rdb_value_read_spilling(struct rdb_input *input, uint8_t form, struct collection *collection,
                             const struct rdb_spill *spill);

/* The writer calls it between two elements, when it has borrowed nothing. So it may empty the output, and
 * load the collection anew to drop its pages. */
struct rdb_drain {
    void (*call)(void *context);
    void *context;
};

/* Like rdb_value_write, but without the form, and it asks for each page only when it needs it. */
void rdb_value_write_draining(struct collection *collection, struct base_builder *out,
                              const struct rdb_drain *drain, struct rdb_dialect *dialect);

#endif /* TORC_RDB_VALUE_H */

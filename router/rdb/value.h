/*
 * router/rdb/value -- reads and writes collections in the format of Redis's RDB files. A byte before each value
 * gives its *form*: the type, and how the elements are laid out.
 */
#ifndef TORC_ROUTER_RDB_VALUE_H
#define TORC_ROUTER_RDB_VALUE_H

#include "lib/collection/collection.h"
#include "router/rdb/packed.h"

enum {
    RDB_VERSION_MIN = 6,         /* Redis 2.6. */
    RDB_VERSION_WRITTEN = 10,    /* Redis 7.0. Every later server reads it. */
    RDB_VERSION_TIMED = 12,      /* Redis 7.4, whose fields can expire. Valkey does not read it. */
    RDB_VERSION_STREAMS = 14,    /* Redis 8.8, whose streams have all that torc's have. */
    RDB_VERSION_MAX = 14,        /* Redis 8.8. */
    RDB_VERSION_VALKEY_MIN = 80, /* Valkey 9.0. Earlier ones write the files of Redis 7.2. */
    RDB_VERSION_VALKEY_MAX = 81,
};

enum { RDB_FORM_STRING = 0 };

/* Returns the form for which the byte stands in a file or payload of this version. The forms that only Valkey
 * has get numbers above 255. */
unsigned rdb_form_of(uint8_t byte, unsigned version);

/* BASE_TYPE_NONE: the form is unknown, or is that of a module's value. */
enum base_type rdb_form_type(unsigned form);

/* Replaces the collection by the value at the front of the input. If the input notes a failure, the
 * caller must drop the collection. Duplicates, a NaN, and a collection without elements (except a stream)
 * are MALFORMED. An element past config.value_size_max, or pages past input->room, are TOO_LARGE.
 * With config.clock, the expiries of fields are converted to that clock, and those that have passed are left out
 * with their fields. The caller ends the collection with collection_fields_end. */
void rdb_value_read(struct rdb_input *input, unsigned form, struct collection *collection);

/* Appends the form and the value, without expired fields. Returns the lowest version that has the form:
 * RDB_VERSION_TIMED if a field has an expiry, RDB_VERSION_STREAMS for a stream with more than Redis 7.0 has,
 * else RDB_VERSION_WRITTEN. It asks for all pages. If the collection
 * is in trouble afterwards, the output means nothing. */
unsigned rdb_value_write(struct collection *collection, struct base_builder *out);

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

/* Like rdb_value_read, for an input with a window. The collection keeps the last portion. It also reads
 * empty values, as Redis does in files. */
void rdb_value_read_spilling(struct rdb_input *input, unsigned form, struct collection *collection,
                             const struct rdb_spill *spill);

/* The writer calls it between two elements, when it has borrowed nothing. So it may empty the output, and
 * load the collection anew to drop its pages. */
struct rdb_drain {
    void (*call)(void *context);
    void *context;
};

/* Returns the form that a collection has in a file of this version. A hash with expiring fields needs
 * RDB_VERSION_TIMED or later. Only RDB_VERSION_STREAMS keeps a stream's producers and active times, and no
 * other version can hold a released entry. */
unsigned rdb_form_written(struct collection *collection, unsigned version);

/* Like rdb_value_write, but without the byte of that form, and it asks for each page only when it needs it. */
void rdb_value_write_draining(struct collection *collection, unsigned form,
                              struct base_builder *out, const struct rdb_drain *drain,
                              struct rdb_dialect *dialect);

#endif /* TORC_ROUTER_RDB_VALUE_H */

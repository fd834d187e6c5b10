/*
 * rdb/value -- reads and writes collections in the format of Redis's RDB files. A byte before each value
 * gives its *form*: the type, and how the elements are laid out.
 */
#ifndef TORC_RDB_VALUE_H
#define TORC_RDB_VALUE_H

#include "collection/collection.h"
#include "rdb/encoding.h"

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

#endif /* TORC_RDB_VALUE_H */

/*
 * lib/collection/fields -- the expiries of a hash's fields (docs/understand/time.md#fields-of-hashes).
 *
 * The first tree has all fields, also the expired ones that are not removed yet, and elements.h shows them all.
 * The second tree has two items for each field with an expiry. Those by time come first:
 *
 *     time, hash of the name, name    ->  nothing
 *     0xff, hash of the name, name    ->  time
 *
 * A time is be48: the expiry, minus the head's shift, plus 2^46. The functions here judge by the clock in the
 * collection's config, and note there how long their results hold.
 */
#ifndef TORC_LIB_COLLECTION_FIELDS_H
#define TORC_LIB_COLLECTION_FIELDS_H

#include <stdint.h>

#include "lib/base/mutant.h"
#include "lib/collection/elements.h"

/* Whether a field has an expiry. Only then elements.h is not enough to read or change a hash. */
static inline bool collection_is_timed(const struct collection *collection)
{
    return collection->head.times.count > 0;
}

/* Returns the stored expiry, also if it has passed. 0: the field has none, or does not exist. */
uint64_t collection_field_expiry(struct collection *hash, struct base_bytes name);

/* Whether a field with this expiry, which may be 0, has expired. */
bool collection_expiry_has_passed(struct collection *hash, uint64_t expiry_ms);

static inline bool collection_field_has_expired(struct collection *hash, struct base_bytes name)
{
    return collection_is_timed(hash) &&
           collection_expiry_has_passed(hash, collection_field_expiry(hash, name));
}

/* As collection_element_find, for all types. It finds no field that has expired. */
static inline bool collection_live_element_find(struct collection *collection,
                                                struct base_bytes name,
                                                struct collection_element *ret_element)
{
    return (!collection_field_has_expired(collection, name) || TORC_MUTANT(FIELD_EXPIRED_SEEN)) &&
           collection_element_find(collection, name, ret_element);
}

/* Gives a stored field an expiry, which may have passed. 0 takes the expiry away. Returns the old one. The name
 * must not be borrowed from the second tree. */
uint64_t collection_field_set_expiry(struct collection *hash, struct base_bytes name,
                                     uint64_t expiry_ms);

/* Sets a field, which has no expiry then. Returns true if it did not exist, or had expired. */
bool collection_field_put(struct collection *hash, struct base_bytes name, struct base_bytes value);

/* The same, but a field keeps an expiry that is still to come. */
bool collection_field_update(struct collection *hash, struct base_bytes name,
                             struct base_bytes value);

/* False: the field does not exist, or has expired. Then nothing has changed. */
bool collection_field_remove(struct collection *hash, struct base_bytes name);

/* Returns the number of stored fields that have expired. */
uint64_t collection_fields_expired(struct collection *hash);

/* Asks for the pages with all fields and their expiries at once. Returns true if none is missing. */
bool collection_fields_want(struct collection *hash);

/* Removes the fields that have expired first: at least one, up to `count_max`, and no further one after
 * `read_size_max` bytes of pages. Returns how many it has removed, or would have with all pages. */
uint64_t collection_fields_remove_expired(struct collection *hash, uint64_t count_max,
                                          uint64_t read_size_max);

/* For a copy of a timed hash, which may go to another shard. It converts the expiries to that shard's clock. And it
 * removes the fields that have expired in `from`, since that clock may not have reached their time. */
void collection_fields_adopt(struct collection *copy, struct collection *from);

/* Brings the times in the head up to date after a change, for which it reads up to two paths. Returns true if all
 * fields that are left have expired. */
bool collection_fields_settle(struct collection *hash);

/* As collection_end, for a collection that may be timed. A hash whose fields have all expired is deleted. */
static inline enum collection_change collection_fields_end(struct collection *collection)
{
    return collection_is_timed(collection) && collection_fields_settle(collection)
               ? COLLECTION_DELETED
               : collection_end(collection);
}

/* Returns the times for the head of a hash without a shift, which was built item by item. `first_key` and `last_key`
 * are the keys of the second tree at the ranks 0 and item_count / 2 - 1. */
struct collection_times collection_times_of(uint64_t field_count, uint64_t item_count,
                                            struct base_bytes first_key,
                                            struct base_bytes last_key);

#endif /* TORC_LIB_COLLECTION_FIELDS_H */

/* The planted bugs of lib/collection/ that need code of their own. lib/base/mutant.h says what each does. */
#include "lib/collection/elements.h"
#include "lib/collection/fields.h"
#include "lib/collection/tree.h"
#include "tests/sim/planted/narrow.h"
#include "tests/sim/planted/wrap.h"

WRAP(collection_element_put);
bool wrapped_collection_element_put(struct collection *collection,
                                    struct collection_element element)
{
    struct collection_element old;
    TORC_ONLY_IF(SCORE_NOT_INDEXED, collection->head.type == BASE_TYPE_ZSET &&
                                        collection_element_find(collection, element.name, &old));
    return real_collection_element_put(collection, element);
}

WRAP(collection_field_put);
bool wrapped_collection_field_put(struct collection *hash, struct base_bytes name,
                                  struct base_bytes value)
{
    if (TORC_MUTANT(FIELD_KEEPS_EXPIRY) && collection_is_timed(hash) &&
        !collection_field_has_expired(hash, name))
        return collection_element_put(hash,
                                      (struct collection_element){.name = name, .value = value});
    return real_collection_field_put(hash, name, value);
}

static const struct collection *expiring; /* The hash whose expired fields are being removed. */

WRAP(collection_fields_remove_expired);
uint64_t wrapped_collection_fields_remove_expired(struct collection *hash, uint64_t count_max,
                                                  uint64_t read_size_max)
{
    expiring = hash;
    uint64_t count = real_collection_fields_remove_expired(hash, count_max, read_size_max);
    expiring = NULL;
    return count;
}

/* A removal takes the rank of the present time for the number of expired fields. */
WRAP(collection_tree_rank);
uint64_t wrapped_collection_tree_rank(struct collection_tree tree, struct base_bytes key)
{
    uint64_t rank = real_collection_tree_rank(tree, key);
    if (TORC_MUTANT(FIELD_REMOVED_EARLY) && expiring != NULL && rank < expiring->head.times.count)
        rank++;
    return rank;
}

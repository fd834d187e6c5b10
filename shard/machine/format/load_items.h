/*
 * shard/machine/format/load_items -- the value and the result of LOAD, the operation that fills a standby.
 *
 * The value is a sequence of items. Each begins with the u8 of its kind:
 *
 *     ROW       a row of shard/move/entry.h       write or delete it. The shard gives it a version of its own
 *     EMPTY     u32 vnode                   delete all keys and pages of the vnode
 *     COUNT     u32 vnode, u64 rows         stop unless the vnode has so many keys and pages
 *     POSITION  u16 size, bytes             store these bytes for the next loader
 *
 * The shard takes items in order until it has done enough work for one entry. The result's `number` is the size of
 * those that are finished, and the loader sends the others again. Its `version` is an enum shard_load_outcome.
 *
 * A LOAD without items changes nothing, and needs no version of the settings. Its result has the stored position.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_LOAD_ITEMS_H
#define TORC_SHARD_MACHINE_FORMAT_LOAD_ITEMS_H

#include "lib/base/builder.h"
#include "shard/move/entry.h"

enum {
    /* Replicas apply entries by these numbers, so other ones need a new feature level. */
    SHARD_LOAD_ITEMS_MAX = 2048, /* One LOAD takes at most so many items. */
    SHARD_LOAD_POSITION_SIZE_MAX = 4096,
};

enum shard_load_kind {
    SHARD_LOAD_ROW = 1,
    SHARD_LOAD_EMPTY,
    SHARD_LOAD_COUNT,
    SHARD_LOAD_POSITION
};

struct shard_load_item {
    enum shard_load_kind kind;
    struct move_row row;
    uint32_t vnode;
    uint64_t rows;
    struct base_bytes position;
};

enum shard_load_outcome {
    SHARD_LOAD_GOES_ON = 0,
    /* The shard has taken no item: */
    SHARD_LOAD_EARLY,    /* It lacks the named settings, or the sums of its rows. Send it again. */
    SHARD_LOAD_REPLACED, /* It has newer settings, or is paused, or is no standby. */
    /* The shard has stopped at the first unfinished item: */
    SHARD_LOAD_INVALID,
    SHARD_LOAD_NOT_OWNED,
    SHARD_LOAD_COUNT_DIFFERS,
    SHARD_LOAD_HAS_HISTORY, /* A recorder would take the mixed rows of a load for a point. */
};

void shard_load_item_append(struct base_builder *items, const struct shard_load_item *item);
/* Reads the item at *cursor, which borrows from `items`. Returns false at the end, and if the rest does not begin
 * with a whole item. */
bool shard_load_item_next(struct base_bytes items, size_t *cursor,
                          struct shard_load_item *ret_item);

#endif /* TORC_SHARD_MACHINE_FORMAT_LOAD_ITEMS_H */

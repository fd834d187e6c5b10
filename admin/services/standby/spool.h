/*
 * admin/services/standby/spool -- keeps the changes that lead to a target on the loader's own disk. The loader touches the
 * shards only when the spool is complete. So the standby can reach its target even if the archive is lost meanwhile.
 *
 * A spool has items of LOAD in the objects "items-1" and so on, and the last ones in the object "target". That one
 * is written last, and says what the items are for.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_SPOOL_H
#define TORC_ADMIN_SERVICES_STANDBY_SPOOL_H

#include "admin/data/objects/objects.h"
#include "admin/services/standby/position.h"
#include "shard/machine/format/load_items.h"

enum { ADMIN_SPOOL_PART_SIZE = 8 << 20 };

struct admin_standby_spool {
    struct admin_objects *objects; /* Borrowed. After a failure, its `failure` says why. */
    size_t part_size;              /* A part ends with the item that fills it. */
    uint64_t id;         /* Part of each checksum, so that parts of another spool do not pass. */
    uint64_t part_count; /* Without "target". */
    uint64_t size;       /* The bytes of all items that were added. */
    struct base_builder last, part; /* The items of "target"; those of the part being read. */
};

void admin_standby_spool_init(struct admin_standby_spool *spool,
                              const struct base_allocator *allocator, struct admin_objects *objects,
                              uint64_t id);
void admin_standby_spool_fini(struct admin_standby_spool *spool);

bool admin_standby_spool_add(struct admin_standby_spool *spool,
                             const struct shard_load_item *item) TORC_MUST_CHECK;
/* The items lead from the position's base to its target. Then they can be read. */
bool admin_standby_spool_finish(struct admin_standby_spool *spool,
                                const struct admin_position *position) TORC_MUST_CHECK;

/* Finds the spool that was finished last. False: there is none, or it is damaged. */
bool admin_standby_spool_open(struct admin_standby_spool *spool,
                              struct admin_position *ret_position) TORC_MUST_CHECK;
/* Gets the items of a part, from 0 up to and including part_count. They are valid until the next call. */
bool admin_standby_spool_read(struct admin_standby_spool *spool, uint64_t part,
                              struct base_bytes *ret_items) TORC_MUST_CHECK;

/* Deletes the objects, as far as that works. */
void admin_standby_spool_delete(struct admin_objects *objects);

#endif /* TORC_ADMIN_SERVICES_STANDBY_SPOOL_H */

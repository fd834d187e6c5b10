/*
 * shard/machine/requests/kept_counts -- lets walks use the counts of the vnodes (shard/machine/state/counts.h) in
 * place of their rows.
 *
 * A count includes expired keys until the leader has removed them. So a COUNT reads the rows of the expiry index that
 * are due, and takes their keys off. These are few, unless the removal is behind.
 */
#ifndef TORC_SHARD_MACHINE_REQUESTS_KEPT_COUNTS_H
#define TORC_SHARD_MACHINE_REQUESTS_KEPT_COUNTS_H

#include "shard/machine/format/flush_marks.h"
#include "shard/machine/rows/rows_int.h"

/* The caller sets the first six fields. */
struct shard_kept_counts {
    struct shard_machine *machine;
    uint16_t database; /* A stored number, or BASE_ALL_DATABASES. */
    uint32_t first_vnode;
    uint32_t
        *keys; /* Gets the keys of each owned vnode, from `first_vnode` on. All zero at first. */
    const struct shard_flush_marks *marks;
    struct shard_walk_time time;

    uint32_t end_vnode;           /* `keys` is right for the vnodes before this one. */
    struct store_iterator *index; /* NULL: no due row is left to read. */
    uint32_t index_rows;
    uint8_t *
        is_timed; /* With `index`: a byte for each vnode, which is 1 if the vnode has expiring fields. */
};

void shard_kept_counts_begin(struct shard_kept_counts *counts);
/* TORC_OK: `end_vnode` is final, and the keys of later vnodes are zero. TORC_IO: call it again when `index` is ready.
 * TORC_DAMAGED. With `gives_up` it does not wait. */
enum torc_status shard_kept_counts_step(struct shard_kept_counts *counts,
                                        bool gives_up) TORC_MUST_CHECK;
void shard_kept_counts_close(struct shard_kept_counts *counts);

/* Returns the first vnode from `vnode` on that may have keys of the database, or the number of vnodes. The vnodes
 * before it have *ret_rows rows. `was_owned` tells which vnodes the caller would read. */
uint32_t shard_kept_counts_next_vnode(const struct shard_machine *machine, uint16_t database,
                                      uint32_t vnode, bool (*was_owned)(const void *, uint32_t),
                                      const void *context, uint64_t *ret_rows);

#endif /* TORC_SHARD_MACHINE_REQUESTS_KEPT_COUNTS_H */

/*
 * admin/services/record/gaps -- decides for each vnode whether a point has all its changes since the point before.
 * A vnode for which that is not certain has a *gap*, and needs a new image.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_GAPS_H
#define TORC_ADMIN_SERVICES_RECORD_GAPS_H

#include "admin/client/cut/snapshot.h"
#include "admin/services/record/context.h"
#include "lib/wire/troubles.h"

struct recorder_gaps {
    struct cut_snapshot *snapshot;
    const struct admin_history_state *before;
    bool is_first;            /* The point is the first of its history, so all vnodes have a gap. */
    bool has_shorter_journal; /* A journal ends before the position of the last point. */
    bool has_lost_journal;    /* A shard has gone before a point had it closed. */
    uint32_t count, mismatch_count;
    enum wire_trouble reason; /* That of the first gap. */
};

/* Finds where each journal must be read from, and the gaps that follow from that. `next_group` is the field of the
 * cluster map at the point before. */
void recorder_gaps_begin(struct recorder_gaps *gaps, struct cut_snapshot *snapshot,
                         const struct admin_history_state *before, uint64_t next_group,
                         const struct cluster_map *map);
/* The recorder does not read the changes of this vnode and of all later ones. */
void recorder_gaps_give_up(struct recorder_gaps *gaps, uint32_t first_vnode);
/* Adds the gaps of journals that could not be read, and compares the checksums. */
void recorder_gaps_finish(struct recorder_gaps *gaps);
/* Sets the vnodes and journals of a new point, whose head has its number. */
void recorder_gaps_apply(const struct recorder_gaps *gaps, struct admin_history_state *after);
/* Appends the u32 count and the u32 ids of the closed shards to notes that end with the settings. */
void recorder_gaps_note_closed(const struct cut_snapshot *snapshot, struct base_builder *notes);

#endif /* TORC_ADMIN_SERVICES_RECORD_GAPS_H */

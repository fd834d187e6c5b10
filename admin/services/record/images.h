/*
 * admin/services/record/images -- decides when a burst begins, and which vnodes it reads: first those without a usable
 * image, and otherwise those with the oldest ones, in a round over the whole ring.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_IMAGES_H
#define TORC_ADMIN_SERVICES_RECORD_IMAGES_H

#include "admin/services/record/burst.h"
#include "admin/services/record/damage.h"

struct recorder_images { /* Set `context`, `damage` and `owed_ms`, and all else to zero. */
    struct recorder_context *context;
    const struct recorder_damage *damage;
    /* The part of a round that is due. Time and changes add to it, and each image pays its share. */
    uint64_t owed_ms;
    struct recorder_burst *burst; /* NULL: there is none, and all images are listed. */
    uint64_t point, began_us;     /* The burst's point, and the time of its cut. */
    bool has_read;
    uint64_t rest_until_us;
    uint64_t last_gap;          /* That of the point before. */
    struct admin_error failure; /* That of the last burst. */
};

void recorder_images_fini(struct recorder_images *images);
/* Asserts the states of README.md. `newest` is the newest durable point. */
void recorder_images_check(const struct recorder_images *images, uint64_t newest);

/* Lets the burst go on. Call it in each tick. */
void recorder_images_read(struct recorder_images *images);
/* Gives the new point its images. Its vnodes and its time are set, and its changes have `changes_size` bytes. */
void recorder_images_list(struct recorder_images *images, const struct cut_snapshot *snapshot,
                          const struct admin_history_state *before,
                          struct admin_history_state *after, uint64_t changes_size);
/* Takes over the snapshot's views if a burst is due. The point is durable. */
void recorder_images_plan(struct recorder_images *images, struct cut_snapshot *snapshot,
                          const struct admin_history_state *state);

#endif /* TORC_ADMIN_SERVICES_RECORD_IMAGES_H */

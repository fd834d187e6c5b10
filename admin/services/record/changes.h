/*
 * admin/services/record/changes -- reads the changes of one point from the views of its cut, and stores them.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_CHANGES_H
#define TORC_ADMIN_SERVICES_RECORD_CHANGES_H

#include "admin/services/record/gaps.h"

struct recorder_changes; /* Opaque. */

struct recorder_try { /* All is borrowed. */
    struct recorder_context *context;
    struct cut_snapshot *snapshot; /* It has begun the cut. */
    const struct admin_history_state *before;
    uint64_t number;     /* That of the new point. */
    uint64_t next_group; /* See recorder_gaps_begin. */
    struct admin_error *failure;
};

struct recorder_changes *recorder_changes_new(const struct recorder_try *try);
/* `discards` deletes the stored objects. NULL is a no-op. */
void recorder_changes_free(struct recorder_changes *changes, bool discards);

/* Never returns ADMIN_GOES_ON. ADMIN_DONE: all objects are durable. It may be called again then. */
enum admin_step recorder_changes_read(struct recorder_changes *changes);
/* The results after ADMIN_DONE. */
const struct admin_history_packer *recorder_changes_packer(const struct recorder_changes *changes);
const struct recorder_gaps *recorder_changes_gaps(const struct recorder_changes *changes);

#endif /* TORC_ADMIN_SERVICES_RECORD_CHANGES_H */

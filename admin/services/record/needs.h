/*
 * admin/services/record/needs -- notices that an archive has lost objects. The recorder only adds to its archive, so it
 * would go on to report complete points that nobody can restore.
 *
 * Only the oldest point and the oldest object of images are looked for. That finds a disk that is no longer mounted, a
 * deleted folder, and a rule that deletes by age. `history check` finds all other losses.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_NEEDS_H
#define TORC_ADMIN_SERVICES_RECORD_NEEDS_H

#include "admin/data/points/state.h"

struct admin_objects;

struct recorder_needs {                /* The oldest objects that a complete point needs. */
    uint64_t point;                    /* 0: none. */
    struct admin_history_object image; /* Size 0: none. */
};

struct recorder_needs recorder_needs_of(const struct admin_history_state *state);
/* Blocks. True: objects->failure names what is missing. A store that fails has lost nothing. */
bool recorder_needs_are_lost(const struct recorder_needs *needs, struct admin_objects *objects);

#endif /* TORC_ADMIN_SERVICES_RECORD_NEEDS_H */

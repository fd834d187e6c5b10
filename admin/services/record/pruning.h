/*
 * admin/services/record/pruning -- a thread that deletes the points that `--keep` no longer covers.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_PRUNING_H
#define TORC_ADMIN_SERVICES_RECORD_PRUNING_H

#include "admin/data/objects/objects.h"

struct admin_history_state;
struct recorder_pruning; /* Opaque. */

/* The thread gets a twin of `objects`. NULL: the system has no thread to spare. */
struct recorder_pruning *recorder_pruning_start(struct admin_objects *objects, uint64_t keep_ms);
/* NULL is a no-op. */
void recorder_pruning_stop(struct recorder_pruning *pruning);
/* Returns the Unix time of the oldest point that can be restored. 0: it is not known. */
uint64_t recorder_pruning_oldest_ms(const struct recorder_pruning *pruning);
/* Takes the recorder's newest state, whose needs the thread looks for after each run. False: one is missing. */
bool recorder_pruning_watch(struct recorder_pruning *pruning,
                            const struct admin_history_state *state);

#endif /* TORC_ADMIN_SERVICES_RECORD_PRUNING_H */

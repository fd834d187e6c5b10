/*
 * admin/services/record/upkeep -- the two threads that look after the archive: the pruner's and the scrubber's.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_UPKEEP_H
#define TORC_ADMIN_SERVICES_RECORD_UPKEEP_H

#include "admin/data/history/prune/retention.h"
#include "admin/services/record/recorder.h"

struct admin_lines;
struct recorder_upkeep; /* Opaque. */

/* Each thread gets a twin of `objects`, and wakes `lines` when it has news. `retention` belongs to the threads until
 * they stop. NULL: the system has no thread to spare. */
struct recorder_upkeep *recorder_upkeep_start(struct admin_objects *objects,
                                              struct admin_lines *lines,
                                              struct admin_history_retention *retention,
                                              uint64_t verify_rate);
/* NULL is a no-op. */
void recorder_upkeep_stop(struct recorder_upkeep *upkeep);
/* Gives the threads the recorder's newest point, and the recorder their news. Call it before each tick. */
void recorder_upkeep_exchange(struct recorder_upkeep *upkeep, struct admin_recorder *recorder);

#endif /* TORC_ADMIN_SERVICES_RECORD_UPKEEP_H */

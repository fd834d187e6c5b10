/*
 * admin/services/record/workers -- threads that run the recorder's jobs, since each call of a store blocks.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_WORKERS_H
#define TORC_ADMIN_SERVICES_RECORD_WORKERS_H

#include "admin/client/cut/lines.h"
#include "admin/services/record/recorder.h"

struct recorder_workers; /* Opaque. */

/* Each thread gets a twin of `objects`, and wakes `lines` after a job. NULL: the system has no thread to spare. */
struct recorder_workers *recorder_workers_new(struct admin_objects *objects,
                                              struct admin_lines *lines);
/* Cancels the jobs, and waits until no thread uses one. */
void recorder_workers_free(struct recorder_workers *workers);

void recorder_workers_add(struct recorder_workers *workers, struct admin_record_job *job);
/* Returns a job that has run, or NULL. */
struct admin_record_job *recorder_workers_take(struct recorder_workers *workers);

#endif /* TORC_ADMIN_SERVICES_RECORD_WORKERS_H */

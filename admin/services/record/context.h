/*
 * admin/services/record/context -- what all parts of the recorder share: its settings, the time, and the ways to
 * the nodes and to the archive.
 *
 * No part is called back. An answer or the outcome of a job is only stored, and each tick lets the parts go on.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_CONTEXT_H
#define TORC_ADMIN_SERVICES_RECORD_CONTEXT_H

#include "admin/client/cut/client.h"
#include "admin/services/record/recorder.h"

struct recorder_job {
    struct admin_record_job job; /* First. */
    bool is_done, is_dropped;
    struct recorder_job *next, **link; /* In the list of all jobs. */
};

struct recorder_context {
    struct admin_recorder_config config; /* With the defaults of `sizes`. */
    const struct base_allocator *allocator;
    struct cut_client client;
    struct admin_recorder_status status;
    struct recorder_job *jobs;
};

void recorder_note(const struct recorder_context *context, const char *event, bool is_warning,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));

/* ---- The archive ---- */

/* Copies the bytes, and lends the job to the driver. */
struct recorder_job *recorder_job_begin(struct recorder_context *context,
                                        enum admin_record_job_kind kind,
                                        struct admin_history_name name, struct base_bytes bytes);
/* The driver has returned the job. */
void recorder_job_return(struct recorder_context *context, struct recorder_job *job);
/* Frees the job as soon as it is done. If that is later, the object of a PUT is deleted again. NULL is a no-op. */
void recorder_job_drop(struct recorder_context *context, struct recorder_job *job);
void recorder_jobs_free(struct recorder_context *context);
/* The kind of a failure that the archive has caused. All others have the kind 0. */
enum { RECORDER_OF_ARCHIVE = 1 };
/* Takes the job's failure, unless there is an earlier one. */
enum admin_step recorder_job_fail(const struct recorder_job *job, struct admin_error *failure);

#endif /* TORC_ADMIN_SERVICES_RECORD_CONTEXT_H */

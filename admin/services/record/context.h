/*
 * admin/services/record/context -- what all parts of the recorder share: its settings, the time, and the ways to
 * the nodes and to the archive.
 *
 * No part is called back. An answer or the outcome of a job is only stored, and each tick lets the parts go on.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_CONTEXT_H
#define TORC_ADMIN_SERVICES_RECORD_CONTEXT_H

#include "admin/services/record/recorder.h"

/* A part returns one of these when it is asked to go on. */
enum recorder_step {
    RECORDER_GOES_ON, /* Call it again. */
    RECORDER_WAITS,   /* It waits for an answer, a job, or a time (recorder_wake_at). */
    RECORDER_DONE,
    RECORDER_FAILED,
};

struct recorder_failure {
    char text[ADMIN_RECORDER_TEXT_SIZE]; /* "": there is none. */
    bool is_of_archive;
};

/* The first failure counts. Returns RECORDER_FAILED. */
enum recorder_step recorder_fail(struct recorder_failure *failure, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

struct recorder_job {
    struct admin_record_job job; /* First. */
    bool is_done, is_dropped;
    struct recorder_job *next, **link; /* In the list of all jobs. */
};

struct recorder_context {
    struct admin_recorder_config config; /* With the defaults of `sizes`. */
    const struct base_allocator *allocator;
    const struct cluster_map *map; /* The newest that a cut has seen. */
    struct admin_recorder_status status;
    uint64_t now_us, due_us;
    uint64_t question; /* The id of the last one. */
    struct recorder_job *jobs;
    struct recorder_reader *readers;
};

static inline void recorder_wake_at(struct recorder_context *context, uint64_t at_us)
{
    context->due_us = base_earlier(context->due_us, at_us);
}

void recorder_note(const struct recorder_context *context, const char *event, bool is_warning,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));

/* ---- Nodes ---- */

/* False: nothing was sent. */
bool recorder_send(const struct recorder_context *context, uint32_t node, enum wire_type type,
                   const ProtobufCMessage *body);
/* Asks for a change of the map. Only the leader of the placement group acts on it. Returns the id of its RESULT. */
uint64_t recorder_place(struct recorder_context *context, Torc__Wire__Place *place);
/* Sends a step whose answer does not matter. */
void recorder_tell(struct recorder_context *context, uint32_t node, Torc__Wire__Backup *step);

struct recorder_views { /* The views of one cut. */
    uint64_t cut, taken_us, kept_us;
    uint32_t nodes[CLUSTER_MAP_NODES_MAX];
    size_t count; /* 0: they have ended. */
};

/* Tells the nodes from time to time that the views are still needed. Call it in each tick. */
void recorder_views_keep(struct recorder_context *context, struct recorder_views *views);
/* A node that misses the message drops its view after some seconds. */
void recorder_views_end(struct recorder_context *context, struct recorder_views *views);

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
/* Takes the job's failure. */
enum recorder_step recorder_job_fail(const struct recorder_job *job,
                                     struct recorder_failure *failure);

#endif /* TORC_ADMIN_SERVICES_RECORD_CONTEXT_H */

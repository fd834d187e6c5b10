/*
 * admin/services/record/commit -- stores the object of a point, unless another recorder has stored one with its number.
 *
 * A put that has no known outcome may still happen later. So the recorder never gives a point up: it repeats the put
 * until the object exists, and then reads whose it is.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_COMMIT_H
#define TORC_ADMIN_SERVICES_RECORD_COMMIT_H

#include "admin/services/record/context.h"

struct recorder_commit { /* Give `bytes` its allocator, and set all else to zero. */
    struct base_builder bytes;
    struct recorder_job *job; /* NULL: the next call begins a put. */
};

/* ADMIN_DONE: the archive has these bytes. ADMIN_FAILED: call it again later, unless the status says that the
 * recorder is overtaken. */
enum admin_step recorder_commit_store(struct recorder_commit *commit,
                                      struct recorder_context *context, uint64_t number,
                                      struct admin_error *failure);

#endif /* TORC_ADMIN_SERVICES_RECORD_COMMIT_H */

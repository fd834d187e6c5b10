/*
 * admin/services/record/upload -- stores the objects of one stream of rows while the stream grows.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_UPLOAD_H
#define TORC_ADMIN_SERVICES_RECORD_UPLOAD_H

#include "admin/client/cut/values.h"
#include "admin/services/record/context.h"

enum { RECORDER_UPLOAD_JOBS_MAX = 4 };

struct recorder_upload {
    struct recorder_context *context;
    struct admin_history_packer packer;
    uint64_t durable_size; /* The archive has the stream up to here. */
    /* They store the packer's last objects, in their order. */
    struct recorder_job *jobs[RECORDER_UPLOAD_JOBS_MAX];
    size_t job_count, jobs_max;
};

/* Changes must be stored soon, so they go in smaller objects, several at a time. */
void recorder_upload_init(struct recorder_upload *upload, struct recorder_context *context,
                          uint64_t point, uint64_t cut, uint64_t stream);
/* Deletes the objects that have only bytes from `used_size` on. UINT64_MAX: it begins no job. */
void recorder_upload_fini(struct recorder_upload *upload, uint64_t used_size);

/* Gives rows to the packer. */
struct cut_taker recorder_upload_taker(struct recorder_upload *upload);

/* Stores full objects. ADMIN_GOES_ON: the packer may take another row. */
enum admin_step recorder_upload_make_room(struct recorder_upload *upload,
                                          struct admin_error *failure);
/* ADMIN_DONE: all is durable, but for at most `keep_size` bytes that stay in the packer. */
enum admin_step recorder_upload_finish(struct recorder_upload *upload, size_t keep_size,
                                       struct admin_error *failure);

#endif /* TORC_ADMIN_SERVICES_RECORD_UPLOAD_H */

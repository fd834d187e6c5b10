#include "admin/services/record/upload.h"

#include "lib/base/assert.h"

enum { IMAGE_OBJECT_SIZE_MIN = 64 << 10, IMAGE_OBJECT_SHARE = 4 };

/* One flipped bit costs all rows of its object. So the objects of images grow with their stream, and a small cluster does
 * not have all its keys in one. */
static void object_size_choose(struct recorder_upload *upload)
{
    struct admin_history_packer *packer = &upload->packer;
    size_t most =
        (upload->context->config.sizes.object_size + upload->jobs_max - 1) / upload->jobs_max;
    packer->object_size =
        packer->stream == ADMIN_HISTORY_CHANGES
            ? most
            : base_earlier(most, IMAGE_OBJECT_SIZE_MIN + packer->taken_size / IMAGE_OBJECT_SHARE);
}

void recorder_upload_init(struct recorder_upload *upload, struct recorder_context *context,
                          uint64_t point, uint64_t cut, uint64_t stream)
{
    *upload = (struct recorder_upload){
        .context = context,
        .jobs_max = stream == ADMIN_HISTORY_CHANGES ? RECORDER_UPLOAD_JOBS_MAX : 1};
    admin_history_packer_init(&upload->packer, context->allocator, point, cut, stream);
    object_size_choose(upload);
}

void recorder_upload_fini(struct recorder_upload *upload, uint64_t used_size)
{
    struct recorder_context *context = upload->context;
    const struct admin_history_objects *objects = &upload->packer.objects;
    size_t first_job = objects->count - upload->job_count;
    for (size_t i = 0; i < objects->count; i++) {
        struct recorder_job *job = i >= first_job ? upload->jobs[i - first_job] : NULL;
        /* A delete must not overtake its put. A job that is dropped early deletes its object itself. */
        if (objects->at[i].offset >= used_size && (job == NULL || job->is_done))
            recorder_job_drop(context,
                              recorder_job_begin(context, ADMIN_RECORD_DELETE,
                                                 admin_history_object_name(&objects->at[i]),
                                                 base_bytes_of(NULL, 0)));
        recorder_job_drop(context, job);
    }
    admin_history_packer_fini(&upload->packer);
}

static bool row_take(void *packer, uint32_t, const struct move_row *row)
{
    admin_history_packer_add(packer, row);
    return true;
}

struct cut_taker recorder_upload_taker(struct recorder_upload *upload)
{
    return (struct cut_taker){.take = row_take, .context = &upload->packer};
}

/* ADMIN_GOES_ON: the packer holds at most `keep_size` bytes. */
static enum admin_step store(struct recorder_upload *upload, size_t keep_size,
                             struct admin_error *failure)
{
    TORC_ASSERT(upload->job_count <= upload->jobs_max);
    TORC_ASSERT(upload->job_count <= upload->packer.objects.count);
    struct admin_history_packer *packer = &upload->packer;
    struct admin_history_object object;
    struct base_bytes bytes;
    while (upload->job_count > 0 && upload->jobs[0]->is_done) {
        if (upload->jobs[0]->job.status != ADMIN_OBJECTS_OK)
            return recorder_job_fail(upload->jobs[0], failure);
        upload->durable_size += packer->objects.at[packer->objects.count - upload->job_count].size;
        recorder_job_drop(upload->context, upload->jobs[0]);
        upload->job_count--;
        for (size_t i = 0; i < upload->job_count; i++)
            upload->jobs[i] = upload->jobs[i + 1];
    }
    while (upload->job_count < upload->jobs_max &&
           admin_history_packer_take(packer, keep_size, &object, &bytes)) {
        upload->jobs[upload->job_count++] = recorder_job_begin(
            upload->context, ADMIN_RECORD_PUT, admin_history_object_name(&object), bytes);
        object_size_choose(upload);
    }
    TORC_ASSERT(upload->durable_size <= packer->taken_size);
    return packer->size - packer->taken_size <= keep_size ? ADMIN_GOES_ON : ADMIN_WAITS;
}

enum admin_step recorder_upload_make_room(struct recorder_upload *upload,
                                          struct admin_error *failure)
{
    return store(upload, upload->packer.object_size, failure);
}

enum admin_step recorder_upload_finish(struct recorder_upload *upload, size_t keep_size,
                                       struct admin_error *failure)
{
    enum admin_step step = store(upload, keep_size, failure);
    return step != ADMIN_GOES_ON ? step : upload->job_count > 0 ? ADMIN_WAITS : ADMIN_DONE;
}

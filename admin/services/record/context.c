#include "admin/services/record/context.h"

#include "admin/cli/text.h"
#include "lib/base/assert.h"

void recorder_note(const struct recorder_context *context, const char *event, bool is_warning,
                   const char *format, ...)
{
    struct admin_text note;
    if (context->config.note == NULL)
        return;
    ADMIN_FORMAT(note.text, format);
    context->config.note(context->config.context, event, is_warning, note.text);
}

/* ---- The archive ---- */

void admin_record_job_run(struct admin_record_job *job, struct admin_objects *objects)
{
    const char *name = job->name.text;
    struct base_bytes bytes = base_builder_bytes(&job->bytes);
    job->status = job->kind == ADMIN_RECORD_PUT       ? admin_objects_put(objects, name, bytes)
                  : job->kind == ADMIN_RECORD_PUT_NEW ? admin_objects_put_new(objects, name, bytes)
                  : job->kind == ADMIN_RECORD_GET ? admin_objects_get(objects, name, &job->bytes)
                                                  : admin_objects_delete(objects, name);
    if (job->status != ADMIN_OBJECTS_OK)
        job->failure = objects->failure;
}

struct recorder_job *recorder_job_begin(struct recorder_context *context,
                                        enum admin_record_job_kind kind,
                                        struct admin_history_name name, struct base_bytes bytes)
{
    struct recorder_job *job = base_alloc(context->allocator, sizeof(*job));
    *job = (struct recorder_job){
        .job = {.kind = kind, .name = name, .bytes = base_builder_empty(context->allocator)},
        .next = context->jobs,
        .link = &context->jobs};
    if (job->next != NULL)
        job->next->link = &job->next;
    context->jobs = job;
    base_builder_append(&job->job.bytes, bytes);
    context->config.store(context->config.context, &job->job);
    return job;
}

static void job_free(struct recorder_context *context, struct recorder_job *job)
{
    TORC_ASSERT(*job->link == job);
    *job->link = job->next;
    if (job->next != NULL)
        job->next->link = job->link;
    base_builder_fini(&job->job.bytes);
    base_free(context->allocator, job, sizeof(*job));
}

void recorder_job_return(struct recorder_context *context, struct recorder_job *job)
{
    TORC_ASSERT(!job->is_done);
    if (!job->is_dropped) {
        job->is_done = true;
    } else if (job->job.kind == ADMIN_RECORD_PUT && job->job.status != ADMIN_OBJECTS_FAILED) {
        job->job.kind = ADMIN_RECORD_DELETE;
        base_builder_fini(&job->job.bytes);
        context->config.store(context->config.context, &job->job);
    } else {
        job_free(context, job);
    }
}

void recorder_job_drop(struct recorder_context *context, struct recorder_job *job)
{
    TORC_ASSERT(job == NULL || !job->is_dropped);
    if (job != NULL && job->is_done)
        job_free(context, job);
    else if (job != NULL)
        job->is_dropped = true;
}

void recorder_jobs_free(struct recorder_context *context)
{
    for (struct recorder_job *job = context->jobs, *next; job != NULL; job = next) {
        next = job->next;
        job_free(context, job);
    }
}

enum admin_step recorder_job_fail(const struct recorder_job *job, struct admin_error *failure)
{
    TORC_ASSERT(job->is_done);
    TORC_ASSERT(job->job.status != ADMIN_OBJECTS_OK);
    admin_fail_with(admin_if_first(failure), RECORDER_OF_ARCHIVE, "%s",
                    job->job.failure.text[0] != '\0' ? job->job.failure.text
                                                     : "the archive has failed");
    return ADMIN_FAILED;
}

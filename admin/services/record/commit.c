#include "admin/services/record/commit.h"

#include "lib/base/assert.h"

enum admin_step recorder_commit_store(struct recorder_commit *commit,
                                      struct recorder_context *context, uint64_t number,
                                      struct admin_error *failure)
{
    struct base_bytes bytes = base_builder_bytes(&commit->bytes);
    TORC_ASSERT(bytes.size > 0);
    TORC_ASSERT(context->status.end == ADMIN_RECORDER_RUNS);
    if (commit->job == NULL)
        commit->job = recorder_job_begin(context, ADMIN_RECORD_PUT_NEW,
                                         admin_history_point_name(number), bytes);
    struct recorder_job *last = commit->job;
    const struct admin_record_job *job = &last->job;
    enum admin_step step = ADMIN_DONE;
    TORC_ASSERT(job->kind == ADMIN_RECORD_PUT_NEW || job->kind == ADMIN_RECORD_GET);
    TORC_ASSERT(!last->is_dropped);
    if (!last->is_done)
        return ADMIN_WAITS;
    commit->job = NULL;
    if (job->status == ADMIN_OBJECTS_EXISTS) {
        commit->job =
            recorder_job_begin(context, ADMIN_RECORD_GET, job->name, base_bytes_of(NULL, 0));
        step = ADMIN_WAITS;
    } else if (job->status != ADMIN_OBJECTS_OK) {
        step = recorder_job_fail(last, failure);
    } else if (job->kind == ADMIN_RECORD_GET &&
               !base_bytes_equal(base_builder_bytes(&job->bytes), bytes)) {
        context->status.end = ADMIN_RECORDER_OVERTAKEN;
        step = ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), OTHER_RECORDER);
    }
    recorder_job_drop(context, last);
    return step;
}

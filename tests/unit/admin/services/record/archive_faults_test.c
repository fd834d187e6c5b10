/* An archive that is full, gives no answer, or has another writer. */
#include <stdio.h>

#include "tests/unit/admin/services/record/rig.h"

TestSuite(recorder_archive, .init = rig_set_up, .fini = rig_tear_down);

static size_t objects_max;

static bool fails_when_full(struct admin_record_job *job)
{
    if (job->kind == ADMIN_RECORD_PUT && rig_row_objects() >= objects_max) {
        job->status = ADMIN_OBJECTS_FAILED;
        ADMIN_FAIL_INTO(&job->failure, "no space");
    } else {
        admin_record_job_run(job, rig.objects);
    }
    return true;
}

/* Failed tries leave no objects, come less and less often, and trim nothing. */
Test(recorder_archive, a_full_archive_loses_nothing)
{
    rig_start_recorder();
    rig_expect_model();
    rig.runs_job = fails_when_full;
    objects_max = 5;
    rig_fill("key", 100, 1000);
    uint64_t failed = rig.status->failed_tries;
    rig_run(10000);
    cr_assert(rig.status->failed_tries - failed < 10 && rig_row_objects() == 0);
    const Torc__Wire__ToolReport *report = trio_status(rig.trio, 1)->tools[0];
    cr_assert_str_eq(report->trouble, "the archive cannot be used: no space");
    cr_assert_str_eq(report->phase, "waiting for the archive");
    rig.runs_job = NULL;
    rig_expect_model();
    cr_assert_eq(rig.status->gaps, 0);
}

/* A burst keeps the images that it has stored, and the next one reads the others. */
Test(recorder_archive, images_are_read_again_after_a_failure)
{
    rig_fill("key", 300, 1000);
    rig.runs_job = fails_when_full;
    objects_max = 20;
    rig_start_recorder();
    rig_run(3000);
    uint32_t missing = rig.state->head.vnodes_missing;
    cr_assert(missing > 0 && rig.status->images > 0);
    cr_assert_str_eq(trio_status(rig.trio, 1)->tools[0]->trouble,
                     "the archive cannot be used: no space");
    rig.runs_job = NULL;
    rig_expect_model();
    cr_assert_leq(rig.status->images, rig.state->vnode_count);
}

static bool hangs(struct admin_record_job *job)
{
    (void)job;
    return false;
}

static bool gives_up_once(struct admin_record_job *job)
{
    job->status = ADMIN_OBJECTS_FAILED;
    ADMIN_FAIL_INTO(&job->failure, "no answer");
    rig.runs_job = NULL;
    return true;
}

/* A store repeats a request by itself, so a long outage may be a single failure. */
Test(recorder_archive, one_slow_failure_is_logged)
{
    rig_start_recorder();
    rig_expect_model();
    rig.runs_job = hangs;
    rig_run(20500);
    rig.runs_job = gives_up_once;
    rig_expect_model();
    cr_assert_not_null(strstr(rig.notes, "history_waits: no point for 20 s: no answer"), "%s",
                       rig.notes);
    cr_assert_not_null(strstr(rig.notes, "history_resumed"), "%s", rig.notes);
}

static unsigned commits;

/* One put in four never happens, and the next one loses its answer. Each second get fails. */
static bool has_unknown_outcomes(struct admin_record_job *job)
{
    static unsigned gets;
    bool commits_point = job->kind == ADMIN_RECORD_PUT_NEW;
    commits += commits_point;
    if (!commits_point || commits % 4 != 1)
        admin_record_job_run(job, rig.objects);
    if (commits_point && (commits % 4 == 1 || commits % 4 == 2))
        job->status = ADMIN_OBJECTS_UNKNOWN;
    if (job->kind == ADMIN_RECORD_GET && gets++ % 2 == 0)
        job->status = ADMIN_OBJECTS_FAILED;
    return true;
}

Test(recorder_archive, an_unknown_outcome_is_read_back)
{
    rig_fill("old", 20, 10);
    rig_start_recorder();
    rig_expect_model();
    rig.runs_job = has_unknown_outcomes;
    rig_fill("new", 20, 1000);
    rig_expect_model();
    cr_assert(commits >= 8 && rig.status->gaps == 0);
}

static struct admin_record_job late;

static bool keeps_the_commit(struct admin_record_job *job)
{
    if (job->kind != ADMIN_RECORD_PUT_NEW) {
        admin_record_job_run(job, rig.objects);
        return true;
    }
    if (late.bytes.size == 0) {
        late = *job;
        late.bytes = base_builder_empty(base_allocator_system());
        base_builder_append(&late.bytes, base_builder_bytes(&job->bytes));
    }
    return false;
}

/* The put of a dead recorder arrives after its successor has read the archive. The loser trims nothing. */
Test(recorder_archive, only_one_recorder_writes_a_point)
{
    rig_start_recorder();
    rig_expect_model();
    rig_fill("first", 20, 1000);
    rig.runs_job = keeps_the_commit;
    rig_run(500);
    rig_kill_recorder();
    rig.runs_job = NULL;
    rig_fill("second, with names that fill some rows of the journals ", 100, 10);
    rig_start_recorder();
    admin_record_job_run(&late, rig.objects);
    base_builder_fini(&late.bytes);
    cr_assert(late.status == ADMIN_OBJECTS_OK && rig_end() == ADMIN_RECORDER_OVERTAKEN);
    rig_kill_recorder();
    rig_start_recorder();
    rig_expect_model();
    cr_assert_eq(rig.status->gaps, 0, "%s", rig.notes);
}

/* Points keep coming from slow nodes, and the log names the cause of each gap. */
#include <stdio.h>

#include "admin/data/points/settings.h"
#include "tests/unit/admin/services/record/rig.h"

static void set_up(void)
{
    rig_set_up();
    trio_check_rarely(rig.trio);
    rig.config.interval_ms = 1000;
    rig_start_recorder();
    rig_expect_model();
}

TestSuite(recorder_delays, .init = set_up, .fini = rig_tear_down);

/* Each round trip takes 100 ms, as with 50 ms between zones, and then 250 ms, as if those nodes were busy too. */
Test(recorder_delays, slow_nodes_get_a_point_within_five_seconds)
{
    for (rig.stall_ms = 100; rig.stall_ms <= 250; rig.stall_ms += 150) {
        for (int i = 0; i < 3; i++) {
            uint64_t points = rig.status->points, time_ms = rig.state->head.time_ms;
            rig_fill("key", 5, 100);
            for (int ms = 0; ms < 8000 && rig.status->points == points; ms++)
                rig_run(1);
            cr_assert_gt(rig.status->points, points, "%s", rig.status->failure.text);
            cr_assert_leq(rig.state->head.time_ms, time_ms + 5000);
        }
    }
    rig.stall_ms = 0;
    rig_expect_model();
    cr_assert_null(strstr(rig.notes, "history_resumed"), "%s", rig.notes);
}

/* Each question costs a round trip. The three nodes get one for their journal, heads and pieces, or two. */
Test(recorder_delays, a_backlog_takes_few_round_trips)
{
    rig.config.sizes.object_size = 0;
    rig_kill_recorder();
    rig_fill("key", 170, 60000);
    rig.sent[TORC__WIRE__BACKUP__STEP__GET] = 0;
    rig_start_recorder();
    rig_expect_model();
    cr_assert_leq(rig.sent[TORC__WIRE__BACKUP__STEP__GET], 3 * 4);
}

static void expect_cause(const char *cause)
{
    char line[128], stored[ADMIN_HISTORY_CAUSE_SIZE] = "";
    for (int ms = 0; ms < 10000 && stored[0] == '\0'; ms++) {
        rig_run(1);
        admin_history_cause_read(rig.state, stored);
    }
    cr_assert_eq(strncmp(stored, cause, strlen(cause)), 0, "the point says \"%s\"", stored);
    rig_next_point();
    admin_history_cause_read(rig.state, stored);
    cr_assert_str_empty(stored);
    snprintf(line, sizeof(line), " s without one: %s", cause);
    cr_assert_not_null(strstr(rig.notes, line), "no \"%s\" in:\n%s", cause, rig.notes);
    rig.notes[0] = '\0';
}

Test(recorder_delays, a_recorder_that_was_down_or_frozen_is_named)
{
    rig_kill_recorder();
    rig_run(9000);
    rig_start_recorder();
    expect_cause("no recorder was running");
    trio_run(rig.trio, 9000);
    expect_cause("no recorder was running");
}

static bool waits(struct admin_record_job *job)
{
    (void)job;
    return false;
}

/* The delay comes after the cut of one point, and the gap is before the next one. */
Test(recorder_delays, a_slow_archive_is_named)
{
    rig.runs_job = waits;
    rig_run(11000);
    rig.runs_job = NULL;
    expect_cause("the recorder was waiting for the archive");
}

Test(recorder_delays, a_backlog_is_named)
{
    rig_fill("key", 50, 1000);
    rig.runs_job = waits;
    rig_run(11000);
    rig.runs_job = NULL;
    expect_cause("the recorder was copying a backlog");
}

static bool loses_summaries(uint32_t node, const Torc__Wire__Backup *step)
{
    (void)node;
    return step->step == TORC__WIRE__BACKUP__STEP__SUMMARY;
}

/* The tries spend their time in reading, but that is no backlog. */
Test(recorder_delays, failed_tries_are_named)
{
    rig.loses = loses_summaries;
    rig_run(11000);
    rig.loses = NULL;
    expect_cause("node ");
}

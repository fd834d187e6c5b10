/* Two nodes tell what the recorder and a standby's loader have reported. */
#include "admin/inspect/status/history.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/text.h"
#include "admin/inspect/status/health.h"
#include "lib/base/version.h"
#include "lib/wire/op.h"
#include "lib/wire/superseded.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 2, INTERVAL_MS = 10000 };
#define NOW_MS UINT64_C(1767323045000) /* 2026-01-02T03:04:05Z */

static struct admin_status status;
static struct admin_health health;
static struct cluster_map map;

static struct admin_node_report reports[NODES];
static struct admin_tool_report tools[NODES];

static char *text(const char *constant)
{
    return (char *)(uintptr_t)constant;
}

static void set_up(void)
{
    static uint32_t owner;
    map = (struct cluster_map){.owners = &owner, .targets = &owner};
    status.map = &map;
    map.feature_level = TORC_LEVEL_MAX;
    map.settings.history.id = 7;
    map.settings.history.journal_size_max = 100000;
    ADMIN_STORE(map.settings.archive, "s3://a/b");
    status.count = NODES;
    for (size_t i = 0; i < NODES; i++) {
        status.nodes[i].report = blank_node(&reports[i]);
        status.nodes[i].address = "tcp://node:7401";
        tools[i] = (struct admin_tool_report){.phase = "", .trouble = ""};
        reports[i].tools = &tools[i];
        reports[i].tool_count = 1;
        tools[i].interval_ms = INTERVAL_MS;
        tools[i].point = 81;
        tools[i].point_ms = NOW_MS - 1500;
        tools[i].oldest_ms = NOW_MS - 86400000;
    }
    tools[1].age_ms = 100000; /* The tool no longer reaches this node. */
    tools[1].point = 0;
}

TestSuite(admin_status_history, .init = set_up);

static void make_standby(enum wire_mark mark)
{
    map.settings.history.id = 0;
    map.settings.mark = mark;
    ADMIN_STORE(map.settings.loading, "standby");
    tools[0].kind = tools[1].kind = ADMIN_TOOL_STANDBY;
}

/* Returns the only problem's code, or "". */
static const char *judge(void)
{
    admin_health_clear(&health);
    admin_history_judge(&status, NOW_MS, &health);
    cr_assert_leq(health.count, 1);
    cr_assert_neq(health.state, ADMIN_UNAVAILABLE);
    return health.count == 0 ? "" : admin_code_row(health.problems[0].code)->code;
}

static const char *shown(void)
{
    static char line[512];
    FILE *out = fmemopen(memset(line, 0, sizeof(line)), sizeof(line), "w");
    admin_history_show(&status, NOW_MS, &(struct admin_screen){.out = out, .columns = 100});
    cr_assert_eq(fclose(out), 0);
    return line;
}

/* The report of the second node is outdated, and no report counts once the history is off. */
Test(admin_status_history, the_newest_report_counts)
{
    cr_assert_str_eq(judge(), "");
    cr_assert_eq(admin_history_point_ms(&status), NOW_MS - 1500);
    cr_assert_str_eq(shown(), "history:  restorable from 2026-01-01T03:04:05Z until 1.5 s ago; not "
                              "verified yet; archive s3://a/b\n");
    map.settings.history.id = 0;
    tools[0].age_ms = 100000;
    cr_assert_str_eq(judge(), "");
    cr_assert_str_eq(shown(), "");
}

/* Nodes forget the reports when they restart, so a cluster that has just started misses no recorder. */
Test(admin_status_history, a_recorder_is_missing_after_30_seconds)
{
    tools[0].age_ms = 29999;
    cr_assert_str_eq(judge(), "");
    tools[0].age_ms = 30000;
    cr_assert_str_eq(judge(), "recorder_missing");
    reports[0].tool_count = reports[1].tool_count = 0;
    cr_assert_str_eq(judge(), "");
    reports[1].uptime_ms = 30000;
    cr_assert_str_eq(judge(), "recorder_missing");
}

/* Trouble explains an old point, and does not count before that. A point from a clock that is ahead has no age. */
Test(admin_status_history, the_age_of_a_point_counts_in_intervals)
{
    tools[0].point_ms = NOW_MS - 3 * INTERVAL_MS - 5000;
    cr_assert_str_eq(judge(), "");
    tools[0].point_ms -= 10;
    cr_assert_str_eq(judge(), "history_behind");
    tools[0].phase = text("reading a backlog of changes");
    cr_assert(*judge() && strstr(health.problems[0].text, "; the recorder is reading a backlog"));
    tools[0].age_ms = 9000;
    cr_assert(*judge() && strstr(health.problems[0].text, "; no recorder has reported for 9"));
    tools[0].trouble = text("the archive is full");
    tools[0].point_ms = NOW_MS - 3 * INTERVAL_MS - 5010;
    cr_assert_str_eq(judge(), "recorder_stuck");
    tools[0].point_ms += 10;
    cr_assert_str_eq(judge(), "");
    tools[0].point_ms = NOW_MS + 1000;
    cr_assert_str_eq(judge(), "");
    tools[0].point = 0;
    cr_assert_str_eq(judge(), "recorder_stuck");
    tools[0].trouble = text("");
    cr_assert_str_eq(judge(), "history_incomplete");
}

/* A paused standby falls behind on purpose, and gets a note. No standby is an unfinished restore. */
Test(admin_status_history, a_standby_is_judged_by_its_lag)
{
    make_standby(WIRE_MARK_STANDBY);
    cr_assert_str_eq(judge(), "");
    cr_assert_str_eq(shown(),
                     "standby:  following; at point 81 of 2026-01-02T03:04:03Z, 1.5 s behind\n");
    admin_health_judge(&status, &health);
    for (size_t i = 0; i < health.count; i++)
        cr_assert_neq(health.problems[i].code, ADMIN_RESTORE_UNFINISHED);
    tools[0].point_ms = NOW_MS - 3 * INTERVAL_MS - 10000;
    cr_assert_str_eq(judge(), "");
    tools[0].point_ms -= 10;
    cr_assert_str_eq(judge(), "standby_behind");
    make_standby(WIRE_MARK_PAUSED);
    cr_assert_str_eq(judge(), "");
    cr_assert_eq(health.note_count, 1);
    tools[0].age_ms = 30000;
    cr_assert_str_eq(judge(), "standby_loader_missing");
}

/* The report is from an earlier time as a standby. */
Test(admin_status_history, an_interrupted_switch_is_named)
{
    make_standby(WIRE_MARK_STANDBY);
    map.settings.history.id = 7;
    tools[0].kind = ADMIN_TOOL_RECORDER;
    cr_assert_str_eq(judge(), "standby_stuck");
    cr_assert_not_null(strstr(shown(), "standby:  closed; a switch has not ended\n"));
}

/* Only a fresh report counts. */
Test(admin_status_history, a_standby_says_whether_it_can_be_promoted)
{
    make_standby(WIRE_MARK_STANDBY);
    tools[0].promotion = ADMIN_PROMOTION_CLOCKS_BEHIND;
    cr_assert_str_eq(judge(), "standby_not_promotable");
    tools[0].promotion = ADMIN_PROMOTION_POSSIBLE;
    cr_assert_str_eq(judge(), "");
    cr_assert_not_null(strstr(shown(), "; can be promoted"));
    tools[0].age_ms = 30000;
    cr_assert_null(strstr(shown(), "promoted"));
    tools[0].age_ms = 0;
    struct cluster_map_group leaderless = {0};
    map.groups = &leaderless;
    map.group_count = 1;
    cr_assert_str_eq(judge(), "standby_not_promotable");
}

Test(admin_status_history, a_promoted_standby_and_a_point_in_the_future_are_problems)
{
    tools[0].is_superseded = true;
    cr_assert_str_eq(judge(), "standby_promoted");
    tools[0].is_superseded = false;
    tools[0].point_ms = NOW_MS + 120001;
    cr_assert_str_eq(judge(), "history_ahead");
}

/* The map says why the cluster is closed, so that needs neither a recorder nor a history. */
Test(admin_status_history, a_superseded_cluster_says_why_it_is_closed)
{
    char source[] = WIRE_SUPERSEDED_SOURCE;
    ADMIN_STORE(map.settings.loading, "%s", source);
    map.settings.mark = WIRE_MARK_STANDBY;
    tools[0].is_superseded = true;
    cr_assert_str_eq(judge(), "standby_promoted");
    map.settings.history.id = 0;
    cr_assert_str_eq(judge(), "standby_promoted");
    cr_assert_str_eq(shown(), "standby:  closed; its own standby was promoted\n");
}

/* An old report of a follower says nothing about the source's later writes. */
Test(admin_status_history, a_follower_of_a_redis_is_judged_by_its_reports)
{
    map.settings.history.id = 0;
    map.settings.mark = WIRE_MARK_FOLLOWS;
    ADMIN_STORE(map.settings.loading, "redis://old:6379");
    tools[0].kind = tools[1].kind = ADMIN_TOOL_IMPORT;
    tools[0].phase = text("applying");
    tools[0].lag_bytes = 2048;
    tools[0].lag_ms = 500;
    tools[0].catches_up = true;
    cr_assert_str_eq(judge(), "");
    cr_assert_not_null(strstr(shown(), "from redis://old:6379; caught up, 2.0 KiB and "));
    tools[0].age_ms = 30000;
    cr_assert_str_eq(judge(), "import_stopped");
    cr_assert_not_null(strstr(shown(), "not catching up, 2.0 KiB and 30"));
    tools[0].age_ms = 0;
    tools[0].trouble = text("the spool is full");
    cr_assert_str_eq(judge(), "import_stopped");
}

/* A report may have any bytes, and JSON has null for what is not known. */
Test(admin_status_history, json_takes_any_report)
{
    json_t *json = json_object();
    const char *trouble;
    json_int_t lag_ms;
    tools[0].trouble = text("a\033[2J\xff");
    admin_history_json_add(json, &status, NOW_MS);
    cr_assert_eq(json_unpack(json, "{s:{s:s, s:I, s:n}, s:n}", "history", "trouble", &trouble,
                             "lag_ms", &lag_ms, "phase", "standby"),
                 0);
    cr_assert_str_eq(trouble, "a?[2J?");
    cr_assert_eq(lag_ms, 1500);
    reports[0].tool_count = reports[1].tool_count = 0;
    admin_history_json_add(json, &status, NOW_MS);
    cr_assert_eq(
        json_unpack(json, "{s:{s:n, s:n, s:n}}", "history", "point", "oldest_ms", "report_age_ms"),
        0);
    json_decref(json);
}

/* The line has the word "restorable" only while no known damage harms the newest point. */
Test(admin_status_history, the_state_of_the_archive_is_shown)
{
    tools[0].verified_age_ms = 5000 - tools[0].age_ms;
    tools[0].damaged_objects = 1;
    cr_assert_not_null(strstr(shown(), "; verified 5"), "%s", shown());
    cr_assert_str_eq(judge(), "");
    for (int i = 0; i < 2; i++) {
        tools[0].is_damaged = i == 0;
        tools[0].is_unreadable = i == 1;
        cr_assert_null(strstr(shown(), "restorable"));
        cr_assert_str_eq(judge(), "history_damaged");
    }
}

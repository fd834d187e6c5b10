#include "admin/inspect/report/events.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

/* Returns the event as JSON, or "" if the line is dropped. */
static const char *kept(const char *line)
{
    static char text[512];
    json_t *event = admin_report_event(line);
    size_t size = event != NULL ? json_dumpb(event, text, sizeof(text) - 1, JSON_COMPACT) : 0;
    text[size] = '\0';
    json_decref(event);
    return text;
}

Test(report_events, both_formats_may_follow_a_prefix_of_the_journal)
{
    const char *json = "{\"ts\":\"T\",\"level\":\"info\",\"event\":\"leads\",\"group\":2}";
    cr_assert_str_eq(kept("ts=T level=info event=leads group=2"), json);
    cr_assert_str_eq(kept("Jan 02 a torc-shard[7]: ts=T level=info event=leads group=2"), json);
    cr_assert_str_eq(kept(json), json);
    cr_assert_str_eq(kept("a[7]: event=assertion_failed at=a.c:1"),
                     "{\"assertion\":\"event=assertion_failed at=a.c:1\"}");
}

Test(report_events, a_failed_assertion_of_the_last_release_is_kept)
{
    cr_assert_str_eq(kept("Jan 02 a torc-shard[7]: assertion failed: size > 0 at a.c:1"),
                     "{\"assertion\":\"assertion failed: size > 0 at a.c:1\"}");
}

Test(report_events, typed_text_is_left_out)
{
    const char *lines[] = {
        "ts=T level=warn event=audit_denied user=SECRET what=auth",
        "ts=T level=warn event=audit_denied user=shop object=\"a\\\" why=SECRET\"",
        "{\"ts\":\"T\",\"level\":\"warn\",\"event\":\"audit_denied\",\"object\":\"SECRET\"}",
        "ts=T level=error event=refused program=torc-router why=\"requirepass: SECRET\""};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        cr_assert_not_null(strstr(kept(lines[i]), "(left out)"), "%s", lines[i]);
        cr_assert_null(strstr(kept(lines[i]), "SECRET"), "%s", lines[i]);
    }
}

Test(report_events, lines_of_other_programs_are_dropped)
{
    const char *lines[] = {"", "secret: 00ff", "hosts=a password=x", "ts=T password=x",
                           "{\"ts\":\"T\",\"level\":\"warn\",\"event\":\"audit_denied\",\"obj"};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        cr_assert_str_empty(kept(lines[i]), "%s", lines[i]);
}

Test(report_events, a_long_log_gives_its_newest_events)
{
    FILE *log = tmpfile();
    (void)fprintf(log, "ts=T level=info event=long why=%9000d\n", 0);
    for (int i = 0; i < ADMIN_REPORT_EVENTS_MAX + 2; i++)
        (void)fprintf(log, "ts=T level=info event=map version=%d\n", i);
    cr_assert_eq(fseek(log, 0, SEEK_SET), 0);
    json_t *json = admin_report_events(log), *events = json_object_get(json, "events");
    cr_assert_eq(json_array_size(events), ADMIN_REPORT_EVENTS_MAX);
    cr_assert_eq(json_integer_value(json_object_get(json_array_get(events, 0), "version")), 2);
    cr_assert_eq(json_integer_value(json_object_get(json, "lines_left_out")), 3);
    json_decref(json);
    (void)fclose(log);
}

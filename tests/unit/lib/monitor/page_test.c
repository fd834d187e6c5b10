#include "lib/monitor/page.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/counting.h"

static struct counting counting;
static struct monitor_page page;

static void begin(void)
{
    monitor_page_init(&page, counting_init(&counting));
}

/* Compares the page without its HELP lines. */
static void expect(const char *expected)
{
    struct base_builder text = base_builder_empty(&counting.allocator);
    char got[4096] = "", *rest;
    monitor_page_finish(&page, &text);
    *base_builder_grow(&text, 1) = '\0';
    size_t size = 0;
    for (char *line = strtok_r((char *)text.data, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        if (strncmp(line, "# HELP torc_", 12) != 0)
            size += (size_t)snprintf(got + size, sizeof(got) - size, "%s\n", line);
    }
    cr_assert_str_eq(got, expected, "%s", got);
    base_builder_fini(&text);
    counting_fini(&counting);
}

Test(page, the_series_of_a_metric_stand_together)
{
    begin();
    monitor_page_add_by(&page, MONITOR_memory_bytes, "a", 1);
    monitor_page_add(&page, MONITOR_ready, UINT64_MAX);
    monitor_page_add_by(&page, MONITOR_memory_bytes, "b", 2);
    expect("# TYPE torc_ready gauge\ntorc_ready 18446744073709551615\n"
           "# TYPE torc_memory_bytes gauge\n"
           "torc_memory_bytes{part=\"a\"} 1\ntorc_memory_bytes{part=\"b\"} 2\n");
}

Test(page, no_label_can_end_its_line_or_its_quotes)
{
    begin();
    monitor_page_add_by_all(&page, MONITOR_build_info,
                            (const char *const[]){"a\"} 1\nb", "\\", "\xff\x7f\r b"}, 1);
    expect("# TYPE torc_build_info gauge\n"
           "torc_build_info{program=\"a\\\"} 1?b\",id=\"\\\\\",version=\"??? b\"} 1\n");
}

Test(page, times_are_in_seconds)
{
    begin();
    monitor_page_add_time(&page, MONITOR_process_cpu_seconds_total, 100000000);
    monitor_page_add_time(&page, MONITOR_process_start_time_seconds, 0);
    monitor_page_add_time(&page, MONITOR_clock_offset_seconds, -1500);
    expect("# TYPE torc_process_cpu_seconds_total counter\ntorc_process_cpu_seconds_total 100\n"
           "# TYPE torc_process_start_time_seconds gauge\ntorc_process_start_time_seconds 0\n"
           "# TYPE torc_clock_offset_seconds gauge\ntorc_clock_offset_seconds -0.0015\n");
}

#define BUCKET(limit, count)                                                                       \
    "torc_command_seconds_bucket{class=\"c\",le=\"" #limit "\"} " #count "\n"

Test(page, a_bucket_includes_those_before_it)
{
    struct monitor_histogram histogram = {0};
    monitor_histogram_add(&histogram, 700);
    monitor_histogram_add(&histogram, 6000000);
    begin();
    monitor_page_add_histogram(&page, MONITOR_command_seconds, "c", &histogram);
    /* clang-format off */
    expect("# TYPE torc_command_seconds histogram\n"
           BUCKET(0.0001, 0) BUCKET(0.0005, 0) BUCKET(0.001, 1) BUCKET(0.0025, 1) BUCKET(0.005, 1)
           BUCKET(0.01, 1) BUCKET(0.025, 1) BUCKET(0.1, 1) BUCKET(0.25, 1) BUCKET(1, 1) BUCKET(5, 1)
           BUCKET(+Inf, 2)
           "torc_command_seconds_sum{class=\"c\"} 6.0007\n"
           "torc_command_seconds_count{class=\"c\"} 2\n");
    /* clang-format on */
}

Test(page, a_missing_label_aborts, .signal = SIGABRT)
{
    begin();
    monitor_page_add(&page, MONITOR_memory_bytes, 1);
}

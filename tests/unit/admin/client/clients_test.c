#include "admin/client/clients.h"

#include <criterion/criterion.h>

static struct admin_status status;
static struct admin_node_report reports[3];
static struct admin_client_report sent[3];

static void set_up(void)
{
    for (; status.count < 3; status.count++) {
        reports[status.count] = (struct admin_node_report){.node = (uint32_t)status.count + 1};
        status.nodes[status.count].report = &reports[status.count];
    }
}

TestSuite(admin_clients, .init = set_up);

/* The commands are in the buckets up to 2.5 ms and up to 100 ms. */
static struct admin_client_report *report_of(size_t at, uint64_t span_ms, uint64_t fast,
                                             uint64_t slow, uint64_t timeouts)
{
    sent[at] =
        (struct admin_client_report){.recent = {.span_ms = span_ms,
                                                .commands = fast + slow,
                                                .times = {.counts = {[3] = fast, [7] = slow},
                                                          .sum_us = 2000 * fast + 52000 * slow},
                                                .errors[MONITOR_ERROR_TIMEOUT] = timeouts}};
    return &sent[at];
}

Test(admin_clients, each_node_has_its_own_span_and_all_share_one_histogram)
{
    const struct admin_routers none = {0};
    cr_assert_str_empty(admin_clients_text(&status, &none, ADMIN_CLIENTS_OF_LIBTORC).text);
    reports[0].libtorc = report_of(0, 10000, 680, 20, 0);
    reports[2].libtorc = report_of(1, 15000, 300, 0, 4);
    cr_assert_str_eq(admin_clients_text(&status, &none, ADMIN_CLIENTS_OF_LIBTORC).text,
                     "90 calls/s; mean 3.0 ms, p99 63 ms; errors: 4 TIMEOUT in the last 15 s");
    cr_assert_str_empty(admin_clients_text(&status, &none, ADMIN_CLIENTS_OF_ROUTERS).text);
}

Test(admin_clients, only_a_router_that_serves_and_reports_counts)
{
    struct admin_router_report said[] = {{.client_report = report_of(0, 10000, 1000, 0, 0)},
                                         {.client_report = report_of(1, 10000, 0, 50, 50)},
                                         {.client_report = NULL}};
    struct admin_router list[] = {{.instance = 10, .report = &said[0]},
                                  {.state = WIRE_ROUTER_UNREACHABLE, .report = &said[1]},
                                  {.report = &said[2]}};
    const struct admin_routers routers = {.list = list, .count = 3};
    cr_assert_str_eq(admin_clients_text(&status, &routers, ADMIN_CLIENTS_OF_ROUTERS).text,
                     "mean 2.0 ms, p99 2.5 ms; no errors in the last 10 s");
    json_t *json = admin_clients_json(&status, &routers);
    char *shown = json_dumps(json, JSON_COMPACT);
#define FIGURES                                                                                    \
    "{\"span_ms\":10000,\"commands_per_s\":100,\"mean_us\":2000,\"p99_us\":2490,\"timeout\":0,"    \
    "\"unknown\":0,\"disk_full\":0,\"other\":0"
    cr_assert_str_eq(shown, "{\"routers\":" FIGURES "},\"libtorc\":null,\"by_router\":[" FIGURES
                            ",\"instance\":\"0000000a\"}]}");
    free(shown);
    json_decref(json);
}

static double p99_of(uint64_t usual_us, uint64_t rare_us)
{
    struct monitor_histogram times = {0};
    for (size_t i = 0; i < 1000; i++)
        monitor_histogram_add(&times, i < 20 ? rare_us : usual_us);
    json_t *json = json_object();
    admin_client_times_json_add(json, &times);
    double us = json_number_value(json_object_get(json, "p99_us"));
    json_decref(json);
    return us;
}

/* A timeout is just above the limit of a bucket. */
Test(admin_clients, the_p99_does_not_stray_to_the_end_of_a_wide_bucket)
{
    cr_assert_float_eq(p99_of(1001000, 1001000), 1001000, 10000);
    cr_assert_float_eq(p99_of(300, 1001000), 1001000, 10000);
    cr_assert_float_eq(p99_of(300, 30000), 30000, 7500);
    cr_assert_float_eq(p99_of(300, 20000000), 20000000, 100000);
    cr_assert_eq(p99_of(0, 0), 0);
}

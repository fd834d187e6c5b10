#include "router/driver/stored.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/talk.h"

static bool report_has(struct router_stored *stored, const struct router *router, const char *text)
{
    struct base_bytes report = router_stored_report(stored, router);
    return memmem(report.data, report.size, text, strlen(text)) != NULL;
}

Test(stored, the_report_shows_what_config_set_has_changed)
{
    static struct router_driver_config config;
    static struct talk talk;
    struct base_settings *settings = router_driver_settings(&config);
    const struct router_clients_config listening = {
        .listen = "127.0.0.1:*", .clients_max = 4, .clients_size_max = 1 << 20};
    struct router_clients *clients;
    struct monitor_endpoint *endpoint;
    char text[ROUTER_CLIENTS_TEXT_SIZE];
    uv_loop_t loop;
    uv_loop_init(&loop);
    cr_assert_eq(router_clients_new(&loop, &listening, text, &clients), TORC_OK);
    cr_assert(monitor_endpoint_open(&loop, &(struct monitor_endpoint_config){0}, &endpoint));
    struct router_stored *stored = router_stored_new(&config, settings, clients, endpoint);
    talk_begin(&talk);
    struct router_config core = *router_config_of(talk.router);
    router_stored_give(stored, &core);
    router_reconfigure(talk.router, &core);
    talk_expect(&talk, 0, "CONFIG GET metrics", "*2\r\n$7\r\nmetrics\r\n$5\r\nfalse\r\n");
    cr_assert_not(report_has(stored, talk.router, "CONFIG SET"));
    talk_expect(&talk, 0, "CONFIG SET slowlog-max-len 4711", "+OK\r\n");
    cr_assert(report_has(stored, talk.router, "CONFIG SET") &&
              report_has(stored, talk.router, "4711"));
    talk_end(&talk);
    router_stored_free(stored);
    monitor_endpoint_close(endpoint);
    router_clients_close(clients);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&loop), 0);
    router_clients_free(clients);
    base_settings_free(settings);
}

/* Each test stores the setting of its name in the cluster map, and shows what changes for clients that are connected. */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/settings_stored.h"
#include "router/connection/connection.h"
#include "router/driver/stored.h"
#include "tests/lib/trio_map.h"
#include "tests/unit/router/routed.h"
#include "tests/unit/router/small_router.h"

static struct router_driver_config config;
static struct base_settings *settings;
static struct router_stored *stored;
static struct router_clients *clients;
static struct monitor_endpoint *endpoint;
static uv_loop_t loop;

static void store(const char *name, const char *value)
{
    Torc__Wire__StoredSetting setting = TORC__WIRE__STORED_SETTING__INIT, *list = &setting;
    Torc__Wire__Config change = TORC__WIRE__CONFIG__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    Torc__Wire__RouterReport report = TORC__WIRE__ROUTER_REPORT__INIT;
    setting.name = (char *)(uintptr_t)name;
    setting.value = (char *)(uintptr_t)value;
    change.version = trio_newest_map(routed.trio)->config.version;
    change.routers = &list;
    change.n_routers = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_CONFIG;
    place.set_config = &change;
    trio_send(routed.trio, trio_leader(routed.trio, 0), WIRE_TYPE_PLACE, &place.base);
    routed_run(100);
    router_report(routed.router, &report); /* The answers tell of the new map. */
    routed_run(100);
    cr_assert_gt(router_courier_map(router_courier(routed.router))->config.version, change.version);
    router_stored_follow(stored, routed.router);
}

static void begin(void)
{
    const struct router_clients_config listening = {
        .listen = "127.0.0.1:*", .clients_max = 4, .clients_size_max = 64 << 20};
    char text[ROUTER_CLIENTS_TEXT_SIZE];
    struct base_settings_error error;
    settings = router_driver_settings(&config);
    cr_assert_eq(base_settings_set(settings, "memory=1GiB", &error), TORC_OK);
    uv_loop_init(&loop);
    cr_assert_eq(router_clients_new(&loop, &listening, text, &clients), TORC_OK);
    cr_assert(monitor_endpoint_open(&loop, &(struct monitor_endpoint_config){0}, &endpoint));
    stored = router_stored_new(&config, settings, clients, endpoint);
    routed_begin();
    struct router_config core = *router_config_of(routed.router);
    config.clients_max = ROUTED_CLIENTS; /* Each turn of the test checks all slots. */
    router_stored_give(stored, &core);
    router_reconfigure(routed.router, &core);
    store("clients_max", "3");
}

static void end(void)
{
    routed_end();
    router_stored_free(stored);
    monitor_endpoint_close(endpoint);
    router_clients_close(clients);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&loop), 0);
    router_clients_free(clients);
    base_settings_free(settings);
}

TestSuite(at_once, .init = begin, .fini = end);

static bool says(const char *command, const char *part)
{
    return strstr(routed_ask(0, command), part) != NULL;
}

/* The reply to the command has `part` only once the value is stored. */
static void expect_change(const char *name, const char *value, const char *command,
                          const char *part)
{
    cr_assert_not(says(command, part));
    store(name, value);
    cr_assert(says(command, part));
}

/* ---- Replies ---- */

Test(at_once, redis_version)
{
    expect_change("redis_version", "6.2.1", "HELLO", "6.2.1");
    expect_change("redis_version", "6.2.2", "EVAL 'return redis.REDIS_VERSION' 0", "6.2.2");
}

/* The group never gets the two entries that the trim removes. */
Test(at_once, redis_version_chooses_the_text_of_scores_and_the_lag)
{
    store("redis_version", "8.6.0");
    cr_assert(says("ZINCRBY z 1.1 a", "$3\r\n1.1\r") &&
              says("ZUNION 1 z WITHSCORES", "$3\r\n1.1\r"));
    cr_assert(says("EVAL 'return {double = 1.1}' 0", "$3\r\n1.1\r"));
    cr_assert(says("XGROUP CREATE s g 0 MKSTREAM ENTRIESREAD 0", "+OK"));
    cr_assert(says("XADD s 1 a b", "1-0") && says("XADD s 2 a b", "2-0") &&
              says("XADD s MAXLEN 1 3 a b", "3-0"));
    cr_assert(says("XINFO GROUPS s", "lag\r\n:1\r"));
    expect_change("redis_version", "7.0.15", "ZSCORE z a", "1.1000000000000001");
    cr_assert(says("XINFO GROUPS s", "lag\r\n:3\r"));
    store("redis_version", "8.6.0");
    cr_assert(says("XREADGROUP GROUP g c NOACK STREAMS s >", "3-0") &&
              says("XINFO GROUPS s", "lag\r\n:0\r"));
}

Test(at_once, xinfo_version)
{
    cr_assert(says("XGROUP CREATE s g 0 MKSTREAM", "+OK") &&
              says("XGROUP CREATECONSUMER s g c", ":1"));
    expect_change("xinfo_version", "7.2", "XINFO CONSUMERS s g", "inactive");
}

Test(at_once, pipeline_order)
{
    expect_change("pipeline_order", "keys", "CLIENT ORDER", "keys");
}

Test(at_once, databases)
{
    expect_change("databases", "32", "SELECT 31", "+OK");
}

Test(at_once, busy_reply_threshold)
{
    expect_change("busy-reply-threshold", "1",
                  "EVAL \"for i = 1, 9 do redis.call('GET', i) end for i = 1, 1e6 do end\" 0",
                  "busy-reply-threshold");
}

Test(at_once, long_timeout_ms)
{
    struct router_config core = *router_config_of(routed.router);
    core.long_key_count = 4;
    core.part_size = 512;
    router_reconfigure(routed.router, &core);
    expect_change("long_timeout_ms", "1", "EVAL \"for i = 1, 12 do redis.call('INCR', i) end\" 0",
                  "-TIMEOUT");
}

Test(at_once, slowlog_log_slower_than)
{
    cr_assert(says("ECHO early", "early"));
    store("slowlog-log-slower-than", "0");
    cr_assert(says("ECHO late", "late") && says("SLOWLOG LEN", ":1\r"));
}

Test(at_once, slowlog_max_len)
{
    store("slowlog-log-slower-than", "0");
    cr_assert(says("PING", "PONG") && says("PING", "PONG"));
    expect_change("slowlog-max-len", "1", "SLOWLOG LEN", ":1\r");
}

Test(at_once, tracking_table_max_keys)
{
    cr_assert(says("HELLO 3", "proto") && says("CLIENT TRACKING ON", "+OK") &&
              says("MGET $1 $2", "*2"));
    expect_change("tracking-table-max-keys", "1", "PING", "invalidate");
}

Test(at_once, pop_receipts)
{
    cr_assert(says("RPUSH q a b", ":2") && says("BLPOP q 0", "a"));
    cr_assert_eq(routed.router->stats.receipts, 0);
    store("pop_receipts", "true");
    cr_assert(says("BLPOP q 0", "b"));
    cr_assert_eq(routed.router->stats.receipts, 1);
}

Test(at_once, sentinel_master_name)
{
    struct router_config core = *router_config_of(routed.router);
    core.cluster_address = "127.0.0.1:7380";
    core.master_address = "127.0.0.1:7379";
    core.run_id = "0123456789012345678901234567890123456789";
    core.courier.client.low++;
    const struct base_allocator *allocator = routed.router->allocator;
    router_free(routed.router);
    routed.router = router_new(allocator, &core, trio_now_ms(routed.trio) * 1000);
    routed_run(ROUTED_TIMEOUT_MS);
    router_connection_use_cluster_port(routed.router, small_open(routed.router));
    expect_change("sentinel.master_name", "jobs", "SENTINEL GET-MASTER-ADDR-BY-NAME jobs", "7379");
}

/* The previous release may have stored another value. */
Test(at_once, resp_moved)
{
    size_t i = base_settings_find(settings, "resp.moved");
    store("resp.moved", "always");
    cr_assert_str_eq(base_settings_source(settings, i), "cluster");
    store("resp.moved", "auto");
    cr_assert_str_eq(base_settings_source(settings, i), "default");
}

/* ---- Times ---- */

static uint64_t time_of(const char *command, const char *part)
{
    uint64_t began_ms = trio_now_ms(routed.trio);
    cr_assert(says(command, part));
    return trio_now_ms(routed.trio) - began_ms;
}

Test(at_once, request_timeout_ms)
{
    store("request_timeout_ms", "200");
    routed.loses_requests = true;
    cr_assert_leq(time_of("GET $1", "-TIMEOUT"), 200 + SLACK_MS);
}

/* The router gets no word that a leader is dead, as when its machine loses power. */
Test(at_once, silence_timeout_ms)
{
    trio_kill(routed.trio, 1);
    cr_assert_lt(time_of("GET $1", "$1\r\n0"), 1000);
    trio_start(routed.trio, 1);
    routed_run(2000);
    store("silence_timeout_ms", "2s");
    trio_kill(routed.trio, 2);
    cr_assert_geq(time_of("GET $2", "$1\r\n0"), 1000);
}

/* Reads wait only while eight requests are unanswered, here by a dead leader. */
Test(at_once, read_linger_us)
{
    store("clients_max", "11");
    store("read_linger_us", "10ms");
    trio_kill(routed.trio, 3);
    for (int i = 0; i < 8; i++) {
        routed_send(small_open(routed.router), "GET $3");
        routed_run(1);
    }
    cr_assert_geq(time_of("GET $1", "$1\r\n0"), 9);
    cr_assert_lt(time_of("GET $1", "$1\r\n0"), 9);
}

/* ---- Connections ---- */

Test(at_once, clients_max)
{
    const struct router_peer peer = {"127.0.0.1:1024", "127.0.0.1:7379"};
    uint32_t client;
    cr_assert_eq(router_connection_opened(routed.router, &peer, &client), TORC_FULL);
    store("clients_max", "6");
    for (int i = ROUTED_CLIENTS; i < 6; i++)
        small_open(routed.router);
    cr_assert_eq(router_connection_opened(routed.router, &peer, &client), TORC_FULL);
}

Test(at_once, timeout)
{
    routed_run(2000);
    cr_assert_eq(routed.router->stats.connections_idle, 0);
    store("timeout", "1");
    routed_run(2);
    cr_assert_eq(routed.router->stats.connections_idle, ROUTED_CLIENTS);
}

Test(at_once, client_inflight_max)
{
    const char *pipeline = "SET $1 a\r\nSET $1 b";
    cr_assert_str_eq(routed_ask(0, pipeline), "+OK\r\n+OK\r\n");
    store("client_inflight_max", "1");
    cr_assert_str_eq(routed_ask(0, pipeline), "+OK\r\n");
    EXPECT_REPLY(0, "+OK\r\n");
}

Test(at_once, client_output_max)
{
    const char *large = "EVAL \"return string.rep('x', 2000)\" 0";
    store("client_output_pause", "1KiB");
    cr_assert(says(large, "$2000"));
    store("client_output_max", "1KiB");
    routed_send(0, large);
    routed_run(SLACK_MS);
    cr_assert_eq(routed.router->stats.connections_killed, 1);
}

/* The client reads no reply. */
static bool pauses_after_pings(uint32_t client, int count)
{
    struct router_ready ready;
    bool pauses = false;
    for (int i = 0; i < count; i++)
        routed_send(client, "PING");
    router_ready(routed.router, &ready);
    for (size_t i = 0; i < ready.action_count; i++)
        pauses |= ready.actions[i].type == ROUTER_PAUSE;
    router_turn(routed.router, routed.router->now_us, routed.router->unix_us);
    return pauses;
}

Test(at_once, client_output_pause)
{
    cr_assert_not(pauses_after_pings(0, 200));
    store("client_output_pause", "1KiB");
    cr_assert(pauses_after_pings(1, 200));
}

static bool is_closed_for_reading_nothing(void)
{
    for (int report = 0; report < 50; report++)
        router_connection_unread(routed.router, 0, 1000);
    return routed.router->stats.connections_killed > 0;
}

Test(at_once, client_input_max)
{
    store("client_output_pause", "1KiB");
    cr_assert(pauses_after_pings(0, 2000));
    cr_assert_not(is_closed_for_reading_nothing());
    store("client_input_max", "1KiB");
    cr_assert(is_closed_for_reading_nothing());
}

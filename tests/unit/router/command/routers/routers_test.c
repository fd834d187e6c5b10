/* Client N is connected to router N % 3. */
#include "router/command/routers/routers.h"

#include <criterion/criterion.h>

#include "lib/base/levels.h"
#include "router/command/routers/routers_int.h"
#include "tests/unit/router/with_relays.h"

#define HAVE_RUN "; the routers that have answered have run the command|"

static void begin(void)
{
    with_relays.has_names = true;
    with_relays_begin();
    with_relays_run(300);
}

static void expect_timeout(size_t client, char digit)
{
    char reply[] = "*2|$7|timeout|$3|90?|";
    *strchr(reply, '?') = digit;
    with_relays_expect(client, "CONFIG GET timeout", reply);
}

static size_t count_of(const char *text, const char *piece)
{
    size_t count = 0;
    for (; (text = strstr(text, piece)) != NULL; text++)
        count++;
    return count;
}

static const char *ask(size_t client, const char *line)
{
    with_relays_send(client, "%s", line);
    return with_relays_await(client);
}

TestSuite(routers, .fini = with_relays_end);

/* ---- The replies ---- */

Test(routers, kill_adds_up_and_later_commands_wait, .init = begin)
{
    for (size_t client = 0; client < 5; client++)
        with_relays_expect(client, "CLIENT SETNAME thief", "+OK|");
    with_relays_expect(0, "CLIENT KILL NAME", "-ERR No such client|");
    with_relays_expect(0, "CLIENT KILL NAME thief DB", "-ERR syntax error|");
    with_relays_expect(0, "CLIENT KILL NAME thief\r\nPING", ":4|+PONG|");
    for (size_t client = 0; client < WITH_RELAYS_CLIENTS; client++)
        cr_assert_eq(with_relays.is_closed[client], client > 0 && client < 5);
    with_relays_expect(0, "CLIENT KILL TYPE normal SKIPME no", ":5|");
    with_relays_run(1);
    cr_assert(with_relays.is_closed[0]);
}

/* Only the client's reply counts as an error. */
Test(routers, kill_succeeds_if_any_router_finds_something, .init = begin)
{
    memcpy(router_connection_at(with_relays.routers[2], 0)->address, "h:1", sizeof("h:1"));
    with_relays_expect(0, "CLIENT KILL h:1", "+OK|");
    with_relays_expect(0, "SCRIPT KILL", "-NOTBUSY No scripts in execution right now.|");
    cr_assert(with_relays.is_closed[2]);
    for (size_t i = 0; i < WITH_RELAYS_ROUTERS; i++)
        cr_assert_eq(with_relays.routers[i]->stats.errors, i == 0);
}

/* The names make a part that needs several messages. */
Test(routers, list_joins_long_parts, .init = begin)
{
    cr_assert_eq(count_of(ask(0, "CLIENT LIST"), " addr="), WITH_RELAYS_CLIENTS);
    struct base_builder *name = &router_connection_at(with_relays.routers[1], 0)->name;
    memset(base_builder_grow(name, 600000), 'n', 600000);
    ask(0, "HELLO 3");
    const char *reply = ask(0, "CLIENT LIST");
    cr_assert_eq(count_of(reply, " addr="), WITH_RELAYS_CLIENTS);
    cr_assert(reply[0] == '=' && count_of(reply, "txt:") == 1 && strlen(reply) > 600000);
    with_relays.routers[0]->config.client_output_max = 500000;
    with_relays_expect(0, "CLIENT LIST",
                       "-ERR the reply of all routers is larger than client_output_max|");
}

Test(routers, slowlog_is_one_log, .init = begin)
{
    with_relays_expect(0, "CONFIG SET slowlog-max-len 4", "+OK|");
    for (size_t client = 0; client < 6; client++) {
        with_relays_send(client, "ECHO w%zu", client);
        with_relays_await(client);
    }
    const char *reply = ask(1, "SLOWLOG GET 2");
    cr_assert(strstr(reply, "*2|*6|:6|") == reply, "CONFIG SET has the id 0: %s", reply);
    cr_assert(strstr(reply, "w5") < strstr(reply, "*6|:5|") && strstr(reply, "w4") != NULL);
    with_relays_expect(2, "SLOWLOG LEN", ":4|");
    with_relays_expect(2, "CONFIG SET slowlog-log-slower-than -1", "+OK|");
    with_relays_expect(2, "SLOWLOG RESET", "+OK|");
    with_relays_expect(0, "COMMANDLOG GET -1 slow", "*0|");
}

Test(routers, transaction_cannot_reach_other_routers, .init = begin)
{
    with_relays_send(0, "MULTI\r\nCONFIG SET timeout 901\r\nEXEC");
    with_relays_run(10);
    cr_assert(strstr(with_relays_take(0), "*1|-ERR this command must reach all routers"));
    with_relays_expect(0, "CONFIG GET timeout", "*2|$7|timeout|$1|0|");
}

/* Routers of 0.23 may still run, and would never answer. */
Test(routers, previous_level_stays_local)
{
    with_relays.feature_level = CLUSTER_LEVEL_SAFE - 1;
    begin();
    cr_assert_eq(count_of(ask(0, "CLIENT LIST"), " addr="), 3);
    cr_assert_eq(with_relays.delivered[1], 0);
}

/* ---- Commands that cross ---- */

Test(routers, crossing_commands_leave_all_routers_alike, .init = begin)
{
    with_relays_send(0, "CONFIG SET timeout 901");
    with_relays_send(1, "CONFIG SET timeout 902");
    with_relays_run(20);
    with_relays_send(0, "CLIENT PAUSE 9000 WRITE");
    with_relays_send(1, "CLIENT UNPAUSE");
    with_relays_run(20);
    for (size_t i = 0; i < WITH_RELAYS_ROUTERS; i++) {
        const struct router *router = with_relays.routers[i], *first = with_relays.routers[0];
        cr_assert(router->config.idle_timeout_s > 900);
        cr_assert_eq(router->config.idle_timeout_s, first->config.idle_timeout_s);
        cr_assert_eq(router->pause, first->pause);
    }
}

/* No shard answers here, so the write goes on until its timeout of a second. */
Test(routers, pause_waits_for_earlier_writes, .init = begin)
{
    for (size_t writer = 3; writer < 5; writer++) {
        with_relays_send(writer, "SET k v");
        with_relays_run(500);
        cr_assert_gt(with_relays_expect(0, "CLIENT PAUSE 9000 WRITE", "+OK|"), 400);
        cr_assert_eq(with_relays_take(writer)[0], '-');
        with_relays_expect(2, "CLIENT UNPAUSE", "+OK|");
    }
}

/* ---- Routers that come and go ---- */

Test(routers, silent_router_is_named_until_it_is_forgotten, .init = begin)
{
    with_relays.is_stalled[1] = true;
    with_relays_expect(0, "CONFIG SET timeout 901", "-ERR router r1 has not answered" HAVE_RUN);
    expect_timeout(2, '1');
    with_relays_run(5000);
    cr_assert_lt(with_relays_expect(0, "SLOWLOG LEN", "-ERR router r1 has not answered" HAVE_RUN),
                 20);
    with_relays_run(8000);
    with_relays_expect(0, "SLOWLOG LEN", ":0|");
}

Test(routers, router_without_nodes_forgets_nobody, .init = begin)
{
    with_relays.is_cut_off[0] = true;
    with_relays_run(20000);
    cr_assert_eq(count_of(ask(0, "CLIENT LIST"), "has not answered"), 2);
    with_relays_expect(1, "CONFIG SET timeout 901", "+OK|");
    with_relays.is_cut_off[0] = false;
    with_relays_run(1500);
    expect_timeout(0, '1');
    cr_assert_eq(count_of(ask(1, "CLIENT LIST"), " addr="), WITH_RELAYS_CLIENTS);
}

Test(routers, router_that_has_met_nobody_does_not_guess, .init = begin)
{
    with_relays.is_cut_off[0] = true;
    with_relays_restart_router(0);
    with_relays_expect(0, "SLOWLOG LEN",
                       "-ERR this router does not know all other routers yet" HAVE_RUN);
}

Test(routers, stopped_router_is_not_awaited, .init = begin)
{
    with_relays_send(0, "SLOWLOG LEN");
    router_drain(with_relays.routers[1], 0 /* finish_ms */);
    with_relays_send(1, "PING");
    cr_assert_str_eq(with_relays_await(0), ":0|");
    cr_assert_lt(with_relays_expect(2, "SLOWLOG LEN", ":0|"), 200);
}

Test(routers, new_router_catches_up_before_its_first_command, .init = begin)
{
    with_relays_expect(0, "CONFIG SET timeout 901 databases 4 lua-time-limit 77", "+OK|");
    with_relays.routers[0]->config.databases = with_relays.routers[2]->config.databases = 8;
    with_relays_expect(0, "CLIENT KILL DB 3", ":0|");
    with_relays_expect(0, "CLIENT PAUSE 2000 ALL", "+OK|");
    with_relays_restart_router(1);
    with_relays_send(1, "CONFIG GET timeout");
    with_relays_run(1900);
    cr_assert_str_empty(with_relays_take(1));
    cr_assert_str_eq(with_relays_await(1), "*2|$7|timeout|$3|901|");
    cr_assert_eq(with_relays.routers[1]->config.script_time_max_ms, 77);
    cr_assert_eq(with_relays.routers[1]->config.databases, 16, "a replaced value is not passed on");
    with_relays_run(1700); /* Its predecessor is forgotten early. */
    cr_assert_eq(count_of(ask(0, "CLIENT LIST"), " addr="), WITH_RELAYS_CLIENTS);
}

Test(routers, stalled_router_catches_up_before_its_next_command, .init = begin)
{
    with_relays_expect(1, "CLIENT SETNAME thief", "+OK|");
    with_relays.is_stalled[1] = true;
    with_relays_run(15000);
    with_relays_expect(0, "CLIENT KILL NAME thief", ":0|");
    with_relays_expect(0, "CONFIG SET timeout 901", "+OK|");
    with_relays.is_stalled[1] = false;
    with_relays_run(1);
    with_relays_send(1, "PING");
    expect_timeout(4, '1');
    cr_assert(with_relays.is_closed[1]);
    cr_assert_str_empty(with_relays_take(1));
    /* The next greeting does not repeat the kill. */
    with_relays_expect(4, "CLIENT SETNAME thief", "+OK|");
    with_relays_restart_router(2);
    with_relays_run(500);
    cr_assert_not(with_relays.is_closed[4]);
}

Test(routers, missed_kill_spares_later_clients, .init = begin)
{
    with_relays_expect(0, "CLIENT KILL TYPE normal", ":8|");
    with_relays_run(100);
    with_relays.is_closed[1] = false;
    with_relays_restart_router(1);
    with_relays_expect(1, "PING", "+PONG|");
    cr_assert_not(with_relays.is_closed[1]);
}

/* ---- MONITOR ---- */

Test(routers, monitor_shows_all_routers_and_tells_of_gaps, .init = begin)
{
    with_relays_expect(0, "MONITOR", "+OK|");
    with_relays_expect(1, "ECHO one", "$3|one|");
    cr_assert(strstr(with_relays_await(0), "\"ECHO\" \"one\"|"));
    with_relays_run(12000);
    with_relays.loses_batches = true;
    with_relays_expect(2, "ECHO two", "$3|two|");
    with_relays_run(5);
    with_relays.loses_batches = false;
    cr_assert(strstr(with_relays_await(0), "\"... (some commands of router r2 are not shown)\"|"));
    ask(0, "RESET");
    with_relays_run(1500);
    cr_assert_not(with_relays.routers[1]->is_watched);
}

Test(routers, monitor_gets_a_bounded_stream, .init = begin)
{
    with_relays_expect(0, "MONITOR", "+OK|");
    size_t before = with_relays.delivered[0];
    for (size_t ms = 0; ms < 500; ms++) {
        memset(base_builder_grow(&with_relays.routers[1]->watched_lines, 100000), '+', 100000);
        with_relays_send(1, "PING");
        with_relays_run(1);
        (void)with_relays_take(0);
    }
    cr_assert_lt(with_relays.delivered[0] - before, 9 << 20);
    cr_assert(strstr(with_relays_await(0), "some commands of router r1 are not shown"));
}

/* ---- Malformed messages ---- */

Test(routers, random_messages_do_no_harm, .init = begin)
{
    static const char *const texts[] = {"client",           "kill", "pause", "config",  "set",
                                        "timeout",          "1",    "get",   "monitor", "slowlog",
                                        "\1\0\0\0\0\0\0\0*"};
    struct router *router = with_relays.routers[0];
    struct base_prng prng = base_prng_seeded(1);
    struct base_builder words = base_builder_empty(router->allocator), out = words;
    for (size_t round = 0; round < 20000; round++) {
        words.size = out.size = 0;
        for (uint64_t count = base_prng_range(&prng, 0, 4); count > 0; count--) {
            uint64_t pick = base_prng_range(&prng, 0, 10);
            router_remote_word_append(&words, pick < 10 ? base_bytes_text(texts[pick])
                                                        : base_bytes_of(texts[pick], 9));
        }
        struct base_bytes bytes = base_builder_bytes(&words), parts[] = {bytes, bytes};
        router_parts_merge(parts, 2, 10, ROUTER_PROTOCOL_3, &out);
        router_routers_take(router, &(struct router_remote){
                                        .type = (enum router_remote_type)base_prng_range(
                                            &prng, ROUTER_REMOTE_HELLO, ROUTER_REMOTE_TYPES - 1),
                                        .to = ROUTER_REMOTE_ALL,
                                        .router = base_prng_range(&prng, 1, 3),
                                        .value = round,
                                        .words = bytes});
    }
    base_builder_fini(&words);
    base_builder_fini(&out);
    with_relays_expect(1, "PING", "+PONG|");
    router_check(router);
}

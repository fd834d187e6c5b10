#include "router/connection/throttle.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/forget_leader.h"
#include "tests/unit/router/slow_shards.h"
#include "tests/unit/router/small_router.h"

/* A write has about 1 KB, so kb_per_s is also the rate of writes. */
static const struct slow_shard slow = {.kb_per_s = 1000, .trip_ms = 1};

static struct slow_load *add(const char *command, uint32_t clients, uint32_t depth)
{
    return slow_add((struct slow_load){command, .shard = 1, .clients = clients, .depth = depth});
}

static struct slow_load *add_light(const char *command)
{
    return slow_add(
        (struct slow_load){command, .shard = 1, .clients = 1, .depth = 1, .pause_ms = 100});
}

/* The pipelines then go as single operations. In the strict order a connection has only one batch under way. */
static void order_by_keys(void)
{
    for (size_t i = 0; i < SLOW_ROUTERS; i++) {
        struct router_config config = *router_config_of(slow_routers[i]);
        config.pipeline_order = ROUTER_ORDER_KEYS;
        router_reconfigure(slow_routers[i], &config);
    }
}

static void expect_rate(const struct slow_load *load, uint32_t seconds, uint32_t per_s)
{
    slow_run(seconds * 1000);
    cr_expect_eq(load->errors, 0, "%s", load->error);
    cr_expect_geq(load->replies / seconds, per_s, "%u per second", load->replies / seconds);
}

static void expect_quick(const struct slow_load *load, uint32_t ms)
{
    cr_expect(load->replies > 0 && load->errors == 0 && load->slowest_ms <= ms, "%s: %u ms",
              load->command, load->slowest_ms);
}

static void burst(struct slow_load bulk)
{
    slow_begin(slow);
    bulk.shard = 1;
    const struct slow_load *load = slow_add(bulk);
    expect_rate(load, 3, 800);
    const struct slow_load *reader = add_light("get K"), *deleter = add_light("del K"),
                           *writer = add_light("set K V");
    expect_rate(load, 6, 900);
    expect_quick(reader, 2);
    expect_quick(deleter, 2);
    expect_quick(writer, 300);
    cr_expect_gt(router_load(slow_routers[0]).throttled_clients, bulk.clients / 2);
    slow_end();
}

Test(throttle, light_clients_pass_a_burst_of_pipelines)
{
    burst((struct slow_load){"set K V", .clients = 300, .depth = 200});
}

Test(throttle, light_clients_pass_a_burst_of_connections)
{
    burst((struct slow_load){"set K V", .clients = 2000, .depth = 1});
}

Test(throttle, light_clients_pass_a_burst_on_one_key)
{
    burst((struct slow_load){"set H V", .clients = 100, .depth = 200});
}

Test(throttle, light_clients_pass_a_burst_of_transactions)
{
    burst((struct slow_load){"multi\nset K V\nexec", .clients = 300, .depth = 200, .lines = 4});
}

Test(throttle, light_clients_pass_a_burst_of_scripts)
{
    burst((struct slow_load){"eval \"redis.call('set',_G['\\x4bEYS'][1],_G['ARG\\x56'][1])\" 1 K V",
                             .clients = 300, .depth = 200});
}

/* The shard falls from 10,000 writes per second to 20, as it does when a flush takes a slow disk. The leader then
 * refuses a whole window of writes, which would take that shard half a minute. */
static void collapse(void)
{
    slow_begin((struct slow_shard){.kb_per_s = 10000, .trip_ms = 1, .has_gate = true});
    add("set K V", 500, 32);
    slow_run(1000);
    slow_shards[1].kb_per_s = 20;
}

Test(throttle, a_light_write_that_the_leader_refuses_stays_ahead_of_the_bulk)
{
    collapse();
    slow_run(100);
    const struct slow_load *writer = add_light("set K V");
    slow_run(7000);
    expect_quick(writer, 2000);
    slow_end();
}

Test(throttle, light_clients_keep_their_room_when_the_window_collapses)
{
    collapse();
    slow_run(1500);
    const struct slow_load *writers = slow_add(
        (struct slow_load){"set K V", .shard = 1, .clients = 12, .depth = 1, .pause_ms = 1500});
    slow_run(7000);
    expect_quick(writers, 2000);
    slow_end();
}

/* A read from the socket has only a few of these commands, so a pipeline could pass for a light client. */
Test(throttle, a_lone_large_write_passes_pipelines_of_large_values)
{
    char command[80] = "set K ";
    memset(command + strlen(command), 'V', 60);
    slow_begin(slow);
    const struct slow_load *load = add("set K VVVVV", 400, 16);
    slow_run(4000);
    const struct slow_load *writer = add_light(command);
    expect_rate(load, 6, 150);
    expect_quick(writer, 1500);
    slow_end();
}

/* The large writes alone would keep the shard busy for longer than a timeout. */
Test(throttle, a_client_that_pauses_passes_much_larger_commands)
{
    char large[600] = "multi\n", medium[80] = "set K ";
    memset(medium + strlen(medium), 'V', 50);
    for (int i = 0; i <= 10; i++)
        (void)snprintf(large + strlen(large), sizeof(large) - strlen(large), i < 10 ? "%s\n" : "%s",
                       i < 10 ? medium : "exec");
    slow_begin(slow);
    add_light("set K v");
    slow_run(200);
    const struct slow_load *load =
        slow_add((struct slow_load){large, .shard = 1, .clients = 20, .depth = 1, .lines = 22});
    slow_run(1500);
    const struct slow_load *writer = add_light(medium);
    slow_run(3000);
    expect_quick(writer, 2000);
    add(medium, 100, 1)->pause_ms = 100;
    slow_run(800);
    slow_run(12000);
    cr_expect_gt(load->replies, 0);
    slow_end();
}

Test(throttle, a_light_reader_passes_other_readers)
{
    slow_begin((struct slow_shard){.kb_per_s = 1000, .trip_ms = 1, .queues_reads = true});
    const struct slow_load *load = add("get K", 100, 200);
    slow_run(1500); /* The first drain finds the base. */
    const struct slow_load *reader = add_light("get K");
    expect_rate(load, 3, 9000);
    expect_quick(reader, 50);
    slow_end();
}

Test(throttle, a_slow_shard_does_not_hold_back_the_clients_of_another)
{
    slow_begin(slow);
    slow_shards[2].kb_per_s = 100000;
    add("set K V", 100, 200);
    const struct slow_load *other = slow_add(
        (struct slow_load){"set K V", .shard = 2, .clients = 1, .depth = 50, .pause_ms = 50});
    slow_run(2000);
    expect_quick(other, 5);
    slow_end();
}

/* Each pipeline takes one round trip, as it would without a window. */
Test(throttle, distance_is_no_overload)
{
    slow_begin((struct slow_shard){.kb_per_s = 1000000, .trip_ms = 200});
    order_by_keys();
    const struct slow_load *load = add("set K V", 1, 500);
    slow_run(5000);
    slow_run(7000);
    expect_quick(load, 210);
    slow_end();
}

/* A connection has one batch under way, and 250 of these commands fit into it. */
Test(throttle, distance_is_no_overload_for_a_strict_pipeline)
{
    slow_begin((struct slow_shard){.kb_per_s = 1000000, .trip_ms = 200});
    const struct slow_load *load = add("set K V", 1, 250);
    slow_run(5000);
    slow_run(7000);
    expect_quick(load, 210);
    slow_end();
}

Test(throttle, the_rate_returns_after_the_distance_has_grown)
{
    slow_begin(slow);
    order_by_keys();
    const struct slow_load *load = add("set K V", 1, 500);
    slow_run(1000);
    slow_shards[1] = (struct slow_shard){.kb_per_s = 1000000, .trip_ms = 200};
    slow_run(8000);
    expect_rate(load, 2, 2000);
    slow_end();
}

/* A connection has one batch under way, of half the small window. So that window is never full. */
Test(throttle, the_rate_of_a_strict_pipeline_returns_too)
{
    slow_begin(slow);
    const struct slow_load *load = add("set K V", 1, 500);
    slow_run(1000);
    slow_shards[1] = (struct slow_shard){.kb_per_s = 1000000, .trip_ms = 200};
    slow_run(8000);
    expect_rate(load, 2, 1000);
    slow_end();
}

Test(throttle, the_rate_follows_the_shard)
{
    slow_begin((struct slow_shard){.kb_per_s = 15000, .trip_ms = 1});
    const struct slow_load *load = add("set K V", 64, 200);
    expect_rate(load, 1, 13000);
    slow_shards[1].kb_per_s = 300;
    expect_rate(load, 10, 270);
    slow_shards[1].kb_per_s = 15000;
    slow_run(500);
    expect_rate(load, 1, 13000);
    slow_end();
}

/* The later routers have never seen the shard without a queue. */
Test(throttle, routers_share_a_shard)
{
    const struct slow_load *loads[SLOW_ROUTERS];
    slow_begin(slow);
    for (uint32_t i = 0; i < SLOW_ROUTERS; i++) {
        loads[i] = slow_add(
            (struct slow_load){"set K V", .router = i, .shard = 1, .clients = 50, .depth = 200});
        expect_rate(loads[0], 2, 1);
    }
    expect_rate(loads[0], 8, 100);
    const struct slow_load *writer = add_light("set K V");
    slow_run(5000);
    for (uint32_t i = 0; i < SLOW_ROUTERS; i++)
        cr_expect_geq(loads[i]->replies, 5 * 200);
    expect_quick(writer, 400);
    slow_end();
}

Test(throttle, routers_share_a_fast_shard)
{
    slow_begin((struct slow_shard){.kb_per_s = 10000, .trip_ms = 1});
    const struct slow_load *first = add("set K V", 20, 200);
    slow_run(1000);
    const struct slow_load *second = slow_add(
        (struct slow_load){"set K V", .router = 1, .shard = 1, .clients = 20, .depth = 200});
    slow_run(6000);
    slow_run(2000);
    cr_expect(first->replies < 2 * second->replies && second->replies < 2 * first->replies,
              "%u and %u", first->replies, second->replies);
    slow_end();
}

Test(throttle, a_command_that_waits_for_a_whole_timeout_is_refused)
{
    slow_begin((struct slow_shard){.kb_per_s = 200, .trip_ms = 1});
    const struct slow_load *load = add("set K V", 2000, 1);
    slow_run(12000);
    cr_expect_geq(load->replies, 12 * 180);
    cr_expect_not_null(strstr(load->error, "-TIMEOUT nothing was done: the shard is overloaded"));
    cr_expect_eq(router_courier_counters(router_courier(slow_routers[0]))->overload_refusals,
                 load->errors);
    slow_end();
}

/* Each request has 80 bytes, and may make the shard store megabytes. */
Test(throttle, writes_at_large_offsets_count_as_the_pieces_that_they_store)
{
    slow_begin((struct slow_shard){.kb_per_s = 1000, .trip_ms = 100});
    order_by_keys();
    const struct router_courier_counters *counters =
        router_courier_counters(router_courier(slow_routers[0]));
    add("setbit K 8000000 1", 1, 300);
    slow_run(50);
    cr_expect_eq(counters->copies, ROUTER_WINDOW_FIRST / ROUTER_WORK_OF_PIECE);
    slow_end();
}

Test(throttle, a_pipeline_to_a_dead_shard_does_not_time_out_in_series)
{
    slow_begin(slow);
    const struct slow_load *load = add("set K V", 1, 3000);
    slow_run(200);
    uint32_t left = 3000 - load->replies;
    slow_shards[1].is_down = true;
    slow_run(2 * SLOW_TIMEOUT_MS + 1000);
    cr_expect_geq(load->errors + load->replies, left);
    cr_expect_eq(router_courier_counters(router_courier(slow_routers[0]))->overload_refusals, 0);
    slow_end();
}

Test(throttle, nothing_fails_in_a_failover)
{
    slow_begin(slow);
    const struct slow_load *load = add("set K V", 100, 200);
    slow_run(1000);
    slow_shards[1].is_down = true;
    expect_rate(load, 2, 0);
    slow_shards[1].is_down = false;
    for (uint32_t peer = 0; peer < router_courier_peer_count(router_courier(slow_routers[0]));
         peer++)
        forget_leader(router_courier(slow_routers[0]), peer);
    expect_rate(load, 1, 800);
    expect_rate(load, 5, 900);
    slow_end();
}

enum { TAKES = 4 };

/* The client waits for about a second for each of its turns. */
static const struct slow_load *add_leaver(const char *pair, uint32_t depth, uint32_t ends_after_ms)
{
    slow_begin(slow);
    add("set K V", 1000, 20);
    slow_run(2000);
    return slow_add((struct slow_load){pair, .shard = 1, .clients = 1, .depth = depth, .lines = 2,
                                       .ends_after_ms = ends_after_ms});
}

static const struct slow_load *add_taker(uint32_t ends_after_ms)
{
    return add_leaver("set K V\ngetdel K", TAKES, ends_after_ms);
}

Test(throttle, a_client_that_has_closed_only_its_sending_side_gets_its_takes)
{
    const struct slow_load *taker = add_taker(1 /* ms */);
    slow_run(7000);
    cr_expect_eq(taker->replies, TAKES, "%u: %s", taker->replies, taker->error);
    slow_end();
}

Test(throttle, a_client_that_gives_up_in_the_queue_takes_nothing)
{
    const struct slow_load *taker = add_taker(30 /* ms */);
    slow_run(7000);
    cr_expect_eq(taker->errors, TAKES, "%u", taker->errors);
    slow_end();
}

/* The value alone is more than the router reads ahead. */
Test(throttle, the_end_of_a_client_shows_behind_a_large_command)
{
    const struct slow_load *taker =
        add_leaver("set K VVVVVVVVVVVVVVVVVVVV\ngetdel K\nset K VVV\ngetdel K", 1, 100 /* ms */);
    slow_run(3000);
    cr_expect_eq(taker->errors, 2, "%u", taker->errors);
    slow_end();
}

/* The list may get its element only after the client has left. */
Test(throttle, a_delayed_blocking_pop_does_not_outlast_its_client)
{
    (void)add_leaver("set K VVV\nset K VVV\nblpop K 0", 2, 1 /* ms */);
    const struct router_connection *client = router_connection_at(slow_routers[0], 1000 /* slot */);
    for (int ms = 0; client->blocking == ROUTER_UNBLOCKED; ms++) {
        cr_assert(ms < 4000 && !router_has_departed(slow_routers[0], client));
        slow_run(1);
    }
    cr_expect(router_has_departed(slow_routers[0], client));
    slow_end();
}

Test(throttle, a_client_that_leaves_before_a_failover_takes_nothing)
{
    const struct slow_load *taker = add_taker(1 /* ms */);
    slow_run(100);
    for (uint32_t peer = 0; peer < router_courier_peer_count(router_courier(slow_routers[0]));
         peer++)
        forget_leader(router_courier(slow_routers[0]), peer);
    slow_run(7000);
    cr_expect_eq(taker->errors, TAKES, "%u", taker->errors);
    slow_end();
}

/* The client's PING and GET begin at once, and its SET waits behind the other connections for more than a second. */
static const struct slow_load *add_behind_a_crowd(struct slow_shard other)
{
    slow_begin(slow);
    add("set K V", 2000, 1);
    slow_run(350);
    slow_shards[2] = other;
    return slow_add(
        (struct slow_load){"ping\nget O\nset K V", .shard = 1, .clients = 1, .depth = 10});
}

Test(throttle, the_replies_of_a_turn_share_a_write)
{
    const struct slow_load *load = add_behind_a_crowd((struct slow_shard){1000, .trip_ms = 3});
    slow_run(20);
    cr_expect(load->replies == 2 && load->socket_writes == 1, "%u in %u", load->replies,
              load->socket_writes);
    slow_end();
}

Test(throttle, a_dead_shard_holds_earlier_replies_back_only_briefly)
{
    const struct slow_load *load = add_behind_a_crowd((struct slow_shard){1000, .is_down = true});
    slow_run(101);
    cr_expect_eq(load->replies, 1);
    slow_end();
}

/* Each command takes the loop 10 microseconds. */
Test(throttle, a_saturated_loop_keeps_its_turns_short)
{
    slow_begin(slow);
    const struct slow_load *load = add("ping", 20, 1000);
    const struct slow_load *light = slow_add((struct slow_load){"ping", .clients = 1, .depth = 1});
    for (int turn = 0; turn < 50; turn++) {
        slow_run(1);
        cr_assert(turn == 0 || (load->replies >= 256 && load->replies <= 1000), "%u",
                  load->replies);
        cr_assert_eq(light->replies, 1);
        uint64_t from_us = (uint64_t)turn * 1000000;
        router_was_busy(slow_routers[0], from_us, from_us + (uint64_t)load->replies * 10);
    }
    slow_end();
}

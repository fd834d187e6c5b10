/* An origin sends to one target every 10 ms. The test plays the links. */
#include "lib/wire/paths.h"

#include <criterion/criterion.h>

enum { TARGET = 1, DIRECT = 0, NODES_MAX = 30, STEP_MS = 10, QUEUE_MAX = 256 };

static struct wire_paths paths;
static uint64_t now_ms = 100000;
static bool is_cut[NODES_MAX + 1]; /* By proxy. */
static bool is_paused, loses_large, loses_half;
static uint32_t bulk_ms, probe_count, change_count;
static struct wire_probe queue[QUEUE_MAX];
static size_t queue_count;

static void set_nodes(uint32_t count)
{
    uint32_t nodes[NODES_MAX];
    for (uint32_t i = 0; i < count; i++)
        nodes[i] = i + 1;
    wire_paths_set_nodes(&paths, base_allocator_system(), nodes, count);
    for (uint32_t node = 1; node <= count; node++)
        wire_paths_greeted(&paths, &(struct wire_envelope){.node = node, .incarnation = 1}, true);
}

static void set_up(void)
{
    set_nodes(3);
}

static void tear_down(void)
{
    wire_paths_fini(&paths, base_allocator_system());
}

TestSuite(paths, .init = set_up, .fini = tear_down);

static uint32_t proxy(void)
{
    return wire_paths_proxy(&paths, TARGET);
}

static void send_probe(void *context, const struct wire_probe *probe)
{
    (void)context;
    probe_count++;
    cr_assert(probe->node == TARGET && queue_count < QUEUE_MAX);
    if (!is_cut[probe->proxy] && !(loses_large && probe->padding.size > 9000) &&
        !(loses_half && probe->proxy == DIRECT && probe->round % 2 == 0))
        queue[queue_count++] = *probe;
}

static void answer_probes(bool direct)
{
    for (size_t i = 0; i < queue_count; i++) {
        const struct wire_envelope answer = {
            .node = TARGET, .incarnation = 1, .proxy = queue[i].proxy};
        if (direct != (answer.proxy == DIRECT))
            continue;
        wire_paths_heard(&paths, &answer);
        change_count += wire_paths_take_echo(&paths, &answer,
                                             (struct wire_echo){queue[i].round, bulk_ms}, now_ms);
    }
}

/* Answers through proxies come first, which is the worst order for the direct link. */
static void run(uint64_t ms)
{
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += STEP_MS) {
        uint32_t used = wire_paths_send(&paths, TARGET, now_ms);
        if (wire_paths_wake_at(&paths) <= now_ms)
            wire_paths_probe(&paths, now_ms, send_probe, NULL);
        if (is_paused)
            continue;
        answer_probes(false);
        answer_probes(true);
        queue_count = 0;
        if (!is_cut[used])
            wire_paths_heard(
                &paths, &(struct wire_envelope){.node = TARGET, .incarnation = 1, .proxy = used});
    }
}

static void break_link(void)
{
    is_cut[DIRECT] = true;
    run(650);
    cr_assert_neq(proxy(), DIRECT);
}

Test(paths, a_node_that_answers_costs_no_probe_and_no_timer)
{
    run(5000);
    cr_assert_eq(probe_count, 0);
    cr_assert_eq(wire_paths_wake_at(&paths), BASE_NEVER);
}

Test(paths, a_proxy_serves_until_the_link_heals)
{
    break_link();
    run(2000);
    cr_assert_not(wire_paths_is_broken(&paths, TARGET));
    run(1500);
    cr_assert(wire_paths_is_broken(&paths, TARGET));
    is_cut[DIRECT] = false;
    run(1300);
    cr_assert_eq(change_count, 2);
    cr_assert_not(wire_paths_is_broken(&paths, TARGET));
    cr_assert_eq(wire_paths_wake_at(&paths), BASE_NEVER);
}

Test(paths, a_paused_node_changes_nothing)
{
    for (uint64_t ms = 100; ms < 5000; ms += 70) {
        is_paused = true;
        run(ms);
        is_paused = false;
        run(100);
    }
    cr_assert_eq(change_count, 0);
}

Test(paths, a_dead_node_costs_four_probes_per_second)
{
    set_nodes(NODES_MAX);
    is_paused = true;
    run(3000);
    probe_count = 0;
    run(10000);
    cr_assert(probe_count >= 10 && probe_count <= 40);
}

Test(paths, the_third_zone_is_found_at_once_and_a_single_proxy_in_the_end)
{
    set_nodes(NODES_MAX);
    for (uint32_t node = 1; node <= 20; node++)
        is_cut[node] = true;
    break_link();
    for (uint32_t node = 1; node <= NODES_MAX; node++)
        is_cut[node] = node != 7;
    run(4000);
    cr_assert_eq(proxy(), 7);
}

Test(paths, a_proxy_that_fails_or_leaves_is_given_up)
{
    break_link();
    cr_assert_eq(proxy(), 2);
    is_cut[2] = true;
    run(650);
    cr_assert_eq(proxy(), 3);
    set_nodes(2);
    cr_assert_eq(proxy(), DIRECT);
}

Test(paths, a_link_that_passes_only_small_probes_stays_unused)
{
    break_link();
    is_cut[DIRECT] = false;
    loses_large = true;
    run(60000);
    cr_assert_eq(change_count, 1);
    cr_assert(wire_paths_is_broken(&paths, TARGET));
}

Test(paths, a_link_that_loses_some_probes_stays_unused)
{
    break_link();
    is_cut[DIRECT] = false;
    loses_half = true;
    run(60000);
    cr_assert_eq(change_count, 1);
}

Test(paths, a_flapping_link_is_tried_only_once_more)
{
    for (int i = 0; i < 20; i++) {
        break_link();
        is_cut[DIRECT] = false;
        run(3000);
    }
    cr_assert_eq(change_count, 3);
    cr_assert_not(wire_paths_is_broken(&paths, TARGET));
    run(3500);
    cr_assert_eq(proxy(), DIRECT);
}

Test(paths, a_large_message_gets_time_to_cross_a_slow_link)
{
    struct wire_bulk bulk = {0};
    wire_bulk_note(&bulk, 1 << 20, now_ms);
    wire_bulk_note(&bulk, WIRE_BULK_SIZE_MIN, now_ms);
    bulk_ms = wire_bulk_ms(&bulk, now_ms);
    is_cut[DIRECT] = true;
    run(2500);
    cr_assert_eq(proxy(), DIRECT);
    run(400);
    cr_assert_neq(proxy(), DIRECT);
    cr_assert_eq(wire_bulk_ms(&bulk, now_ms + 5000), 0);
}

Test(paths, a_message_keeps_its_time_when_a_larger_one_is_forgotten)
{
    struct wire_bulk bulk = {0};
    for (uint32_t kib = 1000; kib > 900; kib--, now_ms += 700) {
        wire_bulk_note(&bulk, kib << 10, now_ms);
        wire_bulk_note(&bulk, WIRE_BULK_SIZE_MIN, now_ms);
        cr_assert_geq(wire_bulk_ms(&bulk, now_ms + 2000), 2 * kib);
    }
    for (int i = 0; i < 15; i++, now_ms += 1000)
        wire_bulk_note(&bulk, WIRE_BULK_SIZE_MIN, now_ms);
    cr_assert_eq(wire_bulk_ms(&bulk, now_ms), 32);
}

Test(paths, nodes_that_may_be_of_an_earlier_version_are_no_proxies)
{
    wire_paths_heard(&paths, &(struct wire_envelope){.node = 2, .incarnation = 2});
    wire_paths_greeted(&paths, &(struct wire_envelope){.node = 2, .incarnation = 1}, true);
    wire_paths_greeted(&paths, &(struct wire_envelope){.node = 3, .incarnation = 2}, false);
    is_cut[DIRECT] = true;
    run(5000);
    cr_assert_eq(probe_count, 0);
}

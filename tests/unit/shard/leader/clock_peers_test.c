/* Several nodes exchange pulses, while the clocks of the first machine are wrong. */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "ring/cluster/map.h"
#include "shard/leader/clock.h"

enum { NODES_MAX = 5, TURN_MS = 10, PULSE_MS = 100, HOUR_MS = 3600000, UNIX_MS = 100000000 };

static struct node {
    struct shard_clocks clocks;
    struct shard_stamp stamp;
    uint64_t now_ms, wall_ms;
    uint64_t sent_ms[NODES_MAX], arrived_ms[NODES_MAX]; /* The newest pulse of each peer. */
    bool is_away;
} nodes[NODES_MAX];
static struct cluster_map_node listed[NODES_MAX];
static struct cluster_map map = {.nodes = listed};
static uint64_t true_ms;
static bool moves_wall = true, is_judged = true;

/* No stamp is far ahead, and none from which an expiry may count is far behind. */
static void judge(struct node *node)
{
    uint64_t stamp =
        shard_clocks_next_stamp(&node->clocks, &node->stamp, node->stamp.last + 1, node->now_ms);
    int64_t ahead_ms = (int64_t)base_hlc_to_ms(stamp) - (int64_t)true_ms;
    if (is_judged &&
        (ahead_ms > SHARD_CLOCK_ERROR_MS || (ahead_ms < -SHARD_CLOCK_ERROR_MS &&
                                             !shard_clocks_lack_time(&node->clocks, node->now_ms))))
        cr_assert_fail("node %d is %lld ms ahead", (int)(node - nodes) + 1, (long long)ahead_ms);
}

static void send_pulse(uint32_t from, uint32_t to)
{
    struct node *sender = &nodes[from], *receiver = &nodes[to];
    bool has_echo = sender->sent_ms[to] != 0;
    uint64_t held_ms =
        shard_clocks_held_ms(&sender->clocks, to + 1, sender->now_ms - sender->arrived_ms[to]);
    const struct shard_clock_pulse pulse = {
        .node = from + 1,
        .time_ms = shard_clocks_tell_ms(&sender->clocks, to + 1, has_echo, sender->now_ms),
        .sent_after_ms = has_echo ? sender->sent_ms[to] + held_ms : 0};
    shard_clocks_heard(&receiver->clocks, from + 1, sender->wall_ms, receiver->now_ms);
    shard_clocks_told(&receiver->clocks, &pulse, receiver->now_ms);
    receiver->sent_ms[from] = sender->now_ms;
    receiver->arrived_ms[from] = receiver->now_ms;
    judge(receiver);
}

static void gain(int64_t ms)
{
    for (uint32_t i = 0; i < map.node_count && listed[i].host[0] == 'a'; i++) {
        nodes[i].now_ms += (uint64_t)ms;
        nodes[i].wall_ms += moves_wall ? (uint64_t)ms : 0;
        if (ms > 0)
            judge(&nodes[i]);
    }
}

/* The first machine gains `gain_ms` in each turn. */
static void run(uint64_t ms, int64_t gain_ms)
{
    for (uint64_t end_ms = true_ms + ms; true_ms < end_ms;) {
        true_ms += TURN_MS;
        gain(gain_ms);
        for (uint32_t i = 0; i < map.node_count; i++) {
            nodes[i].now_ms += TURN_MS;
            nodes[i].wall_ms += TURN_MS;
            if (!nodes[i].is_away)
                shard_clocks_heard(&nodes[i].clocks, i + 1, nodes[i].wall_ms, nodes[i].now_ms);
        }
        uint32_t from = (uint32_t)(true_ms % PULSE_MS / TURN_MS);
        for (uint32_t to = 0; to < map.node_count && from < map.node_count; to++) {
            if (to != from && !nodes[from].is_away && !nodes[to].is_away)
                send_pulse(from, to);
        }
    }
}

static void restart(uint32_t at)
{
    nodes[at] =
        (struct node){.now_ms = 1000, .wall_ms = true_ms, .clocks.turn_interval_ms = PULSE_MS};
    shard_clocks_place(&nodes[at].clocks, &map, (const bool[NODES_MAX]){0}, at + 1);
    for (uint32_t i = 0; i < map.node_count; i++)
        nodes[i].sent_ms[at] = 0;
}

/* `hosts` has a letter for each node. */
static void start(const char *hosts)
{
    true_ms = UNIX_MS;
    map.node_count = (uint32_t)strlen(hosts);
    for (uint32_t i = 0; i < map.node_count; i++)
        listed[i] = (struct cluster_map_node){.id = i + 1, .host = {hosts[i]}};
    for (uint32_t i = 0; i < map.node_count; i++)
        restart(i);
    run(3000, 0);
}

static void expect_true_time(void)
{
    for (uint32_t i = 0; i < map.node_count; i++) {
        int64_t ahead_ms =
            (int64_t)shard_clocks_time_ms(&nodes[i].clocks, nodes[i].now_ms) - (int64_t)true_ms;
        cr_assert(nodes[i].is_away || (ahead_ms >= -50 && ahead_ms <= 250),
                  "node %u of %u: %lld ms", i + 1, map.node_count, (long long)ahead_ms);
    }
}

Test(clock_peers, one_peer_undoes_a_jump)
{
    static const char *const layouts[] = {"ab", "abc", "aabc", "aaabc", "abcde"};
    for (uint32_t i = 0; i < 4 * 5; i++) {
        moves_wall = (i & 1) != 0;
        start(layouts[i / 4]);
        nodes[map.node_count - 1].is_away = (i & 2) != 0 && map.node_count > 2;
        for (int64_t ms = 400; ms < HOUR_MS; ms *= 2) {
            gain(ms);
            run(510, 0);
            expect_true_time();
        }
    }
}

Test(clock_peers, a_fast_clock_moves_no_stamp_far_ahead)
{
    for (uint32_t i = 0; i < 8; i++) {
        for (int64_t gain_ms = 1; gain_ms < 10000; gain_ms *= 3) {
            moves_wall = (i & 1) != 0;
            start((i & 4) != 0 ? "aaabc" : "abc");
            nodes[map.node_count - 1].is_away = (i & 2) != 0;
            run(30000, gain_ms);
            run(3000, 0);
            nodes[map.node_count - 1].is_away = false;
            run(3000, 0);
            expect_true_time();
        }
    }
}

/* Routers wait a second for the time, so the node must say much earlier that its peers are silent. */
Test(clock_peers, overdue_pulses_show_that_a_node_may_be_cut_off)
{
    const struct node *node = &nodes[0];
    start("aabc");
    nodes[2].is_away = true;
    for (int turn = 0; turn < 100; turn++) {
        run(TURN_MS, 0);
        cr_assert_not(shard_clocks_may_be_cut_off(&node->clocks, node->now_ms));
    }
    nodes[3].is_away = true;
    run(400, 0);
    cr_assert(shard_clocks_may_be_cut_off(&node->clocks, node->now_ms));
    nodes[1].is_away = true;
    restart(0); /* A node that has never had the time needs an operator. */
    run(400, 0);
    cr_assert_not(shard_clocks_may_be_cut_off(&node->clocks, node->now_ms));
}

Test(clock_peers, a_node_that_starts_takes_no_unconfirmed_time)
{
    for (int64_t gain_ms = 10; gain_ms <= 1000; gain_ms *= 10) {
        start("abc");
        nodes[1].is_away = nodes[2].is_away = true;
        run(10000, gain_ms);
        restart(1);
        run(5000, 0);
        restart(2);
        run(5000, 0);
        expect_true_time();
    }
}

/* A node that starts takes the time of the fast machine, and then confirms that time. The next start must not build on
 * that confirmation, whether the same node starts again or another node does. */
Test(clock_peers, many_starts_add_no_more_error_than_one)
{
    is_judged = false;
    for (uint32_t i = 0; i < 4; i++) {
        moves_wall = (i & 1) != 0;
        start("abcde");
        for (uint32_t at = 1; at < map.node_count; at++)
            nodes[at].is_away = true;
        for (uint32_t starts = 0; starts < 10; starts++) {
            uint32_t at = (i & 2) != 0 ? 1 + starts % 2 : 1;
            run(100, 120);
            nodes[1].is_away = nodes[2].is_away = true;
            restart(at);
            run(300, 0);
            for (uint32_t judged = 0; judged <= at; judged += at) {
                uint64_t stamp_ms =
                    shard_clocks_stamp_ms(&nodes[judged].clocks, nodes[judged].now_ms);
                cr_assert_leq(stamp_ms,
                              true_ms + (judged == 0 ? 2 : 1) * (uint64_t)SHARD_CLOCK_ERROR_MS,
                              "case %u, start %u: node %u is %lld ms ahead", i, starts, judged + 1,
                              (long long)(stamp_ms - true_ms));
            }
        }
    }
}

/* The third machine is down, so only the node that starts can confirm its peer's time. */
Test(clock_peers, a_node_with_a_slow_wall_clock_gets_the_time_after_each_start)
{
    for (uint64_t slow_ms = 100; slow_ms < HOUR_MS; slow_ms += slow_ms < 5000 ? 100 : slow_ms) {
        start("abc");
        nodes[1].wall_ms -= slow_ms;
        run(1000, 0);
        nodes[2].is_away = true;
        for (int starts = 0; starts < 10; starts++) {
            restart(1);
            nodes[1].wall_ms -= slow_ms;
            run(3000, 0);
            for (uint32_t at = 0; at < 2; at++)
                cr_assert_not(shard_clocks_lack_time(&nodes[at].clocks, nodes[at].now_ms),
                              "%llu ms slow, start %d, node %u", (unsigned long long)slow_ms,
                              starts, at + 1);
        }
    }
}

/* The only peer has a slow wall clock, but its time confirms the step. */
Test(clock_peers, a_suspended_process_keeps_its_time)
{
    start("abc");
    nodes[1].wall_ms -= HOUR_MS;
    run(1000, 0);
    nodes[0].is_away = nodes[2].is_away = true;
    run(20000, 0);
    cr_assert(shard_clocks_lack_time(&nodes[0].clocks, nodes[0].now_ms));
    nodes[0].is_away = false;
    run(200, 0);
    expect_true_time();
}

Test(clock_peers, a_paused_machine_takes_the_time_of_a_peer)
{
    start("abc");
    nodes[2].is_away = true;
    for (uint64_t ms = 1510; ms < 100000; ms *= 2) {
        nodes[0].is_away = true;
        run(ms, -TURN_MS);
        nodes[0].is_away = false;
        shard_clocks_stood(&nodes[0].clocks, nodes[0].now_ms); /* As the driver does. */
        run(700, 0);
        expect_true_time();
        run(3000, 0);
    }
}

/* The first machine has a slow wall clock, which goes on while its monotonic clock stands still. */
static void pause_with_a_slow_wall_clock(bool peer_restarts)
{
    moves_wall = false;
    start("abc");
    nodes[0].wall_ms -= HOUR_MS;
    run(1000, 0);
    nodes[0].is_away = nodes[2].is_away = true;
    is_judged = false;
    run(20000, -TURN_MS);
    is_judged = true;
    if (peer_restarts) {
        restart(1);
        nodes[0].sent_ms[1] = 1; /* The paused node has not noticed the restart. */
    }
    nodes[0].is_away = false;
    shard_clocks_stood(&nodes[0].clocks, nodes[0].now_ms);
    run(1000, 0);
}

Test(clock_peers, a_paused_machine_gives_its_old_time_to_no_peer_that_starts)
{
    pause_with_a_slow_wall_clock(true /* the peer restarts */);
    cr_assert(shard_clocks_lack_time(&nodes[0].clocks, nodes[0].now_ms));
    cr_assert(shard_clocks_lack_time(&nodes[1].clocks, nodes[1].now_ms));
    restart(2);
    run(3000, 0);
    expect_true_time();
}

Test(clock_peers, a_paused_machine_with_a_slow_wall_clock_takes_the_time_of_a_peer)
{
    pause_with_a_slow_wall_clock(false /* the peer restarts */);
    expect_true_time();
}

Test(clock_peers, one_peer_shows_that_a_wall_clock_has_only_jumped)
{
    for (uint32_t restarts = 0; restarts < 2; restarts++) {
        start("abc");
        nodes[2].is_away = true;
        nodes[0].wall_ms += HOUR_MS;
        if (restarts)
            restart(1);
        run(600, 0);
        expect_true_time();
    }
}

/* The pulse has waited through a second pause. So it seems to be behind this node, although its sender is ahead. */
Test(clock_peers, an_old_pulse_does_not_confirm_a_clock_that_stood_still)
{
    struct node *paused = &nodes[0];
    start("abc");
    moves_wall = false;
    paused->is_away = nodes[2].is_away = true;
    run(3500, -TURN_MS);
    shard_clocks_heard(&paused->clocks, 1, paused->wall_ms, paused->now_ms);
    const struct shard_clock_pulse pulse = {
        .node = 2, .time_ms = true_ms, .sent_after_ms = paused->now_ms};
    run(10000, 0);
    shard_clocks_told(&paused->clocks, &pulse, paused->now_ms);
    shard_clocks_heard(&paused->clocks, 2, true_ms, paused->now_ms);
    cr_assert(shard_clocks_lack_time(&paused->clocks, paused->now_ms));
}

static void hear_lead(uint64_t lead_ms)
{
    struct node *receiver = &nodes[1];
    run(PULSE_MS, 0);
    const struct shard_clock_pulse pulse = {
        .node = 1, .time_ms = true_ms + lead_ms, .sent_after_ms = receiver->now_ms - 1};
    shard_clocks_heard(&receiver->clocks, 1, true_ms + lead_ms, receiver->now_ms);
    shard_clocks_told(&receiver->clocks, &pulse, receiver->now_ms);
}

/* The peer runs fast behind a short silence, and then takes some steps back. So its lead returns to what it was at first,
 * but has not stayed there. */
Test(clock_peers, a_lead_that_has_grown_meanwhile_is_no_pause)
{
    start("abc");
    nodes[2].is_away = true;
    run(20000, 0);
    nodes[0].is_away = true;
    static const uint64_t leads_ms[] = {3700, 4000, 7000, 3000, 3400, 3700};
    for (size_t i = 0; i < sizeof(leads_ms) / sizeof(leads_ms[0]); i++)
        hear_lead(leads_ms[i]);
    cr_assert(shard_clocks_lack_time(&nodes[1].clocks, nodes[1].now_ms));
    nodes[2].is_away = false;
    run(700, 0);
    expect_true_time();
}

/* This looks just like a peer that runs fast. */
Test(clock_peers, a_machine_that_loses_time_slowly_sets_no_expiry_until_its_clock_is_set)
{
    start("abc");
    nodes[2].is_away = true;
    run(20000, 0);
    run(20000, -TURN_MS / 2);
    cr_assert(shard_clocks_lack_time(&nodes[0].clocks, nodes[0].now_ms));
    nodes[0].wall_ms = true_ms;
    run(300, 0);
    expect_true_time();
}

/* After all clocks were set back, nodes must not pass the old time to and fro. */
Test(clock_peers, a_time_ahead_of_most_clocks_is_not_taken)
{
    start("abc");
    is_judged = false;
    true_ms -= HOUR_MS;
    for (uint32_t i = 0; i < map.node_count; i++)
        nodes[i].wall_ms = true_ms;
    nodes[2].is_away = true;
    run(3000, 0);
    expect_true_time();
    nodes[2].is_away = false;
    run(3000, 0);
    expect_true_time();
}

/* The wall clocks set the time of the fast node back again and again. Its stamps then lie past what the peer confirms. */
Test(clock_peers, a_fast_clock_does_not_drive_a_shard_that_is_ahead)
{
    enum { INHERITED_MS = 1100 }; /* The peer has started meanwhile, and has taken the fast time. */
    start("abc");
    nodes[2].is_away = true;
    nodes[1].clocks.offset_ms += INHERITED_MS;
    moves_wall = is_judged = false;
    for (int turn = 0; turn < 2000; turn++) {
        run(TURN_MS, 6 * TURN_MS);
        cr_assert_leq(base_hlc_to_ms(nodes[0].stamp.last), true_ms + 2 * SHARD_CLOCK_ERROR_MS);
    }
}

Test(clock_peers, a_shard_on_one_machine_keeps_its_time_without_peers)
{
    struct cluster_map_group group = {
        .id = 1, .replica_count = 1, .replicas = {{.id = 1, .node = 1, .voter = true}}};
    map.groups = &group;
    map.group_count = 1;
    start("abc");
    gain(HOUR_MS);
    run(1000, 0);
    nodes[1].is_away = nodes[2].is_away = true;
    run(20000, 0);
    expect_true_time();
}

/* Node 1 starts, and hears only the slow clock of node 2, which is then lost with node 3. If that sample
 * still voted, expiries would count from the slow clock, and come an hour early once the sample is too old. */
Test(clock_peers, a_node_that_a_recovery_has_left_out_has_no_vote)
{
    start("abc");
    struct node *survivor = &nodes[0];
    nodes[1].is_away = nodes[2].is_away = true;
    restart(0);
    shard_clocks_heard(&survivor->clocks, 2, true_ms - HOUR_MS, survivor->now_ms);
    run(1000, 0);
    cr_assert(shard_clocks_lack_time(&survivor->clocks, survivor->now_ms));
    shard_clocks_place(&survivor->clocks, &map, (const bool[NODES_MAX]){false, true, true}, 1);
    run(TURN_MS, 0);
    expect_true_time();
}

#include "router/courier/health.h"

#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

enum { SECOND_US = 1000000, MANY = 100 };

static struct rig rig;
static uint32_t dead_count; /* The shards up to this one answer nothing. */
static size_t hello_count;  /* In the last second. */
static struct router_report_lists lists;
static Torc__Wire__RouterReport report;

static void start(uint32_t shard_count)
{
    rig_start(&rig, (struct rig_setup){.shard_count = shard_count});
    router_health_check(rig.courier);
}

static void tear_down(void)
{
    rig_end(&rig);
}

TestSuite(router_health, .fini = tear_down);

static void answer_probes(void)
{
    bool is_asked[MANY + 1] = {false};
    hello_count = 0;
    for (size_t i = rig_send(&rig); i-- > 0;) {
        const struct router_message *sent = &rig.sent[i];
        cr_assert(sent->type != WIRE_TYPE_REQUEST && sent->type != WIRE_TYPE_REQUESTS,
                  "a request would wake the shard");
        if (sent->type != WIRE_TYPE_HELLO)
            continue;
        Torc__Wire__Hello *hello =
            torc__wire__hello__unpack(NULL, sent->body.size, sent->body.data);
        is_asked[hello->group] = true;
        hello_count++;
        torc__wire__hello__free_unpacked(hello, NULL);
    }
    for (uint32_t shard = dead_count + 1; shard <= MANY; shard++) {
        if (is_asked[shard])
            rig_welcome(&rig, shard);
    }
}

/* Returns the number of shards in the report after so many seconds. */
static size_t pass(unsigned seconds)
{
    while (seconds-- > 0) {
        rig_turn(&rig, SECOND_US);
        router_health_check(rig.courier);
        answer_probes();
    }
    router_courier_fill_report(rig.courier, &report, &lists);
    return report.n_failures;
}

static const struct router_outcome timeout = {
    .type = ROUTER_NOTHING_DONE, .group = 2, .reason = "the leader did not answer"};

/* Fails one read after each pause. */
static size_t fail(struct router_outcome outcome, unsigned count, unsigned pause_s)
{
    while (count-- > 0) {
        pass(pause_s);
        router_health_note(rig.courier, &outcome, false /* writes */);
    }
    return pass(0);
}

Test(router_health, one_burst_of_failures_or_a_few_strays_do_not_last)
{
    start(3);
    cr_assert_eq(fail(timeout, 1000, 0), 0);
    cr_assert_eq(fail(timeout, 3, 1), 0);
    cr_assert_eq(fail(timeout, 5, 16), 0);
    cr_assert_eq(fail(timeout, 1, 12), 0);
    cr_assert_eq(fail(timeout, 1, 12), 1);
}

Test(router_health, one_client_that_keeps_failing_shows_without_a_break)
{
    start(3);
    cr_assert_eq(fail(timeout, 2, 5), 1);
    cr_assert(report.failures[0]->group == 2 && report.failures[0]->reads == 2);
    cr_assert(report.failures[0]->unanswered_s == 0 && report.failures[0]->overloaded == 0);
    cr_assert_eq(pass(7), 1);
    cr_assert_eq(pass(1), 0);
}

static const struct router_outcome overload = {
    .type = ROUTER_NOTHING_DONE, .group = 1, .reason = ROUTER_OVERLOADED};

static void read_succeeds(void)
{
    struct base_builder payload = base_builder_empty(base_allocator_system());
    Torc__Wire__Reply reply = rig_reply(1);
    rig_turn(&rig, 0);
    rig_answer(&payload, WIRE_DONE, rig_get(&rig, 1));
    rig_send(&rig);
    rig_receive(&rig, rig_leader(1), WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&payload));
    base_builder_fini(&payload);
}

Test(router_health, overload_is_told_apart_and_leaves_the_router_ready)
{
    start(1);
    for (int i = 0; i < 9; i++) {
        read_succeeds();
        fail(overload, 1, 1);
    }
    cr_assert(report.n_failures == 1 && report.failures[0]->overloaded == 9);
    cr_assert_not(report.serves_nothing);
    cr_assert_eq(pass(5), 0);
}

Test(router_health, the_wording_of_a_reason_does_not_make_it_overload)
{
    struct router_outcome outcome = {.reason = "the script overloaded nothing"};
    cr_assert_not(router_outcome_is_overload(&outcome));
    outcome.reason = router_overload_reasons[ROUTER_OVERLOAD_BUSY];
    cr_assert(router_outcome_is_overload(&outcome));
}

Test(router_health, connections_that_keep_sticking_end_the_readiness)
{
    start(3);
    fail(timeout, 9, 1);
    cr_assert_not(report.serves_nothing);
    for (unsigned second = 0; second < 30; second++) {
        dead_count = second % 4 == 3 ? 0 : 3;
        fail(timeout, 1, 1);
        cr_assert(second < 7 || report.serves_nothing, "second %u", second);
    }
    read_succeeds();
    pass(0);
    cr_assert(report.serves_nothing, "a new connection also completes a few small requests");
    dead_count = 0;
    pass(6);
    cr_assert_not(report.serves_nothing);
}

Test(router_health, one_steady_shard_keeps_the_router_ready_while_others_stick)
{
    start(3);
    for (unsigned second = 0; second < 30; second++) {
        dead_count = second % 4 == 3 ? 0 : 2;
        fail(timeout, 1, 1);
        cr_assert_not(report.serves_nothing);
    }
}

Test(router_health, a_router_is_ready_as_soon_as_a_single_outage_ends)
{
    start(3);
    dead_count = 3;
    fail(timeout, 9, 1);
    cr_assert(report.serves_nothing);
    dead_count = 0;
    fail(timeout, 2, 1);
    cr_assert_not(report.serves_nothing);
}

Test(router_health, a_busy_leader_that_completes_no_write_is_not_overloaded)
{
    start(1);
    for (int i = 0; i < 9; i++) {
        pass(1);
        read_succeeds();
        router_health_note(rig.courier, &overload, true /* writes */);
    }
    cr_assert(pass(0) == 1 && report.failures[0]->overloaded == 0);
}

Test(router_health, mistakes_of_clients_do_not_count)
{
    start(3);
    cr_assert_eq(fail((struct router_outcome){.type = ROUTER_REFUSED, .group = 2}, 9, 1), 0);
    cr_assert_eq(fail((struct router_outcome){.type = ROUTER_NOTHING_DONE}, 9, 1), 0);
    router_courier_reconfigure(
        rig.courier, &(struct router_courier_config){.request_timeout_ms = 99, .silence_ms = 150});
    cr_assert_eq(fail(timeout, 9, 1), 0);
}

Test(router_health, an_idle_router_is_ready_while_any_shard_answers)
{
    start(3);
    dead_count = 2;
    cr_assert_eq(pass(5), 0);
    cr_assert(pass(1) == 2 && !report.serves_nothing);
    dead_count = 3;
    cr_assert(pass(7) == 3 && report.serves_nothing);
    dead_count = 0;
    cr_assert(pass(1) == 0 && !report.serves_nothing);
}

Test(router_health, a_pause_of_the_router_is_no_silence)
{
    start(3);
    dead_count = 3;
    pass(1);
    rig_turn(&rig, UINT64_C(60) * SECOND_US);
    for (int i = 0; i < 10; i++)
        router_health_check(rig.courier);
    cr_assert_eq(pass(0), 0);
}

/* Transactions on shard 2 fail while shard 1 is down, and some just afterwards. */
Test(router_health, failures_end_with_their_outage_unless_it_keeps_returning)
{
    start(3);
    for (int outage = 1; outage <= 3; outage++) {
        dead_count = 1;
        cr_assert_eq(fail(timeout, 12, 1), 2);
        dead_count = 0;
        cr_assert_eq(fail(timeout, 2, 1), outage == 3);
    }
}

Test(router_health, many_shards_get_few_probes_until_one_fails)
{
    start(MANY);
    for (int i = 0; i < 20; i++)
        cr_assert(pass(1) == 0 && hello_count == ROUTER_HEALTH_PROBES_MAX);
    dead_count = MANY;
    cr_assert(pass(7) == ROUTER_HEALTH_LISTED_MAX && report.serves_nothing);
}

#include "shard/leader/listeners.h"

#include "tests/lib/counting.h"
#include "tests/lib/test_body.h"

static struct counting counting;
static struct shard_listeners listeners;

static void set_up(void)
{
    listeners = shard_listeners_empty(counting_init(&counting));
}

static void tear_down(void)
{
    shard_listeners_clear(&listeners);
    counting_fini(&counting);
}

static void add(uint64_t token, uint64_t route, uint64_t now_ms)
{
    (void)shard_listeners_add(&listeners, &(struct shard_listen){.token = token, .route = route},
                              now_ms);
}

static void route_sum(void *context, uint64_t route, uint64_t waited_ms)
{
    (void)waited_ms;
    *(uint64_t *)context += route;
}

static uint64_t routes_at(uint64_t token, uint64_t now_ms)
{
    uint64_t sum = 0;
    shard_listeners_wake(&listeners, token, now_ms, route_sum, &sum);
    return sum;
}

/* Wakes all listeners of a token, and returns the sum of their routes. */
static uint64_t routes_of(uint64_t token)
{
    return routes_at(token, UINT64_C(2) * SHARD_LISTENERS_PERIOD_MS);
}

TEST_BODY(listeners, a_route_hears_once_however_often_it_has_asked, set_up, tear_down)
{
    add(7, 1, 0);
    add(7, 10, 0);
    add(7 + (UINT64_C(1) << 60), 100, 0);
    add(7, 1, 1);
    add(7, 1, SHARD_LISTENERS_PERIOD_MS);
    cr_assert_eq(routes_of(7), 11);
    cr_assert_eq(routes_of(7), 0);
}

TEST_BODY(listeners, a_route_that_stops_asking_is_forgotten, set_up, tear_down)
{
    add(7, 1, 0);
    add(7, 10, SHARD_LISTENERS_PERIOD_MS);
    add(7, 100, UINT64_C(2) * SHARD_LISTENERS_PERIOD_MS);
    cr_assert_eq(routes_of(7), 110);
}

TEST_BODY(listeners, a_full_table_takes_no_more, set_up, tear_down)
{
    const uint64_t spread = UINT64_C(0x9e3779b97f4a7c15);
    for (uint64_t i = 0; i <= SHARD_LISTENERS_MAX; i++)
        add(i * spread, 1, 0);
    cr_assert_eq(routes_of(SHARD_LISTENERS_MAX * spread), 0);
    cr_assert_eq(routes_of((SHARD_LISTENERS_MAX - 1) * spread), 1);
}

/* A client of route 1 has waited for 100 ms at the time 0. */
static void waiter_add(void)
{
    const struct shard_listen listen = {
        .token = 7, .route = 1, .has_waiter = true, .waited_ms = 100};
    cr_assert_eq(shard_listeners_add(&listeners, &listen, 0), 0);
}

static uint64_t longest_ms(uint64_t key_hash, uint64_t now_ms)
{
    const struct shard_listen listen = {
        .token = 7, .route = 10, .key_hash = key_hash, .key_exists = true};
    return shard_listeners_add(&listeners, &listen, now_ms);
}

TEST_BODY(listeners, the_wait_of_a_dead_router_counts_for_a_moment, set_up, tear_down)
{
    waiter_add();
    cr_assert_eq(routes_at(7, 300), 1);
    cr_assert_eq(longest_ms(0, 310), 400);
    cr_assert_eq(longest_ms(1 /* another database */, 310), 0);
    cr_assert_eq(routes_at(7, 320), 20);
    cr_assert_eq(longest_ms(0, 300 + SHARD_LISTENERS_TURN_MS - 1), 400);
    cr_assert_eq(longest_ms(0, 300 + SHARD_LISTENERS_TURN_MS), 0);
}

TEST_BODY(listeners, a_router_ends_its_wait_and_leaves_nothing, set_up, tear_down)
{
    waiter_add();
    cr_assert_eq(routes_at(7, 300), 1);
    (void)shard_listeners_add(&listeners,
                              &(struct shard_listen){.token = 7, .route = 1, .ends = true}, 301);
    cr_assert_eq(longest_ms(0, 302), 0);
    cr_assert_eq(routes_at(7, 303), 10);
    cr_assert_eq(listeners.tables[0].count, 0);
}

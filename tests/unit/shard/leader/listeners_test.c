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

/* Takes all listeners of a token, and returns the sum of their routes. */
static uint64_t routes_of(uint64_t token)
{
    uint64_t sum = 0;
    for (uint64_t route; shard_listeners_take(&listeners, token, &route);)
        sum += route;
    return sum;
}

TEST_BODY(listeners, a_route_hears_once_however_often_it_has_asked, set_up, tear_down)
{
    shard_listeners_add(&listeners, 7, 1, 0);
    shard_listeners_add(&listeners, 7, 10, 0);
    shard_listeners_add(&listeners, 7 + (UINT64_C(1) << 60), 100, 0);
    shard_listeners_add(&listeners, 7, 1, 1);
    shard_listeners_add(&listeners, 7, 1, SHARD_LISTENERS_PERIOD_MS);
    cr_assert_eq(routes_of(7), 11);
    cr_assert_eq(routes_of(7), 0);
}

TEST_BODY(listeners, a_route_that_stops_asking_is_forgotten, set_up, tear_down)
{
    shard_listeners_add(&listeners, 7, 1, 0);
    shard_listeners_add(&listeners, 7, 10, SHARD_LISTENERS_PERIOD_MS);
    shard_listeners_add(&listeners, 7, 100, UINT64_C(2) * SHARD_LISTENERS_PERIOD_MS);
    cr_assert_eq(routes_of(7), 110);
}

TEST_BODY(listeners, a_full_table_takes_no_more, set_up, tear_down)
{
    const uint64_t spread = UINT64_C(0x9e3779b97f4a7c15);
    for (uint64_t i = 0; i <= SHARD_LISTENERS_MAX; i++)
        shard_listeners_add(&listeners, i * spread, 1, 0);
    cr_assert_eq(routes_of(SHARD_LISTENERS_MAX * spread), 0);
    cr_assert_eq(routes_of((SHARD_LISTENERS_MAX - 1) * spread), 1);
}

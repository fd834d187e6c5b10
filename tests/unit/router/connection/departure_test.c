#include "router/connection/connection.h"
#include "router/courier/health.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(departure, name, with_shard_begin, with_shard_end)

enum { CLIENTS = 3, ANSWER_MS = 900, PAUSE_MS = 1500 };

/* Each client leaves `patience_ms` after its command. Returns the number of failures that the router reports. */
static uint32_t leave(const char *lines, uint64_t patience_ms, bool is_shard_slow)
{
    /* The default timeout leaves time for a second round. */
    with_shard.router->config.courier.request_timeout_ms = 5000;
    router_courier_reconfigure(with_shard.router->courier, &with_shard.router->config.courier);
    with_shard_expect(0, "GET k|", "$-1|");
    for (uint32_t client = 1; client <= CLIENTS; client++) {
        with_shard.holds_answers = is_shard_slow;
        with_shard_expect(client, lines, "...");
        with_shard_wait(patience_ms);
        router_connection_ended(with_shard.router, client);
        with_shard_wait(ANSWER_MS - patience_ms);
        with_shard.holds_answers = false;
        with_shard_wait(1);
        with_shard_wait(PAUSE_MS);
    }
    cr_assert_eq(with_shard.router->stats.errors_timeout + with_shard.router->stats.errors_unknown,
                 0);
    Torc__Wire__ShardFailures failures;
    return router_health_failures(with_shard.router->courier, 0, &failures)
               ? failures.reads + failures.writes
               : 0;
}

TEST(a_command_that_succeeds_after_its_client_gave_up_has_failed)
{
    cr_assert_eq(leave("SET k v|", 800, true /* is_shard_slow */), CLIENTS);
}

TEST(a_script_counts_once)
{
    cr_assert_eq(leave("EVAL \"return redis.call('INCR', 'n')\" 0|", 800, true /* is_shard_slow */),
                 CLIENTS);
}

TEST(a_client_that_closes_at_once_has_not_given_up)
{
    cr_assert_eq(leave("SET k v|", 1, true /* is_shard_slow */), 0);
}

TEST(a_blocked_client_does_not_wait_for_the_shard)
{
    cr_assert_eq(leave("BLPOP l 0|", 800, false /* is_shard_slow */), 0);
}

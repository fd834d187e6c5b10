#include <criterion/criterion.h>

#include "lib/base/hash.h"
#include "router/transaction/home/handover.h"
#include "router/transaction/home/homes.h"
#include "router/transaction/state/batch.h"
#include "tests/unit/router/two_routers.h"

enum { HANDOVER_MS = ROUTER_HANDOVER_US / 1000 };

static void begin(void)
{
    two_begin();
    two_make_hot();
}

TestSuite(router_origin, .init = begin, .fini = two_end);

static void expect_count(const char *count)
{
    two_run(100);
    cr_assert_str_eq(two_ask(two_origin, 7, "INCRBY hot 0"), count, "the key has another count");
}

/* The home has read and run a transaction, and the network holds its commit. */
static void run_until_home_commits(void)
{
    const struct router_transactions *all = router_transactions_of(two_home->router);
    for (int i = 0; all->first == NULL || all->first->batch == NULL ||
                    all->first->batch->phase != ROUTER_PHASE_COMMITTING;
         i++) {
        cr_assert_lt(i, 100);
        two_home->holds_requests =
            i % 2 == 0; /* It takes turns only while its requests are held. */
        two_home->is_stopped = i % 2 == 1;
        two_run(1);
    }
}

Test(router_origin, clients_go_on_within_a_second_when_the_home_dies)
{
    two_home->is_stopped = true;
    uint64_t from_ms = trio_now_ms(two_trio);
    cr_assert_str_eq(two_ask(two_origin, 0, TWO_INCR), ":1\r\n");
    cr_assert_str_eq(two_ask(two_origin, 0, TWO_INCR), ":2\r\n");
    cr_assert_lt(trio_now_ms(two_trio), from_ms + HANDOVER_MS + 50);
    cr_assert_eq(two_origin->router->stats.recalls, 1);
}

/* Each read names the next key, so the script needs eight round trips. */
static const char *const many_reads =
    "EVAL \"local key = 'a' while key do key = redis.call('get', key) end "
    "return redis.call('incr', KEYS[1])\" 1 hot";

static void slow_home(uint32_t request_period_ms)
{
    cr_assert_str_eq(two_ask(two_home, 0, "MSET a b b c c d d e e f f g g h"), "+OK\r\n");
    two_slow_down(two_home, request_period_ms);
}

Test(router_origin, a_slow_home_keeps_its_guests_until_it_dies)
{
    two_slow_down(two_origin, 1 /* ms */);
    slow_home(100 /* ms */);
    two_send(two_origin, 0, many_reads);
    two_run(HANDOVER_MS + 200);
    cr_assert_eq(router_transactions_of(two_home->router)->guest_count, 1);
    cr_assert_eq(two_origin->router->stats.recalls, 0);
    two_home->is_stopped = true;
    uint64_t from_ms = trio_now_ms(two_trio);
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n");
    cr_assert_lt(trio_now_ms(two_trio), from_ms + HANDOVER_MS + 50);
}

Test(router_origin, a_slow_home_does_not_hide_a_lost_handover)
{
    two_slow_down(two_origin, 1 /* ms */);
    slow_home(100 /* ms */);
    two_home->loses_relayed = true;
    two_send(two_origin, 0, TWO_INCR);
    two_run(10);
    two_home->loses_relayed = false;
    two_send(two_origin, 1, many_reads);
    two_run(HANDOVER_MS);
    cr_assert_eq(router_transactions_of(two_home->router)->guest_count, 1);
    cr_assert_eq(two_origin->router->stats.recalls, 1);
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n");
}

/* The script finds its keys itself, so the home cannot give it back beforehand. Node N leads shard N. */
Test(router_origin, a_home_that_misses_the_leader_of_any_key_loses_its_guests)
{
    struct router *router = two_home->router;
    uint32_t group =
        router_courier_key_group(router->courier, router_key_in(router, 0, base_bytes_text("hot")));
    slow_home(1 /* ms */);
    two_home->unreachable_node = group % 3 + 1;
    uint64_t from_ms = trio_now_ms(two_trio);
    cr_assert_str_eq(two_ask(two_origin, 0, many_reads), ":1\r\n");
    cr_assert_lt(trio_now_ms(two_trio), from_ms + TWO_TIMEOUT_MS);
    cr_assert_eq(two_origin->router->stats.recalls, 1);
}

Test(router_origin, notices_count_only_until_the_timeout)
{
    slow_home(200 /* ms */);
    two_send(two_origin, 0, many_reads);
    two_run(TWO_TIMEOUT_MS + HANDOVER_MS);
    cr_assert_eq(router_transactions_of(two_home->router)->guest_count, 1);
    cr_assert_eq(two_origin->router->stats.recalls, 1);
}

/* Each hot key has a rank and a reply row of its own. */
Test(router_origin, a_client_waits_only_once_for_a_dead_home_of_several_keys)
{
    const char *other = "EVAL \"return redis.call('incr', KEYS[1])\" 1 other";
    uint8_t word[sizeof(uint32_t) + sizeof(uint64_t)];
    base_put_le32(word, sizeof(uint64_t));
    base_put_le64(word + sizeof(uint32_t),
                  base_hash(router_key_in(two_origin->router, 0, base_bytes_text("other"))));
    router_homes_take(two_origin->router,
                      &(struct router_remote){.type = ROUTER_REMOTE_HOME,
                                              .router = two_home->router->first_id,
                                              .words = base_bytes_of(word, sizeof(word))});
    cr_assert_str_eq(two_ask(two_origin, 0, other), ":1\r\n"); /* It creates the reply row. */
    cr_assert_str_eq(two_ask(two_origin, 0, other), ":2\r\n");
    cr_assert_eq(two_home->router->stats.guests, 1);

    two_home->is_stopped = true;
    uint64_t from_ms = trio_now_ms(two_trio);
    cr_assert_str_eq(two_ask(two_origin, 0, TWO_INCR), ":1\r\n");
    cr_assert_str_eq(two_ask(two_origin, 0, other), ":3\r\n");
    cr_assert_lt(trio_now_ms(two_trio), from_ms + HANDOVER_MS + 50);
}

Test(router_origin, a_home_that_reads_after_the_recall_commits_nothing)
{
    two_home->holds_requests = true;
    cr_assert_str_eq(two_ask(two_origin, 0, TWO_INCR), ":1\r\n");
    two_home->holds_requests = false;
    expect_count(":1\r\n");
}

/* The key that the home has read is absent again. So only the check of the reply row stops its commit. */
Test(router_origin, a_commit_that_comes_after_the_recall_fails)
{
    two_send(two_origin, 0, "EVAL \"return redis.call('incr', 'a')\" 1 hot");
    run_until_home_commits();
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n");
    cr_assert_str_eq(two_ask(two_origin, 0, "DEL a"), ":1\r\n");
    two_home->holds_requests = false;
    two_run(100);
    cr_assert_str_eq(two_ask(two_origin, 0, "EXISTS a"), ":0\r\n");
}

Test(router_origin, the_recall_brings_the_replies_that_were_lost)
{
    two_send(two_origin, 0, TWO_INCR);
    two_run(2);
    two_send(two_origin, 1, TWO_INCR);
    two_run(2);
    two_origin->loses_relayed = true;
    const char *first = two_await(two_origin, 0);
    cr_assert_eq(two_home->router->stats.guests, 2);
    cr_assert_str_eq(first, ":1\r\n", "the script has run twice");
    cr_assert_str_eq(two_await(two_origin, 1), ":2\r\n");
    cr_assert_eq(two_origin->router->stats.recalls, 1);
    expect_count(":2\r\n");
}

Test(router_origin, the_recall_tells_an_outcome_that_the_home_does_not_know)
{
    struct router_config config = *router_config_of(two_home->router);
    config.courier.request_timeout_ms = HANDOVER_MS / 2;
    router_reconfigure(two_home->router, &config);
    two_send(two_origin, 0, TWO_INCR);
    run_until_home_commits();
    two_home->holds_requests = false;
    two_home->loses_answers = true;
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n", "the script has run twice");
    expect_count(":1\r\n");
}

Test(router_origin, a_handover_does_not_run_after_its_client_got_unknown)
{
    two_home->is_stopped = two_origin->loses_requests = true;
    cr_assert_eq(strncmp(two_ask(two_origin, 0, TWO_INCR), "-UNKNOWN ", 9), 0);
    two_origin->loses_requests = false;
    /* Its lease on the users has ended too, so the home first renews that. */
    struct base_builder late = two_home->received;
    two_home->received = base_builder_empty(late.allocator);
    two_home->is_stopped = false;
    two_run(TWO_TIMEOUT_MS);
    base_builder_fini(&two_home->received);
    two_home->received = late;
    expect_count(":0\r\n");
}

/* The leader answers HELLOs, but the first recall is too late to run. */
Test(router_origin, the_recall_is_repeated_while_the_shard_has_a_leader)
{
    two_origin->loses_relayed = two_origin->loses_requests = two_origin->spares_hellos = true;
    two_send(two_origin, 0, TWO_INCR);
    two_run(3 * TWO_TIMEOUT_MS);
    two_origin->loses_requests = false;
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n");
    expect_count(":1\r\n");
}

Test(router_origin, a_script_that_pops_waits_for_its_outcome_beyond_the_timeout)
{
    const char *pop = "EVAL \"redis.call('incr', KEYS[1]) return redis.call('lpop', 'q')\" 1 hot";
    cr_assert_str_eq(two_ask(two_origin, 0, "RPUSH q a b"), ":2\r\n");
    cr_assert_str_eq(two_ask(two_origin, 0, pop), "$1\r\na\r\n");
    two_origin->loses_relayed = two_origin->loses_requests = true;
    two_send(two_origin, 0, pop);
    two_run(3 * TWO_TIMEOUT_MS);
    two_origin->loses_requests = false;
    cr_assert_str_eq(two_await(two_origin, 0), "$1\r\nb\r\n");
}

Test(router_origin, the_home_pops_nothing_for_a_client_that_has_left)
{
    cr_assert_str_eq(two_ask(two_origin, 0, "RPUSH q a"), ":1\r\n");
    two_home->holds_requests = true;
    two_send(two_origin, 0, "EVAL \"return redis.call('lpop', 'q')\" 1 hot");
    two_run(10);
    router_connection_gone(two_origin->router, 0);
    two_run(150);
    two_home->holds_requests = false;
    two_run(50);
    cr_assert_str_eq(two_ask(two_origin, 1, "LLEN q"), ":1\r\n");
}

Test(router_origin, a_plain_write_of_a_hot_collection_goes_to_its_home)
{
    cr_assert_str_eq(two_ask(two_origin, 0, "DEL hot"), ":1\r\n");
    cr_assert_str_eq(two_ask(two_origin, 0, "RPUSH hot a"), ":1\r\n");
    cr_assert_eq(two_home->router->stats.guests, 1);
}

Test(router_origin, xreadgroup_tries_at_the_home_and_then_waits_here)
{
    const char *read = "XREADGROUP GROUP g c BLOCK 0 STREAMS hot >";
    const char *entry = "*1\r\n*2\r\n$3\r\nhot\r\n*1\r\n*2\r\n$3\r\n";
    (void)two_ask(two_home, 0, "DEL hot");
    (void)two_ask(two_home, 0, "XGROUP CREATE hot g 0 MKSTREAM");
    (void)two_ask(two_home, 0, "XADD hot 1 f v");
    cr_assert_eq(strncmp(two_ask(two_origin, 0, read), entry, strlen(entry)), 0);
    two_send(two_origin, 0, read);
    two_run(50);
    cr_assert_eq(two_home->router->stats.guests, 2);
    cr_assert_eq(two_origin->router->blocked_count, 1);
    (void)two_ask(two_home, 0, "XADD hot 2 f v");
    cr_assert_not_null(strstr(two_await(two_origin, 0), "2-0"));
}

/* The origin still holds that the list has elements when the second move begins. */
Test(router_origin, a_move_that_finds_nothing_at_the_home_waits_here)
{
    (void)two_ask(two_home, 0, "DEL hot");
    (void)two_ask(two_home, 0, "RPUSH hot a");
    cr_assert_str_eq(two_ask(two_origin, 0, "BLMOVE hot done LEFT LEFT 0"), "$1\r\na\r\n");
    two_send(two_origin, 0, "BLMOVE hot done LEFT LEFT 0");
    two_run(50);
    cr_assert_eq(two_home->router->stats.guests, 2);
    cr_assert_eq(two_origin->router->blocked_count, 1);
    (void)two_ask(two_home, 0, "RPUSH hot b");
    cr_assert_str_eq(two_await(two_origin, 0), "$1\r\nb\r\n");
}

Test(router_origin, a_later_command_waits_for_a_handover)
{
    two_home->holds_requests = true;
    two_send(two_origin, 0, TWO_INCR);
    two_run(10);
    two_send(two_origin, 0, "SET hot 10");
    two_run(50);
    two_home->holds_requests = false;
    two_run(50);
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n+OK\r\n");
    expect_count(":10\r\n");
}

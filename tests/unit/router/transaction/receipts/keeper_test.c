/* These tests show when a receipt is dropped, and when its element goes back. */
#include "router/transaction/receipts/keeper.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define POPPED "*2|$1|k|$1|b|"

static void seconds_pass(int seconds)
{
    for (int i = 0; i < 2 * seconds; i++)
        with_shard_wait(500);
}

static void begin(void)
{
    with_shard_begin_receipts("");
    with_shard_expect(0, "RPUSH k a b|", ":2|");
}

#define TEST(name) TEST_BODY(keeper, name, begin, with_shard_end)

static void pop(void)
{
    with_shard_expect(1, "BRPOP k 0|", POPPED);
    with_shard_wait(1);
}

static void expect_back(void)
{
    with_shard_expect(0, "LRANGE k 0 -1|", "*2|$1|a|$1|b|");
}

static void expect_back_after_a_crash(bool is_back)
{
    with_shard_restart();
    seconds_pass(20);
    with_shard_expect(0, "LLEN k|", is_back ? ":2|" : ":1|");
    cr_assert_eq(with_shard.router->stats.elements_returned, is_back);
}

TEST(the_element_of_a_dead_router_comes_back_once)
{
    pop();
    with_shard_restart();
    seconds_pass(6);
    with_shard_expect(0, "LLEN k|", ":1|");
    seconds_pass(2);
    expect_back();
    seconds_pass(20);
    expect_back();
}

TEST(a_returned_element_wakes_a_waiter)
{
    with_shard_expect(1, "BRPOP k 0|BRPOP k 0|", POPPED "*2|$1|k|$1|a|");
    with_shard_restart();
    with_shard_expect(2, "BRPOP k 0|", "");
    seconds_pass(8);
    with_shard_expect(2, "", POPPED);
}

TEST(the_next_command_drops_the_receipt)
{
    pop();
    with_shard_expect(1, "PING|", "+PONG|");
    expect_back_after_a_crash(false);
}

TEST(a_command_of_another_client_does_not)
{
    pop();
    with_shard_expect(2, "PING|", "+PONG|");
    expect_back_after_a_crash(true);
}

TEST(commands_of_a_pipeline_do_not)
{
    with_shard_expect(1, "BRPOP k 0|PING|", POPPED "+PONG|");
    with_shard_wait(1);
    with_shard_expect(1, "PING|", "+PONG|");
    expect_back_after_a_crash(true);
}

TEST(a_drop_shares_the_commit_of_the_next_pop)
{
    pop();
    with_shard_expect(1, "BRPOP k 0|", "*2|$1|k|$1|a|");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_restart();
    seconds_pass(8);
    with_shard_expect(0, "LRANGE k 0 -1|", "*1|$1|a|");
}

TEST(a_silent_client_keeps_its_element)
{
    pop();
    seconds_pass(3);
    expect_back_after_a_crash(false);
}

TEST(a_client_that_closes_keeps_its_element)
{
    pop();
    router_connection_ended(with_shard.router, 1);
    with_shard_wait(0);
    expect_back_after_a_crash(false);
}

TEST(a_client_that_ends_its_input_first_keeps_its_element)
{
    with_shard_send(1, "BRPOP k 0|");
    router_connection_ended(with_shard.router, 1);
    with_shard_expect(1, "", POPPED);
    expect_back_after_a_crash(false);
}

TEST(a_reset_returns_all_elements_at_once_and_in_order)
{
    with_shard_expect(1, "BRPOP k 0|BRPOP k 0|", POPPED "...");
    router_connection_gone(with_shard.router, 1);
    with_shard_wait(0);
    expect_back();
}

static void reset(uint32_t client)
{
    router_connection_gone(with_shard.router, client);
    with_shard_wait(1);
}

static void pop_and_reset(uint32_t client)
{
    with_shard_expect(client, "BRPOP k 0|", POPPED);
    reset(client);
}

/* Jedis closes every connection with a reset. A later job with the same text is protected again. */
TEST(resets_return_an_element_only_once)
{
    pop_and_reset(1);
    pop_and_reset(2);
    with_shard_expect(0, "RPUSH k b|", ":2|");
    pop_and_reset(3);
    expect_back();
}

TEST(equal_elements_each_go_back_once)
{
    with_shard_expect(0, "RPUSH k b|", ":3|");
    for (uint32_t client = 1; client <= 2; client++) {
        with_shard_expect(client, "BRPOP k 0|BRPOP k 0|", POPPED POPPED);
        reset(client);
    }
    with_shard_expect(0, "LLEN k|", ":1|");
}

TEST(a_failed_write_returns_an_element_however_often_it_went_back)
{
    struct router_connection *connection = router_connection_at(with_shard.router, 2);
    pop_and_reset(1);
    with_shard_expect(2, "BRPOP k 0|", POPPED);
    /* The fixture has ended the write. The test takes that back, and lets the write fail. */
    connection->write_count--;
    connection->is_writing = true;
    router_connection_gone(with_shard.router, 2);
    (void)router_connection_written(with_shard.router, 2);
    with_shard_wait(1);
    pop_and_reset(3);
    with_shard_expect(0, "LLEN k|", ":1|");
}

/* Runs turns until the shard has applied a write, whose answer it then holds back. */
static void run_until_write(void)
{
    with_shard.writes = 0;
    for (int turns = 0; with_shard.writes == 0; turns++) {
        cr_assert_lt(turns, 100);
        (void)with_shard_turn();
    }
    with_shard.holds_answers = true;
}

static void answers_go_on(void)
{
    with_shard.holds_answers = false;
    with_shard_wait(0);
}

TEST(a_client_that_leaves_during_the_commit_takes_nothing)
{
    with_shard_send(1, "BRPOP k 0|");
    run_until_write();
    router_connection_closed(with_shard.router, 1);
    answers_go_on();
    expect_back();
}

TEST(a_router_that_stops_drops_its_receipts)
{
    pop();
    router_drain(with_shard.router, 1000 /* finish_ms */);
    cr_assert_not(router_drained(with_shard.router));
    with_shard_wait(0);
    cr_assert(router_drained(with_shard.router));
    expect_back_after_a_crash(false);
}

TEST(a_router_that_stops_hands_out_no_element)
{
    with_shard_send(1, "BRPOP k 0|");
    run_until_write();
    router_leave(with_shard.router);
    answers_go_on();
    with_shard_expect(1, "", "*-1|");
    expect_back();
}

/* The router takes the reply to be behind a write that has not ended. */
TEST(a_reply_that_is_not_written_keeps_its_receipt)
{
    struct router_connection *connection = router_connection_at(with_shard.router, 1);
    connection->is_writing = true;
    with_shard_expect(1, "BRPOP k 0|", "");
    with_shard_wait(1);
    with_shard_expect(1, "PING|", "");
    seconds_pass(20);
    with_shard_expect(0, "LLEN k|", ":1|");
    expect_back_after_a_crash(true);
}

TEST(a_late_drop_after_a_recovery_loses_nothing)
{
    pop();
    const struct router_receipt *held =
        router_connection_at(with_shard.router, 1)->receipts.first->item;
    struct router_receipt_entry entry = held->entry;
    unsigned index = held->index;
    with_shard_restart();
    seconds_pass(8);
    pop();
    /* The new router now drops the old receipt, as the old router would after a pause. */
    struct router_receipt *own = router_connection_at(with_shard.router, 1)->receipts.first->item;
    cr_assert_eq(own->index, index);
    own->entry = entry;
    with_shard_expect(1, "PING|", "+PONG|");
    expect_back_after_a_crash(true);
}

TEST(a_drop_outlasts_an_outage)
{
    pop();
    with_shard.holds_answers = true;
    with_shard_expect(1, "PING|", "+PONG|");
    seconds_pass(20);
    answers_go_on();
    seconds_pass(5);
    expect_back_after_a_crash(false);
}

TEST(a_pop_with_an_unknown_outcome_ends_with_null_and_loses_nothing)
{
    with_shard_send(1, "BRPOP k 0.1|");
    run_until_write();
    seconds_pass(6);
    with_shard_expect(1, "", "*-1|");
    answers_go_on();
    seconds_pass(10);
    expect_back();
}

TEST(a_waiter_goes_on_waiting_after_an_unknown_outcome)
{
    with_shard_expect(1, "BRPOP q 0|", "");
    with_shard_send(0, "RPUSH q x|");
    run_until_write();
    with_shard.holds_answers = false;
    run_until_write();
    seconds_pass(6);
    with_shard_expect(1, "", "");
    answers_go_on();
    seconds_pass(10);
    with_shard_expect(1, "", "*2|$1|q|$1|x|");
}

TEST(a_slow_first_try_ends_with_null)
{
    with_shard.holds_answers = true;
    with_shard_expect(1, "BRPOP k 1|", "");
    with_shard_expect(2, "BLMPOP 1 1 k LEFT|", "");
    with_shard_expect(3, "BRPOP k 0|", "");
    seconds_pass(6);
    with_shard_expect(1, "", "*-1|");
    with_shard_expect(2, "", "*-1|");
    with_shard_expect(3, "", "-TIMEOUT...");
    answers_go_on();
    expect_back();
}

TEST(a_stamp_from_the_future_is_overdue)
{
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    struct base_builder index = base_builder_empty(base_allocator_system());
    pop();
    const struct router_receipt *held =
        router_connection_at(with_shard.router, 1)->receipts.first->item;
    router_receipt_entry_append(&index,
                                (struct router_receipt_entry){held->entry.id, UINT64_MAX / 2, 1});
    with_shard_write((struct wire_op){.type = WIRE_OP_PUT,
                                      .key = router_receipt_index_key(key, held->index),
                                      .value = base_builder_bytes(&index)});
    base_builder_fini(&index);
    expect_back_after_a_crash(true);
}

TEST(without_the_setting_a_router_stores_and_reads_nothing)
{
    with_shard.router->config.pop_receipts = false;
    pop();
    with_shard.reads = 0;
    seconds_pass(5);
    cr_assert(with_shard.reads == 0 && with_shard.router->stats.receipts == 0);
}

TEST(the_setting_reaches_a_client_that_waits_already)
{
    with_shard.router->config.pop_receipts = false;
    with_shard_expect(1, "BRPOP q 0|", "");
    with_shard.router->config.pop_receipts = true;
    with_shard_expect(0, "RPUSH q x|", ":1|");
    cr_assert_eq(with_shard.router->stats.receipts, 1);
}

enum { JOBS = 300 };

/* A worker counts as having its job only once it has sent its next command, as Celery does. */
TEST(crashes_in_any_turn_lose_no_job)
{
    struct base_prng prng = base_prng_seeded(73);
    bool is_done[JOBS] = {false}, waits[4] = {false};
    size_t done_count = 0, crashes = 0;
    char line[32];
    with_shard.router->config.long_key_count = 0; /* This shard lets no read wait for a lock. */
    for (int job = 0; job < JOBS; job++) {
        (void)snprintf(line, sizeof(line), "LPUSH %c %03d|", 'p' + job % 2, job);
        with_shard_expect(0, line, ":...");
    }
    for (int step = 0; done_count < JOBS; step++) {
        cr_assert_lt(step, 100000, "%zu jobs are lost", JOBS - done_count);
        size_t worker = 1 + base_prng_next(&prng) % 3;
        const char *reply = with_shard_replies(worker);
        if (*reply != '\0') {
            size_t job = strtoul(reply + strlen("*2|$1|p|$3|"), NULL, 10);
            done_count += !is_done[job];
            is_done[job] = true;
        }
        fixture_sleep(&with_shard.fixture, 10);
        if (*reply != '\0' || !waits[worker])
            with_shard_send(worker, "BRPOP p q 0|");
        waits[worker] = true;
        (void)with_shard_turn();
        if (base_prng_next(&prng) % 40 == 0 && crashes++ < 50) {
            with_shard_restart();
            memset(waits, 0, sizeof(waits));
        }
    }
    cr_assert_gt(with_shard.router->stats.elements_returned, 0);
}

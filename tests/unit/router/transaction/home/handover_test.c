#include <criterion/criterion.h>

#include "router/command/local/time.h"
#include "router/command/users/users.h"
#include "router/transaction/home/handover.h"
#include "router/transaction/scheduler.h"
#include "tests/unit/router/two_routers.h"

#define STEAL "EVAL \"redis.call('incr', KEYS[1]) return redis.call('get', 'secret')\" 1 hot"

enum { ALICE = TWO_CLIENTS - 1 };

TestSuite(router_handover, .init = two_begin, .fini = two_end);

Test(router_handover, a_transaction_keeps_its_protocol_and_database)
{
    for (uint32_t i = 0; i < 4; i++)
        cr_assert_str_eq(two_ask(&two_routers[i % 2], i / 2, "SELECT 3"), "+OK\r\n");
    two_make_hot();
    (void)two_ask(two_origin, 0, "HELLO 3");
    cr_assert_str_eq(two_ask(two_origin, 0, "EVAL \"redis.call('incr', KEYS[1])\" 1 hot"), "_\r\n");
    cr_assert_eq(two_home->router->stats.guests, 1);
    cr_assert_str_eq(two_ask(two_origin, 1, "GET hot"), "$1\r\n1\r\n");
    cr_assert_str_eq(two_ask(two_origin, 2, "EXISTS hot"), ":0\r\n");
}

Test(router_handover, the_transactions_of_a_tracker_or_with_a_watch_stay)
{
    two_make_hot();
    cr_assert_str_eq(two_ask(two_origin, 0, "WATCH a"), "+OK\r\n");
    two_send(two_origin, 0, "MULTI\r\n" TWO_INCR "\r\nEXEC");
    (void)two_ask(two_origin, 1, "HELLO 3");
    cr_assert_str_eq(two_ask(two_origin, 1, "CLIENT TRACKING ON"), "+OK\r\n");
    cr_assert_eq(two_ask(two_origin, 1, TWO_INCR)[0], ':');
    cr_assert_eq(two_origin->router->stats.handed_over, 0);
}

/* ---- Users ---- */

static void alice_logs_in(void)
{
    cr_assert_str_eq(two_ask(&two_routers[0], 0, "SET secret 42"), "+OK\r\n");
    cr_assert_str_eq(two_ask(&two_routers[0], 0, "ACL SETUSER alice on >word ~hot +@all"),
                     "+OK\r\n");
    two_run(TWO_TIMEOUT_MS);
    two_make_hot();
    cr_assert_str_eq(two_ask(two_origin, ALICE, "AUTH alice word"), "+OK\r\n");
    cr_assert_str_eq(two_ask(two_origin, ALICE, TWO_INCR), ":1\r\n");
    cr_assert_eq(two_home->router->stats.guests, 1);
}

Test(router_handover, a_script_has_the_rights_of_its_user_and_its_own_router_logs_the_denial)
{
    alice_logs_in();
    cr_assert_not_null(strstr(two_ask(two_origin, ALICE, STEAL), "can't access"));
    cr_assert_eq(two_origin->router->stats.handed_over, 2);
    cr_assert_eq(two_origin->router->stats.commands_denied, 1);
    cr_assert_eq(two_home->router->stats.commands_denied, 0);
}

/* The origin has a user of whom the home has not heard yet. */
Test(router_handover, a_home_runs_nothing_for_a_user_that_it_lacks)
{
    alice_logs_in();
    struct router *origin = two_origin->router;
    struct acl_user *bob = acl_user_new(origin->allocator, base_bytes_text("bob"),
                                        base_bytes_text("on nopass ~hot +@all"));
    router_login_set(origin, router_connection_at(origin, ALICE), ROUTER_LOGIN_DONE, bob);
    acl_user_release(bob);
    cr_assert_not_null(strstr(two_ask(two_origin, ALICE, STEAL), "can't access"),
                       "the script has read a forbidden key");
    cr_assert_eq(origin->stats.handed_over, 2);
}

Test(router_handover, a_guest_outlasts_the_creation_of_the_first_user)
{
    two_make_hot();
    two_home->holds_requests = true;
    two_send(two_origin, 0, TWO_INCR);
    two_run(10);
    two_home->router->is_guarded = true;
    two_home->holds_requests = false;
    cr_assert_str_eq(two_await(two_origin, 0), ":1\r\n");
    cr_assert_eq(two_home->router->stats.guests, 1);
}

/* ---- Bad input ---- */

Test(router_handover, a_home_survives_each_changed_byte_and_each_cut)
{
    two_make_hot();
    struct router *origin = two_origin->router, *home = two_home->router;
    struct base_builder words = base_builder_empty(base_allocator_system());
    uint8_t key[ROUTER_REPLY_KEY_SIZE];
    two_send(two_origin, 0, "MULTI\r\n" TWO_INCR "\r\nPUBLISH c m\r\nLPUSH l x\r\nEXEC");
    two_run(1);
    router_remote_word_append(
        &words, router_reply_key_write(key, origin->config.courier.client, UINT64_MAX));
    router_handover_append(origin, &words, router_transactions_of(origin)->first);
    for (size_t i = 0; i < 3 * words.size; i++) {
        uint8_t *byte = &words.data[i / 3], flip = i % 3 == 1 ? 1 : i % 3 == 2 ? 0x80 : 0;
        *byte ^= flip;
        router_transactions_take(
            home, &(struct router_remote){
                      .type = ROUTER_REMOTE_HANDOVER,
                      .to = home->first_id,
                      .router = origin->first_id,
                      .number = UINT64_MAX - i,
                      .value = router_time_us(home),
                      .words = base_bytes_of(words.data, flip != 0 ? words.size : i / 3)});
        *byte ^= flip;
        two_run(4);
    }
    base_builder_fini(&words);
    two_run(100);
    cr_assert_eq(router_transactions_of(home)->guests.count, 0);
    /* None of them had a reply row. */
    cr_assert_str_eq(two_ask(two_home, 0, "GET hot"), "$1\r\n1\r\n");
}

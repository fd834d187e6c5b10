#include "router/command/cluster/redirect.h"

#include "tests/unit/router/command/cluster/moves.h"

TestSuite(router_redirect, .fini = listed_end);

Test(router_redirect, a_key_of_another_router_gets_moved)
{
    char line[32], reply[32];
    listed_begin("sa");
    for (int i = 0; i < 32; i++)
        cr_assert(moves(0, 'a', "PING\r\nGET #") && !moves(0, 's', "GET #"));
    cr_assert(moves(0, 'a', "BLPOP # 0"));
    cr_assert(moves(0, 'a', "EVAL return 1 #"));
    cr_assert(moves(0, 'a', "MULTI\r\nGET #\r\nEXEC"));
    cr_assert(moves(0, 'a', "SET # 1"));
    (void)snprintf(line, sizeof(line), "GET k%u", number);
    (void)snprintf(reply, sizeof(reply), "-MOVED %u a:1\r\n",
                   router_slot_of(base_bytes_text(line + 4)));
    cr_assert_str_eq(listed_ask(0, line), reply);
    cr_assert_str_eq(listed_ask(1, line), "$-1\r\n", "the ordinary port serves every key");
}

Test(router_redirect, commands_that_a_client_cannot_repeat_elsewhere_are_served)
{
    static const char *const lines[] = {"MGET # other", "SPUBLISH # x", "WATCH a b", "GET #",
                                        "UNWATCH",      "MULTI",        "MGET a b",  "GET #",
                                        "EXEC",         "SELECT 1",     "GET #",     "SELECT 0"};
    listed_begin("sa");
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        cr_assert_not(moves(0, 'a', lines[i]), "line %zu", i);
    cr_assert(moves(0, 'a', "GET #"));
}

/* Only keys that the client has sent after the join show that it knows the new router. */
Test(router_redirect, a_run_of_own_keys_shows_that_a_client_has_the_present_list)
{
    listed_begin("sa");
    for (int i = 0; i < 60; i++)
        moves(0, 's', "GET #");
    join("s-a");
    moves(0, 's', "GET #");
    cr_assert_not_null(strstr(listed_ask(0, "DBSIZE"), "-CLUSTERDOWN"));
    for (int i = 0; i < 60; i++)
        moves(0, 's', "GET #");
    cr_assert_eq(listed_ask(0, "DBSIZE")[0], ':');
}

/* The pop has run here, so a client that repeats the pipeline would pop twice. */
Test(router_redirect, moved_does_not_begin_amid_a_pipeline_of_one_slot)
{
    char lines[64];
    listed_begin("sa");
    moves(1, 'a', "GET #");
    join("s");
    listed_ask(0, "CLUSTER SLOTS");
    (void)snprintf(lines, sizeof(lines), "BLPOP k%u 3\r\nINCR k%u\r\nINCR k%u", number, number,
                   number);
    routed_send(0, lines);
    join("s-a");
    listed_pass(4);
    cr_assert_str_eq(routed_await(0), "*-1\r\n:1\r\n:2\r\n");
    cr_assert(moves_again(0, "PING\r\nINCR #\r\nINCR #"));
    (void)snprintf(lines, sizeof(lines), "GET k%u", number);
    cr_assert_str_eq(listed_ask(1, lines), "$1\r\n2\r\n");
}

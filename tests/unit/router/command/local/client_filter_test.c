#include "router/command/local/client_filter.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/unit/router/talk.h"

static struct talk talk;

/* `expected` has the last digits of the clients' IP addresses. */
static void expect_listed(const char *filters, const char *expected)
{
    char line[128], found[TALK_CLIENTS_MAX + 1] = "";
    size_t count = 0;
    snprintf(line, sizeof(line), "CLIENT LIST %s", filters);
    const char *at = talk_ask(&talk, 0, line);
    cr_assert_eq(at[0], '$', "%s: %s", filters, at);
    while ((at = strstr(at + 1, " addr=10.0.0.")) != NULL)
        found[count++] = at[strlen(" addr=10.0.0.")];
    cr_assert_str_eq(found, expected, "%s", filters);
}

static void begin(void)
{
    talk_begin(&talk);
    talk_open(&talk);
    talk_ask(&talk, 1,
             "CLIENT SETINFO LIB-NAME py\r\nCLIENT SETINFO lib-ver \"5 b\"\r\nCLIENT NO-TOUCH ON");
    talk_wait(&talk, 5000000);
    talk_open(&talk);
    talk_ask(&talk, 2, "CLIENT SETNAME job\r\nCLIENT CAPA later redirect\r\nSELECT 1");
}

Test(client_filter, a_client_must_pass_all_filters)
{
    static const char *const cases[][2] = {
        {"", "123"},
        {"LIB-NAME py", "2"},
        {"NOT-LIB-NAME py", "13"},
        {"LIB-VER 5_b", "2"},
        {"NAME job", "3"},
        {"NAME \"\"", ""},
        {"FLAGS T", "2"},
        {"FLAGS Te", ""},
        {"NOT-FLAGS N", "2"},
        {"CAPA r", "3"},
        {"DB 1", "3"},
        {"NOT-DB 1 SKIPME yes", "2"},
        {"IP 10.0.0.2", "2"},
        {"IP 10.0.0", ""},
        {"NOT-ADDR 10.0.0.1:1024", "23"},
        {"MAXAGE 5", "12"},
        {"MAXAGE 6", ""},
        {"IDLE 5", "2"},
        {"NOT-ID 1 3 9", "2"},
        {"ID 2 3 3 DB 1", "3"},
        {"ID 3 1", "31"},
        {"TYPE primary", ""},
        {"NOT-USER default", ""},
        {"NOT-TYPE pubsub", "123"},
    };
    begin();
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        expect_listed(cases[i][0], cases[i][1]);
    cr_assert(strstr(talk_ask(&talk, 1, "CLIENT INFO"), " lib-name=py lib-ver=5_b capa=\n"));
    talk_end(&talk);
}

/* A wrong filter closes no connection, even behind one that matches. */
Test(client_filter, kill_closes_each_chosen_client_once)
{
    begin();
    talk_expect(&talk, 0, "CLIENT KILL ID 2 NOT-IDLE 1", "-ERR syntax error\r\n");
    talk_expect(&talk, 0, "CLIENT KILL ID 2 0", "-ERR client-id should be greater than 0\r\n");
    talk_expect(&talk, 0, "CLIENT KILL ID 2 MAXAGE 0", "-ERR maxage should be greater than 0\r\n");
    talk_expect(&talk, 0, "CLIENT KILL ID 1 2 2 3 MAXAGE 1", ":1\r\n");
    expect_listed("", "13");
    talk_end(&talk);
}

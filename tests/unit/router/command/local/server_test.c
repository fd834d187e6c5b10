#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/talk.h"

static struct talk talk;

/* The error says why, and INFO counts it. */
Test(server, commands_that_a_router_cannot_run_are_refused)
{
    static const char *const lines[] = {
        "SAVE",     "BGSAVE",          "BGSAVE SCHEDULE", "BGREWRITEAOF",
        "SHUTDOWN", "REPLICAOF a 1",   "SLAVEOF a 1",     "DEBUG SLEEP",
        "SYNC",     "SHUTDOWN NOSAVE", "CLUSTER FOO"};
    talk_begin(&talk);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const char *reply = talk_ask(&talk, 0, lines[i]);
        cr_assert_eq(strncmp(reply, "-ERR ", 5), 0, "%s: %s", lines[i], reply);
        cr_assert_null(strstr(reply, "unknown"), "%s: %s", lines[i], reply);
    }
    cr_assert_not_null(strstr(talk_ask(&talk, 0, "INFO stats"), "total_error_replies:11\r\n"));
    talk_end(&talk);
}

/* Without a map the router knows no replicas. */
Test(server, wait_answers_at_once)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "WAIT 3 0", ":0\r\n");
    talk_expect(&talk, 0, "WAIT 3 -1", "-ERR timeout is negative\r\n");
    talk_end(&talk);
}

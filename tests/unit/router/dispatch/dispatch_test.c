#include "router/dispatch/dispatch.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/talk.h"

static struct talk talk;

/* A SELECT counts after its EXEC. In a script it counts only there. */
Test(dispatch, select_lasts_as_in_redis)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "MULTI\r\nSELECT 1\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
    talk_expect(&talk, 0, "MULTI\r\nSELECT 2\r\nDISCARD", "+OK\r\n+QUEUED\r\n+OK\r\n");
    talk_expect(&talk, 0, "EVAL \"return redis.call('SELECT', 3)\" 0", "+OK\r\n");
    talk_expect(&talk, 0, "SELECT 16", "-ERR DB index is out of range\r\n");
    cr_assert_not_null(strstr(talk_ask(&talk, 0, "CLIENT INFO"), " db=1 "));
    talk_end(&talk);
}

/* Ordinary scripts must survive when an endless one beside them is killed. */
Test(dispatch, script_kill_spares_young_scripts)
{
    talk_begin(&talk);
    size_t other = talk_open(&talk);
    talk_expect(&talk, 0, "EVAL \"while true do end\" 0", "");
    for (int i = 0; i < 99; i++)
        talk_wait(&talk, 10000);
    talk_expect(&talk, other, "SCRIPT KILL", "-NOTBUSY No scripts in execution right now.\r\n");
    talk_wait(&talk, 10000);
    talk_expect(&talk, other, "SCRIPT KILL", "+OK\r\n");
    if (talk.clients[0].reply[0] == '\0')
        talk_wait(&talk, 1);
    cr_assert_str_eq(talk.clients[0].reply, "-ERR Script killed by user with SCRIPT KILL...\r\n");
    talk_end(&talk);
}

/* CLIENT UNPAUSE has to end the pause. DISCARD changes nothing. */
Test(dispatch, some_commands_run_while_paused)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "MULTI", "+OK\r\n");
    size_t other = talk_open(&talk);
    talk_expect(&talk, other, "CLIENT PAUSE 100000 ALL", "+OK\r\n");
    talk_expect(&talk, 0, "DISCARD", "+OK\r\n");
    talk_expect(&talk, 0, "PING", "");
    talk_expect(&talk, other, "CLIENT UNPAUSE", "+OK\r\n");
    cr_assert_str_eq(talk.clients[0].reply, "+PONG\r\n");
    talk_end(&talk);
}

Test(dispatch, a_wrong_number_of_words_is_an_error)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "get", "-ERR wrong number of arguments for 'get' command\r\n");
    talk_expect(&talk, 0, "GET a b", "-ERR wrong number of arguments for 'get' command\r\n");
    talk_expect(&talk, 0, "client", "-ERR wrong number of arguments for 'client' command\r\n");
    talk_expect(&talk, 0, "CLIENT id x",
                "-ERR wrong number of arguments for 'client|id' command\r\n");
    talk_end(&talk);
}

#include "router/transaction/multi.h"

#include <criterion/criterion.h>

#include "tests/unit/router/talk.h"

#define EXEC_ABORTS "-EXECABORT Transaction discarded because of previous errors.\r\n"

static struct talk talk;

/* There is no node, so an INCR that the router began would have no reply. */
Test(multi, an_error_while_queueing_aborts)
{
    talk_begin(&talk);
    talk_expect(
        &talk, 0, "MULTI\r\nINCR a\r\nGET\r\nEXEC",
        "+OK\r\n+QUEUED\r\n-ERR wrong number of arguments for 'get' command\r\n" EXEC_ABORTS);
    talk_expect(&talk, 0, "MULTI\r\nSWAPDB 0 1\r\nINCR a\r\nEXEC",
                "+OK\r\n-ERR Command not allowed inside a transaction\r\n+QUEUED\r\n" EXEC_ABORTS);
    talk_expect(&talk, 0, "EXEC", "-ERR EXEC without MULTI\r\n");
    talk_expect(&talk, 0, "MULTI\r\nWATCH a\r\nPING\r\nEXEC",
                "+OK\r\n-ERR WATCH inside MULTI is not allowed\r\n+QUEUED\r\n*1\r\n+PONG\r\n");
    talk_end(&talk);
}

/* EXEC, DISCARD and RESET end a transaction. QUIT ends the connection. */
Test(multi, transactions_end_as_in_redis)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "MULTI\r\nMULTI\r\nGET a\r\nDISCARD\r\nPING",
                "+OK\r\n-ERR MULTI calls can not be nested\r\n+QUEUED\r\n+OK\r\n+PONG\r\n");
    talk_expect(&talk, 0, "MULTI\r\nEXEC x\r\nPING",
                "+OK\r\n-EXECABORT Transaction discarded because of: wrong number of "
                "arguments for 'exec' command\r\n+PONG\r\n");
    talk_expect(&talk, 0, "DISCARD", "-ERR DISCARD without MULTI\r\n");
    talk_expect(&talk, 0, "MULTI\r\nRESET\r\nPING", "+OK\r\n+RESET\r\n+PONG\r\n");
    talk_expect(&talk, 0, "MULTI\r\nQUIT", "+OK\r\n+OK\r\n");
    cr_assert_not(talk.clients[0].open);
    talk_end(&talk);
}

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/talk.h"

static struct talk talk;

/* If one setting is wrong, none changes. */
Test(config, set_changes_all_or_nothing)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 2", "+OK\r\n");
    talk_expect(&talk, 0, "PING\r\nPING\r\nPING", "+PONG\r\n+PONG\r\n+PONG\r\n");
    talk_expect(&talk, 0, "SLOWLOG LEN", ":2\r\n");
    talk_expect(&talk, 0, "CONFIG SET slowlog-log-slower-than -1 slowlog-max-len 65537",
                "-ERR CONFIG SET failed (possibly related to argument 'slowlog-max-len') - "
                "argument must be between 0 and 65536 inclusive\r\n");
    talk_expect(&talk, 0, "CONFIG SET slowlog-max-len 9 id x",
                "-ERR CONFIG SET failed (possibly related to argument 'id') - can't set immutable "
                "config\r\n");
    talk_expect(&talk, 0, "CONFIG GET slowlog*",
                "*4\r\n$23\r\nslowlog-log-slower-than\r\n$1\r\n0\r\n$15\r\nslowlog-max-len\r\n"
                "$1\r\n2\r\n");
    talk_expect(&talk, 0, "CONFIG SET slowlog-log-slower-than -1", "+OK\r\n");
    talk_expect(&talk, 0, "SLOWLOG RESET", "+OK\r\n");
    talk_expect(&talk, 0, "SLOWLOG LEN", ":0\r\n");
    talk_end(&talk);
}

/* Some tools set parameters of Redis. That works if the value stays the same. */
Test(config, set_accepts_unchanged_values)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "CONFIG SET save \"\" appendonly YES", "+OK\r\n");
    talk_expect(&talk, 0, "CONFIG SET appendonly no",
                "-ERR CONFIG SET failed (possibly related to argument 'appendonly') - every write "
                "is on disk before its answer\r\n");
    talk_expect(&talk, 0, "CONFIG SET save \"1 1\"",
                "-ERR CONFIG SET failed (possibly related to argument 'save') - every write is on "
                "disk before its answer\r\n");
    talk_end(&talk);
}

/* CONFIG RESETSTAT also resets the histograms of LATENCY. It is itself the first command that is
 * counted again. */
Test(config, resetstat_resets_all_counters)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "FOO x", talk_ask(&talk, 0, "FOO x"));
    talk_expect(&talk, 0, "PING", "+PONG\r\n");
    talk_expect(&talk, 0, "CONFIG RESETSTAT", "+OK\r\n");
    const char *text = talk_ask(&talk, 0, "INFO stats");
    cr_assert_not_null(strstr(text, "total_commands_processed:1\r\n"), "%s", text);
    cr_assert_not_null(strstr(text, "total_error_replies:0\r\n"));
    talk_expect(&talk, 0, "LATENCY HISTOGRAM ping", "*0\r\n");
    talk_end(&talk);
}

/* The tables of connections grow with the limit, and keep their size when it falls. */
Test(config, clients_max_changes_while_clients_are_connected)
{
    struct router_peer peer = {"10.0.0.9:1024", "127.0.0.1:7379"};
    uint32_t connection;
    talk_begin(&talk);
    struct router_config next = *router_config_of(talk.router);
    size_t second = talk_open(&talk);
    next.clients_max = 1;
    router_reconfigure(talk.router, &next);
    cr_assert_eq(router_connection_opened(talk.router, &peer, &connection), TORC_FULL);
    talk_expect(&talk, second, "PING", "+PONG\r\n");
    next.clients_max = 100;
    router_reconfigure(talk.router, &next);
    for (uint32_t i = 2; i < next.clients_max; i++) {
        cr_assert_eq(router_connection_opened(talk.router, &peer, &connection), TORC_OK);
        cr_assert_eq(connection, i);
    }
    cr_assert_eq(router_connection_opened(talk.router, &peer, &connection), TORC_FULL);
    talk_expect(&talk, second, "PING", "+PONG\r\n");
    talk_end(&talk);
}

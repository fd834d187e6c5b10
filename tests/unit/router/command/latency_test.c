#include "router/command/latency.h"

#include <criterion/criterion.h>

#include "tests/unit/router/command/replies.h"
#include "router/dispatch/commands.h"

static struct router_command_state state;

static void took(const char *name, uint64_t took_us)
{
    router_latency_add(&state.latency,
                       router_command_find_full(&router_commands, base_bytes_text(name)), took_us);
}

/* Counts are cumulative. The bounds are those of Redis, and empty buckets are left out. */
Test(latency, histogram_of_one_command)
{
    router_latency_init(&state.latency, base_allocator_system(), &router_commands);
    replies_expect(&state, "LATENCY HISTOGRAM", 2, "*0\r\n");
    took("get", 0);
    took("get", 1);
    took("get", 33);
    took("get", 34);
    took("get", 66);
    replies_expect(&state, "LATENCY HISTOGRAM", 2,
                   "*2\r\n$3\r\nget\r\n*4\r\n$5\r\ncalls\r\n:5\r\n$14\r\nhistogram_usec\r\n"
                   "*6\r\n:1\r\n:2\r\n:33\r\n:3\r\n:66\r\n:5\r\n");
    replies_expect(&state, "LATENCY HISTOGRAM get nosuch set", 3,
                   "%1\r\n$3\r\nget\r\n%2\r\n$5\r\ncalls\r\n:5\r\n$14\r\nhistogram_usec\r\n"
                   "%3\r\n:1\r\n:2\r\n:33\r\n:3\r\n:66\r\n:5\r\n");
    took("set", UINT64_MAX);
    replies_expect(&state, "LATENCY HISTOGRAM SET", 2,
                   "*2\r\n$3\r\nset\r\n*4\r\n$5\r\ncalls\r\n:1\r\n$14\r\nhistogram_usec\r\n"
                   "*2\r\n:8657043\r\n:1\r\n");
    router_latency_clear(&state.latency);
    replies_expect(&state, "LATENCY HISTOGRAM", 2, "*0\r\n");
    router_latency_fini(&state.latency);
}

/* Each subcommand has a histogram. The name of a container stands for all its subcommands. */
Test(latency, histograms_of_subcommands)
{
    static const char id[] = "*2\r\n$9\r\nclient|id\r\n*4\r\n$5\r\ncalls\r\n:1\r\n"
                             "$14\r\nhistogram_usec\r\n*2\r\n:4\r\n:1\r\n";
    router_latency_init(&state.latency, base_allocator_system(), &router_commands);
    took("client|id", 3);
    replies_expect(&state, "LATENCY HISTOGRAM Client", 2, id);
    replies_expect(&state, "LATENCY HISTOGRAM client|id", 2, id);
    replies_expect(&state, "LATENCY HISTOGRAM client|getname", 2, "*0\r\n");
    router_latency_fini(&state.latency);
}

/* The replies are those of Redis without its latency monitor. */
Test(latency, there_are_no_events)
{
    replies_expect(NULL, "LATENCY LATEST", 2, "*0\r\n");
    replies_expect(NULL, "LATENCY HISTORY command", 2, "*0\r\n");
    replies_expect(NULL, "LATENCY RESET", 2, ":0\r\n");
    replies_expect(NULL, "LATENCY RESET a b", 2, ":0\r\n");
    replies_expect(NULL, "LATENCY GRAPH command", 2,
                   "-ERR No samples available for event 'command'\r\n");
}

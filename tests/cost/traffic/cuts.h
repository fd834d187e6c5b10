/*
 * tests/cost/traffic/cuts -- a series of cuts beside clients that write at a fixed rate, in a simulated cluster.
 *
 * It runs the real admin/client/cut/instant and admin/client/cut/budget. Work takes no time there, so it shows what the rounds of
 * the protocol cost, and what a slow node does to the budget.
 */
#ifndef TORC_TESTS_COST_TRAFFIC_CUTS_H
#define TORC_TESTS_COST_TRAFFIC_CUTS_H

#include <stdint.h>

struct traffic_cuts_setup {
    uint32_t node_count, seconds;
    uint32_t interval_ms; /* 0: no cuts. */
    /* The tool gets the answers of one leading node so much later. */
    uint32_t delay_ms;
};

struct traffic_cuts {
    uint64_t tries, taken;
    uint64_t pause_ms_max;    /* Failed tries do not count here. */
    uint64_t messages, bytes; /* Between the tool and the nodes. */
    uint64_t sets;
    uint64_t p50_ms, p99_ms, max_ms; /* Counted from when a SET was due. */
    uint64_t paused_ms;              /* The sum of all pauses, each up to its limit. */
};

struct traffic_cuts traffic_cuts_measure(const struct traffic_cuts_setup *setup);

#endif /* TORC_TESTS_COST_TRAFFIC_CUTS_H */

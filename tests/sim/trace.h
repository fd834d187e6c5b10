/*
 * tests/sim/trace -- the events of a run, for people. With --trace each is printed as it happens.
 * When a run fails, the latest events that concern the failure are printed.
 * docs/change/simulator.md explains the lines.
 *
 * Every traced event also enters the run's hash.
 */
#ifndef TORC_TESTS_SIM_TRACE_H
#define TORC_TESTS_SIM_TRACE_H

#include <stdint.h>
#include <stdio.h>

#include "tests/sim/network.h"

enum {
    SIM_TRACE_MAX = 4096, /* The latest events, which are kept for the report of a failure. */
    /* Places that only appear in traces: SIM_OF_CLIENT plus the index of a client, and all places.
     */
    SIM_OF_CLIENT = SIM_PLACES_MAX,
    SIM_EVERYWHERE = SIM_OF_CLIENT + SIM_CLIENTS_MAX,
};

struct sim_trace {
    uint64_t at_us;
    const char *what; /* A literal; trace.c has a row for each, which says what a, b and c mean. */
    uint32_t place;
    uint64_t a, b, c;
};

void sim_trace(struct sim *sim, const char *what, uint32_t place, uint64_t a, uint64_t b,
               uint64_t c);
/* Returns "n1" for the first node, "r1" for the first router, "c1" for the first client, or "tool".
 */
const char *sim_place_name(uint64_t place, char text[8]);
const char *sim_op_name(uint64_t type);
/* Returns a bit for each link that is cut, as events with a '#' label expect it. */
uint64_t sim_cuts(const struct sim *sim);
/* Prints the latest events about the node, group and key that the text of a failure names, and the
 * latest faults, starts and elections. */
void sim_trace_print(const struct sim *sim, const char *text, FILE *out);

/* trace_message.c: with --trace, prints what a message says. */
void sim_trace_message(struct sim *sim, const struct sim_head *head, struct base_bytes bytes);

#endif /* TORC_TESTS_SIM_TRACE_H */

/*
 * tests/sim/caches -- runs with --caches: clients that use the router's cache, or keep one of their own.
 *
 * Each router gets two *probes*. They are connections without a socket, so the time of a command or a reply is
 * exactly known. All probes increment counters, alone and in transactions. One probe reads with CLIENT READCACHE. The
 * other has CLIENT TRACKING on, and keeps what it reads until it gets an invalidation.
 */
#ifndef TORC_TESTS_SIM_CACHES_H
#define TORC_TESTS_SIM_CACHES_H

#include "router/router.h"

struct sim;
struct sim_router;

enum { SIM_PROBES = 2 }; /* For each router. */

void caches_begin(struct sim *sim);
/* The event SIM_CACHES: checks the probes' own caches, and lets idle probes send. */
void caches_step(struct sim *sim);
/* Carries out an action for a connection that has no stream. Returns true if router_ready is due again. */
bool caches_act(struct sim *sim, struct sim_router *router, const struct router_action *action);
/* After the faults: the probes stop writing, and their caches must then become right. Time passes. */
void caches_end(struct sim *sim);
void caches_free(struct sim *sim);

#endif /* TORC_TESTS_SIM_CACHES_H */

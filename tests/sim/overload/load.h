/*
 * tests/sim/overload/load -- the clients of a run with --overload: bulk writers, and on each router a light reader
 * and a light deleter. They speak RESP, or call libtorc.
 *
 * A writer puts commands into its socket, and blocks while that is full. The router reads the socket unless it has
 * paused the connection. With libtorc, a writer blocks while the handle has its most calls under way.
 */
#ifndef TORC_TESTS_SIM_OVERLOAD_LOAD_H
#define TORC_TESTS_SIM_OVERLOAD_LOAD_H

#include "router/libtorc/call.h"
#include "router/router.h"
#include "tests/sim/overload/plan.h"

struct sim;
struct sim_router;

enum load_role { LOAD_READER, LOAD_DELETER, LOAD_WRITER };
enum { LOAD_STEP_US = 5000, LOAD_CONNECTIONS_MAX = OVERLOAD_WRITERS_MAX + LOAD_WRITER };

struct load_offer {
    uint32_t under_way; /* The writers keep so many writes under way, ... */
    uint64_t rate;      /* ... or send so many per second, without waiting for replies. */
};

struct load_counts {
    uint64_t acknowledged, nothing_done, unknown; /* Writes. */
    uint64_t longest_us[LOAD_WRITER];             /* The longest wait of the light clients. */
};

void load_begin(struct sim *sim);
/* Call it every LOAD_STEP_US. Without any offer, the writers take back what the routers have not read. */
void load_step(struct sim *sim, struct load_offer offer);
/* Returns what has happened since the last call. */
struct load_counts load_take_counts(struct sim *sim);
uint32_t load_writes_under_way(const struct sim *sim);
void load_check(const struct sim *sim); /* At rest. */
void load_free(struct sim *sim);

/* Carries out an action for one of these connections. Returns true if router_ready is due again. */
bool load_act(struct sim *sim, struct sim_router *router, const struct router_action *action);
/* Takes the reply to a call. Returns false if the call is that of another client. */
bool load_hear(struct sim *sim, const struct libtorc_call *call);
/* Takes a call of a program that has died. It ignores the calls of other clients. */
void load_abandon(struct sim *sim, const struct libtorc_call *call);
/* The router ends, and its commands without a reply get this outcome. The clients connect again in a later step. */
void load_close(struct sim *sim, const struct sim_router *router, enum router_outcome_type outcome);

#endif /* TORC_TESTS_SIM_OVERLOAD_LOAD_H */

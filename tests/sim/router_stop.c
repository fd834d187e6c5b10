/*
 * The planned stop of a router, as in router/driver/host.c, and the close of a client of the C library.
 *
 * A router that has drained has answered every command that it began. So its clients take each command without a reply
 * as not done, and the checkers `counters`, `words` and `linearizability` fail if such a command has had an effect.
 * The same holds for the calls that a closed library ends with TORC_DID_NOT_HAPPEN.
 */
#include "router/libtorc/client.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

enum { STOP_LEAVE_US = 500000 };

static void start_timer(struct sim *sim, const struct sim_router *router, uint64_t us)
{
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + us,
                                     .type = SIM_ROUTER_STOPS,
                                     .place = router->index,
                                     .life = router->life});
}

static void drain(struct sim *sim, struct sim_router *router)
{
    uint64_t timeout_ms = 2 * (uint64_t)sim->options.request_timeout_ms;
    router->stop = SIM_ROUTER_DRAINS;
    sim_router_on_event(sim, router);
    router_drain(router->whole, timeout_ms / 5);
    start_timer(sim, router, 1000 * timeout_ms);
}

void router_stop_begin(struct sim *sim, struct sim_router *router)
{
    sim_trace(sim, "gets SIGTERM", SIM_NODES_MAX + router->index, router->life, 0, 0);
    if (router->library != NULL && libtorc_client_drain(router->library))
        library_close(sim, router->library);
    /* A second signal ends a router at once. A busy loop would get the signal later; it is killed instead. */
    if (!router->is_whole || router->stop != SIM_ROUTER_SERVES ||
        sim->now_us < router->busy_until_us) {
        sim_router_kill(sim, router);
        return;
    }
    router->report_at_us = 0; /* The next report says that the router stops. */
    if (sim_driver_chance(sim, 500)) {
        drain(sim, router);
        return;
    }
    /* The driver takes this step if the router has a cluster port or receipts. */
    router->stop = SIM_ROUTER_LEAVES;
    sim_router_on_event(sim, router);
    router_leave(router->whole);
    start_timer(sim, router, STOP_LEAVE_US);
}

void router_stop_continue(struct sim *sim, struct sim_router *router)
{
    if (router->stop == SIM_ROUTER_LEAVES) {
        drain(sim, router);
        return;
    }
    sim->coverage->router_stops_timed_out++;
    sim_router_kill(sim, router);
}

void router_stop_exit_when_drained(struct sim *sim, struct sim_router *router)
{
    if (router->stop != SIM_ROUTER_DRAINS || !router_drained(router->whole))
        return;
    sim->coverage->router_stops++;
    connections_router_drained(sim, router);
    load_close(sim, router, ROUTER_NOTHING_DONE);
    sim_router_kill(sim, router);
}

#include "tests/sim/bandwidth.h"

#include <stdio.h>
#include <string.h>

#include "tests/sim/faults.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/sim.h"

enum {
    BANDWIDTH_STEP_US = 20000,
    BANDWIDTH_KEYS = 4, /* For each call. Calls share no key, so no transaction has to try again. */
    BANDWIDTH_OPS_MAX = 2,
    BANDWIDTH_STALENESS_MS = 10000,
    BANDWIDTH_PAUSE_US_MAX = 500000,
    /* A node that dies may lead, and its successor may need a large entry of the third node. */
    BANDWIDTH_ELECTION_US = 4000000,
};

bool bandwidth_is_calm(const struct sim_options *options)
{
    return options->narrowing.bandwidth && !options->narrowing.faults_given &&
           options->seed % 2 == 0;
}

/* Sends a GET, a SET, or a SET of two keys, which are often in two groups. */
static void ask(struct sim *sim, uint32_t index)
{
    static uint8_t value[SIM_BANDWIDTH_VALUE_SIZE_MAX], ops[SIM_BANDWIDTH_VALUE_SIZE_MAX + 1024];
    struct sim_router *router = &sim->routers[SIM_BANDWIDTH_ROUTER];
    bool reads = sim_chance(sim, 200);
    bool is_stale = reads && sim_chance(sim, 500);
    uint16_t count = (uint16_t)(reads ? 1 : sim_draw(sim, 1, BANDWIDTH_OPS_MAX));
    uint64_t first = sim_draw(sim, 0, BANDWIDTH_KEYS - 1);
    size_t size = 0, left = sim_draw(sim, sizeof(value) / 3, sizeof(value));
    for (uint32_t i = 0; i < count; i++) {
        char key[32];
        snprintf(key, sizeof(key), JOBS_KEY_PREFIX "large%u-%u", index,
                 (unsigned)((first + i) % BANDWIDTH_KEYS));
        /* In a transaction one part is often small, and its group votes long before the other. */
        size_t value_size = i + 1 == count ? left : sim_chance(sim, 500) ? 8 : left / 2;
        left -= value_size;
        base_put_le64(value, ++sim->bandwidth.value_number);
        const struct wire_op op = {.type = reads ? WIRE_OP_GET : WIRE_OP_PUT,
                                   .key = base_bytes_text(key),
                                   .value = base_bytes_of(value, reads ? 0 : value_size)};
        size += wire_op_write(ops + size, sizeof(ops) - size, &op);
    }
    sim->bandwidth.calls[index].life = router->life;
    sim_router_add_whole(
        sim, router,
        &(struct router_courier_request){
            .ops = base_bytes_of(ops, size),
            .op_count = count,
            .flags = is_stale ? WIRE_REQUEST_STALE : 0,
            .staleness_ms = is_stale ? BANDWIDTH_STALENESS_MS : 0,
            .deadline_us = sim->now_us + sim->options.request_timeout_ms * UINT64_C(1000),
            .call = &sim->bandwidth.calls[index]});
}

void bandwidth_done(void *context, void *call, uint32_t part, const struct router_outcome *outcome)
{
    struct sim *sim = context;
    struct sim_bandwidth_call *own = NULL;
    for (uint32_t i = 0; i < SIM_BANDWIDTH_CALLS; i++)
        own = call == &sim->bandwidth.calls[i] ? call : own;
    if (own == NULL) {
        client_done(context, call, part, outcome);
        return;
    }
    if (outcome->type != ROUTER_ANSWERED && bandwidth_is_calm(&sim->options))
        sim_miss(sim, "bandwidth", "a large request fails: %s",
                 outcome->reason != NULL ? outcome->reason : torc_status_text(outcome->status));
    sim->bandwidth.answered += outcome->type == ROUTER_ANSWERED;
    *own = (struct sim_bandwidth_call){.at_us =
                                           sim->now_us + sim_draw(sim, 0, BANDWIDTH_PAUSE_US_MAX)};
}

/* Each step of an election passes the switch's queue. */
static void allow_elections(struct sim *sim)
{
    enum { STEPS = 8 };
    sim->bandwidth.elections_until_us =
        sim->now_us + BANDWIDTH_ELECTION_US + STEPS * sim->options.switch_us;
}

/* In the second quarter of the run one node is down. */
static void absence_step(struct sim *sim)
{
    struct sim_bandwidth *bandwidth = &sim->bandwidth;
    if (bandwidth->leaves_us == 0) {
        bandwidth->leaves_us = sim->now_us + sim->options.chaos_us / 4;
        bandwidth->returns_us = sim->now_us + sim->options.chaos_us / 2;
    } else if (sim->now_us >= bandwidth->leaves_us) {
        bandwidth->leaves_us = BASE_NEVER;
        allow_elections(sim);
        bandwidth->absent = fault_any_host(sim);
        host_crash(sim, bandwidth->absent, false /* power */);
    } else if (bandwidth->absent != NULL && sim->now_us >= bandwidth->returns_us) {
        /* A replica that starts behind a queue has not heard of its leader. The others refuse it. */
        allow_elections(sim);
        host_start(sim, bandwidth->absent);
        bandwidth->absent = NULL;
    }
}

void bandwidth_step(struct sim *sim)
{
    const struct sim_router *router = &sim->routers[SIM_BANDWIDTH_ROUTER];
    if (sim->healed)
        return;
    if (bandwidth_is_calm(&sim->options)) {
        if (!sim_has(sim, SIM_FAULT_moves))
            absence_step(sim);
        check_bandwidth_elections(sim);
    }
    for (uint32_t i = 0; i < SIM_BANDWIDTH_CALLS; i++) {
        const struct sim_bandwidth_call *call = &sim->bandwidth.calls[i];
        if (call->life != router->life && sim->now_us >= call->at_us &&
            router_courier_map(router->courier) != NULL)
            ask(sim, i);
    }
    sim_push(sim,
             (struct sim_event){.at_us = sim->now_us + BANDWIDTH_STEP_US, .type = SIM_BANDWIDTH});
}

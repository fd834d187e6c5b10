/*
 * Aims at the steps of rounds. A round lasts for milliseconds, so faults at random times would rarely meet one of its
 * three steps. Apart from short lags, each of these faults happens only in runs that have the kind of fault to which it belongs.
 */
#include "tests/sim/rounds/rounds.h"

#include "tests/sim/faults.h"
#include "tests/sim/sim.h"

enum {
    /* Leaders ask about a part after 0.5 s or more. So a pause or a delay is often longer, and sometimes too short. */
    LATE_US_MIN = 200000,
    LATE_US_MAX = 1500000,
    LAGS_PER_MILLE = 200,
};

static uint64_t soon_us(struct sim *sim)
{
    const struct sim_options *options = &sim->options;
    return sim->now_us + sim_draw(sim, 1, 3 * options->delay_us_max + options->sync_us_max);
}

/* The router then takes another group for the ordering one, while the other router keeps the first. */
static void cut_off_group(struct sim *sim, uint32_t place, uint32_t group)
{
    const struct sim_host *leader = host_leader(sim, group);
    if (leader == NULL || fault_is_guarded(sim, leader))
        return;
    sim->cut[leader->index][place] = true;
    sim->cut[place][leader->index] = sim_chance(sim, 500);
    sim_trace(sim, "partition", place, 0, 0, sim_cuts(sim));
}

void rounds_kill_leader(struct sim *sim, uint32_t group)
{
    struct sim_host *leader = host_leader(sim, group);
    if (leader != NULL && !sim->healed && sim->now_us >= sim->quiet_until_us)
        sim->coverage->leaders_died_in_rounds += fault_crash(sim, leader, false /* power */);
}

void rounds_meet_request(struct sim *sim, struct sim_router *router,
                         const struct wire_request *request)
{
    uint32_t place = SIM_NODES_MAX + router->index;
    struct wire_op step;
    if (!wire_request_is_of_round(request) || sim->options.round_faults == 0 || sim->healed ||
        sim->now_us < sim->quiet_until_us)
        return;
    /* While one group lags behind the others, clients can see the round in those. */
    if (request->ops.data[0] == WIRE_OP_ROUND_COMMIT && sim_chance(sim, LAGS_PER_MILLE))
        sim->next_delay_us = 5 * (soon_us(sim) - sim->now_us);
    if (!sim_chance(sim, sim->options.round_faults))
        return;
    (void)wire_op_next(request, &(size_t){0}, &step);
    uint64_t kind =
        sim_draw(sim, 0, recover_is_ahead(sim) ? 2 : 4); /* A recovery plans its own losses. */
    if (kind == 0 && sim_has(sim, SIM_FAULT_routers)) {
        sim_push(sim, (struct sim_event){
                          .at_us = soon_us(sim), .type = SIM_ROUTER_DIES, .place = router->index});
        sim->coverage->routers_died_in_rounds++;
    } else if (kind == 1 && sim_has(sim, SIM_FAULT_pauses)) {
        router->pause_us = sim_draw(sim, LATE_US_MIN, LATE_US_MAX);
        sim_trace(sim, "pause", place, router->life, router->pause_us, 0);
        sim->coverage->routers_paused_in_rounds++;
    } else if (kind == 2 && sim_has(sim, SIM_FAULT_stragglers)) {
        sim->next_delay_us = sim_draw(sim, LATE_US_MIN, LATE_US_MAX);
    } else if (kind == 3 && sim_has(sim, SIM_FAULT_partitions)) {
        cut_off_group(sim, place, (uint32_t)step.a);
    } else if (kind == 4 && sim_has(sim, SIM_FAULT_crashes)) {
        sim_push(sim, (struct sim_event){.at_us = soon_us(sim),
                                         .type = SIM_ROUND_LEADER_DIES,
                                         .place = (uint32_t)step.a});
    }
}

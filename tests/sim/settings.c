#include "tests/sim/settings.h"

#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { SETTINGS_RUNS_PER_MILLE = 400, SETTINGS_PAUSE_US_MAX = 3000000 };

static void plan_next(struct sim *sim)
{
    uint64_t at_us = sim->now_us + sim_driver_draw(sim, 1, SETTINGS_PAUSE_US_MAX);
    sim_push(sim, (struct sim_event){.at_us = at_us, .type = SIM_SETTINGS});
}

/* Runs without random faults have bounds that count on their settings, and on leaders that stay. */
void settings_begin(struct sim *sim)
{
    uint64_t random_faults = sim->options.faults & ((UINT64_C(1) << SIM_FAULT_DRAWN) - 1);
    if (random_faults != 0 && sim_driver_chance(sim, SETTINGS_RUNS_PER_MILLE))
        plan_next(sim);
}

/* The ranges are those of sim_options_draw_repairs. 0 switches replacements off, and lifts the limit of the rate. */
static void change_settings(struct sim *sim)
{
    struct sim_settings *settings = &sim->settings;
    settings->version++;
    settings->replace_after_ms =
        sim_driver_chance(sim, 300) ? 0 : sim_driver_draw(sim, 1000, 15000);
    settings->rebuild_rate_max =
        sim_driver_chance(sim, 500) ? 0 : sim_driver_draw(sim, 200000, 2000000);
    settings->leader_balance = sim_driver_chance(sim, 700);
    settings->slow_handover = sim_driver_chance(sim, 700);
    sim_trace(sim, "settings", SIM_TOOL, settings->replace_after_ms, settings->rebuild_rate_max,
              settings->leader_balance);
}

void settings_continue(struct sim *sim)
{
    if (sim->healed) {
        sim->settings.version = 0;
        return;
    }
    if (sim_driver_chance(sim, 300))
        change_settings(sim);
    else
        access_change(sim);
    plan_next(sim);
}

void settings_give(const struct sim *sim, struct shard_node_config *config)
{
    const struct sim_settings *settings = &sim->settings;
    if (settings->version == 0)
        return;
    if (repairs_are_wanted(sim)) /* The checkers of other runs expect the first members. */
        config->replace_after_ms = settings->replace_after_ms;
    config->rebuild_rate_max = settings->rebuild_rate_max;
    config->leader_balance = settings->leader_balance;
    config->slow_handover = settings->slow_handover;
}

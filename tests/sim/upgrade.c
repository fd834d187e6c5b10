/* The operator runs `torc-admin upgrade` while nodes crash and messages are lost: first all nodes
 * mark their data with the new feature level, then the map gets it. check_map.c makes sure that no
 * node takes a map of a higher level than its data is marked with. */
#include "lib/base/version.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    UPGRADE_SEEDS = 16, /* One run in so many. */
    UPGRADE_SEED = 3,
    UPGRADE_RETRY_US = 300000,
};

static bool may_begin_older(const struct sim *sim)
{
    return sim->options.narrowing.consensus != SIM_RAFT && !sim->options.narrowing.three_phase &&
           !sim->options.narrowing.recover && !sim->options.narrowing.bandwidth &&
           !sim->options.narrowing.overload && !sim->options.narrowing.partial &&
           !sim->options.narrowing.orders;
}

static bool upgrade_is_wanted(const struct sim *sim)
{
    return !sim->options.narrowing.bitmaps && may_begin_older(sim) &&
           sim->options.seed % UPGRADE_SEEDS == UPGRADE_SEED;
}

/* Most clusters begin at the newest level. The others begin at that of the previous release, and some stay there. */
uint32_t upgrade_first_level(const struct sim *sim)
{
    bool stays_older = sim->options.narrowing.consensus == SIM_PAXOS && may_begin_older(sim) &&
                       !sim->options.narrowing.collections && !sim->options.narrowing.caches &&
                       !sim->options.narrowing.long_transactions &&
                       !sim->options.narrowing.history && sim->options.seed % UPGRADE_SEEDS == 0;
    return upgrade_is_wanted(sim) || stays_older ? TORC_LEVEL_SERVED : TORC_LEVEL_MAX;
}

void upgrade_begin(struct sim *sim)
{
    if (upgrade_is_wanted(sim))
        sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim->options.chaos_us / 2,
                                         .type = SIM_UPGRADE});
}

/* Returns true if the node's data is marked with the new level. */
static bool is_marked(const struct sim_host *host)
{
    return host->node != NULL && host->superblock.feature_level >= TORC_LEVEL_MAX;
}

static bool all_marked(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (!sim->hosts[i].lost && sim->hosts[i].fatal == NULL && !is_marked(&sim->hosts[i]))
            return false;
    }
    return true;
}

static bool is_raised(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i];
        if (host->node != NULL && shard_node_map(host->node)->feature_level >= TORC_LEVEL_MAX)
            return true;
    }
    return false;
}

void upgrade_continue(struct sim *sim)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    Torc__Wire__RaiseLevel change = TORC__WIRE__RAISE_LEVEL__INIT;
    if (is_raised(sim)) {
        sim->coverage->levels_raised++;
        return;
    }
    change.level = TORC_LEVEL_MAX;
    change.stored_data = !all_marked(sim);
    place.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL;
    place.raise_level = &change;
    map_change(sim, &place);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + UPGRADE_RETRY_US, .type = SIM_UPGRADE});
}

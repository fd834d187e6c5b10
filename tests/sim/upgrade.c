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
    const struct sim_narrowing *n = &sim->options.narrowing;
    return n->consensus != SIM_RAFT && !n->three_phase && !n->recover && !n->bandwidth &&
           !n->overload && !n->partial && !n->orders && !n->old_logs && !n->messages;
}

static bool upgrade_is_wanted(const struct sim *sim)
{
    return !sim->options.narrowing.bitmaps && may_begin_older(sim) &&
           sim->options.seed % UPGRADE_SEEDS == UPGRADE_SEED;
}

/* Most clusters begin at the newest level. The others begin at that of the previous release, and some stay there. */
uint32_t upgrade_first_level(const struct sim *sim)
{
    const struct sim_narrowing *n = &sim->options.narrowing;
    if (n->old_logs)
        return sim->old_logs.first_level;
    bool stays_older = n->consensus == SIM_PAXOS && may_begin_older(sim) && !n->collections &&
                       !n->caches && !n->long_transactions && !n->rounds && !n->history &&
                       sim->options.seed % UPGRADE_SEEDS == 0;
    return upgrade_is_wanted(sim) || stays_older ? TORC_LEVEL_SERVED : TORC_LEVEL_MAX;
}

void upgrade_begin_in(struct sim *sim, uint64_t us, uint32_t level)
{
    sim->upgrade.level = level;
    sim->upgrade.at_us = sim->now_us + us;
    sim_push(sim, (struct sim_event){.at_us = sim->upgrade.at_us, .type = SIM_UPGRADE});
}

void upgrade_begin(struct sim *sim)
{
    if (upgrade_is_wanted(sim))
        upgrade_begin_in(sim, sim->options.chaos_us / 2, TORC_LEVEL_MAX);
}

void upgrade_give_up(struct sim *sim)
{
    sim->upgrade.at_us = BASE_NEVER;
}

/* Returns true if the node still has to mark its data. The operator gives --without for a node that stays away. */
static bool lacks_mark(const struct sim *sim, const struct sim_host *host)
{
    if (host->lost || host->fatal != NULL ||
        (host->node == NULL && host->id == sim->old_logs.left_out))
        return false;
    return host->superblock.feature_level < sim->upgrade.level;
}

static bool all_marked(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (lacks_mark(sim, &sim->hosts[i]))
            return false;
    }
    return true;
}

static bool is_raised(const struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    return map != NULL && map->feature_level >= sim->upgrade.level;
}

void upgrade_continue(struct sim *sim)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    Torc__Wire__RaiseLevel change = TORC__WIRE__RAISE_LEVEL__INIT;
    if (sim->now_us != sim->upgrade.at_us)
        return; /* The event of an upgrade that was given up. */
    if (is_raised(sim)) {
        sim->old_logs.level = sim->upgrade.level;
        sim->coverage->levels_raised += sim->upgrade.level == TORC_LEVEL_MAX;
        sim->coverage->old_levels_raised += sim->upgrade.level < TORC_LEVEL_MAX;
        return;
    }
    change.level = sim->upgrade.level;
    change.stored_data = !all_marked(sim);
    place.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL;
    place.raise_level = &change;
    sim_trace(sim, "upgrade", SIM_TOOL, change.level, change.stored_data != 0, 0);
    map_change(sim, &place);
    upgrade_begin_in(sim, UPGRADE_RETRY_US, change.level);
}

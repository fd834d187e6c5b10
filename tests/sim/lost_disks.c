#include "tests/sim/lost_disks.h"

#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    STEP_US = 1000,
    PAUSE_US_MAX = 2000000,
    /* Frequent faults can keep a rebuild from ending. So they pause if it takes this long. */
    PATIENCE_US = 8000000,
    RUN_US_MAX = 60000000,
};

struct run {
    struct sim *sim;
    uint64_t act_us;       /* When the next fault or order is due. */
    uint64_t rebuilt_us;   /* When the last rebuild ended, or the run began. */
    uint32_t losers;       /* Bits of nodes that have lost a voter that is not rebuilt yet. */
    uint32_t rebuilt;      /* Bits of nodes whose lost voters are rebuilt. */
    uint64_t pause_end_us; /* The end of the last pause that this file has asked for. */
    bool has_second_loss;
};

bool lost_disks_can_spare(const struct sim *sim, const struct sim_host *host)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        left += !sim->hosts[i].lost && i != host->index;
    return !host->lost && left >= sim->options.replicas;
}

static uint32_t voting_groups(const struct cluster_map *map, const struct sim_host *host)
{
    uint32_t groups = 0;
    for (uint32_t i = 0; i < map->group_count; i++) {
        const struct cluster_map_replica *replica =
            cluster_map_replica_on(&map->groups[i], host->id);
        groups |= (uint32_t)(replica != NULL && replica->voter) << map->groups[i].id;
    }
    return groups;
}

/* ---- The end of a rebuild ---- */

/* Unreadable rows, ignored syncs and a corrupt block in a spare segment can end the node at any later time. */
static bool may_end_any_time(const struct sim *sim, const struct sim_host *host)
{
    return host->corrupt_groups != 0 || host->ignored_syncs ||
           sim->lost_disks.may_have_bad_spare[host->index];
}

/* A start finds all other damage. */
static bool may_hide_damage(const struct sim *sim, const struct sim_host *host)
{
    bool is_log_in_doubt = host->log_harmed || host->disk_fault != SIM_FAULT_COUNT;
    return may_end_any_time(sim, host) ||
           (is_log_in_doubt && host->life == sim->lost_disks.harmed_life[host->index]);
}

static bool is_sound(struct sim *sim, const struct sim_host *host, uint32_t group,
                     const struct cluster_map_replica *replica)
{
    if (host->lost) /* Even a learner may have been amid a swap. */
        return !replica->used && !replica->voter;
    const struct ledger_replica *stored = ledger_replica(sim->ledger, group, host->index);
    return replica->id != sim->lost_disks.rebuilt[host->index][group] &&
           (!replica->voter || (stored != NULL && stored->id == replica->id && stored->has_begun));
}

/* The map decides, because it is all that an operator sees. */
static bool is_rebuilt(struct sim *sim, const struct cluster_map *map, const struct sim_host *host)
{
    if (!host->lost && (host->node == NULL || host->identity != SIM_GENUINE ||
                        host->damaged_groups != 0 || may_hide_damage(sim, host)))
        return false;
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        uint32_t voters = 0;
        for (const struct cluster_map_replica *replica = group->replicas;
             replica < group->replicas + group->replica_count; replica++) {
            if (replica->fate == CLUSTER_REBUILDS ||
                (replica->node == host->id && !is_sound(sim, host, group->id, replica)))
                return false;
            voters += replica->voter;
        }
        if (voters < sim->options.replicas)
            return false;
    }
    return true;
}

static bool has_lost_voter(const struct cluster_map *map, const struct sim_host *host)
{
    uint32_t lost = host->lost ? UINT32_MAX : host->damaged_groups;
    for (uint32_t i = 0; i < map->group_count; i++) {
        const struct cluster_map_replica *replica =
            cluster_map_replica_on(&map->groups[i], host->id);
        lost |= (uint32_t)(replica != NULL && replica->fate == CLUSTER_REBUILDS)
                << map->groups[i].id;
    }
    return (lost & voting_groups(map, host)) != 0;
}

static void note_loss(struct run *run, const struct sim_host *host)
{
    uint32_t bit = 1u << host->index;
    if ((run->losers & bit) != 0)
        return;
    run->losers |= bit;
    if ((run->rebuilt & ~bit) == 0)
        return;
    run->has_second_loss = true;
    run->sim->coverage->second_losses++;
    run->sim->coverage->second_nodes_lost += host->lost;
    sim_trace(run->sim, "second loss", host->index, host->life, 0, 0);
}

static void note_rebuilt(struct run *run, struct sim_host *host)
{
    struct sim *sim = run->sim;
    host->may_forget = false;
    if (run->losers == 0)
        return; /* The fault has hit nothing that a voter needed. */
    run->rebuilt |= run->losers;
    run->losers = 0;
    run->rebuilt_us = sim->now_us;
    if (sim->quiet_until_us == run->pause_end_us) /* Checkers rely on the other pauses. */
        sim->quiet_until_us = sim->now_us;
    /* In this moment, the other replicas may not know yet that the new voters count. */
    if (sim_chance(sim, 600))
        run->act_us = sim->now_us;
    sim_trace(sim, "is rebuilt", host->index, host->life, 0, 0);
}

/* ---- Losses ---- */

static void rebuild_in_place(struct sim *sim, const struct cluster_map *map,
                             const struct sim_host *host, bool only_repeats)
{
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        const struct cluster_map_replica *replica = cluster_map_replica_on(group, host->id);
        uint64_t *ordered = &sim->lost_disks.rebuilt[host->index][group->id];
        if (replica == NULL || replica->fate != CLUSTER_STAYS ||
            (only_repeats && replica->id != *ordered))
            continue;
        *ordered = replica->id;
        repairs_replace(sim, group->id, replica->id, host->id);
    }
}

static void lose_for_good(struct sim *sim, struct sim_host *host)
{
    host_crash(sim, host, false /* power */);
    host->lost = true;
    sim_trace(sim, "is lost", host->index, host->life, 0, 0);
}

static void harm(struct run *run, const struct cluster_map *map)
{
    struct sim *sim = run->sim;
    struct sim_host *host = fault_some_host(sim);
    if (run->rebuilt == 1u << host->index || voting_groups(map, host) == 0 ||
        !fault_is_crashable(sim, host) || !faults_may_forget(sim, host)) {
        run->act_us = sim->now_us; /* The next step draws another node. */
        return;
    }
    uint64_t kind = sim_draw(sim, 0, 3);
    if (kind == 0)
        rebuild_in_place(sim, map, host, false /* only_repeats */);
    else if (kind == 1)
        fault_rot_entry(sim, host);
    else
        lose_for_good(sim, host);
}

/* Makes hidden damage show, and repeats the orders that may have been lost. */
static void help_rebuild(struct sim *sim, const struct cluster_map *map, struct sim_host *host)
{
    rebuild_in_place(sim, map, host, true /* only_repeats */);
    if (!may_hide_damage(sim, host) || !fault_is_crashable(sim, host))
        return;
    if (may_end_any_time(sim, host))
        lose_for_good(sim, host);
    else
        (void)fault_crash(sim, host, false /* power */);
}

static void add_spare_nodes(struct sim *sim, const struct cluster_map *map)
{
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->node != NULL && host->identity == SIM_GENUINE &&
            !cluster_map_had_node(map, host->id))
            repairs_add_node(sim, host, 0 /* replaces */);
    }
}

static void step(struct run *run, const struct cluster_map *map)
{
    struct sim *sim = run->sim;
    struct sim_host *victim = NULL;
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->may_forget && has_lost_voter(map, host))
            note_loss(run, host);
        if (host->may_forget && is_rebuilt(sim, map, host))
            note_rebuilt(run, host);
        victim = host->may_forget ? host : victim;
    }
    if (sim->now_us < run->act_us || sim->now_us < sim->quiet_until_us)
        return;
    run->act_us = sim->now_us + sim_draw(sim, 1, PAUSE_US_MAX);
    if (victim == NULL) {
        harm(run, map);
        return;
    }
    add_spare_nodes(sim, map);
    help_rebuild(sim, map, victim);
    if (sim->now_us > run->rebuilt_us + PATIENCE_US && sim->now_us >= sim->quiet_until_us) {
        run->pause_end_us = sim->now_us + PAUSE_US_MAX;
        fault_quiet(sim, run->pause_end_us);
    }
}

void lost_disks_run(struct sim *sim)
{
    struct run run = {.sim = sim,
                      .act_us = sim->now_us + sim_draw(sim, 1, PAUSE_US_MAX),
                      .rebuilt_us = sim->now_us};
    sim->coverage->lost_disk_runs++;
    for (uint64_t end_us = sim->now_us + RUN_US_MAX; sim->now_us < end_us;) {
        const struct cluster_map *map = moves_map(sim);
        /* The nodes with the newest map may be down. */
        if (map != NULL && map->version >= sim->groups_version)
            step(&run, map);
        if (run.has_second_loss)
            end_us = base_earlier(end_us, sim->now_us + sim->options.chaos_us);
        sim_run_until(sim, sim->now_us + STEP_US);
    }
}

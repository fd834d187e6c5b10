/*
 * Aims at leaders that have a stage: a backup asks for a hold, or the leader *stalls*. Then it hears no router
 * or no coordinator for so long that it takes the stage for abandoned. Partitions seldom do that, since they
 * also depose the leader.
 */
#include "shard/machine/locks/stages.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"

enum { HOLD_PER_MILLE = 2, STALL_PER_MILLE = 500, STALL_US = 6500000 };

static void backup_begin(struct sim *sim, const struct sim_host *host)
{
    Torc__Wire__Backup hold = TORC__WIRE__BACKUP__INIT;
    hold.id = hold.cut = ++sim->tool_number;
    hold.step = TORC__WIRE__BACKUP__STEP__HOLD;
    map_tool_send(sim, host->index, WIRE_TYPE_BACKUP, &hold.base);
}

void faults_end_backup(struct sim *sim, const struct sim_host *host, uint64_t cut)
{
    Torc__Wire__Backup end = TORC__WIRE__BACKUP__INIT;
    end.cut = cut;
    end.step = TORC__WIRE__BACKUP__STEP__END;
    map_tool_send(sim, host->index, WIRE_TYPE_BACKUP, &end.base);
}

static bool may_disturb(const struct sim *sim)
{
    return sim->options.narrowing.long_transactions && !sim->healed &&
           sim->now_us >= sim->quiet_until_us && !recover_is_ahead(sim);
}

/* A run has one stall at most. */
static void stall_sometimes(struct sim *sim, uint32_t host, enum wire_type type)
{
    if (sim->stages.stall.until_us != 0 || !sim_has(sim, SIM_FAULT_lossy_links) ||
        !sim_chance(sim, STALL_PER_MILLE))
        return;
    sim->stages.stall.host = host;
    sim->stages.stall.type = type;
    sim->stages.stall.until_us = sim->now_us + STALL_US;
    sim->coverage->leaders_stalled++;
    sim_trace(sim, "stalls", host, sim->hosts[host].life, type == WIRE_TYPE_TRANSACTION, 0);
    fault_quiet(sim, sim->stages.stall.until_us);
}

bool faults_stall(const struct sim *sim, const struct sim_host *host, enum wire_type type)
{
    return sim->now_us < sim->stages.stall.until_us && host->index == sim->stages.stall.host &&
           (wire_type_has_requests(type) ? WIRE_TYPE_REQUEST : type) == sim->stages.stall.type;
}

void faults_meet_commit(struct sim *sim, struct base_bytes stage_key)
{
    if (sim->options.stall != SIM_STALL_OPEN || !may_disturb(sim))
        return;
    const struct sim_host *leader = host_leader(sim, check_moves_owner(sim, stage_key));
    if (leader != NULL)
        stall_sometimes(sim, leader->index, WIRE_TYPE_REQUEST);
}

/* Returns true if the shard has voted for the commit of a stage, and another node decides. */
static bool awaits_decision(const struct sim *sim, const struct sim_host *host,
                            const struct shard_machine *machine)
{
    const struct txn_prepared *first =
        txn_participant_prepared(shard_machine_participant(machine), 0);
    const struct txn_lock *cursor = NULL;
    struct txn_lock_want lock;
    return first != NULL && sim->leaders[first->attempt.group] != host->id &&
           txn_hold_next(&first->hold, &cursor, &lock) &&
           base_key_read(lock.key).kind == BASE_KEY_STAGE;
}

void faults_meet_stages(struct sim *sim, const struct sim_host *host)
{
    for (uint32_t g = 1; g <= sim->group_last && may_disturb(sim); g++) {
        const struct shard_machine *machine =
            sim->leaders[g] == host->id ? shard_node_machine(host->node, g) : NULL;
        if (machine == NULL || shard_stages_first(machine) == NULL)
            continue;
        /* A backup makes new long transactions wait, which `progress` would take for a circle. */
        if (sim_chance(sim, HOLD_PER_MILLE) && !stages_are_undisturbed(&sim->options))
            backup_begin(sim, host);
        if (sim->options.stall == SIM_STALL_VOTED && awaits_decision(sim, host, machine))
            stall_sometimes(sim, host->index, WIRE_TYPE_TRANSACTION);
    }
}

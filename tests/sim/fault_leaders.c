/* Faults of leaders and candidates: a leader does not learn that it was deposed, and a candidate
 * dies before it is elected. */
#include "paxos/shared/messages.h"
#include "tests/sim/faults.h"
#include "tests/sim/protocol.h"

enum {
    LEADERS_DIE_PER_MILLE = 30,  /* Per mille of requests for votes: the sender dies. */
    LEADERS_SUCCESSIONS_MAX = 2, /* In a run, since no other faults happen meanwhile. */
    LEADERS_SUCCESSION_TIMEOUTS = 20,
};

static uint64_t timeout_us(const struct sim *sim)
{
    return 1000ull * sim->options.node.timing.election_timeout_ms;
}

/* ---- deposed: a leader hands over, and is cut off before it learns that it was deposed ---- */

void fault_deposed(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    if (host->node == NULL || host->paused)
        return;
    host->cut_off_at_transfer = true;
    fault_drain(sim, host);
}

static void cut_off_deposed(struct sim *sim, struct sim_host *host, uint32_t group)
{
    host->cut_off_at_transfer = false;
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++)
        sim->cut[i][host->index] = i != host->index;
    fault_slow_leader(sim, host);
    sim_happened(sim, SIM_FAULT_deposed);
    sim_trace(sim, "deposed", host->index, group, 0, sim_cuts(sim));
}

/* ---- late_transfers: the message that hands over arrives when its sender leads on ---- */

void fault_late_transfers(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    if (host->node == NULL || host->paused)
        return;
    host->late_transfers_until_us = sim->now_us + timeout_us(sim);
    fault_drain(sim, host);
}

static void delay_transfer(struct sim *sim, struct sim_host *host)
{
    sim->next_delay_us = sim_draw(sim, timeout_us(sim), 3 * timeout_us(sim));
    sim_happened(sim, SIM_FAULT_late_transfers);
    sim_trace(sim, "late transfer", host->index, sim->next_delay_us, 0, 0);
}

/* ---- candidates: a candidate dies, and the others must elect a leader ---- */

static bool can_elect(const struct sim_host *host, uint32_t group)
{
    struct consensus_info info;
    return host->node != NULL && host->identity == SIM_GENUINE && !host->paused && !host->lost &&
           (host->damaged_groups >> group & 1) == 0 &&
           shard_node_replica_info(host->node, group, &info) && !info.installing;
}

/* Returns a number that stands for the present lives of the nodes that must elect a leader. 0: they
 * are no majority. */
static uint64_t lives_that_elect(const struct sim *sim, uint32_t group,
                                 const struct sim_host *candidate)
{
    const struct cluster_map_group *members = &sim->groups[group];
    uint64_t lives = 0;
    uint32_t count = 0;
    if (members->order > 0)
        return 0; /* The map does not tell who votes while members change. */
    for (uint32_t i = 0; i < members->replica_count; i++) {
        const struct sim_host *host = &sim->hosts[members->replicas[i].node - 1];
        if (host == candidate || !can_elect(host, group))
            continue;
        lives = lives * 1000003 + host->life * SIM_NODES_MAX + host->index;
        count++;
    }
    return count > members->replica_count / 2 ? lives : 0;
}

static void plan_candidate_death(struct sim *sim, struct sim_host *host, uint32_t group)
{
    uint64_t lives = lives_that_elect(sim, group, host);
    if (lives == 0 || sim->succession.until_us > sim->now_us ||
        sim->succession.count == LEADERS_SUCCESSIONS_MAX)
        return;
    sim->succession.count++;
    sim->succession.group = group;
    sim->succession.host = host->index;
    sim->succession.lives = lives;
    /* Large entries of other groups may keep a shared queue full, and each message then waits in it. */
    uint64_t try_us = timeout_us(sim) + sim->options.switch_us;
    sim->succession.until_us = sim->now_us + LEADERS_SUCCESSION_TIMEOUTS * try_us + 1000000;
    sim_trace(sim, "candidate falls", host->index, group, 0, 0);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + 2 * sim->options.delay_us_max,
                                     .type = SIM_CANDIDATE_DIES});
    sim_push(sim, (struct sim_event){.at_us = sim->succession.until_us, .type = SIM_SUCCESSION});
}

void faults_candidate_dies(struct sim *sim)
{
    struct sim_host *host = &sim->hosts[sim->succession.host];
    if (!can_elect(host, sim->succession.group) || sim->healed ||
        sim->now_us < sim->quiet_until_us || fault_is_guarded(sim, host)) {
        sim->succession.lives = 0;
        return;
    }
    host_crash(sim, host, sim_chance(sim, 500));
    fault_quiet(sim, sim->succession.until_us);
    fault_start_in(sim, host, sim->quiet_until_us - sim->now_us + 1);
    sim_happened(sim, SIM_FAULT_candidates);
}

/* The new leader need not serve yet: before it can, it may have many entries to learn. */
static bool is_led(const struct sim *sim, uint32_t group)
{
    struct consensus_info info;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i];
        if (host->node != NULL && shard_node_replica_info(host->node, group, &info) &&
            info.role == CONSENSUS_LEADER)
            return true;
    }
    return false;
}

/* The election is judged only if none of the other nodes has restarted since. */
void faults_check_succession(struct sim *sim)
{
    struct sim_host *host = &sim->hosts[sim->succession.host];
    uint32_t group = sim->succession.group;
    uint64_t lives = sim->succession.lives;
    if (lives == 0 || host->node != NULL || lives != lives_that_elect(sim, group, host))
        return;
    sim->coverage->successions_judged++;
    if (!is_led(sim, group))
        sim_fail(sim, "liveness",
                 "group %u has no leader: node %u stood for election and died, and for %u election "
                 "timeouts since a majority of the others was up and heard each other",
                 group, host->id, (unsigned)LEADERS_SUCCESSION_TIMEOUTS);
}

/* ---- usurpers: a voter restarts and must remember a lease that it granted ---- */

/* Only one follower, the keeper, still supports a leader's lease, and the others think that the
 * leader is gone. The keeper restarts, and they ask it for its vote before the lease has run
 * out. */
void fault_usurpers(struct sim *sim)
{
    uint32_t group = (uint32_t)sim_draw(sim, 0, sim->group_last);
    const struct cluster_map_group *members = &sim->groups[group];
    uint32_t drawn = (uint32_t)sim_draw(sim, 0, members->replica_count - 1);
    struct sim_host *leader = host_leader(sim, group);
    struct sim_host *keeper = &sim->hosts[members->replicas[drawn].node - 1];
    if (sim->options.lease_ms == 0 || leader == NULL || leader == keeper || keeper->node == NULL)
        return;
    network_heal(sim);
    fault_cut_around(sim, leader->index, true, true);
    sim->cut[leader->index][keeper->index] = sim->cut[keeper->index][leader->index] = false;
    sim->usurped.leader = leader->index;
    sim->usurped.leader_life = leader->life;
    sim->usurped.keeper = keeper->index;
    sim->usurped.keeper_life = keeper->life;
    sim->usurped.restarted = false;
    sim_trace(sim, "one keeps the lease", leader->index, keeper->id, group, sim_cuts(sim));
    sim_push(sim, (struct sim_event){.at_us = sim->now_us +
                                              sim_draw(sim, timeout_us(sim), 4 * timeout_us(sim)),
                                     .type = SIM_USURP});
}

void faults_usurp(struct sim *sim)
{
    struct sim_host *leader = &sim->hosts[sim->usurped.leader];
    struct sim_host *keeper = &sim->hosts[sim->usurped.keeper];
    if (sim->healed || sim->now_us < sim->quiet_until_us || leader->node == NULL ||
        leader->life != sim->usurped.leader_life)
        return;
    /* The keeper has greeted the leader and the others. Now cut its link to the leader too. */
    if (sim->usurped.restarted) {
        sim->cut[keeper->index][leader->index] = sim->cut[leader->index][keeper->index] = true;
        return;
    }
    if (keeper->life != sim->usurped.keeper_life || !fault_is_crashable(sim, keeper))
        return;
    host_crash(sim, keeper, false);
    fault_start_in(sim, keeper, 1000);
    sim_happened(sim, SIM_FAULT_usurpers);
    sim->usurped.restarted = true;
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + 1000 + 2 * sim->options.delay_us_max +
                                              2 * sim->options.turn_us_max,
                                     .type = SIM_USURP});
}

/* ---- Messages that these faults wait for ---- */

void faults_note_message(struct sim *sim, uint32_t node, uint32_t group, uint8_t type)
{
    struct sim_host *host = &sim->hosts[node - 1];
    if (!sim->born || sim->healed || sim->now_us < sim->quiet_until_us)
        return;
    if (type == REPLICA_TRANSFER && host->cut_off_at_transfer)
        cut_off_deposed(sim, host, group);
    else if (type == REPLICA_TRANSFER && sim->now_us < host->late_transfers_until_us)
        delay_transfer(sim, host);
    else if ((sim_protocol_traits(sim, group, type) & SIM_STANDS) != 0 &&
             sim_has(sim, SIM_FAULT_candidates) && sim_chance(sim, LEADERS_DIE_PER_MILLE))
        plan_candidate_death(sim, host, group);
}

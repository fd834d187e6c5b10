/*
 * A node gets SIGTERM, hands its groups over, exits and starts again, as in shard/driver/host.c.
 *
 * The checker `stop` demands what shard_node_is_drained promises. The node must not exit before each group that it led
 * has had another leader, unless the node has stopped hearing the group's other members, or three election timeouts
 * have passed. Otherwise clients wait for an election after every planned stop. shard/node/health/stop.c keeps this rule.
 */
#include "tests/sim/faults.h"
#include "tests/sim/sim.h"

enum {
    STOP_WAIT_TIMEOUTS = 3,
    STOP_EXIT_TIMEOUTS = 7, /* The driver waits for 2 s, where an election timeout is 300 ms. */
};

static uint64_t timeouts_since_signal(const struct sim *sim, const struct sim_host *host)
{
    return (host_now_ms(sim, host) - host->stop.signal_ms) /
           sim->options.node.timing.election_timeout_ms;
}

void stops_begin(struct sim *sim, struct sim_host *host)
{
    if (host->paused || host->stop.signal_ms != 0 || !fault_is_crashable(sim, host))
        return;
    sim_happened(sim, SIM_FAULT_drains);
    sim_trace(sim, "gets SIGTERM", host->index, host->life, 0, 0);
    host->stop.signal_ms = host_now_ms(sim, host);
    host->stop.awaited_groups = 0;
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        struct consensus_info info;
        if (shard_node_replica_info(host->node, g, &info) && info.role == CONSENSUS_LEADER)
            host->stop.awaited_groups |= 1u << g;
    }
    sim->coverage->node_stops_judged += host->stop.awaited_groups != 0;
    shard_node_stop(host->node, host->stop.signal_ms);
    stops_watch(sim, host);
    host_turn_soon(sim, host);
}

static bool hears_a_member(const struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct consensus_members *members = shard_node_members(host->node, group);
    for (uint32_t i = 0; members != NULL && i < members->count; i++) {
        uint32_t peer = members->list[i].node;
        if (host_now_ms(sim, host) - host->stop.heard_ms[peer - 1] <
                sim->options.node.timing.election_timeout_ms &&
            host_knows_peer(host, peer))
            return true;
    }
    return false;
}

void stops_watch(struct sim *sim, struct sim_host *host)
{
    for (uint32_t g = 0; g <= sim->group_last && host->stop.signal_ms != 0; g++) {
        struct consensus_info info;
        if (!shard_node_replica_info(host->node, g, &info) ||
            (info.role == CONSENSUS_FOLLOWER && info.leader != 0) || !hears_a_member(sim, host, g))
            host->stop.awaited_groups &= ~(1u << g);
    }
}

void stops_exit_when_due(struct sim *sim, struct sim_host *host)
{
    if (host->node == NULL || host->stop.signal_ms == 0)
        return;
    stops_watch(sim, host);
    uint64_t timeouts = timeouts_since_signal(sim, host);
    bool is_drained = shard_node_is_drained(host->node);
    if (!is_drained && timeouts < STOP_EXIT_TIMEOUTS)
        return;
    if (is_drained && host->stop.awaited_groups != 0 && timeouts < STOP_WAIT_TIMEOUTS)
        sim_fail(sim, "stop", "node %u exits although group %d has had no other leader", host->id,
                 __builtin_ctz(host->stop.awaited_groups));
    host->stop.signal_ms = 0;
    if (!fault_crash(sim, host, false /* power */))
        return;
    sim->coverage->node_stops += is_drained;
    sim->coverage->node_stops_timed_out += !is_drained;
}

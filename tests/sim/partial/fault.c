#include "tests/sim/partial/fault.h"

#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/sim.h"

enum {
    PACKET_SIZE_MAX = 1400,
    RETRANSMIT_US = 200000,   /* The shortest timeout of Linux. It doubles with each try. */
    SILENCE_US_MAX = 5000000, /* As in lib/net/socket.c. */
    FIRST_ROUTER = SIM_NODES_MAX,
};

/* ---- The beginning and the end ---- */

/* Transactions and moves use the links between leaders, so the other node is a leader in most runs. */
static void choose_nodes(struct sim *sim)
{
    struct partial_fault *fault = &sim->partial;
    uint32_t nodes = sim->options.nodes;
    if (sim->options.partial.kind == PARTIAL_REPAIR) {
        fault->victim = partial_repair_choose(sim);
        fault->other = fault->repair.leader - 1;
        return;
    }
    if (sim->options.partial.kind == PARTIAL_LOST_SHARD) {
        /* Group 1 orders the rounds. */
        const struct cluster_map_group *lost =
            &sim->groups[2 - sim->options.seed / PARTIAL_KIND_LAST % 2];
        fault->victim = lost->replicas[0].node - 1;
        fault->other = lost->replicas[sim_draw(sim, 1, 2)].node - 1;
        return;
    }
    uint32_t zones = sim->options.partial.kind == PARTIAL_ZONES_APART ? PARTIAL_ZONES : nodes;
    uint32_t group = (uint32_t)sim_draw(sim, 1, sim->group_last);
    fault->victim = fault->other = sim->leaders[group] - 1;
    if (sim_chance(sim, 200))
        fault->other = sim->leaders[CLUSTER_PLACEMENT_GROUP] - 1;
    for (uint32_t i = 0; i < sim->group_last && fault->other == fault->victim; i++)
        fault->other = sim->leaders[1 + (group + i) % sim->group_last] - 1;
    while (fault->other % zones == fault->victim % zones)
        fault->other = (uint32_t)sim_draw(sim, 0, nodes - 1);
}

static uint32_t zone_of(const struct partial_fault *fault, uint32_t place)
{
    uint32_t router_node = place == FIRST_ROUTER ? fault->victim : fault->other;
    return (place < FIRST_ROUTER ? place : router_node) % PARTIAL_ZONES;
}

/* Whether the fault is on the link between two places, of which `near` is on the victim's side. */
static bool is_faulty(const struct sim *sim, uint32_t near, uint32_t far)
{
    const struct partial_fault *fault = &sim->partial;
    const struct partial_plan *plan = &sim->options.partial;
    bool is_far_end = plan->far_end == PARTIAL_ONE_NODE     ? far == fault->other
                      : plan->far_end == PARTIAL_ONE_ROUTER ? far == FIRST_ROUTER
                                                            : far < FIRST_ROUTER;
    switch (plan->kind) {
    case PARTIAL_NODE_LINK:
    case PARTIAL_ROUTER_LINK:
    case PARTIAL_LOSS:
    case PARTIAL_MTU:
        return near == fault->victim && is_far_end;
    case PARTIAL_REPAIR:
        return near == fault->victim && partial_repair_cuts(sim, far);
    case PARTIAL_ROUTER_LINKS:
        return far >= FIRST_ROUTER && near == (is_far_end ? fault->victim : fault->other);
    case PARTIAL_ZONES_APART:
        return zone_of(fault, near) == zone_of(fault, fault->victim) &&
               zone_of(fault, far) == zone_of(fault, fault->other);
    case PARTIAL_MINORITY:
        return (near == fault->victim || near == FIRST_ROUTER) && far != fault->victim &&
               far != FIRST_ROUTER;
    case PARTIAL_LOST_SHARD:
        return near == fault->victim || near == fault->other;
    default:
        return false;
    }
}

void partial_fault_begin(struct sim *sim)
{
    struct partial_fault *fault = &sim->partial;
    const struct partial_plan *plan = &sim->options.partial;
    bool loses_packets = plan->kind == PARTIAL_LOSS || plan->kind == PARTIAL_MTU;
    bool(*links)[SIM_PLACES_MAX] = loses_packets ? fault->loses_packets : sim->cut;
    fault->from_us = sim->now_us;
    fault->until_us = sim->now_us + sim->options.chaos_us;
    choose_nodes(sim);
    for (uint32_t near = 0; near < SIM_TOOL; near++) {
        for (uint32_t far = 0; far < SIM_TOOL; far++) {
            if (near == far || !is_faulty(sim, near, far))
                continue;
            links[near][far] |= plan->direction != PARTIAL_INBOUND;
            links[far][near] |= plan->direction != PARTIAL_OUTBOUND;
        }
    }
    sim_trace(sim, "lasting fault", fault->victim, fault->other + 1, fault->until_us, 0);
}

void partial_fault_end(struct sim *sim)
{
    TORC_ASSERT(sim->now_us == sim->partial.until_us);
    memset(sim->cut, 0, sizeof(sim->cut));
    memset(sim->partial.loses_packets, 0, sizeof(sim->partial.loses_packets));
    sim_trace(sim, "links whole", SIM_EVERYWHERE, 0, 0, 0);
}

bool partial_fault_spares(const struct sim *sim, uint32_t router, uint32_t group)
{
    const struct cluster_map_group *members = &sim->groups[group];
    switch (sim->options.partial.kind) {
    case PARTIAL_MINORITY:
        return router != 0;
    case PARTIAL_LOST_SHARD:
        return cluster_map_replica_on(members, sim->partial.victim + 1) == NULL ||
               cluster_map_replica_on(members, sim->partial.other + 1) == NULL;
    case PARTIAL_ALL_SYNCS:
        return false;
    default:
        return true;
    }
}

/* ---- Packets ---- */

static uint64_t draw_stall_us(struct sim *sim, size_t size)
{
    if (sim->options.partial.kind == PARTIAL_MTU)
        return size > PACKET_SIZE_MAX ? SILENCE_US_MAX : 0;
    uint64_t stall_us = 0;
    while (stall_us < SILENCE_US_MAX && sim_chance(sim, sim->options.partial.loss))
        stall_us = 2 * stall_us + RETRANSMIT_US;
    return base_earlier(stall_us, SILENCE_US_MAX);
}

bool partial_fault_carries(struct sim *sim, struct sim_packet *packet, uint8_t type)
{
    const struct sim_head *head = &packet->head;
    if (!sim->partial.loses_packets[head->from][head->to])
        return true;
    enum partial_channel channel = type == WIRE_TYPE_BEACON ? PARTIAL_BEACONS
                                   : head->on_dealer        ? PARTIAL_ANSWERS
                                                            : PARTIAL_MESSAGES;
    struct partial_stall *stall = &sim->partial.stalls[head->from][head->to][channel];
    if (sim->now_us >= stall->until_us) {
        uint64_t stall_us = draw_stall_us(sim, packet->size);
        *stall = (struct partial_stall){.until_us = sim->now_us + stall_us,
                                        .ends_connection = stall_us == SILENCE_US_MAX};
    }
    packet->left_us = stall->until_us;
    return !stall->ends_connection;
}

/* ---- Disks ---- */

/* An operation that hangs returns when the fault ends. */
static uint64_t within_fault_us(const struct sim *sim, uint64_t us)
{
    return sim->now_us < sim->partial.until_us
               ? base_earlier(us, sim->partial.until_us - sim->now_us)
               : 0;
}

uint64_t partial_fault_sync_us(const struct sim *sim, const struct sim_host *host)
{
    const struct partial_plan *plan = &sim->options.partial;
    bool is_victim = host->index == sim->partial.victim;
    if (plan->kind == PARTIAL_ALL_SYNCS || (plan->kind == PARTIAL_SLOW_SYNCS && is_victim))
        return within_fault_us(sim, plan->disk_us);
    if (plan->kind != PARTIAL_STUTTER || !is_victim)
        return 0;
    uint64_t in_cycle_us = (sim->now_us - sim->partial.from_us) % (2 * plan->disk_us);
    return in_cycle_us < plan->disk_us ? within_fault_us(sim, plan->disk_us - in_cycle_us) : 0;
}

uint64_t partial_fault_read_us(const struct sim *sim, const struct sim_host *host)
{
    const struct partial_plan *plan = &sim->options.partial;
    bool is_slow = plan->kind == PARTIAL_SLOW_READS && host->index == sim->partial.victim;
    return is_slow ? within_fault_us(sim, plan->disk_us) : 0;
}

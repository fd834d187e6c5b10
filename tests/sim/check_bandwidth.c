/*
 * Checks in calm runs with --bandwidth that a byte crosses a link about once, and that a queue causes no election.
 * A timeout that counts the time in a queue repeats what is still on its way, and so makes the queue longer.
 * lib/base/delay.h and its users keep this rule.
 */
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"

enum {
    LARGE_SIZE = 16 << 10,
    /* Bytes that may come again, in percent of the committed ones. */
    ENTRIES_PERCENT = 15,
    OTHERS_PERCENT = 5,
    /* A shared queue also delays the news of itself. In production a margin for the size of a message covers that
     * time, but the values here are too small to get one. */
    SHARED_QUEUE_PERCENT = 50,
    /* A new leader, or a new owner of a vnode, needs the requests under way again. */
    SPARE_SIZE = SIM_BANDWIDTH_CALLS * SIM_BANDWIDTH_VALUE_SIZE_MAX,
};

void check_bandwidth_arrived(struct sim *sim, const struct sim_head *head,
                             const struct wire_envelope *envelope)
{
    struct sim_bandwidth *bandwidth = &sim->bandwidth;
    enum wire_type type = wire_type_has_requests(envelope->type)  ? WIRE_TYPE_REQUEST
                          : wire_type_has_replies(envelope->type) ? WIRE_TYPE_REPLY
                                                                  : envelope->type;
    if (type == WIRE_TYPE_CONSENSUS)
        bandwidth->entries_size += envelope->payload.size;
    if (type == WIRE_TYPE_CONSENSUS || type >= WIRE_TYPE_BEACON ||
        envelope->payload.size < LARGE_SIZE)
        return;
    uint64_t hash = base_hash_seeded(envelope->payload, (uint64_t)head->from << 32 | head->to);
    for (size_t i = 0; i < bandwidth->payload_count; i++) {
        if (bandwidth->payloads[i] == hash) {
            bandwidth->repeated_size[type] += envelope->payload.size;
            return;
        }
    }
    bandwidth->payloads =
        base_array_reserve(sim->allocator, bandwidth->payloads, &bandwidth->payloads_capacity,
                           bandwidth->payload_count + 1, sizeof(*bandwidth->payloads));
    bandwidth->payloads[bandwidth->payload_count++] = hash;
}

/* A shared queue that fills at once looks like a dead leader, so a follower may canvass. It must not win. */
static uint64_t election_count(const struct sim *sim, const struct consensus_counters *counters)
{
    return sim->options.switch_us == 0 ? counters->elections_started : counters->elections_won;
}

/* A group that is added needs an election, and the last replica of a removed one may try one. */
void check_bandwidth_elections(struct sim *sim)
{
    struct sim_bandwidth *bandwidth = &sim->bandwidth;
    /* Before the first request, the counts are those of the cluster's birth. */
    bool has_reason = bandwidth->value_number == 0 || sim->now_us <= bandwidth->elections_until_us;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        for (uint32_t g = 0; g <= sim->options.groups && sim->hosts[i].node != NULL; g++) {
            const struct consensus_counters *counters =
                shard_node_replica_counters(sim->hosts[i].node, g);
            uint64_t count = counters == NULL ? 0 : election_count(sim, counters);
            if (count > bandwidth->elections[i][g] && !has_reason &&
                cluster_map_find_group(moves_map(sim), g) != NULL)
                sim_miss(sim, "bandwidth",
                         "group %u: node %u holds an election, although all leaders live", g,
                         i + 1);
            bandwidth->elections[i][g] = count;
        }
    }
}

void check_bandwidth(struct sim *sim)
{
    const struct sim_bandwidth *bandwidth = &sim->bandwidth;
    uint64_t committed = sim->ledger->decided_size, followers = sim->options.replicas - 1;
    uint64_t more = sim->options.switch_us == 0 ? 0 : SHARED_QUEUE_PERCENT;
    if (bandwidth->answered == 0)
        sim_miss(sim, "bandwidth", "no large request was answered");
    if (bandwidth->entries_size >
        followers * (committed * (100 + ENTRIES_PERCENT + more) / 100 + SPARE_SIZE))
        sim_miss(sim, "bandwidth",
                 "%llu followers have got %llu bytes of entries for %llu committed ones",
                 (unsigned long long)followers, (unsigned long long)bandwidth->entries_size,
                 (unsigned long long)committed);
    for (enum wire_type type = WIRE_TYPE_REQUEST; type < WIRE_TYPE_BEACON; type++) {
        if (bandwidth->repeated_size[type] > committed * (OTHERS_PERCENT + more) / 100 + SPARE_SIZE)
            sim_miss(sim, "bandwidth",
                     "%llu bytes of %s messages came again, for %llu committed ones",
                     (unsigned long long)bandwidth->repeated_size[type], wire_type_name(type),
                     (unsigned long long)committed);
    }
}

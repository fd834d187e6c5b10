/* When a life of a node or router ends, adds what its cores counted of rare paths to the coverage
 * table. */
#include "router/connection/connection.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

void counters_host(struct sim *sim, struct sim_host *host)
{
    struct sim_coverage *coverage = sim->coverage;
    /* Look once more at what the last turn stored, although no message told of it: other groups on
     * the same node may have learned of it, and logged the consequences. */
    check_state(sim, host);
    check_moves_died(sim, host);
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        const struct consensus_counters *counters = shard_node_replica_counters(host->node, g);
        struct shard_machine_info info;
        if (shard_node_machine_info(host->node, g, &info)) {
            coverage->answered_from_records += info.counters.from_records;
            coverage->late_copies_refused += info.counters.too_late;
        }
        if (counters == NULL)
            continue;
        coverage->elections += counters->elections_started;
        coverage->elections_won += counters->elections_won;
        coverage->stepped_down += counters->stepped_down;
        coverage->canvasses_refused += counters->canvass_refused;
        coverage->holes_filled += counters->holes_filled;
        coverage->generation_mismatches += counters->generation_mismatch;
        coverage->entries_truncated += counters->truncated;
        coverage->slots_learned += counters->caught_up;
        coverage->slots_from_the_log += counters->loaded;
        coverage->slots_sent_again += counters->retransmitted;
        coverage->entries_voided += counters->voided;
        coverage->stale_messages += counters->stale_dropped;
        coverage->lease_waits += counters->lease_waits;
        coverage->lease_waits_of_restart += counters->restart_waits;
    }
    const struct shard_node_counters *counters = shard_node_counters(host->node);
    coverage->refused_foreign += counters->refused_foreign;
    coverage->refused_repeated += counters->refused_repeated;
    coverage->refused_replica += counters->refused_replica;
}

void counters_router(struct sim *sim, const struct sim_router *router)
{
    const struct router_courier_counters *counters =
        router_courier_counters(sim_router_courier(router));
    sim->coverage->copies_sent += counters->copies;
    sim->coverage->reads_confirmed += counters->reads_confirmed;
    sim->coverage->reads_second_rounds += counters->reads_second_rounds;
    sim->coverage->reads_unconfirmed += counters->reads_unconfirmed;
    sim->coverage->probes += counters->probes;
    sim->coverage->leaders_lost += counters->leader_changes;
    if (!router->is_whole)
        return;
    sim->coverage->transactions_handed_over += router->whole->stats.handed_over;
    sim->coverage->transactions_taken_over += router->whole->stats.guests;
    sim->coverage->handovers_recalled += router->whole->stats.recalls;
}

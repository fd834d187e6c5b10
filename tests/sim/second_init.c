/*
 * Checks that a node which lost its data does not become a second cluster with the same id. It
 * happens when an operator formats the node again and runs `init` for it alone. The other nodes
 * talk to it, so it can notice. shard/node/lifecycle/init.c keeps this rule.
 *
 * This runs after everything else was judged, so it cannot change the run.
 */
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { STEP_US = 100000, HEARD_US_MAX = 30000000, ANSWERED_US = 2000000 };

/* Returns a node that runs on its own disk, or NULL. */
static struct sim_host *choose(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct sim_host *host = &sim->hosts[(sim->options.seed + i) % sim->options.nodes];
        if (host->node != NULL && host->identity == SIM_GENUINE && !host->lost &&
            cluster_map_find_node(moves_map(sim), host->id) != NULL &&
            cluster_map_find_node(moves_map(sim), host->id)->state == CLUSTER_NODE_ACTIVE)
            return host;
    }
    return NULL;
}

/* Makes a map with this node alone, as `init` would. */
static void make_single_map(struct sim *sim, const struct sim_host *host,
                            struct cluster_map *ret_map)
{
    cluster_map_init(ret_map, sim->allocator);
    cluster_map_reserve(ret_map, 1 /* nodes */, 2 /* groups */, 0 /* bits of a vnode */);
    ret_map->cluster = sim->cluster;
    ret_map->version = 1;
    ret_map->feature_level = TORC_LEVEL_MAX;
    ret_map->read_mode = CONSENSUS_READ_QUORUM;
    ret_map->limits = sim->options.limits;
    ret_map->nodes[0] = *cluster_map_find_node(moves_map(sim), host->id);
    memcpy(ret_map->nodes[0].storage.bytes, host->superblock.storage_id, WIRE_ID_SIZE);
    for (uint32_t g = 0; g < 2; g++) {
        ret_map->groups[g] = (struct cluster_map_group){
            .id = g, .consensus = CLUSTER_CONSENSUS_PAXOS, .replica_count = 1};
        ret_map->groups[g].replicas[0] =
            (struct cluster_map_replica){.id = g + 1, .node = host->id, .voter = true};
    }
    ret_map->next_replica = 3;
    ret_map->next_group = 2;
    ret_map->owners[0] = ret_map->targets[0] = 1;
    ret_map->epochs[0] = 1;
    TORC_ASSERT(cluster_map_flaw(ret_map) == NULL);
}

void second_init_refused(struct sim *sim)
{
    struct sim_host *host = choose(sim);
    struct cluster_map second;
    if (host == NULL)
        return;
    fault_wipe(sim, host);
    host_start(sim, host);
    uint64_t deadline_us = sim->now_us + HEARD_US_MAX;
    while (shard_node_map(host->node)->witness.node == 0) {
        if (sim->now_us >= deadline_us)
            sim_fail(sim, "birth", "no node speaks to node %u, which lost its data", host->id);
        sim_run_until(sim, sim->now_us + STEP_US);
    }
    make_single_map(sim, host, &second);
    /* `init` asks again. A node takes no map before it has marked its data with the map's level, so
     * a single message would get nowhere even if the node had not noticed the cluster. */
    for (deadline_us = sim->now_us + ANSWERED_US; sim->now_us < deadline_us;) {
        map_send_first(sim, host->index, &second);
        sim_run_until(sim, sim->now_us + STEP_US);
    }
    cluster_map_fini(&second);
    if (shard_node_map(host->node)->version > 0)
        sim_fail(sim, "birth", "node %u became a second cluster with the same id", host->id);
    sim->coverage->second_inits_refused++;
}

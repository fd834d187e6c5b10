/*
 * Checks what a recovery leaves (docs/adr/0039): every vnode has one owner, all have the same table of
 * databases, and the nodes that it left out never take the new map, serve, or start again. Otherwise
 * clients see two clusters. admin/client/recovery and shard/node/lifecycle/fence.c keep these rules.
 *
 * jobs/journal.c checks which writes are lost. check_live.c checks that no lock is left, and that the
 * groups get their replicas back.
 */
#include "lib/base/key.h"
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"

enum { RETIRE_US = 100000 };

void check_recover_map(struct sim *sim, const struct cluster_map *map)
{
    struct sim_recovery *recovery = &sim->recovery;
    const struct cluster_map_report *report = &map->recovery.report;
    for (uint32_t i = 0; i < map->node_count; i++)
        recovery->members |= 1u << (map->nodes[i].id - 1);
    if (map->recovery.ended <= recovery->reported)
        return;
    recovery->reported = map->recovery.ended;
    sim->coverage->recoveries++;
    for (uint32_t i = 0; i < report->group_count; i++) {
        uint32_t group = report->groups[i];
        if ((recovery->timed >> group & 1) == 0 || report->times_ms[i] < recovery->times_ms[group])
            recovery->times_ms[group] = report->times_ms[i];
        recovery->timed |= 1u << group;
        sim->coverage->shards_without_time += report->times_ms[i] == 0;
        sim_trace(sim, "reported time", SIM_EVERYWHERE, group, report->times_ms[i], 0);
    }
    for (uint32_t i = 0; i < report->listed_count; i++) {
        recovery->listed[report->listed[i]] = true;
        sim_trace(sim, "reported vnode", SIM_EVERYWHERE, report->listed[i], 0, 0);
    }
    for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++)
        recovery->owners[vnode] |= 1u << map->owners[vnode];
    sim->coverage->vnodes_listed += report->listed_count;
}

/* ---- The cluster opens ---- */

static bool is_bound_above(const struct sim_host *host, uint32_t group, uint64_t round)
{
    struct consensus_info info;
    return host->node != NULL && shard_node_replica_info(host->node, group, &info) &&
           info.generation.round > round;
}

/* A deposed leader that is cut off still says that it serves, and may not know that the voters have changed. */
static bool has_majority(struct sim *sim, uint32_t group)
{
    const struct sim_host *leader = host_leader(sim, group);
    struct consensus_info info;
    uint32_t whole = 0;
    if (leader == NULL || !shard_node_replica_info(leader->node, group, &info) || info.changing)
        return false;
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++)
        whole |= (uint32_t)(!host->lost && (host->damaged_groups >> group & 1) == 0 &&
                            !is_bound_above(host, group, info.generation.round))
                 << host->index;
    if (ledger_follows(sim, group) &&
        !ledger_quorum(ledger_decided_members(sim->ledger, group, UINT64_MAX), whole))
        return false;
    return ledger_quorum(shard_node_members(leader->node, group), whole);
}

bool check_recover_is_open(struct sim *sim)
{
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (!host->lost && (host->node == NULL || host->paused ||
                            host->note.number > shard_node_map(host->node)->recovery.ended))
            return false;
    }
    const struct cluster_map *map = moves_map(sim);
    if (map == NULL)
        return false;
    for (uint32_t i = 0; i < map->group_count; i++) {
        if (!has_majority(sim, map->groups[i].id))
            return false;
    }
    return map->recovery.begun == map->recovery.ended;
}

/* Moves may have begun again, so a vnode may be sealed instead of owned. */
static void check_claims(struct sim *sim, uint32_t vnode)
{
    uint32_t owners = 0, seals = 0;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        struct move_vnode *log = &sim->moves.vnodes[g][vnode];
        if (cluster_map_find_group(moves_map(sim), g) == NULL)
            *log = (struct move_vnode){0}; /* Only lost nodes may have known the group. */
        if (log->state == MOVE_OWNED || (log->state == MOVE_SEALED && owners == 0))
            sim->moves.owners[vnode] = g;
        owners += log->state == MOVE_OWNED;
        seals += log->state == MOVE_SEALED;
    }
    if (owners > 1 || owners + seals == 0)
        sim_fail(sim, "ownership", "vnode %u is owned by %u groups after the recovery", vnode,
                 owners);
}

void check_recover_opened(struct sim *sim)
{
    uint32_t forced = sim->recovery.forced;
    sim->coverage->placements_forced += forced & 1;
    sim->coverage->placements_spared += forced != 0 && (forced & 1) == 0;
    sim->coverage->shards_spared += forced != 0 && (forced | 1) + 1 != 2u << sim->group_last;
    for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++)
        check_claims(sim, vnode);
}

/* ---- Nodes that were left out ---- */

static bool knows_survivor(const struct sim *sim, const struct sim_host *host)
{
    for (const struct sim_host *at = sim->hosts; at < sim->hosts + sim->options.nodes; at++) {
        if (!at->lost && at->note.number != 0 &&
            cluster_map_find_node(shard_node_map(host->node), at->id) != NULL)
            return true;
    }
    return false;
}

void check_left_out_sent(struct sim *sim, const struct sim_host *host,
                         const struct wire_envelope *envelope)
{
    struct base_bytes rest = envelope->payload;
    struct wire_answer answer;
    sim->coverage->left_out_votes += envelope->type == WIRE_TYPE_CONSENSUS;
    /* After the faults, its greeting reaches the survivors in time. */
    if (envelope->type == WIRE_TYPE_CONSENSUS && sim->healed && knows_survivor(sim, host))
        sim_fail(sim, "recover", "node %u was left out, reaches a survivor, and votes", host->id);
    while (wire_type_has_replies(envelope->type) && wire_answer_read(rest, &answer) == TORC_OK) {
        if (answer.status == WIRE_DONE)
            sim_fail(sim, "recover", "node %u was left out, and serves a router with the new map",
                     host->id);
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
    }
}

/* With the new map it would delete its replicas, which may have the lost writes. */
void check_left_out_turned(struct sim *sim, const struct sim_host *host)
{
    uint64_t base = sim_base_of(shard_node_map(host->node)->version);
    if (base > host->map_version && base > cluster_recovery_base(host->note.number))
        sim_fail(sim, "recover", "node %u was left out, and takes the new map", host->id);
}

static void check_stays_retired(struct sim *sim, struct sim_host *host)
{
    host->fatal = NULL;
    fault_cut_around(sim, host->index, true /* in */, true /* out */);
    host_start(sim, host);
    sim_run_until(sim, sim->now_us + RETIRE_US);
    if (host->fatal == NULL)
        sim_fail(sim, "recover", "node %u had retired, and runs again", host->id);
    sim->coverage->nodes_retired++;
}

/* ---- At rest ---- */

bool check_recover_lacks_nodes(const struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    uint32_t active = 0;
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, host->id);
        active += !host->lost && (node == NULL ? !cluster_map_had_node(map, host->id)
                                               : node->state == CLUSTER_NODE_ACTIVE);
    }
    return active < sim->options.replicas;
}

bool check_recover_at_rest(const struct sim *sim)
{
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->identity == SIM_LEFT_OUT && host->node != NULL && knows_survivor(sim, host))
            return false;
    }
    return true;
}

/* Returns a hash of the vnode's table of databases. 0: it has none. */
static uint64_t table_of(struct sim *sim, uint32_t vnode)
{
    uint32_t group = sim->moves.owners[vnode];
    uint64_t token = (uint64_t)vnode << (64 - sim->options.vnode_bits);
    uint8_t name[BASE_KEY_TABLE_SIZE], at[SHARD_KEY_DATA_SIZE + BASE_KEY_TABLE_SIZE];
    struct store_value row;
    shard_key_data_write(at, group, token, base_key_table_write(name, token));
    if (store_kv_get(host_leader(sim, group)->gather, NULL, base_bytes_of(at, sizeof(at)), &row) !=
        TORC_OK)
        return 0;
    uint64_t hash = base_hash(base_bytes_of(row.bytes.data + SHARD_DATA_HEAD_SIZE,
                                            row.bytes.size - SHARD_DATA_HEAD_SIZE));
    store_value_release(&row);
    return hash;
}

void check_recover_end(struct sim *sim)
{
    for (uint32_t vnode = 1; vnode < 1u << sim->options.vnode_bits; vnode++) {
        if (table_of(sim, vnode) != table_of(sim, 0))
            sim_fail(sim, "recover", "vnode %u has another table of databases than vnode 0", vnode);
    }
    sim->coverage->tables_compared += table_of(sim, 0) != 0;
    sim->coverage->groups_regrown += sim->recovery.forced != 0 && !check_recover_lacks_nodes(sim);
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->identity == SIM_LEFT_OUT && host->fatal != NULL)
            check_stays_retired(sim, host);
    }
}

/*
 * Keeps a node with old data from acting until `torc-admin upgrade` has raised the cluster to TORC_LEVEL_SERVED or
 * higher (docs/understand/node.md#old-data). Behind these two gates, no code has to know an older level.
 *
 *     the node replays its own log, exchanges maps and addresses, and answers `status`
 *         ──▶ the tool marks the data directory: the replica of shard 0 votes, and shard 0 takes the raise
 *         ──▶ the raised map arrives: everything runs
 *
 * The tool marks directories only when all nodes run a new version. So an unmarked node may have old peers, which
 * would misread what it sends. It casts no vote and logs no entry, so that the old version can take its directory back.
 *
 * The replay must not wait: after a crash, the log of shard 0 may have the only copy of the map.
 */
#include "lib/base/mutant.h"
#include "lib/base/version.h"
#include "shard/node/core/core.h"

static bool is_marked(const struct node_core *node)
{
    return node->level.stored >= TORC_LEVEL_SERVED || TORC_MUTANT(OLD_LOGS_UNMARKED_VOTES);
}

bool node_serves(const struct node_core *node)
{
    return is_marked(node) && node->map.version > 0 && !node_awaits_upgrade(node);
}

bool node_awaits_upgrade(const struct node_core *node)
{
    return node->map.version > 0 && node->map.feature_level < TORC_LEVEL_SERVED &&
           !TORC_MUTANT(OLD_LOGS_MAP_SERVES);
}

bool node_runs_group(const struct node_core *node, uint32_t group)
{
    return group == CLUSTER_PLACEMENT_GROUP ? is_marked(node) : node_serves(node);
}

bool node_gates_pass(const struct node_core *node, enum wire_type type)
{
    /* Shard 0 may get its majority only from a replica that needs a snapshot. */
    if (type == WIRE_TYPE_CONSENSUS || type == WIRE_TYPE_SNAPSHOT)
        return is_marked(node);
    if (type == WIRE_TYPE_TRANSACTION || type == WIRE_TYPE_MOVE || type == WIRE_TYPE_USAGE)
        return node_serves(node);
    return true;
}

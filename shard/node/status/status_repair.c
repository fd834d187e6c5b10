/*
 * The parts of a node's status that are about rebuilds, members and peers.
 */
#include "lib/base/key.h"
#include "lib/base/troubles.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/state/first_count.h"
#include "shard/node/status/status_int.h"

/* Rows arrive in the order of their tokens, and vnodes are about equal in size. If there are pieces of
 * split values, they come before the keys, and count as the first half. Pages of collections come next, and
 * count as half of the rest. */
static uint32_t written_per_mille(const struct cluster_map *map, uint32_t group,
                                  const struct snapshot_progress *progress)
{
    uint64_t token;
    struct base_bytes key = {NULL, 0};
    if (progress->last_key.size == 0)
        return 0;
    struct shard_piece_name piece;
    bool is_piece = shard_piece_key_read(progress->last_key, &piece) == TORC_OK;
    if (is_piece)
        token = piece.token;
    else if (!shard_key_is_data(progress->last_key, &group) ||
             shard_key_data_read(progress->last_key, &token, &key) != TORC_OK)
        return 1000;
    uint32_t current = ring_vnode(token, map->vnode_bits), owned = 0, written = 0;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << map->vnode_bits; vnode++) {
        owned += map->owners[vnode] == group;
        written += map->owners[vnode] == group && vnode < current;
    }
    uint32_t per_mille = owned == 0 ? 0 : 1000 * written / owned;
    if (progress->has_pages)
        per_mille = per_mille / 2 + (base_key_is_page(key) ? 0 : 500);
    return progress->has_pieces ? per_mille / 2 + (is_piece ? 0 : 500) : per_mille;
}

void node_status_of_repair(const struct node_core *node, const struct node_replica *replica,
                           struct node_repair_status *memory, Torc__Wire__ReplicaStatus *status)
{
    const struct node_rebuild *own = node_rebuild(replica);
    if (status->role == CONSENSUS_LEADER) {
        node_members_message(shard_group_members(replica->consensus), &memory->members);
        status->members = memory->members.pointers;
        status->n_members = memory->members.count;
        if (node_change_obstacle(replica) != NULL)
            status->change_obstacle = (char *)(uintptr_t)node_change_obstacle(replica);
    }
    if (replica->service != NULL && node->map.feature_level >= CLUSTER_LEVEL_GUARDS) {
        const struct shard_machine *machine = shard_service_machine(replica->service);
        status->counting = !shard_first_count_is_settled(machine);
        status->count_differs = shard_first_count_differs(machine);
    }
    if (!own->is_needed)
        return;
    Torc__Wire__Rebuild *rebuild = status->rebuild = &memory->rebuild;
    torc__wire__rebuild__init(rebuild);
    if (own->install == NULL)
        return;
    const struct snapshot_progress *progress = snapshot_install_progress(own->install);
    rebuild->from_node = own->sender.node;
    rebuild->bytes = progress->bytes;
    rebuild->per_mille = written_per_mille(&node->map, replica->group, progress);
    rebuild->running_ms = node->now_ms - progress->began_ms;
    rebuild->stalled_ms = node->now_ms - progress->advanced_ms;
}

void node_status_of_peers(const struct node_status *facts, struct node_peers_status *memory,
                          Torc__Wire__StatusReply *reply)
{
    const struct node_core *node = facts->node;
    static const char removed[] =
        BASE_TROUBLE_REMOVED " from the cluster: stop it, and delete its data directory";
    reply->replace_after_ms = node->config.replace_after_ms;
    if (node->map.feature_level < CLUSTER_LEVEL_MEMBERS)
        return; /* Without pulses, silence means nothing. */
    if (cluster_map_find_node(&node->map, node->config.id) == NULL) {
        reply->trouble = (char *)(uintptr_t)removed;
        return;
    }
    const struct shard_speed speed = node_speed(facts->health);
    reply->disk_ms = speed.disk_ms;
    reply->link_ms = speed.link_ms;
    reply->slow = speed.is_slow;
    reply->silent_peers = memory->pointers;
    for (size_t i = 0; i < node->peer_count; i++) {
        Torc__Wire__SilentPeer *silent = &memory->list[i];
        torc__wire__silent_peer__init(silent);
        silent->node = node->peers[i].id;
        silent->silent_ms = node->now_ms - node->peers[i].reached_ms;
        if (silent->silent_ms >= NODE_SILENT_MS)
            memory->pointers[reply->n_silent_peers++] = silent;
    }
    reply->clock_ahead_ms = shard_clocks_error_ms(&node->clocks, node->config.id);
    if (!shard_clocks_is_cut_off(&node->clocks, node->now_ms))
        reply->no_time = (char *)(uintptr_t)node->no_time;
}

/*
 * The parts of a node's status that are about rebuilds, members and peers.
 */
#include "shard/machine/state/first_count.h"
#include "shard/node/health/links.h"
#include "shard/node/status/status_int.h"

void node_status_of_repair(const struct node_core *node, const struct node_replica *replica,
                           struct node_repair_status *memory, Torc__Wire__ReplicaStatus *status)
{
    /* Only a leader reports members to the map. So without a leader, only the replicas know who votes. */
    if (status->role == CONSENSUS_LEADER || status->leader == 0) {
        node_members_message(shard_group_members(replica->consensus), &memory->members);
        status->members = memory->members.pointers;
        status->n_members = memory->members.count;
    }
    if (status->role == CONSENSUS_LEADER) {
        WIRE_TROUBLE_SET(status, change_obstacle, node_change_obstacle(replica));
        status->catch_up_ms = memory->catch_up_ms;
        status->n_catch_up_ms = status->n_members;
        for (size_t i = 0; i < status->n_members; i++) {
            struct node_lag lag = node_lag_on(replica, status->members[i]->node);
            memory->catch_up_ms[i] = lag.is_heard ? lag.catch_up_ms : 0;
        }
    }
    if (replica->service != NULL && node_serves(node)) {
        const struct shard_machine *machine = shard_service_machine(replica->service);
        status->counting = !shard_first_count_is_settled(machine);
        status->count_differs = shard_first_count_differs(machine);
    }
    if (node_progress_describe(node, replica, &memory->rebuild))
        status->rebuild = &memory->rebuild;
}

void node_status_of_peers(const struct node_status *facts, struct node_peers_status *memory,
                          Torc__Wire__StatusReply *reply)
{
    const struct node_core *node = facts->node;
    reply->replace_after_ms = node->config.replace_after_ms;
    if (node->map.version > 0 && cluster_map_find_node(&node->map, node->config.id) == NULL) {
        WIRE_TROUBLE_SET(reply, trouble, WIRE_TROUBLE_REMOVED);
        return;
    }
    if (!node_serves(node))
        return; /* Without pulses, silence means nothing. */
    const struct shard_speed speed = node_speed(facts->health);
    reply->disk_ms = speed.disk_ms;
    reply->link_ms = speed.link_ms;
    reply->slow = speed.is_slow;
    if (speed.is_slow)
        reply->slow_cause = (char *)speed.cause;
    reply->slow_wait_ms = speed.wait_ms;
    reply->proxied_nodes = memory->proxied;
    reply->silent_peers = memory->pointers;
    for (size_t i = 0; i < node->peer_count; i++) {
        if (wire_paths_is_broken(&node->paths, node->peers[i].id))
            memory->proxied[reply->n_proxied_nodes++] = node->peers[i].id;
        Torc__Wire__SilentPeer *silent = &memory->list[i];
        torc__wire__silent_peer__init(silent);
        silent->node = node->peers[i].id;
        silent->silent_ms = node->now_ms - node->peers[i].reached_ms;
        silent->unheard_ms = 1 + node_life_of(facts->health, &node->peers[i]).silent_ms;
        if (silent->silent_ms >= NODE_SILENT_MS)
            memory->pointers[reply->n_silent_peers++] = silent;
    }
    reply->clock_ahead_ms = shard_clocks_error_ms(&node->clocks, node->config.id);
    if (!shard_clocks_is_cut_off(&node->clocks, node->now_ms))
        WIRE_REASON_SET(reply, no_time, &node->no_time);
}

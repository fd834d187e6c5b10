/*
 * Makes the report of this node for automatic balancing.
 */
#include "lib/base/version.h"
#include "shard/node/balancer/balancer_int.h"
#include "shard/node/lifecycle/lifecycle.h"
#include "shard/node/repair/repair.h"
#include "shard/node/usage/report.h"

/* A replica that joins or leaves does not count. The map shows it, and the balancer may have ordered it. */
static bool has_unfit_voter(const struct node_core *node, const struct cluster_map_group *group)
{
    const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
    if (here == NULL || (group->order > 0 && !here->voter) || here->fate != CLUSTER_STAYS ||
        group->closing)
        return false;
    const struct node_replica *replica = node_find_replica(node, group->id);
    return replica == NULL || replica->state != NODE_REPLICA_RUNNING ||
           replica->trouble != WIRE_TROUBLE_NONE || replica->is_damaged ||
           node_rebuild(replica)->is_needed || node_replica_is_lost(node, group);
}

static bool has_trouble(const struct node_core *node, const struct node_health *health)
{
    for (uint32_t g = 0; g < node->map.group_count; g++) {
        if (has_unfit_voter(node, &node->map.groups[g]))
            return true;
    }
    return node_speed(health).is_slow;
}

/* The leader of the placement group may hear two nodes that do not hear each other. */
static uint32_t unreachable_peer(const struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer *peer = &node->peers[i];
        if (peer->shares_group && node->now_ms - peer->reached_ms >= NODE_SILENT_MS)
            return peer->id;
    }
    return 0;
}

void node_report_init(struct node_report *report, const struct node_core *node,
                      const struct node_health *health)
{
    Torc__Wire__UsageReport *message = &report->message;
    torc__wire__usage_report__init(message);
    message->version = (char *)(uintptr_t)TORC_VERSION;
    message->level_max = TORC_LEVEL_MAX;
    message->disk_id = node_disk_id(health);
    message->disk_size_bytes = node_disk_size(health);
    message->disk_free_bytes = node_room(health)->free_bytes;
    message->disk_needed_bytes = node_room(health)->needed_bytes;
    message->has_trouble = has_trouble(node, health);
    message->unreachable_node = unreachable_peer(node);
    report->capacity = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        Torc__Wire__GroupUsage *usage = node_usage_report_new(node, node->replicas[i]);
        if (usage == NULL)
            continue;
        message->groups =
            base_array_reserve(node->allocator, message->groups, &report->capacity,
                               message->n_groups + 1, sizeof(Torc__Wire__GroupUsage *));
        message->groups[message->n_groups++] = usage;
    }
}

void node_report_fini(struct node_report *report, const struct node_core *node)
{
    for (size_t i = 0; i < report->message.n_groups; i++)
        node_usage_report_free(node, report->message.groups[i]);
    base_array_free(node->allocator, report->message.groups, &report->capacity,
                    sizeof(Torc__Wire__GroupUsage *));
}

/*
 * Starts and ends the part, takes its messages and the events of the core, and runs its turn.
 */
#include "shard/node/repair/repair.h"

#include "shard/node/repair/repair_int.h"

BASE_COUNTER(shard_node_counters, rebuild_rate_max, "rebuild_rate_max", GAUGE, "bytes",
             "The setting rebuild_rate_max.");

struct node_repair *node_repair_new(struct node_core *node, struct node_groups *groups,
                                    struct node_health *health, struct node_lifecycle *lifecycle)
{
    struct node_repair *repair = base_alloc(node->allocator, sizeof(*repair));
    *repair =
        (struct node_repair){.node = node,
                             .groups = groups,
                             .health = health,
                             .lifecycle = lifecycle,
                             .progress_at_ms = BASE_NEVER,
                             .repairs = {.followed_ms = node->now_ms, .whole_ms = node->now_ms}};
    node->counters.rebuild_rate_max = node->config.rebuild_rate_max;
    return repair;
}

void node_repair_free(struct node_repair *repair)
{
    node_space_forget(repair);
    base_array_free(repair->node->allocator, repair->backlogs.list, &repair->backlogs.capacity,
                    sizeof(*repair->backlogs.list));
    base_free(repair->node->allocator, repair, sizeof(*repair));
}

void node_repair_map_changed(struct node_repair *repair)
{
    if (!repair->members_change)
        repair->members_at_ms = repair->node->now_ms;
}

void node_repair_forget(struct node_repair *repair, struct node_replica *replica)
{
    node_snapshots_out_end(repair, replica);
    node_backlogs_end(repair, replica);
    snapshot_install_free(node_rebuild(replica)->install);
    base_free(repair->node->allocator, replica->repair, sizeof(*replica->repair));
    replica->repair = NULL;
}

static struct snapshot_message message_of(const Torc__Wire__Snapshot *body,
                                          struct base_bytes payload)
{
    return (struct snapshot_message){.type = (enum snapshot_message_type)body->type,
                                     .slot = body->slot,
                                     .offset = body->offset,
                                     .limit = body->limit,
                                     .bytes = payload,
                                     .row_size = body->row_size,
                                     .row_offset = body->row_offset,
                                     .sum = {body->rows, body->hash}};
}

void node_receive_snapshot(struct node_repair *repair, const struct node_peer *peer,
                           const Torc__Wire__Snapshot *body, struct base_bytes payload)
{
    struct node_core *node = repair->node;
    struct node_replica *replica = node_find_replica(node, body->group);
    if (!node_runs_group(node, body->group) || replica == NULL || replica->consensus == NULL ||
        replica->is_stopped || replica->replica != body->to || body->from == 0) {
        /* Reports go to all replicas of the map, also to those that do not run yet or any more. */
        node->counters.refused_replica += body->progress == NULL && body->backlog == NULL;
        return;
    }
    const struct node_remote from = {peer->id, body->from};
    const struct snapshot_message message = message_of(body, payload);
    enum torc_status status = TORC_OK;
    if (body->progress != NULL)
        node_backlogs_take_progress(repair, replica, from, body->progress);
    else if (body->backlog != NULL)
        node_progress_take_backlog(repair, replica, from, body->backlog);
    else if (body->type >= SNAPSHOT_WANT && body->type <= SNAPSHOT_DONE)
        status = node_snapshots_out_receive(repair, replica, from, &message);
    else if (body->type >= SNAPSHOT_OFFER && body->type <= SNAPSHOT_GONE)
        status = node_snapshots_in_receive(repair, replica, from, &message);
    else
        status = TORC_MALFORMED;
    node->counters.refused_malformed += status == TORC_MALFORMED;
}

uint64_t node_repair_turn(struct node_repair *repair)
{
    uint64_t at_ms = node_serves(repair->node) ? node_members_turn(repair) : BASE_NEVER;
    at_ms = base_earlier(at_ms, node_repairs_turn(repair));
    at_ms = base_earlier(at_ms, node_snapshots_in_turn(repair));
    at_ms = base_earlier(at_ms, node_progress_turn(repair));
    at_ms = base_earlier(at_ms, node_backlogs_turn(repair));
    return base_earlier(at_ms, node_snapshots_out_turn(repair));
}

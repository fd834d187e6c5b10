/*
 * Keeps snapshots from filling this node's disk, by the rule of ring/plan/nodes/room.h.
 *
 * A plan cannot ensure that. Its sizes are estimates, clients and other nodes write to the disk meanwhile, and a
 * replica that lags gets a snapshot without any plan. So the receiver takes an offer only if the snapshot fits
 * beside the others that it receives. If the rest no longer fits later, it deletes the rows that have arrived:
 * half a replica serves nobody, and clients need the space.
 *
 * The placement group is exempt. It is small, and no repair works without it.
 */
#include "lib/base/minmax.h"
#include "shard/node/repair/repair_int.h"
#include "shard/node/usage/report.h"

enum {
    RETRY_MS = 1000,
    /* If the size in the offers is too low, every attempt fails. So the pause doubles, up to about four minutes. */
    RETRY_DOUBLINGS_MAX = 8,
    QUEUED_BYTES =
        8 << 20, /* The store may hold so many rows that the free space does not show yet. */
};

uint64_t node_snapshot_room_size(const struct node_repair *repair,
                                 const struct node_replica *replica)
{
    const struct cluster_disk disk = node_disk(repair->health);
    uint64_t held = 0;
    for (size_t i = 0; i < repair->node->replica_count; i++)
        held += node_usage_bytes(repair->node->replicas[i]);
    return cluster_room_compressed(&disk, held, node_usage_bytes(replica));
}

/* Returns the cost of the rest of the running installations, and of `bytes` more. */
static uint64_t cost_of(const struct node_repair *repair, uint64_t bytes,
                        enum cluster_reserve reserve)
{
    uint64_t stored = 0;
    for (size_t i = 0; i < repair->node->replica_count; i++) {
        const struct node_replica_repair *own = repair->node->replicas[i]->repair;
        if (own == NULL || own->rebuild.install == NULL)
            continue;
        const struct snapshot_progress *progress = snapshot_install_progress(own->rebuild.install);
        if (progress->is_abandoned)
            continue;
        bytes += progress->bytes + base_excess(own->room.bytes, progress->bytes);
        stored += base_excess(progress->bytes, QUEUED_BYTES);
    }
    return cluster_room_cost(bytes, reserve) - cluster_room_cost(stored, reserve);
}

/* Returns the space that the disk lacks for that cost. */
static uint64_t missing_for(const struct node_repair *repair, uint64_t bytes,
                            enum cluster_reserve reserve)
{
    const struct cluster_disk disk = node_disk(repair->health);
    return cluster_room_missing(cluster_room_of(&disk, reserve), cost_of(repair, bytes, reserve));
}

/* The log takes its space in steps, so the next step must fit too. */
uint64_t node_snapshot_room_for_log(const struct node_repair *repair, uint64_t incoming_bytes)
{
    const struct cluster_disk disk = node_disk(repair->health);
    int64_t room = cluster_room_of(&disk, CLUSTER_RESERVE_LEAST);
    if (room != CLUSTER_ROOM_UNLIMITED)
        room -= (int64_t)(cost_of(repair, incoming_bytes, CLUSTER_RESERVE_LEAST) +
                          node_disk_step(repair->health));
    return cluster_room_bytes(room, CLUSTER_RESERVE_LEAST);
}

bool node_snapshot_room_admits(struct node_repair *repair, struct node_replica *replica,
                               uint64_t bytes)
{
    struct node_snapshot_room *room = &replica->repair->room;
    if (replica->group == CLUSTER_PLACEMENT_GROUP)
        return true;
    room->bytes = bytes < CLUSTER_AMOUNT_MAX ? bytes : CLUSTER_AMOUNT_MAX;
    room->own_bytes = node_snapshot_room_size(repair, replica);
    room->missing =
        missing_for(repair, base_excess(room->bytes, room->own_bytes), CLUSTER_RESERVE_LEAST);
    if (room->missing > 0)
        room->ask_at_ms = repair->node->now_ms + RETRY_MS;
    return room->missing == 0;
}

void node_snapshot_room_grow(struct node_replica *replica, uint64_t bytes)
{
    if (bytes > replica->repair->room.bytes && bytes <= CLUSTER_AMOUNT_MAX)
        replica->repair->room.bytes = bytes;
}

void node_snapshot_room_enforce(struct node_repair *repair, struct node_replica *replica)
{
    struct node_snapshot_room *room = &replica->repair->room;
    struct snapshot_install *install = replica->repair->rebuild.install;
    const struct snapshot_progress *progress = snapshot_install_progress(install);
    if (replica->group == CLUSTER_PLACEMENT_GROUP || progress->stage != SNAPSHOT_RECEIVING ||
        missing_for(repair, 0, CLUSTER_RESERVE_RUNNING) == 0)
        return;
    room->missing = missing_for(repair, 0, CLUSTER_RESERVE_LEAST);
    room->own_bytes = 0;
    room->abandoned_count += progress->bytes > 0 && room->abandoned_count < RETRY_DOUBLINGS_MAX;
    room->ask_at_ms = repair->node->now_ms + ((uint64_t)RETRY_MS << room->abandoned_count);
    snapshot_install_abandon(install);
}

BASE_COUNTER(shard_node_counters, rebuilds_missing_bytes, "rebuilds_missing_bytes", GAUGE, "bytes",
             "Space that must be freed on the disk for the snapshots that wait for room.");

void node_snapshot_room_report(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    uint64_t bytes = 0, for_one = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica_repair *own = node->replicas[i]->repair;
        if (own == NULL || !own->rebuild.is_needed || own->room.missing == 0)
            continue;
        bytes += base_excess(own->room.bytes, own->room.own_bytes);
        for_one = own->room.missing > for_one ? own->room.missing : for_one;
    }
    uint64_t for_all = for_one == 0 ? 0 : missing_for(repair, bytes, CLUSTER_RESERVE_LEAST);
    node->counters.rebuilds_missing_bytes = for_all > for_one ? for_all : for_one;
}

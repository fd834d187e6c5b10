/*
 * Refuses writes that add data when disks are nearly full.
 *
 * A node with less free space than it needs counts as full, and tells its peers with every message
 * of consensus. The leader of a group decides for the whole group:
 *
 *   - While a majority of the voters has room, writes go on, because they are durable there. A
 *     leader whose own disk is full hands the group over to a voter with room.
 *   - Otherwise the group refuses writes that add data. It also does so once a single voter has
 *     used up its reserve: that voter could store nothing, and would lag until it needs a rebuild.
 *   - The group takes no vnodes while any voter is full.
 *   - Reads, deletes, expiry, elections and the ends of transactions always go on. The reserve is
 *     for them.
 *
 * A node that was not heard for a while does not count as full, so writes go on after a node with a
 * full disk is stopped.
 */
#include <string.h>

#include "shard/node/node_int.h"

enum {
    /* A full disk has room again only when an eighth more than needed is free. Otherwise writes
     * would be refused and taken by turns while the free space varies around the limit. */
    ROOM_MARGIN_SHARE = 8,
    ROOM_RESERVE_SHARE = 4,       /* The reserve is a quarter of the space that is needed, and */
    ROOM_RESERVE_MAX = 512 << 20, /* at most this. */
    ROOM_SILENCE_MS = 5000,
    ROOM_FLUSH_SHARE = 16, /* On a full disk the state is flushed after flush_bytes / 16. */
};

/* Whether less than `limit` is free. If that was so before, the margin has to be free too. */
static bool is_below(uint64_t free_bytes, uint64_t limit, bool was_below)
{
    return free_bytes < limit + (was_below ? limit / ROOM_MARGIN_SHARE : 0);
}

/* ---- Messages about disks ---- */

struct base_bytes node_room_tell(struct shard_node *node, struct base_bytes body)
{
    if (!node->room.full)
        return body;
    Torc__Wire__Consensus room = TORC__WIRE__CONSENSUS__INIT;
    room.disk_free_bytes = node->room.free_bytes;
    room.disk_needed_bytes = node->room.needed_bytes;
    room.disk_spent = node->room.spent;
    /* Two packed protobuf messages, one behind the other, decode as one with the fields of both. */
    size_t size = body.size + protobuf_c_message_get_packed_size(&room.base);
    node->room_body =
        base_array_reserve(node->allocator, node->room_body, &node->room_body_capacity, size, 1);
    memcpy(node->room_body, body.data, body.size);
    protobuf_c_message_pack(&room.base, node->room_body + body.size);
    return base_bytes_of(node->room_body, size);
}

void node_room_heard(struct shard_node *node, uint32_t peer_id, const Torc__Wire__Consensus *body)
{
    struct node_peer *peer = node_find_peer(node, peer_id);
    bool full = body->disk_needed_bytes > 0;
    bool changed =
        peer->room.heard_ms == 0 || peer->room.full != full || peer->room.spent != body->disk_spent;
    peer->room = (struct node_room){.free_bytes = body->disk_free_bytes,
                                    .needed_bytes = body->disk_needed_bytes,
                                    .full = full,
                                    .spent = body->disk_spent,
                                    .heard_ms = node->now_ms};
    if (changed)
        node_room_judge(node);
}

/* ---- Decisions of leaders ---- */

/* Returns the state of a node's disk; NULL: the node was not heard lately. */
static const struct node_room *room_of(struct shard_node *node, uint32_t id)
{
    if (id == node->config.id)
        return &node->room;
    const struct node_peer *peer = node_find_peer(node, id);
    bool heard = peer != NULL && peer->room.heard_ms != 0 &&
                 peer->room.heard_ms + ROOM_SILENCE_MS >= node->now_ms;
    return heard ? &peer->room : NULL;
}

/* Whether a disk is worse than another one, or the first to be compared (`than` is NULL). A used-up
 * reserve counts before free space. */
static bool is_worse(const struct node_room *room, const struct node_room *than)
{
    if (than == NULL || room->spent != than->spent)
        return than == NULL || room->spent;
    return room->free_bytes < than->free_bytes;
}

/* Returns the disk because of which the group refuses writes that add data; its node is 0 if the
 * group takes them. *ret_roomy: a voter with room; 0: none. */
static struct shard_shortage judge(struct shard_node *node, const struct node_replica *replica,
                                   uint32_t *ret_roomy)
{
    uint32_t voters[CONSENSUS_MEMBERS_MAX], full_count = 0, full_node = 0;
    uint32_t count = shard_group_voters(replica->consensus, voters);
    const struct node_room *full = NULL;
    *ret_roomy = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct node_room *room = room_of(node, voters[i]);
        if (room != NULL && !room->full)
            *ret_roomy = voters[i];
        if (room == NULL || !room->full)
            continue;
        full_count++;
        if (is_worse(room, full)) {
            full = room;
            full_node = voters[i];
        }
    }
    /* This leader has no room and knows no voter to hand the group over to. */
    bool alone = node->room.full && *ret_roomy == 0;
    if (full == NULL || (count - full_count > count / 2 && !full->spent && !alone))
        return (struct shard_shortage){.any_full = full != NULL};
    return (struct shard_shortage){full_node, full->free_bytes, full->needed_bytes,
                                   .any_full = true};
}

void node_room_judge(struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        uint32_t roomy;
        if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL)
            continue;
        struct shard_shortage shortage = judge(node, replica, &roomy);
        shard_service_set_shortage(replica->service, &shortage);
        if (node->room.full && shortage.node == 0 && shard_service_leads(replica->service))
            node_hand_over_to(node, replica, roomy);
    }
}

void shard_node_disk_room(struct shard_node *node, uint64_t free_bytes, uint64_t needed_bytes)
{
    uint64_t reserve = needed_bytes / ROOM_RESERVE_SHARE;
    if (reserve > ROOM_RESERVE_MAX)
        reserve = ROOM_RESERVE_MAX;
    node->room = (struct node_room){
        .free_bytes = free_bytes,
        .needed_bytes = needed_bytes,
        .full = is_below(free_bytes, needed_bytes, node->room.full),
        .spent = is_below(free_bytes, reserve, node->room.spent),
    };
    node_room_judge(node);
    /* A flush lets the log drop entries, which frees space. */
    if (node->room.full && node->unflushed_bytes >= node->config.flush_bytes / ROOM_FLUSH_SHARE)
        node->unflushed_bytes = node->config.flush_bytes;
}

bool shard_node_disk_is_full(const struct shard_node *node)
{
    return node->room.full;
}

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
 *   - Until a reserve is used up, scripts go on that remove something before they add anything.
 *   - The group takes no vnodes while the disk of any member is tight: it has no room for copies
 *     (ring/plan/nodes/room.h). That comes well before it is full.
 *   - Reads, deletes, expiry, elections and the ends of transactions always go on. The reserve is
 *     for them.
 *
 * A node that was not heard for a while does not count as full, so writes go on after a node with a
 * full disk is stopped.
 */
#include "shard/node/health/health_int.h"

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

/* ---- Decisions of leaders ---- */

/* Returns the state of a node's disk; NULL: the node was not heard lately. */
static const struct node_room *room_of(struct node_health *health, uint32_t id)
{
    struct node_core *node = health->node;
    if (id == node->config.id)
        return &health->room;
    const struct node_peer *peer = node_find_peer(node, id);
    if (peer == NULL)
        return NULL;
    const struct node_room *room = &node_peer_health(health, peer)->room;
    return room->heard_ms != 0 && room->heard_ms + ROOM_SILENCE_MS >= node->now_ms ? room : NULL;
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
 * group takes them. *ret_roomy: a voter with room, if possible one that does not lag; 0: none. */
static struct shard_shortage judge(struct node_health *health, const struct node_replica *replica,
                                   uint32_t *ret_roomy)
{
    uint32_t voters[CONSENSUS_MEMBERS_MAX], full_count = 0, full_node = 0;
    uint32_t count = shard_group_voters(replica->consensus, voters);
    const struct node_room *full = NULL;
    *ret_roomy = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct node_room *room = room_of(health, voters[i]);
        if (room != NULL && !room->full &&
            (*ret_roomy == 0 || !node_lags_for_handover(replica, voters[i])))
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
    bool alone = health->room.full && *ret_roomy == 0;
    if (full == NULL || (count - full_count > count / 2 && !full->spent && !alone))
        return (struct shard_shortage){.any_full = full != NULL};
    return (struct shard_shortage){full_node, full->free_bytes, full->needed_bytes,
                                   .any_full = true, .is_spent = full->spent};
}

/* Learners count too, since they store the same entries. */
static bool has_tight_member(struct node_health *health, const struct node_replica *replica)
{
    const struct consensus_members *members = shard_group_members(replica->consensus);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct node_room *room = room_of(health, members->list[i].node);
        if (room != NULL && room->tight)
            return true;
    }
    return false;
}

/* Decides for every group that is led here whether it takes writes that add data. */
static void judge_groups(struct node_health *health)
{
    struct node_core *node = health->node;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        uint32_t roomy;
        if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL)
            continue;
        struct shard_shortage shortage = judge(health, replica, &roomy);
        shortage.any_tight = has_tight_member(health, replica);
        shard_service_set_shortage(replica->service, &shortage);
        /* A resting leader would not trim its key journal. */
        if (shortage.any_full && shard_service_has_to_trim(replica->service))
            node_wake_replica(replica);
        if (health->room.full && shortage.node == 0 && shard_service_leads(replica->service))
            node_hand_over_to(node, replica, roomy, "the disk of this node is nearly full");
    }
}

/* ---- Messages about disks ---- */

/* Has every message of consensus tell the state of this node's disk while that is nearly full. A disk
 * that is only tight tells its free space alone. */
static void tell_peers(struct node_health *health)
{
    Torc__Wire__Consensus fields = TORC__WIRE__CONSENSUS__INIT;
    if (health->room.full) {
        fields.disk_free_bytes = health->room.free_bytes;
        fields.disk_needed_bytes = health->room.needed_bytes;
        fields.disk_spent = health->room.spent;
    } else if (health->room.tight) {
        fields.disk_free_bytes = health->room.free_bytes > 0 ? health->room.free_bytes : 1;
    }
    node_set_trailer(health->node, &fields);
}

void node_room_heard(struct node_health *health, const struct node_peer *peer,
                     const Torc__Wire__Consensus *body)
{
    struct node_room *room = &node_peer_health(health, peer)->room;
    bool full = body->disk_needed_bytes > 0, tight = full || body->disk_free_bytes > 0;
    bool changed = room->heard_ms == 0 || room->tight != tight || room->full != full ||
                   room->spent != body->disk_spent;
    *room = (struct node_room){.free_bytes = body->disk_free_bytes,
                               .needed_bytes = body->disk_needed_bytes,
                               .tight = tight,
                               .full = full,
                               .spent = body->disk_spent,
                               .heard_ms = health->node->now_ms};
    if (changed)
        judge_groups(health);
}

BASE_COUNTER(shard_node_counters, moves_missing_bytes, "moves_missing_bytes", GAUGE, "bytes",
             "Space that must be freed on the disk before the shards here take vnodes.");

/* Vnodes arrive through the log, so the free space drops in steps. The next step must fit too. */
static uint64_t missing_for_vnodes(const struct node_health *health)
{
    const struct cluster_disk disk = node_disk(health);
    uint64_t to_begin = cluster_room_missing(cluster_room_of(&disk, CLUSTER_RESERVE_LEAST), 0);
    uint64_t to_step = cluster_room_missing(cluster_room_of(&disk, CLUSTER_RESERVE_RUNNING),
                                            health->disk_step_bytes);
    return to_begin > to_step ? to_begin : to_step;
}

void node_disk_room(struct node_health *health, uint64_t free_bytes, uint64_t needed_bytes)
{
    struct node_core *node = health->node;
    uint64_t reserve = needed_bytes / ROOM_RESERVE_SHARE;
    if (reserve > ROOM_RESERVE_MAX)
        reserve = ROOM_RESERVE_MAX;
    health->room = (struct node_room){
        .free_bytes = free_bytes,
        .needed_bytes = needed_bytes,
        .full = is_below(free_bytes, needed_bytes, health->room.full),
        .spent = is_below(free_bytes, reserve, health->room.spent),
    };
    node->counters.moves_missing_bytes = missing_for_vnodes(health);
    health->room.tight = health->room.full || node->counters.moves_missing_bytes > 0;
    tell_peers(health);
    judge_groups(health);
    /* A flush lets the log drop entries, which frees space. */
    if (health->room.full)
        node_flush_early(node, node->config.flush_bytes / ROOM_FLUSH_SHARE);
}

void node_set_disk(struct node_health *health, uint64_t size_bytes, uint64_t id,
                   uint64_t step_bytes)
{
    health->disk_size_bytes = size_bytes;
    health->disk_id = id;
    health->disk_step_bytes = step_bytes;
}

uint64_t node_disk_step(const struct node_health *health)
{
    return health->disk_step_bytes;
}

uint64_t node_disk_id(const struct node_health *health)
{
    return health->disk_id;
}

uint64_t node_disk_size(const struct node_health *health)
{
    return health->disk_size_bytes;
}

const struct node_room *node_room(const struct node_health *health)
{
    return &health->room;
}

struct cluster_disk node_disk(const struct node_health *health)
{
    return (struct cluster_disk){.size = health->disk_size_bytes,
                                 .free = health->room.free_bytes,
                                 .needed = health->room.needed_bytes,
                                 .id = health->disk_id};
}

bool node_peer_is_full(const struct node_health *health, const struct node_peer *peer)
{
    return node_peer_health(health, peer)->room.full;
}

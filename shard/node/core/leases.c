/*
 * Grants routers leases on their copy of the users, and holds back the result of a change of users until all routers
 * obey it (docs/understand/security.md#leases-on-the-users).
 *
 * A router needs the leases of a majority of the placement group's voters. So once a majority has no lease on an
 * older version left, no router has.
 *
 * The result of an urgent change of the map is held too, until all nodes have that map. They push it to their routers.
 */
#include "lib/access/lease.h"
#include "lib/wire/keyspace.h"
#include "shard/node/core/core.h"
#include "shard/placement/placement.h"

enum {
    POLL_INTERVAL_MS = 5,
    /* Beyond these two a result is dropped. Its sender repeats the change, which is harmless. */
    HELD_MAX = 1024,
    HELD_MS_MAX = 2 * ACCESS_LEASE_HOLD_MS,
    /* A node that is down must not make the change fail. */
    URGENT_MS_MAX = WIRE_KEYSPACE_NODE_GRACE_MS + WIRE_KEYSPACE_SENDER_GRACE_MS,
};

/* It outlasts its route: a router whose connection has broken still serves its clients. */
struct node_lease {
    uint64_t route, version, until_ms;
};

struct node_held_result {
    uint64_t route, id, version, map_version, since_ms, due_ms;
};

void node_leases_init(struct node_core *node)
{
    if (node->config.recovered_batch > 0) /* Without a log, no earlier start had a map. */
        node->access.forgotten_until_ms = node->now_ms + ACCESS_LEASE_HOLD_MS;
}

void node_leases_free(struct node_core *node)
{
    struct node_access *access = &node->access;
    base_array_free(node->allocator, access->leases, &access->lease_capacity,
                    sizeof(*access->leases));
    base_array_free(node->allocator, access->held, &access->held_capacity, sizeof(*access->held));
}

/* ---- Leases ---- */

/* Drops the expired leases. NULL: the route has none. */
static struct node_lease *lease_find(struct node_core *node, uint64_t route)
{
    struct node_access *access = &node->access;
    for (size_t i = 0; i < access->lease_count;) {
        if (access->leases[i].until_ms <= node->now_ms)
            access->leases[i] = access->leases[--access->lease_count];
        else if (access->leases[i++].route == route)
            return &access->leases[i - 1];
    }
    return NULL;
}

bool node_lease_grant(struct node_core *node, uint64_t route, uint64_t version)
{
    struct node_access *access = &node->access;
    struct node_lease *lease = lease_find(node, route);
    if (lease != NULL && version > lease->version)
        lease->version = version;
    /* Before the end of its handshake, the node may run on an older copy of its directory. */
    if (node->greeting || version < access->record.version || version < node->map.access_version ||
        (lease == NULL && access->lease_count == SHARD_NODE_REQUESTERS_MAX))
        return false;
    if (lease == NULL) {
        access->leases =
            base_array_reserve(node->allocator, access->leases, &access->lease_capacity,
                               access->lease_count + 1, sizeof(*access->leases));
        lease = &access->leases[access->lease_count++];
    }
    *lease = (struct node_lease){route, version, node->now_ms + ACCESS_LEASE_HOLD_MS};
    return true;
}

static bool is_in_force_before(const struct node_core *node, const struct node_lease *lease,
                               uint64_t version)
{
    return lease->until_ms > node->now_ms && lease->version < version;
}

void node_leases_recall(struct node_core *node)
{
    Torc__Wire__AccessReply reply = TORC__WIRE__ACCESS_REPLY__INIT;
    reply.version = node->access.record.version;
    for (size_t i = 0; i < node->access.lease_count; i++) {
        const struct node_lease *lease = &node->access.leases[i];
        if (is_in_force_before(node, lease, reply.version))
            node_send(node, 0, lease->route, WIRE_TYPE_ACCESS, &reply.base, base_bytes_of(NULL, 0));
    }
}

uint64_t node_leases_obeyed_version(const struct node_core *node)
{
    const struct node_access *access = &node->access;
    uint64_t version = node->now_ms < access->forgotten_until_ms ? 0 : access->record.version;
    for (size_t i = 0; i < access->lease_count; i++) {
        if (is_in_force_before(node, &access->leases[i], version))
            version = access->leases[i].version;
    }
    return version;
}

/* ---- Held results ---- */

void node_leases_hold_result(struct node_core *node, const struct shard_placement_result *result)
{
    struct node_access *access = &node->access;
    if (access->held_count == HELD_MAX)
        return;
    access->held = base_array_reserve(node->allocator, access->held, &access->held_capacity,
                                      access->held_count + 1, sizeof(*access->held));
    access->held[access->held_count++] = (struct node_held_result){
        result->route,          result->id,   result->users_version,
        result->urgent_version, node->now_ms, node->now_ms + URGENT_MS_MAX};
}

static uint64_t obeyed_version_of(struct node_core *node, uint32_t id)
{
    if (id == node->config.id)
        return node_leases_obeyed_version(node);
    const struct node_peer *peer = node_find_peer(node, id);
    return peer == NULL ? 0 : peer->obeyed_access_version;
}

static bool is_obeyed(struct node_core *node, uint64_t version)
{
    const struct cluster_map_group *group = &node->map.groups[0];
    size_t voter_count = 0, count = 0;
    for (size_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        voter_count += replica->voter;
        count += replica->voter && obeyed_version_of(node, replica->node) >= version;
    }
    return count > voter_count / 2;
}

/* Returns whether all peers have the map. If `announces`, tells the others of it. */
static bool has_spread(struct node_core *node, uint64_t version, bool announces)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    bool has_all = true;
    request.known_version = node->map.version;
    request.announces = true;
    for (size_t i = 0; i < node->peer_count; i++) {
        has_all &= node->peers[i].map_version >= version;
        if (announces && node->peers[i].map_version < version)
            node_send(node, node->peers[i].id, 0, WIRE_TYPE_MAP_REQUEST, &request.base,
                      base_bytes_of(NULL, 0));
    }
    return has_all;
}

/* New keyspace notifications must reach the routers too. */
static uint64_t grace_ms(const struct node_core *node, const struct node_held_result *held)
{
    bool is_new =
        node->map.keyspace_events != 0 && held->since_ms < node->events_gained_ms + URGENT_MS_MAX;
    return held->map_version != 0 && is_new ? WIRE_KEYSPACE_SENDER_GRACE_MS : 0;
}

/* A voter that lacks the version would fetch the whole record for each poll. It learns of that otherwise. */
static void poll_voters(struct node_core *node)
{
    const struct cluster_map_group *group = &node->map.groups[0];
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.known_version = UINT64_MAX;
    for (size_t i = 0; i < group->replica_count; i++) {
        uint32_t id = group->replicas[i].node;
        if (group->replicas[i].voter && node_find_peer(node, id) != NULL)
            node_send(node, id, 0, WIRE_TYPE_ACCESS_REQUEST, &request.base, base_bytes_of(NULL, 0));
    }
    node->access.poll_at_ms = node->now_ms + POLL_INTERVAL_MS;
}

void node_leases_turn(struct node_core *node)
{
    struct node_access *access = &node->access;
    size_t kept = 0;
    bool polls = node->now_ms >= node_leases_wake_at(node);
    for (size_t i = 0; i < access->held_count; i++) {
        struct node_held_result held = access->held[i];
        if (has_spread(node, held.map_version, polls))
            held.due_ms = base_earlier(held.due_ms, node->now_ms + grace_ms(node, &held));
        if (is_obeyed(node, held.version) && node->now_ms >= held.due_ms)
            node_send_result(node, held.route, held.id, TORC_OK, "", node_place_leader(node));
        else if (node->now_ms < held.since_ms + HELD_MS_MAX)
            access->held[kept++] = held;
    }
    access->held_count = kept;
    if (node->now_ms >= node_leases_wake_at(node))
        poll_voters(node);
}

uint64_t node_leases_wake_at(const struct node_core *node)
{
    return node->access.held_count > 0 ? node->access.poll_at_ms : BASE_NEVER;
}

#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/mutant.h"
#include "base/version.h"
#include "cluster/codec.h"
#include "shard/node/node_int.h"

static const uint8_t hint_key[] = {'m', 'm', 'a', 'p'};
/* The value has the birth of the cluster: made_ms and hash, 8 bytes each. */
static const uint8_t birth_key[] = {'m', 'b', 'o', 'r', 'n'};
enum { BIRTH_ROW_SIZE = 16, MAP_BUSY_INTERVAL_MS = 100 };

enum { PLACE_SELF = 0 }; /* The route of changes that this node itself asks for. */

/* ---- Taking a map ---- */

static void find_shared_groups(struct shard_node *node)
{
    for (uint32_t g = 0; g < node->map.group_count; g++) {
        const struct cluster_map_group *group = &node->map.groups[g];
        if (cluster_map_replica_on(group, node->config.id) == NULL)
            continue;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            struct node_peer *peer = node_find_peer(node, group->replicas[i].node);
            if (peer != NULL)
                peer->shares_group = true;
        }
    }
}

/* Makes the list of peers from the map. Keeps what is known of a peer, unless its storage id has
 * changed. */
static void rebuild_peers(struct shard_node *node)
{
    size_t count = 0;
    for (uint32_t i = 0; i < node->map.node_count; i++)
        count += node->map.nodes[i].id != node->config.id;
    struct node_peer *peers =
        count == 0 ? NULL : base_alloc_zero(node->allocator, count * sizeof(*peers));
    size_t at = 0;
    for (uint32_t i = 0; i < node->map.node_count; i++) {
        const struct cluster_map_node *from = &node->map.nodes[i];
        if (from->id == node->config.id)
            continue;
        struct node_peer *known = node_find_peer(node, from->id);
        if (known != NULL && memcmp(&known->storage, &from->storage, sizeof(from->storage)) == 0) {
            peers[at] = *known;
            peers[at].shares_group = false;
            known->outbox = NULL;
        } else {
            peers[at].id = from->id;
            peers[at].heard_ms = peers[at].reached_ms = node->now_ms;
            peers[at].storage = from->storage;
            peers[at].outbox = shard_codec_outbox_new(node->allocator);
        }
        at++;
    }
    for (size_t i = 0; i < node->peer_count; i++)
        shard_codec_outbox_free(node->peers[i].outbox);
    base_free(node->allocator, node->peers, node->peer_count * sizeof(*node->peers));
    node->peers = peers;
    node->peer_count = count;
    find_shared_groups(node);
}

static bool same_nodes(const struct cluster_map *a, const struct cluster_map *b)
{
    if (a->node_count != b->node_count)
        return false;
    for (uint32_t i = 0; i < a->node_count; i++) {
        const struct cluster_map_node *one = &a->nodes[i], *other = &b->nodes[i];
        if (one->id != other->id ||
            memcmp(&one->storage, &other->storage, sizeof(one->storage)) != 0 ||
            strcmp(one->address, other->address) != 0)
            return false;
    }
    return true;
}

void shard_node_map_put(struct store_batch *batch, const struct cluster_map *map)
{
    struct base_bytes encoded;
    uint8_t birth[BIRTH_ROW_SIZE];
    cluster_map_encode(map, map->allocator, &encoded);
    base_put_le64(birth, map->birth.made_ms);
    base_put_le64(birth + 8, map->birth.hash);
    store_batch_put(batch, base_bytes_of(hint_key, sizeof(hint_key)), encoded);
    store_batch_put(batch, base_bytes_of(birth_key, sizeof(birth_key)),
                    base_bytes_of(birth, sizeof(birth)));
    base_free(map->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
}

/* Writes the map for the next start of this node, which then knows the addresses of its peers. It is
 * never the truth for voting. A flush writes all of the state that is in memory, and while vnodes
 * move there are several maps a second: so only new addresses are worth one. */
static void write_map_hint(struct shard_node *node, bool flush)
{
    struct store_batch *batch = store_batch_new(node->allocator);
    shard_node_map_put(batch, &node->map);
    /* If the store is busy, it keeps the older map, which also names peers to ask. */
    if (store_kv_write(node->kv, batch) == TORC_OK && flush)
        store_kv_flush(node->kv);
    store_batch_free(batch);
}

bool node_map_is_kept(const struct shard_node *node)
{
    const struct node_replica *placement = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    return (placement != NULL && node_is_made_by_init(&placement->birth.group)) ||
           node_map_is_flushed(node);
}

bool node_map_is_flushed(const struct shard_node *node)
{
    struct store_value hint;
    if (store_kv_get_flushed(node->kv, base_bytes_of(hint_key, sizeof(hint_key)), &hint) != TORC_OK)
        return false;
    store_value_release(&hint);
    return true;
}

/* Reads the birth of the cluster. Earlier versions did not store it. Then a peer tells it. */
static void read_birth(struct shard_node *node)
{
    struct store_value row;
    if (store_kv_get(node->kv, NULL, base_bytes_of(birth_key, sizeof(birth_key)), &row) != TORC_OK)
        return;
    if (row.bytes.size == BIRTH_ROW_SIZE)
        node->map.birth = (struct cluster_map_birth){.made_ms = base_get_le64(row.bytes.data),
                                                     .hash = base_get_le64(row.bytes.data + 8)};
    store_value_release(&row);
}

void node_read_map_hint(struct shard_node *node)
{
    struct store_value hint;
    if (store_kv_get(node->kv, NULL, base_bytes_of(hint_key, sizeof(hint_key)), &hint) != TORC_OK)
        return;
    /* Ignore a stored map that does not decode. It cannot be from a newer version: such data has a
     * higher level, and this version refuses to open it. */
    if (cluster_map_decode(hint.bytes, &node->map) == TORC_OK) {
        /* The mark came before the map, unless the disk has lost what it called synced. */
        (void)node_level_raise(node, node->map.feature_level);
        node->nodes_version = node->map.version;
        read_birth(node);
        rebuild_peers(node);
        node->place_at_ms = node->now_ms;
    }
    store_value_release(&hint);
}

/* Members of the placement group have the birth in their REPLICA record. Other nodes learn it with the
 * map. */
static struct cluster_map_birth cluster_birth(const struct shard_node *node)
{
    const struct node_replica *placement = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (placement == NULL)
        return node->map.birth;
    return (struct cluster_map_birth){.made_ms = placement->birth.made_ms,
                                      .hash = placement->birth.first_entry_hash};
}

/* Returns the node's map as a message. Free it with torc__wire__map__free_unpacked. */
static Torc__Wire__Map *map_message(const struct shard_node *node)
{
    struct base_bytes encoded;
    cluster_map_encode(&node->map, node->allocator, &encoded);
    Torc__Wire__Map *map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    TORC_ASSERT(map != NULL);
    base_free(node->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    return map;
}

void node_send_map(struct shard_node *node, uint64_t route, uint64_t known_version)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    struct cluster_map_birth birth = cluster_birth(node);
    reply.made_ms = birth.made_ms;
    reply.first_entry_hash = birth.hash;
    reply.heard_node = node->map.witness.node;
    reply.version = node->map.version;
    struct cluster_addresses_message addresses;
    cluster_addresses_write(&node->addresses.known, &addresses);
    reply.addresses = addresses.pointers;
    reply.n_addresses = addresses.count;
    reply.map = node->map.version > known_version ? map_message(node) : NULL;
    node_send(node, 0, route, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    if (reply.map != NULL)
        torc__wire__map__free_unpacked(reply.map, NULL);
}

static bool is_welcomed(const struct shard_node *node)
{
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->peers[i].welcomed)
            return true;
    }
    return false;
}

void node_greet_new_peers(struct shard_node *node)
{
    if (!is_welcomed(node) && !node->has_taken_part && node->config.recovered_batch > 0)
        node_greet(node); /* Peers know whether this log is complete. */
}

void node_take_map(struct shard_node *node, const struct cluster_map *map)
{
    TORC_ASSERT(map->version > node->map.version || TORC_MUTANT(OLD_MAP_TAKEN));
    if (!node_level_admits(node, map))
        return;
    struct cluster_map_birth birth = cluster_birth(node);
    bool nodes_change = !same_nodes(&node->map, map);
    cluster_map_copy(&node->map, map);
    node->map.birth = birth;
    rebuild_peers(node);
    if (nodes_change)
        node_greet_new_peers(node);
    write_map_hint(node, nodes_change);
    node->place_at_ms = node->now_ms;
    if (nodes_change)
        node->nodes_version = map->version;
    if (!node->members_change)
        node->members_at_ms = node->now_ms;
    for (size_t i = 0; i < node->replica_count; i++)
        node->replicas[i]->rests_until_ms = 0; /* The map may have work for its leader. */
    node_requesters_push_map(node);
}

/* ---- The map's messages ---- */

static void take_newer_map(struct shard_node *node, const Torc__Wire__MapReply *reply)
{
    struct cluster_map_birth birth = cluster_birth(node);
    struct cluster_map_birth found = {.made_ms = reply->made_ms, .hash = reply->first_entry_hash};
    if (birth.hash != 0 && found.hash != 0 && found.hash != birth.hash) {
        node->counters.refused_foreign++; /* Another cluster was made with the same id. */
        return;
    }
    if (birth.hash == 0)
        node->map.birth = found;
    if (reply->map == NULL || (reply->map->version <= node->map.version &&
                               !(TORC_MUTANT(OLD_MAP_TAKEN) && reply->map->version > 0)))
        return;
    /* Check the level before decoding. A map of a newer version may break rules that hold here. */
    if (!node_level_is_known(node, reply->map->feature_level))
        return;
    struct cluster_map map;
    cluster_map_init(&map, node->allocator);
    if (cluster_map_read(reply->map, &map) != TORC_OK ||
        memcmp(&map.cluster, &node->config.cluster, sizeof(map.cluster)) != 0)
        node->counters.refused_malformed++;
    else
        node_take_map(node, &map);
    cluster_map_fini(&map);
}

/* Brings the map to a peer that may know no node to ask: it is new, or was away while nodes changed.
 * Nodes of the first map get that one from `init` alone, together with the placement group. */
static void bring_map(struct shard_node *node, uint32_t to, uint64_t its_version)
{
    const struct cluster_map_node *peer = cluster_map_find_node(&node->map, to);
    if (node->map.feature_level < CLUSTER_LEVEL_MEMBERS || node->map.birth.hash == 0 ||
        peer == NULL || its_version >= node->nodes_version ||
        (its_version == 0 && !peer->joined && node->map.groups[0].order == 0))
        return;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.map = map_message(node);
    init.made_ms = node->map.birth.made_ms;
    init.running_hash = node->map.birth.hash;
    node_send(node, to, 0, WIRE_TYPE_INIT, &init.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(init.map, NULL);
}

static bool names_node(const Torc__Wire__Map *map, uint32_t id, const struct wire_id *storage)
{
    for (size_t i = 0; map != NULL && i < map->n_nodes; i++) {
        const Torc__Wire__Node *named = map->nodes[i];
        if (named->id == id && named->storage.len == WIRE_ID_SIZE &&
            memcmp(named->storage.data, storage->bytes, WIRE_ID_SIZE) == 0)
            return true;
    }
    return false;
}

/* Only a node of the running cluster brings a map. If the sender is a peer, shard_node_receive has checked
 * its storage id. Another sender may have joined while this node was away: then the map that it brings
 * names it, and has the birth of this node's cluster. */
static bool may_bring(struct shard_node *node, const struct wire_envelope *envelope,
                      const Torc__Wire__Init *init)
{
    if (envelope->node == 0 || envelope->to_node != node->config.id)
        return false;
    if (node_find_peer(node, envelope->node) != NULL)
        return true;
    return names_node(init->map, envelope->node, &envelope->storage) &&
           envelope->node != node->config.id && !cluster_map_had_node(&node->map, envelope->node) &&
           (node->map.version == 0 || cluster_birth(node).hash == init->running_hash);
}

/* Takes a map that a node has brought, if it names this node with its data directory. */
static void take_brought_map(struct shard_node *node, const struct wire_envelope *envelope,
                             const Torc__Wire__Init *init)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    reply.map = init->map;
    reply.made_ms = init->made_ms;
    reply.first_entry_hash = init->running_hash;
    if (may_bring(node, envelope, init) &&
        names_node(init->map, node->config.id, &node->config.storage))
        take_newer_map(node, &reply);
    else
        node->counters.refused_foreign++;
}

void node_handle_map(struct shard_node *node, uint32_t from, const Torc__Wire__MapReply *reply)
{
    take_newer_map(node, reply);
    bring_map(node, from, reply->version);
    node_addresses_exchange(node, from, reply);
}

void node_send_result(struct shard_node *node, uint64_t route, uint64_t id, enum torc_status status,
                      const char *text, uint32_t leader_node)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.id = id;
    result.status = (uint32_t)status;
    result.text = (char *)(uintptr_t)text;
    result.leader_node = leader_node;
    if (route == PLACE_SELF)
        node_handle_result(node, &result);
    else
        node_send(node, 0, route, WIRE_TYPE_RESULT, &result.base, base_bytes_of(NULL, 0));
}

void node_handle_place(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place)
{
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL &&
        node_level_answer(node, route, place))
        return;
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS) {
        node_handle_transfer(node, route, place);
        return;
    }
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_ANNOUNCE_ADDRESSES) {
        node_handle_addresses(node, route, place);
        return;
    }
    struct node_replica *replica = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (replica == NULL || replica->state != NODE_REPLICA_RUNNING) {
        node_send_result(node, route, place->id, TORC_NOT_LEADER,
                         "this node has no replica of the placement group", 0);
        return;
    }
    size_t size = torc__wire__place__get_packed_size(place);
    uint8_t *packed = base_alloc(node->allocator, size + 1);
    torc__wire__place__pack(place, packed);
    enum torc_status status = shard_placement_change(replica->placement, route, place->id,
                                                     base_bytes_of(packed, size), node->now_ms);
    base_free(node->allocator, packed, size + 1);
    replica->dirty = true;
    if (status != TORC_OK)
        node_send_result(node, route, place->id, status, torc_status_text(status),
                         shard_placement_leader_node(replica->placement));
}

/* ---- Init ---- */

/* Returns NULL if this node may take the map as its first one; else the reason, for people. */
static const char *init_flaw(const struct shard_node *node, const struct cluster_map *map)
{
    const struct cluster_map_node *self = cluster_map_find_node(map, node->config.id);
    if (memcmp(&map->cluster, &node->config.cluster, sizeof(map->cluster)) != 0)
        return "the map is of another cluster than this node was formatted for";
    if (map->version != 1)
        return "a first map has version 1";
    if (self == NULL)
        return "the map does not name this node";
    if (memcmp(&self->storage, &node->config.storage, sizeof(self->storage)) != 0)
        return "the map names another storage id for this node; `torc-shard format` printed the "
               "right one";
    if (map->feature_level > TORC_LEVEL_MAX)
        return "the map has a feature level that this version does not know: start a newer "
               "torc-shard";
    if (map->limits.request_size_max > node->config.entry_bytes_max - WIRE_ENTRY_HEADER_SIZE)
        return "the map's largest request does not fit into an entry of this node's log";
    return NULL;
}

/* Returns true if another cluster with this id exists already. During an `init`, the first nodes that
 * have the map speak to those that do not have it yet. Such peers are in the map, so they do not
 * count. */
static bool exists_elsewhere(const struct shard_node *node, const struct cluster_map *map)
{
    const struct cluster_map_witness *witness = &node->map.witness;
    if (witness->node == 0 || TORC_MUTANT(SECOND_CLUSTER))
        return false;
    const struct cluster_map_node *named = cluster_map_find_node(map, witness->node);
    return witness->knew_earlier_life || named == NULL ||
           memcmp(&named->storage, &witness->storage, sizeof(named->storage)) != 0;
}

static const char *refusal_text(const struct shard_node *node, enum torc_status status)
{
    if (status != TORC_EXISTS)
        return torc_status_text(status);
    return node->map.version > 0 ? "this node has another map already"
                                 : "a node of a cluster with this id speaks to this node: the "
                                   "cluster exists, and this node's data was lost";
}

/* Builds this node's replica of the placement group from the group's first entry. */
static enum torc_status accept_first(struct shard_node *node, uint64_t route,
                                     const struct cluster_map *map, struct base_bytes first)
{
    /* The node had a replica once. A new one would not know what that has promised. */
    if (node->map.version > 0)
        return TORC_EXISTS;
    if (first.size > node->config.entry_bytes_max)
        return TORC_TOO_LARGE;
    struct base_buffer *entry = base_buffer_copy(node->pool, first);
    struct node_replica *replica =
        entry == NULL ? NULL : node_begin_birth(node, map, &map->groups[0], entry);
    base_buffer_unref(entry);
    if (replica == NULL)
        return TORC_BUSY;
    replica->init_route = route;
    return TORC_OK;
}

static void accept_init(struct shard_node *node, uint64_t route, const struct cluster_map *map)
{
    struct base_bytes first;
    shard_placement_first_entry(map, node->allocator, &first);
    const struct node_replica *replica = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    enum torc_status status = TORC_OK;
    bool later = false; /* The answer comes when the replica is born. */
    if (replica != NULL) {
        if (replica->birth.first_entry_hash != base_hash(first))
            status = TORC_EXISTS;
        later = status == TORC_OK && replica->state == NODE_REPLICA_BORN;
    } else if (node->map.version == 0 && exists_elsewhere(node, map)) {
        status = TORC_EXISTS;
    } else if (node->map.version == 0 && !node_level_raise(node, map->feature_level)) {
        status = TORC_BUSY; /* `init` asks again. */
    } else if (cluster_map_replica_on(&map->groups[0], node->config.id) != NULL) {
        status = accept_first(node, route, map, first);
        later = status == TORC_OK;
    } else if (node->map.version == 0) {
        node->map.birth = (struct cluster_map_birth){map->birth.made_ms, base_hash(first)};
        node_take_map(node, map);
    } else if (node->map.birth.hash != 0 && node->map.birth.hash != base_hash(first)) {
        status = TORC_EXISTS;
    }
    base_free(node->allocator, (void *)(uintptr_t)first.data, first.size);
    if (!later)
        node_send_result(node, route, 0, status, refusal_text(node, status), 0);
}

void node_handle_init(struct shard_node *node, uint64_t route, const struct wire_envelope *envelope,
                      const Torc__Wire__Init *init)
{
    if (init->running_hash != 0) {
        take_brought_map(node, envelope, init);
        return;
    }
    if (envelope->node != 0) { /* Only `torc-admin init` sends a first map, or takes one back. */
        node->counters.refused_foreign++;
        return;
    }
    if (init->renewal != NULL) {
        node_handle_renewal(node, route, init->renewal);
        return;
    }
    struct cluster_map map;
    cluster_map_init(&map, node->allocator);
    const char *flaw = "the map does not decode or breaks a rule";
    if (cluster_map_read(init->map, &map) == TORC_OK)
        flaw = init_flaw(node, &map);
    map.birth.made_ms = init->made_ms;
    if (map.birth.made_ms == 0)
        map.birth.made_ms = node->wall_ms; /* Earlier versions of torc-admin do not send it. */
    if (flaw != NULL)
        node_send_result(node, route, 0, TORC_INVALID, flaw, 0);
    else
        accept_init(node, route, &map);
    cluster_map_fini(&map);
}

/* ---- Asking for changes ---- */

uint32_t node_place_leader(const struct shard_node *node)
{
    const struct node_replica *placement = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (placement != NULL && placement->state == NODE_REPLICA_RUNNING)
        return shard_placement_leader_node(placement->placement);
    return node->place_node;
}

uint32_t node_place_target(struct shard_node *node)
{
    uint32_t to = node_place_leader(node);
    const struct cluster_map_group *group = &node->map.groups[0];
    uint32_t round = node->place_rounds++;
    return to != 0 && round % 2 == 0 ? to : group->replicas[round / 2 % group->replica_count].node;
}

void node_place(struct shard_node *node, uint32_t to, const Torc__Wire__Place *place)
{
    if (to == node->config.id)
        node_handle_place(node, PLACE_SELF, place);
    else
        node_send(node, to, 0, WIRE_TYPE_PLACE, &place->base, base_bytes_of(NULL, 0));
}

void node_handle_result(struct shard_node *node, const Torc__Wire__Result *result)
{
    if (result->status == TORC_NOT_LEADER)
        node->place_node = result->leader_node;
    else if (result->status == TORC_OK)
        node->map_at_ms = node->now_ms; /* There is a newer map. */
    /* After other errors the node asks again later. The status shows changes that are impossible. */
}

/* ---- The turn ---- */

/* Each step of a change of members waits for the map, so nodes ask more often meanwhile. */
static uint32_t map_interval_ms(const struct shard_node *node)
{
    return node->members_change ? MAP_BUSY_INTERVAL_MS : NODE_MAP_INTERVAL_MS;
}

/* Returns the peer to ask in this interval. If the clocks of all nodes agree, each node is asked by one
 * other. So even a node without replicas hears from a peer. If it has lost its data, it learns in this
 * way that its cluster exists, and does not become a second one
 * (docs/adr/0011-birth-of-a-cluster.md). */
static uint32_t map_peer(const struct shard_node *node)
{
    size_t next = 0; /* Index of the first peer with a higher id. */
    while (next < node->peer_count && node->peers[next].id < node->config.id)
        next++;
    return node->peers[(next + node->wall_ms / map_interval_ms(node)) % node->peer_count].id;
}

/* Asks a peer for a newer map. Members of the placement group ask too: their replica may lag, or may
 * have been removed. */
static void ask_for_map(struct shard_node *node)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = node->map.version;
    node_send(node, map_peer(node), 0, WIRE_TYPE_MAP_REQUEST, &request.base,
              base_bytes_of(NULL, 0));
}

void node_map_turn(struct shard_node *node)
{
    if (node->map.version == 0)
        return;
    if (node->map.birth.hash == 0)
        node->map.birth =
            cluster_birth(node); /* The stored map of an earlier version does not have it. */
    if (node->place_at_ms != 0 && node->now_ms >= node->place_at_ms)
        node->place_at_ms = node_births_turn(node) ? node->now_ms + NODE_PLACE_INTERVAL_MS : 0;
    node_addresses_turn(node);
    if (node->peer_count == 0) {
        node->map_at_ms = 0;
        return;
    }
    if (node->now_ms < node->map_at_ms)
        return;
    node->map_at_ms = node->now_ms + map_interval_ms(node);
    if (!node_map_is_flushed(node))
        write_map_hint(node, true); /* The store was busy. */
    ask_for_map(node);
}

#include "shard/driver/rebuild.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/hash.h"
#include "lib/base/log.h"
#include "lib/base/version.h"
#include "ring/cluster/addresses.h"
#include "ring/cluster/codec.h"
#include "ring/plan/nodes/repair.h"
#include "lib/net/call.h"
#include "shard/node/node.h"
#include "shard/store/driver/background.h"
#include "shard/store/driver/damage.h"
#include "shard/store/driver/note.h"
#include "shard/store/driver/renewal.h"
#include "shard/store/driver/rocks.h"

enum {
    CALL_MS = 1000,
    PAUSE_MS = 300,
    REFUSED_PAUSE_MS = 10000, /* Each order is an entry in the log of the placement group. */
    PATIENT_ROUNDS = 2, /* Each peer is asked so often before a log line says that none leads. */
    TEXT_SIZE = 256,
};

struct peers {
    uint8_t birth[8]; /* The hash of struct cluster_map_birth. */
    char addresses[CLUSTER_MAP_NODES_MAX][CLUSTER_ADDRESS_SIZE];
};

/* The file DIR/peers has the birth, and then each address with its NUL, filled up with NULs to a multiple
 * of this size. So files that have only one such slot for each address still read. */
enum { SLOT_SIZE = CLUSTER_SHORT_ADDRESS_SIZE };

static const struct store_note peers_note = {"peers", UINT64_C(0x315352454550) /* "PEERS1" */};

struct shard_rebuild {
    const struct shard_driver_config *config;
    struct store_directory *directory;
    struct wire_id cluster, storage;
    struct store_background background;
    pthread_mutex_t mutex;              /* Guards `announced`. */
    struct cluster_addresses announced; /* Nodes that have moved. */
    atomic_bool is_due;                 /* The thread has ended its work. */
    /* Until then, used by the thread only: */
    struct peers peers;
    size_t peer_count;
    struct cluster_map map; /* The newest that a peer has sent. */
    uint64_t obstacle_hash; /* The text that was logged last has this hash. 0: there was none. */
    uint64_t replicas[CLUSTER_GROUPS_MAX];
    uint32_t nodes[CLUSTER_GROUPS_MAX];
};

/* ---- Peers ---- */

static size_t peers_of(const struct cluster_map *map, uint64_t node, struct peers *ret_peers)
{
    size_t count = 0;
    memset(ret_peers, 0, sizeof(*ret_peers));
    base_put_le64(ret_peers->birth, map->birth.hash);
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (map->nodes[i].id != node && cluster_node_has_address(&map->nodes[i]))
            snprintf(ret_peers->addresses[count++], CLUSTER_ADDRESS_SIZE, "%s",
                     map->nodes[i].address);
    }
    return count;
}

static size_t filled_size(size_t length)
{
    return (length / SLOT_SIZE + 1) * SLOT_SIZE;
}

void shard_rebuild_encode_peers(const struct shard_driver_config *config,
                                const struct cluster_map *map, struct base_builder *out)
{
    struct peers peers;
    size_t count = peers_of(map, config->node, &peers);
    base_builder_append(out, base_bytes_of(peers.birth, sizeof(peers.birth)));
    for (size_t i = 0; i < count; i++)
        base_builder_append(
            out, base_bytes_of(peers.addresses[i], filled_size(strlen(peers.addresses[i]))));
}

bool shard_rebuild_keep_peers(const struct shard_driver_config *config, struct base_bytes contents)
{
    struct base_bytes stored;
    bool is_kept = false;
    if (store_note_read(config->dir, &peers_note, &stored) == TORC_OK) {
        is_kept = base_bytes_equal(stored, contents);
        store_note_free(stored);
    }
    return is_kept || store_note_write(config->dir, &peers_note, contents);
}

/* Returns their number. */
static size_t read_peers(const char *dir, struct peers *ret_peers)
{
    struct base_bytes stored;
    size_t count = 0;
    if (store_note_read(dir, &peers_note, &stored) != TORC_OK)
        return 0;
    size_t at = sizeof(ret_peers->birth);
    if (stored.size >= at)
        memcpy(ret_peers->birth, stored.data, at);
    while (at < stored.size && count < CLUSTER_MAP_NODES_MAX) {
        const char *address = (const char *)stored.data + at;
        size_t length = strnlen(address, stored.size - at);
        snprintf(ret_peers->addresses[count++], CLUSTER_ADDRESS_SIZE, "%.*s", (int)length, address);
        at += filled_size(length);
    }
    store_note_free(stored);
    return count;
}

bool shard_rebuild_is_possible(const struct shard_driver_config *config)
{
    struct peers peers;
    return config->replace_after_ms != 0 && read_peers(config->dir, &peers) > 0;
}

struct store_directory_expectation
shard_rebuild_expectation(const struct shard_driver_config *config)
{
    return (struct store_directory_expectation){.node = (uint32_t)config->node,
                                                .cluster_id = config->cluster,
                                                .feature_level_max = TORC_LEVEL_MAX,
                                                .may_lack_parts =
                                                    shard_rebuild_is_possible(config)};
}

/* ---- The thread ---- */

static void log_obstacle(struct shard_rebuild *rebuild, const char *text)
{
    char quoted[2 * TEXT_SIZE];
    uint64_t hash = base_hash(base_bytes_text(text));
    if (hash == rebuild->obstacle_hash)
        return;
    rebuild->obstacle_hash = hash;
    base_log(BASE_LOG_WARN, "rebuild_waits",
             "node=%" PRIu64 " why=%s remedy=\"if this lasts, see docs/run/repair.md\"",
             rebuild->config->node, base_log_quote(quoted, sizeof(quoted), text, strlen(text)));
}

/* False: the peer has sent no map of this cluster that is as new as the last one. */
static bool fetch_map(struct shard_rebuild *rebuild, struct net_client *client)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    struct wire_envelope answer;
    const ProtobufCMessage *body;
    if (net_client_call(client, WIRE_TYPE_MAP_REQUEST, &request.base, base_bytes_of(NULL, 0),
                        WIRE_TYPE_MAP, CALL_MS, &answer, &body) != TORC_OK)
        return false;
    const Torc__Wire__MapReply *reply = (const Torc__Wire__MapReply *)body;
    uint64_t birth = base_get_le64(rebuild->peers.birth);
    if (reply->map == NULL || reply->map->version < rebuild->map.version ||
        memcmp(&answer.cluster, &rebuild->cluster, sizeof(answer.cluster)) != 0 ||
        (birth != 0 && reply->first_entry_hash != birth) ||
        cluster_map_read(reply->map, &rebuild->map) != TORC_OK)
        return false;
    rebuild->map.birth = (struct cluster_map_birth){reply->made_ms, reply->first_entry_hash};
    const struct cluster_map_node *self =
        cluster_map_find_node(&rebuild->map, (uint32_t)rebuild->config->node);
    if (self == NULL || memcmp(&self->storage, &rebuild->storage, sizeof(self->storage)) != 0) {
        log_obstacle(rebuild, "the cluster's map does not have this node and data directory");
        return false;
    }
    if (self->lost) {
        log_obstacle(rebuild, "a recovery has left this node out, so it keeps its data");
        return false;
    }
    rebuild->peer_count = peers_of(&rebuild->map, rebuild->config->node, &rebuild->peers);
    return true;
}

/* Counts the replicas in the map that may have data here. Lists those that have no successor yet in
 * `replace`. */
static size_t find_old_replicas(struct shard_rebuild *rebuild, Torc__Wire__ReplaceReplicas *replace)
{
    size_t count = 0;
    replace->replicas = rebuild->replicas;
    replace->nodes = rebuild->nodes;
    replace->n_replicas = replace->n_nodes = 0;
    for (uint32_t i = 0; i < rebuild->map.group_count; i++) {
        const struct cluster_map_group *group = &rebuild->map.groups[i];
        const struct cluster_map_replica *here =
            cluster_map_replica_on(group, (uint32_t)rebuild->config->node);
        /* `init` builds the first replicas of the placement group without marking them as used. */
        bool is_first = group->id == CLUSTER_PLACEMENT_GROUP && group->order == 0;
        if (here == NULL || (!here->used && !is_first))
            continue;
        count++;
        if (here->fate == CLUSTER_STAYS) {
            replace->replicas[replace->n_replicas++] = here->id;
            replace->nodes[replace->n_nodes++] = here->node;
        }
    }
    return count;
}

/* Returns the answer of the peer. TORC_OK also proves that the peer leads the placement group. */
static enum torc_status order(struct shard_rebuild *rebuild, struct net_client *client,
                              Torc__Wire__ReplaceReplicas *replace)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    struct wire_envelope answer;
    const ProtobufCMessage *body;
    place.id = store_background_now_ms();
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = replace;
    if (net_client_call(client, WIRE_TYPE_PLACE, &place.base, base_bytes_of(NULL, 0),
                        WIRE_TYPE_RESULT, CALL_MS, &answer, &body) != TORC_OK)
        return TORC_TIMEOUT;
    const Torc__Wire__Result *result = (const Torc__Wire__Result *)body;
    if (result->status == TORC_OK || result->status == TORC_NOT_LEADER ||
        result->status == TORC_UNKNOWN || result->status == TORC_BUSY)
        return (enum torc_status)result->status;
    log_obstacle(rebuild, result->text);
    return TORC_CONDITION;
}

/* Does the next step with one peer. Returns the pause before the next one. */
static uint64_t ask(struct shard_rebuild *rebuild, struct net_client *client)
{
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    if (!fetch_map(rebuild, client))
        return PAUSE_MS;
    if (find_old_replicas(rebuild, &replace) > 0 && replace.n_replicas == 0) {
        log_obstacle(rebuild, "not all shards have removed the damaged replicas yet; each needs a "
                              "majority of its other replicas for that");
        return PAUSE_MS;
    }
    /* An empty order changes nothing. It makes sure that the deciding map is not an old one. */
    enum torc_status status = order(rebuild, client, &replace);
    rebuild->is_due = status == TORC_OK && fetch_map(rebuild, client) &&
                      find_old_replicas(rebuild, &replace) == 0;
    return status == TORC_CONDITION ? REFUSED_PAUSE_MS : PAUSE_MS;
}

/* Goes round the known peers and the announced addresses. A map does not replace the latter, because
 * the map gets an address only some time after the announcement. */
static void choose_address(struct shard_rebuild *rebuild, size_t turn,
                           char ret_address[CLUSTER_ADDRESS_SIZE])
{
    pthread_mutex_lock(&rebuild->mutex);
    size_t at = turn % (rebuild->peer_count + rebuild->announced.count);
    memcpy(ret_address,
           at < rebuild->peer_count ? rebuild->peers.addresses[at]
                                    : rebuild->announced.list[at - rebuild->peer_count].address,
           CLUSTER_ADDRESS_SIZE);
    pthread_mutex_unlock(&rebuild->mutex);
}

static void *run(void *context)
{
    struct shard_rebuild *rebuild = context;
    uint64_t pause_ms = cluster_repair_lost_wait_ms(rebuild->config->replace_after_ms);
    for (size_t turn = 0; rebuild->peer_count > 0 && !rebuild->is_due &&
                          store_background_pause(&rebuild->background, pause_ms);
         turn++) {
        struct net_client *client;
        char address[CLUSTER_ADDRESS_SIZE];
        pause_ms = PAUSE_MS;
        if (turn == PATIENT_ROUNDS * rebuild->peer_count && rebuild->obstacle_hash == 0)
            log_obstacle(rebuild,
                         "no leader of shard 0 has answered yet; that shard "
                         "needs a majority of its other replicas. If those have moved, run "
                         "`torc-admin node address` for one of them again");
        choose_address(rebuild, turn, address);
        if (net_client_open(address, &rebuild->cluster, &client) != TORC_OK)
            continue;
        net_client_use_keys(client, rebuild->config->keys);
        pause_ms = ask(rebuild, client);
        net_client_close(client);
    }
    return NULL;
}

/* ---- The new directory ---- */

/* The new state has nothing but the map. Peers bring none to a node of the first map. */
static enum torc_status make_state(void *context, const char *state_path)
{
    const struct shard_rebuild *rebuild = context;
    struct store_rocks_config config = store_rocks_config_default(state_path);
    char text[STORE_DIRECTORY_TEXT_SIZE];
    struct store_kv *kv;
    config.create = true;
    config.free_size_min = STORE_ROCKS_FREE_SIZE;
    enum torc_status status = store_rocks_open(&config, text, sizeof(text), &kv);
    if (status != TORC_OK)
        return status;
    struct store_batch *batch = store_batch_new(base_allocator_system());
    shard_node_map_put(batch, &rebuild->map);
    status = store_rocks_write_flushed(kv, batch);
    store_batch_free(batch);
    store_kv_close(kv);
    return status;
}

bool shard_rebuild_empty_directory(struct shard_rebuild *rebuild)
{
    const struct shard_driver_config *config = rebuild->config;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    TORC_ASSERT(rebuild->is_due);
    /* The path may lead to other data by now. */
    enum torc_status status =
        store_directory_check_place(rebuild->directory, config->dir, text, sizeof(text));
    if (status == TORC_OK)
        status = store_renewal_empty(rebuild->directory, make_state, rebuild);
    if (status == TORC_OK && !store_note_remove(config->dir, STORE_DAMAGE_FILE))
        status = TORC_IO;
    if (status == TORC_OK)
        base_log(BASE_LOG_WARN, "rebuild_begins",
                 "node=%" PRIu64 " dir=\"%s\" why=\"all shards have removed the damaged replicas: "
                 "log and state were emptied, and new replicas get snapshots\" remedy=\"test the "
                 "disk and the memory of this machine\"",
                 config->node, config->dir);
    else
        base_log(BASE_LOG_ERROR, "refused",
                 "node=%" PRIu64
                 " dir=\"%s\" why=\"the damaged log and state cannot be replaced by "
                 "empty ones: %s\" remedy=\"check the disk, its free space and that the directory "
                 "is in its place, then start the node again\"",
                 config->node, config->dir, torc_status_text(status));
    return status == TORC_OK;
}

/* ---- Life ---- */

struct shard_rebuild *shard_rebuild_new(const struct shard_driver_config *config,
                                        struct store_directory *directory)
{
    if (!shard_rebuild_is_possible(config))
        return NULL;
    const struct store_superblock *superblock = store_directory_superblock(directory);
    struct shard_rebuild *rebuild = base_alloc_zero(base_allocator_system(), sizeof(*rebuild));
    rebuild->peer_count = read_peers(config->dir, &rebuild->peers);
    rebuild->config = config;
    rebuild->directory = directory;
    memcpy(rebuild->cluster.bytes, superblock->cluster_id, WIRE_ID_SIZE);
    memcpy(rebuild->storage.bytes, superblock->storage_id, WIRE_ID_SIZE);
    cluster_map_init(&rebuild->map, base_allocator_system());
    rebuild->announced.allocator = base_allocator_system();
    pthread_mutex_init(&rebuild->mutex, NULL);
    store_background_start(&rebuild->background, run, rebuild);
    return rebuild;
}

void shard_rebuild_free(struct shard_rebuild *rebuild)
{
    if (rebuild == NULL)
        return;
    store_background_stop(&rebuild->background);
    pthread_mutex_destroy(&rebuild->mutex);
    cluster_addresses_fini(&rebuild->announced);
    cluster_map_fini(&rebuild->map);
    base_free(base_allocator_system(), rebuild, sizeof(*rebuild));
}

void shard_rebuild_add_addresses(struct shard_rebuild *rebuild,
                                 const Torc__Wire__AnnounceAddresses *message)
{
    pthread_mutex_lock(&rebuild->mutex);
    cluster_addresses_merge(&rebuild->announced, message->known, message->n_known,
                            NULL /* any node */);
    pthread_mutex_unlock(&rebuild->mutex);
}

bool shard_rebuild_is_due(const struct shard_rebuild *rebuild)
{
    return rebuild->is_due;
}

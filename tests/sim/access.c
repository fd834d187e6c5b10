#include "tests/sim/access.h"

#include <string.h>

#include "lib/access/codec.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

static struct access_key last_key(const struct sim *sim)
{
    return (struct access_key){
        .key = {1, sim->access.keys_made}, .role = ACCESS_ROLE_CLIENT, .name = "guest"};
}

void access_change(struct sim *sim)
{
    const struct sim_host *leader = host_leader(sim, CLUSTER_PLACEMENT_GROUP);
    if (leader == NULL)
        return;
    const struct access_record *record = shard_node_access(leader->node);
    if (record->key_count == 0)
        sim->access.keys_made++;
    struct access_key key = last_key(sim);
    Torc__Wire__AccessKey added = access_key_message(&key), *added_list = &added;
    char *name = key.name;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.version = record->version;
    change.add_keys = &added_list;
    change.n_add_keys = record->key_count == 0;
    change.revoke_keys = &name;
    change.n_revoke_keys = record->key_count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS;
    place.change_access = &change;
    sim_trace(sim, "change access", SIM_TOOL, record->version, record->key_count, 0);
    map_change(sim, &place);
}

/* ---- A node's file ---- */

static struct sim_access_copy copy_of(const struct access_record *record)
{
    struct sim_access_copy copy = {.version = record->version, .key_count = record->key_count};
    if (record->key_count > 0)
        copy.key = record->keys[0];
    return copy;
}

/* A wiped disk has no such file. */
static struct sim_access_copy file_of(const struct sim_host *host)
{
    bool has_file =
        memcmp(host->access.storage.bytes, host->superblock.storage_id, WIRE_ID_SIZE) == 0;
    return has_file ? host->access.stored : (struct sim_access_copy){0};
}

void access_load(struct sim *sim, struct sim_host *host)
{
    struct sim_access_copy file = file_of(host);
    const struct access_record record = {
        .version = file.version, .key_count = file.key_count, .keys = &file.key};
    shard_node_take_access(host->node, &record);
    shard_node_access_stored(host->node, record.version);
    host->access.version_in_memory = file.version;
    sim->coverage->access_records_loaded += file.version != 0;
}

void access_look(struct sim *sim, struct sim_host *host)
{
    const struct access_record *record = shard_node_access(host->node);
    if (record->version != file_of(host).version) {
        memcpy(host->access.storage.bytes, host->superblock.storage_id, WIRE_ID_SIZE);
        host->access.stored = copy_of(record);
        shard_node_access_stored(host->node, record->version);
        sim->coverage->access_records_stored++;
    }
    struct access_key key = last_key(sim);
    if (sim->access.keys_made == 0 || sim->healed ||
        access_record_find_key(record, key.key) != NULL)
        return;
    shard_node_key_refused(host->node, key.key, "127.0.0.1");
    sim->coverage->keys_refused++;
}

/* ---- The checker ---- */

void access_check(struct sim *sim, struct sim_host *host)
{
    const struct access_record *record = shard_node_access(host->node);
    if (record->version < host->access.version_in_memory)
        sim_fail(sim, "access", "node %u goes back from version %llu of the access record to %llu",
                 host->id, (unsigned long long)host->access.version_in_memory,
                 (unsigned long long)record->version);
    host->access.version_in_memory = record->version;
    struct sim_access_copy *seen = &sim->access.seen[record->version % ACCESS_VERSIONS_KEPT];
    if (record->version > seen->version)
        *seen = copy_of(record);
    if (record->version == seen->version &&
        (record->key_count != seen->key_count ||
         (seen->key_count > 0 && access_record_find_key(record, seen->key.key) == NULL)))
        sim_fail(sim, "access", "node %u has other keys in version %llu than an earlier node",
                 host->id, (unsigned long long)record->version);
}

const struct sim_host *access_find_behind(const struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    for (uint32_t i = 0; i < sim->options.nodes && map != NULL; i++) {
        const struct sim_host *host = &sim->hosts[i];
        if (host->node != NULL && host->identity == SIM_GENUINE &&
            cluster_map_find_node(map, host->id) != NULL &&
            file_of(host).version < map->access_version)
            return host;
    }
    return NULL;
}

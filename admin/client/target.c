#include "admin/client/target.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/births.h"
#include "admin/client/dev_file.h"
#include "admin/client/discover.h"
#include "admin/client/level.h"
#include "admin/client/map.h"
#include "admin/client/messages.h"
#include "admin/client/name_wait.h"
#include "lib/base/hex.h"
#include "lib/net/address.h"
#include "ring/cluster/addresses.h"

enum { MAP_TIMEOUT_MS = 2000 };

static_assert((int)NET_CLUSTER_SEED_SIZE <= (int)ADMIN_TARGET_ADDRESS_SIZE, "a seed fits");
static_assert((int)CLUSTER_ADDRESS_SIZE <= (int)ADMIN_TARGET_ADDRESS_SIZE, "an address fits");
static_assert((int)ADMIN_AGREE_ID_SIZE == (int)WIRE_ID_SIZE, "questions name the id");

int admin_command_line_read(const struct admin_usage *usage, const char *json_help, int argc,
                            char **argv, struct admin_command_line *ret_line)
{
    *ret_line = (struct admin_command_line){.json = false};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(ret_line->where),
        ADMIN_FLAG_OPTION("--json", json_help == NULL ? "for programs" : json_help,
                          &ret_line->json),
    };
    return admin_options_read(usage, ADMIN_OPTIONS(options), argc, argv,
                              &ret_line->positional_count);
}

bool admin_id_read(const char *text, size_t size, struct wire_id *ret_id)
{
    const struct base_bytes digits = base_bytes_of(text, size);
    return base_hex_is_lower(digits, 2 * WIRE_ID_SIZE) &&
           base_hex_read(digits, WIRE_ID_SIZE, ret_id->bytes);
}

struct admin_text admin_address_host(const char *address)
{
    char host[NET_ADDRESS_HOST_SIZE];
    return admin_text("%s", net_address_host(address, host));
}

struct admin_text admin_address(const char *host, unsigned port)
{
    char address[NET_ADDRESS_TEXT_SIZE];
    return admin_text("%s", net_address_join(host, port, address));
}

struct admin_text admin_key_text(const uint8_t key[NET_KEY_SIZE])
{
    struct admin_text text;
    base_hex_write(key, NET_KEY_SIZE, text.text);
    return text;
}

struct admin_text admin_id_text(const uint8_t *bytes, size_t size)
{
    struct admin_text id;
    base_hex_write(bytes, size < WIRE_ID_SIZE ? size : WIRE_ID_SIZE, id.text);
    return id;
}

static int addresses_read(const char *text, struct admin_target *target)
{
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        if (target->count == ADMIN_TARGET_NODES_MAX)
            return admin_refuse("--nodes takes at most %d nodes", ADMIN_TARGET_NODES_MAX);
        char *address = target->addresses[target->count++];
        /* A node's number means nothing before the map is known, and would resolve as an IP address. */
        if (strspn(text, "0123456789") == size || !admin_address_complete(text, size, address))
            return admin_refuse("--nodes: '%.*s' is not an address; it must be such as db1, "
                                "db1:7401 or tcp://127.0.0.1:7380, several with commas between",
                                (int)size, text);
        text += size + (text[size] == ',' ? 1 : 0);
    }
    return 0;
}

static int target_find(const struct admin_target_options *options, struct admin_target *ret_target)
{
    memset(ret_target, 0, sizeof(*ret_target));
    int code = admin_keys_load(options->nodes == NULL ? options->dir : NULL);
    const struct net_keys *keys = admin_keys();
    if (code != 0)
        return code;
    if (keys != NULL)
        memcpy(ret_target->cluster.bytes, keys->file.cluster, WIRE_ID_SIZE);
    if (options->nodes != NULL)
        return addresses_read(options->nodes, ret_target);
    if (keys != NULL && options->dir == NULL) {
        for (; ret_target->count < keys->file.seed_count; ret_target->count++)
            memcpy(ret_target->addresses[ret_target->count], keys->file.seeds[ret_target->count],
                   NET_CLUSTER_SEED_SIZE);
        return 0;
    }
    struct admin_dev dev;
    if (options->dir == NULL && getenv("TORC_DEV") == NULL && access(".torc", F_OK) != 0)
        return admin_refuse("no cluster is named: give --profile DIR or --nodes ADDRESSES. There "
                            "is no cluster in .torc either, which %s makes",
                            ADMIN_COMMAND("dev up"));
    code = admin_dev_need(options->dir == NULL ? ".torc" : options->dir, &dev);
    if (code == 0 && options->dir == NULL)
        code = admin_keys_load(dev.dir);
    if (code != 0)
        return code;
    ret_target->dev = true;
    bool good = admin_id_read(dev.cluster, strlen(dev.cluster), &ret_target->cluster);
    for (uint32_t i = 0; i < dev.node_count; i++) {
        ret_target->ids[i] = admin_dev_node_id(&dev, i);
        ADMIN_STORE(ret_target->addresses[ret_target->count++], "%s",
                    admin_dev_address(&dev, i).text);
    }
    return good ? 0
                : admin_refuse("%s/cluster.json: the cluster's id must be 32 hexadecimal digits",
                               dev.dir);
}

int admin_target_find(const struct admin_target_options *options, struct admin_target *ret_target)
{
    int code = target_find(options, ret_target);
    if (code != 0)
        return code;
    /* Other key files may belong to another cluster than the profile does. */
    const char *profile = admin_keys_profile(), *key = admin_keys_path();
    const char *where = ret_target->addresses[0];
    if (ret_target->dev)
        where = options->dir != NULL ? options->dir : ".torc";
    else if (profile != NULL && key != NULL && strncmp(key, profile, strlen(profile)) == 0 &&
             key[strlen(profile)] == '/')
        where = profile;
    admin_agree_name_cluster(where, ret_target->cluster.bytes);
    return 0;
}

struct found_map {           /* The answer of a node. */
    struct cluster_map *map; /* NULL: the node has no valid one, or does not answer. */
    const char *address;
    uint64_t made_ms, birth;
    const char *failure; /* Why the node does not answer. NULL: it does. */
    enum admin_failure kind;
    bool damaged; /* The node sent a map that breaks a rule. */
};

bool admin_address_is_lost(const char *address)
{
    return strncmp(address, CLUSTER_MOVING_ADDRESS, strlen(CLUSTER_MOVING_ADDRESS)) == 0;
}

static struct found_map map_ask(struct admin_caller *caller, const char *address)
{
    struct found_map found = {.address = address};
    const Torc__Wire__MapReply *reply;
    enum torc_status status =
        admin_caller_ask_map(caller, address, 0 /* known_version */, MAP_TIMEOUT_MS, &reply);
    if (status != TORC_OK) {
        found.failure = admin_caller_failure(caller, status);
        found.kind = admin_caller_failure_kind(caller, status);
        return found;
    }
    found.made_ms = reply->made_ms;
    found.birth = reply->first_entry_hash;
    found.map = admin_map_read(reply->map);
    found.damaged = reply->map != NULL && found.map == NULL;
    if (found.map != NULL) {
        /* With the addresses that nodes have announced, all commands find these nodes before the map has them. */
        struct cluster_addresses known = {.allocator = base_allocator_system()};
        cluster_addresses_merge(&known, reply->addresses, reply->n_addresses, NULL /* any node */);
        cluster_addresses_apply(&known, found.map->nodes, found.map->node_count,
                                found.map->version);
        cluster_addresses_fini(&known);
    }
    return found;
}

struct cluster_map *admin_target_map_of(struct admin_caller *caller, const char *address)
{
    return map_ask(caller, address).map;
}

/* Whether `found` is better than `best`: the newer map, or the map of the older cluster if two have
 * the same id. Then it also warns. */
static bool is_better(const struct found_map *found, const struct found_map *best)
{

    if (found->map == NULL || best->map == NULL)
        return found->map != NULL;
    if (found->birth == 0 || best->birth == 0 || found->birth == best->birth)
        return found->map->version > best->map->version;
    bool older = found->made_ms < best->made_ms;
    const struct found_map *shown = older ? found : best, *other = older ? best : found;
    admin_fail("two clusters have this id: that of the node at %s (%s), which is the older one and "
               "is meant here, and that of the node at %s (%s). " ADMIN_BIRTH_HELP,
               shown->address, admin_birth_text(shown->made_ms, shown->birth).text, other->address,
               admin_birth_text(other->made_ms, other->birth).text);
    return older;
}

/* Adds the map's nodes that the target does not have. */
static void nodes_add(struct admin_target *target, const struct cluster_map *map)
{
    for (size_t i = 0; i < map->node_count; i++) {
        size_t j = 0;
        while (j < target->count && strcmp(target->addresses[j], map->nodes[i].address) != 0)
            j++;
        if (j == target->count && j < ADMIN_TARGET_NODES_MAX) {
            admin_store(target->addresses[j], ADMIN_TARGET_ADDRESS_SIZE, "%s",
                        map->nodes[i].address);
            target->count++;
        }
    }
}

static void map_find(struct admin_caller *caller, size_t index, void *context)
{
    struct found_map *all = context;
    all[index] = map_ask(caller, all[index].address);
}

/* Asks all nodes of the target, and asks again while none has a map and a name may be the cause. */
static void maps_find(const struct admin_target *target, struct found_map *all)
{
    struct admin_wait wait = admin_name_wait_begin();
    for (size_t i = 0; i < target->count; i++)
        all[i].address = target->addresses[i];
    do {
        const struct found_map *awaited = NULL;
        admin_ask_each(&target->cluster, target->count, map_find, all);
        for (size_t i = 0; i < target->count; i++) {
            if (all[i].map != NULL)
                return;
            if (awaited == NULL && all[i].failure != NULL &&
                admin_name_may_cure(all[i].address, all[i].kind))
                awaited = &all[i];
        }
        if (awaited == NULL || admin_wait_is_over(&wait))
            return;
        admin_wait_say(&wait, "waiting for the node at %s, which %s", awaited->address,
                       awaited->failure);
    } while (admin_wait_next(&wait));
}

int admin_target_map(struct admin_target *target, struct cluster_map **ret_map)
{
    struct found_map best = {.map = NULL};
    const char *mapless = NULL; /* The first node that answers and has no map. */
    const char *damaged = NULL; /* A node that sent a damaged map. */
    struct found_map all[ADMIN_TARGET_NODES_MAX];
    maps_find(target, all);
    for (size_t i = 0; i < target->count; i++) {
        struct found_map found = all[i];
        if (found.damaged)
            damaged = target->addresses[i];
        else if (found.map == NULL && found.failure == NULL && mapless == NULL)
            mapless = target->addresses[i];
        if (is_better(&found, &best)) {
            struct found_map before = best;
            best = found;
            found = before;
        }
        admin_map_free(found.map);
    }
    struct cluster_map *newest = best.map;
    if (newest == NULL && damaged != NULL)
        return admin_fail("the node at %s sent a damaged map; ask another one with --nodes",
                          damaged);
    if (newest == NULL && mapless != NULL)
        return admin_fail(
            "the node at %s has no map, and no other node that was asked has one. %s", mapless,
            admin_text(ADMIN_MAPLESS_ADVICE("%s") "%s", ADMIN_COMMAND("init"), ADMIN_LOST_HELP)
                .text);
    for (size_t i = 0; newest == NULL && i < target->count; i++) {
        if (all[i].kind >= ADMIN_FAILURE_HANDSHAKE)
            return admin_fail("the node at %s %s", all[i].address, all[i].failure);
        if (all[i].kind == ADMIN_FAILURE_NAME)
            return admin_fail(
                "the node at %s %s, and no other node that was asked answers; " ADMIN_NAME_HELP,
                all[i].address, all[i].failure);
    }
    if (newest == NULL)
        return admin_fail("none of the %zu nodes asked (%s%s) answers; %s", target->count,
                          target->addresses[0], target->count > 1 ? ", ..." : "",
                          target->dev
                              ? admin_text("%s shows what runs here", ADMIN_COMMAND("dev ps")).text
                              : ADMIN_SILENT_HELP);
    if ((admin_map_is_whole(newest) ? admin_level_check(newest)
                                    : admin_fail(ADMIN_MAP_UNREADABLE)) != 0) {
        admin_map_free(newest);
        return 1;
    }
    nodes_add(target, newest);
    memcpy(target->cluster.bytes, newest->cluster.bytes, WIRE_ID_SIZE);
    admin_agree_name_cluster(NULL /* where */, target->cluster.bytes);
    *ret_map = newest;
    return 0;
}

int admin_target_open(const struct admin_target_options *options, struct admin_target *ret_target,
                      struct cluster_map **ret_map)
{
    const int code = admin_target_find(options, ret_target);
    return code != 0 ? code : admin_target_map(ret_target, ret_map);
}

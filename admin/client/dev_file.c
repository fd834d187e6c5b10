#include "admin/client/dev_file.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/hex.h"
#include "lib/base/whole_file.h"
#include "ring/cluster/map.h"

enum { DEV_FILE_VERSION = 1 };
/* Older versions of torc must refuse a secure cluster: they would start it without keys. */
enum { DEV_FILE_VERSION_SECURE = 2 };

static const char *const phase_names[] = {"formatting", "formatted", "ready"};

/* ---- Names ---- */

size_t admin_dev_process_count(const struct admin_dev *dev)
{
    return dev->node_count + 1 + dev->history;
}

bool admin_dev_is_router(const struct admin_dev *dev, size_t index)
{
    return index == dev->node_count;
}

bool admin_dev_is_recorder(const struct admin_dev *dev, size_t index)
{
    return index == dev->node_count + 1;
}

uint32_t admin_dev_node_id(const struct admin_dev *dev, size_t index)
{
    return dev->new_ids[index] != 0 ? dev->new_ids[index] : (uint32_t)index + 1;
}

struct admin_text admin_dev_name(const struct admin_dev *dev, size_t index)
{
    TORC_ASSERT(index < admin_dev_process_count(dev));
    if (index >= dev->node_count)
        return admin_text(admin_dev_is_router(dev, index) ? "r1" : "h1");
    return admin_text("s%u", (unsigned)(index + 1) % 1000);
}

size_t admin_dev_find(const struct admin_dev *dev, const char *name)
{
    for (size_t i = 0; i < admin_dev_process_count(dev); i++) {
        if (strcmp(admin_dev_name(dev, i).text, name) == 0)
            return i;
    }
    return SIZE_MAX;
}

struct admin_text admin_dev_address(const struct admin_dev *dev, size_t index)
{
    TORC_ASSERT(index < dev->node_count);
    return admin_text("tcp://127.0.0.1:%u", (unsigned)dev->port + 1 + (unsigned)index);
}

struct admin_text admin_dev_zone(const struct admin_dev *dev, size_t index)
{
    if (dev->zone_count == 0 || index >= dev->node_count)
        return admin_text("");
    return admin_text("z%u", (uint8_t)(index % dev->zone_count + 1));
}

struct admin_text admin_dev_file_path(const struct admin_dev *dev, const char *name)
{
    const struct admin_text path = admin_path(dev->dir, name);
    TORC_ASSERT(path.text[0] != '\0'); /* admin_dev_load leaves room for these names. */
    return path;
}

struct admin_text admin_dev_path(const struct admin_dev *dev, size_t index, const char *suffix)
{
    return admin_dev_file_path(dev,
                               admin_text("%s%s", admin_dev_name(dev, index).text, suffix).text);
}

uint32_t admin_dev_replica_count(const struct admin_dev *dev)
{
    return dev->node_count - dev->added_count >= 3 ? 3 : 1;
}

/* ---- Files ---- */

int admin_dev_store_json(const struct admin_dev *dev, const char *name, json_t *json, bool synced)
{
    char *text = json_dumps(json, JSON_INDENT(2));
    struct admin_text path = admin_dev_file_path(dev, name);
    if (text == NULL)
        return admin_fail("%s cannot be written: a text in it is not UTF-8", path.text);
    const struct base_whole_file file = {
        .path = path.text, .mode = 0644, .draft_ending = ".new", .is_volatile = !synced};
    const struct base_bytes bytes = base_bytes_text(text);
    int code = base_whole_file_write(&file, &bytes, 1) == BASE_WHOLE_FILE_WRITTEN
                   ? 0
                   : admin_fail("%s cannot be written: %s", path.text, strerror(errno));
    free(text);
    return code;
}

int admin_dev_store(const struct admin_dev *dev)
{
    json_t *nodes = json_array();
    for (uint32_t i = 0; i < dev->node_count; i++)
        ADMIN_JSON_APPEND(nodes, "node", admin_dev_node_id(dev, i), "storage", dev->storage[i]);
    json_t *json = ADMIN_JSON("version", json_integer(DEV_FILE_VERSION), "phase",
                              phase_names[dev->phase], "cluster", dev->cluster, "port", dev->port,
                              "shards", dev->shard_count, "lease_ms", dev->lease_ms, "consensus",
                              admin_consensus_name(dev->protocols.consensus), "commit",
                              admin_commit_name(dev->protocols.commit), "nodes", nodes);
    if (dev->zone_count > 0)
        ADMIN_JSON_SET(json, "zones", dev->zone_count);
    if (dev->added_count > 0) {
        ADMIN_JSON_SET(json, "added", dev->added_count, "joining", dev->joining_count);
    }
    if (dev->history)
        ADMIN_JSON_SET(json, "history", json_true());
    if (dev->secure) {
        ADMIN_JSON_SET(json, "version", json_integer(DEV_FILE_VERSION_SECURE), "secure",
                       json_true());
    }
    int code = admin_dev_store_json(dev, "cluster.json", json, true);
    json_decref(json);
    return code;
}

static bool is_id(const char *text)
{
    return base_hex_is_lower(base_bytes_text(text), ADMIN_ID_TEXT_SIZE - 1);
}

/* Reads the fields of cluster.json into *dev. Returns NULL, or what is wrong. */
static const char *dev_read(json_t *json, struct admin_dev *dev)
{
    int version, port, shards, lease_ms = 0; /* Older files lack lease_ms and the protocols. */
    int zones = 0, added = 0, joining = 0;
    const char *phase, *cluster, *consensus = "paxos", *commit = "2pc";
    json_t *nodes;
    if (json_unpack(json, "{s:i, s:s, s:s, s:i, s:i, s?i, s?s, s?s, s:o, s?i, s?i, s?i}", "version",
                    &version, "phase", &phase, "cluster", &cluster, "port", &port, "shards",
                    &shards, "lease_ms", &lease_ms, "consensus", &consensus, "commit", &commit,
                    "nodes", &nodes, "zones", &zones, "added", &added, "joining", &joining) != 0)
        return "a field is missing or of another type";
    dev->secure = admin_json_get_truth(json, "secure");
    dev->history = admin_json_get_truth(json, "history");
    if (version != (dev->secure ? DEV_FILE_VERSION_SECURE : DEV_FILE_VERSION))
        return "it was written by another version";
    size_t node_count = json_array_size(nodes);
    if (node_count < 1 || node_count > ADMIN_DEV_NODES_MAX || shards < 1 ||
        shards > ADMIN_DEV_SHARDS_MAX || port < 1 || port > 65535 - ADMIN_DEV_NODES_MAX ||
        lease_ms < 0 || lease_ms > CLUSTER_LEASE_MS_MAX || zones < 0 || zones > (int)node_count ||
        joining < 0 || joining > added || added >= (int)node_count)
        return "a field is out of range";
    if (!admin_consensus_find(consensus, &dev->protocols.consensus) ||
        !admin_commit_find(commit, &dev->protocols.commit))
        return "its consensus or its commit protocol is not known";
    if (!is_id(cluster))
        return "the cluster's id does not have 32 hexadecimal digits (0-9, a-f)";
    dev->phase = ADMIN_DEV_FORMATTING;
    while (strcmp(phase_names[dev->phase], phase) != 0) {
        if (dev->phase == ADMIN_DEV_READY)
            return "its phase is not known";
        dev->phase++;
    }
    memcpy(dev->cluster, cluster, ADMIN_ID_TEXT_SIZE);
    dev->port = (uint16_t)port;
    dev->shard_count = (uint32_t)shards;
    dev->zone_count = (uint32_t)zones;
    dev->added_count = (uint32_t)added;
    dev->joining_count = (uint32_t)joining;
    dev->lease_ms = (uint32_t)lease_ms;
    dev->node_count = (uint32_t)node_count;
    for (size_t i = 0; i < node_count; i++) {
        const char *storage;
        if (json_unpack(json_array_get(nodes, i), "{s:s}", "storage", &storage) != 0 ||
            !(is_id(storage) || (dev->phase == ADMIN_DEV_FORMATTING && storage[0] == '\0')))
            return "a node's storage id does not have 32 hexadecimal digits (0-9, a-f)";
        memcpy(dev->storage[i], storage, strlen(storage) + 1);
        json_int_t id = admin_json_get_number(json_array_get(nodes, i), "node");
        if (id < 0 || id > INT_MAX)
            return "a node's number is out of range";
        dev->new_ids[i] = (size_t)id == i + 1 ? 0 : (uint32_t)id;
    }
    return NULL;
}

static bool dir_empty(const char *dir)
{
    DIR *listing = opendir(dir);
    if (listing == NULL)
        return errno == ENOENT;
    bool empty = true;
    for (struct dirent *entry; empty && (entry = readdir(listing)) != NULL;)
        empty = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
                strcmp(entry->d_name, "lock") == 0 || strcmp(entry->d_name, "lost+found") == 0;
    closedir(listing);
    return empty;
}

/* Makes the path absolute, and resolves links if the directory exists. So different ways to write
 * the same directory give the same path. Returns false if the path is too long. */
static bool dir_absolute(const char *dir, char ret_path[PATH_MAX])
{
    char here[PATH_MAX] = "";
    if (realpath(dir, ret_path) != NULL)
        return strlen(ret_path) < PATH_MAX - 256;
    if (dir[0] != '/' && getcwd(here, sizeof(here)) == NULL)
        return false;
    int size = snprintf(ret_path, PATH_MAX, "%s%s%s", here, here[0] == '\0' ? "" : "/", dir);
    /* Leaves room for the files in the directory. Those of RocksDB have the longest names. */
    return size > 0 && size < PATH_MAX - 256;
}

enum admin_dev_found admin_dev_load(const char *dir, struct admin_dev *ret_dev)
{
    json_error_t error;
    memset(ret_dev, 0, sizeof(*ret_dev));
    if (!dir_absolute(dir, ret_dev->dir)) {
        admin_fail("--dir %s: the path is too long", dir);
        return ADMIN_DEV_FOREIGN;
    }
    struct admin_text path = admin_dev_file_path(ret_dev, "cluster.json");
    if (access(path.text, F_OK) != 0) {
        if (errno == EACCES) {
            admin_fail("%s: %s; use the account that made the cluster", path.text, strerror(errno));
            return ADMIN_DEV_FOREIGN;
        }
        if (dir_empty(ret_dev->dir))
            return ADMIN_DEV_ABSENT;
        admin_fail("%s holds no cluster.json, so it is not a dev cluster's directory; it must be "
                   "one, or be empty, or not exist",
                   ret_dev->dir);
        return ADMIN_DEV_FOREIGN;
    }
    json_t *json = json_load_file(path.text, JSON_REJECT_DUPLICATES, &error);
    if (json == NULL) {
        admin_fail("%s:%d:%d: %s", path.text, error.line, error.column, error.text);
        return ADMIN_DEV_FOREIGN;
    }
    const char *flaw = dev_read(json, ret_dev);
    json_decref(json);
    if (flaw != NULL) {
        admin_fail("%s is not a dev cluster's file: %s", path.text, flaw);
        return ADMIN_DEV_FOREIGN;
    }
    return ADMIN_DEV_FOUND;
}

int admin_dev_need(const char *dir, struct admin_dev *ret_dev)
{
    switch (admin_dev_load(dir, ret_dev)) {
    case ADMIN_DEV_FOUND:
        return 0;
    case ADMIN_DEV_ABSENT:
        return admin_refuse("there is no cluster in %s; %s makes one", ret_dev->dir,
                            ADMIN_COMMAND("dev up --dir %s", dir));
    case ADMIN_DEV_FOREIGN:
        break;
    }
    return 2;
}

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/client/access.h"
#include "admin/client/map.h"
#include "lib/access/codec.h"
#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/files.h"
#include "lib/base/whole_file.h"
#include "ring/cluster/addresses.h"
#include "lib/net/address.h"
#include "lib/net/small_file.h"

enum { EXIT_LOOK = 3 }; /* The operator has something to look at. */

struct adoption {
    const char *dir;
    struct admin_text cluster_path, record_path;
    struct cluster_map *map;
    struct access_record record;
};

static void key_print(const char *change, const struct access_key *key)
{
    printf("  %skey '%s', role %s, %s\n", change, key->name, access_role_name(key->role),
           admin_key_text(key->key).text);
}

static void user_print(const char *change, const struct access_user *user)
{
    printf("  %suser %s\n", change, admin_quoted(user->name, ADMIN_TEXT_SIZE).text);
}

/* ---- Adopting ---- */

static int files_make(const struct adoption *adoption, struct admin_cluster_files *files)
{
    const struct cluster_map *map = adoption->map;
    struct net_cluster_file *file = &files->cluster;
    /* A new cluster key would be one that no node has. */
    if (admin_keys() != NULL && access(adoption->cluster_path.text, F_OK) != 0)
        return admin_refuse("this cluster has keys already, and %s has no cluster.yaml: name the "
                            "directory that has its files",
                            adoption->dir);
    memcpy(file->cluster, map->cluster.bytes, NET_CLUSTER_ID_SIZE);
    for (size_t i = 0; i < map->node_count && file->seed_count < NET_CLUSTER_SEEDS_MAX; i++) {
        const char *address = map->nodes[i].address;
        if (net_address_is_peer(address) && !cluster_address_is_placeholder(address))
            admin_store(file->seeds[file->seed_count++], NET_CLUSTER_SEED_SIZE, "%s", address);
    }
    return admin_cluster_files_make(adoption->dir, files);
}

/* The key gets the name of its role. */
static int key_add(const struct adoption *adoption, const struct net_key *half,
                   enum access_role role, uint64_t *ret_version)
{
    struct access_key key = {.role = role};
    memcpy(key.key, half->bytes, NET_KEY_SIZE);
    ADMIN_STORE(key.name, "%s", access_role_name(role));
    /* The first run has added the key, so somebody has revoked it since. */
    if (access(adoption->record_path.text, F_OK) == 0 &&
        access_record_find_key(&adoption->record, key.key) == NULL)
        return admin_fail("the cluster no longer admits %s/%s.key, and this command does not bring "
                          "a revoked key back; %s would",
                          adoption->dir, key.name, ADMIN_COMMAND("access add"));
    const struct admin_access_edit edit = {.add_keys = &key, .add_count = 1};
    const struct admin_outcome outcome = admin_access_send(adoption->map, edit, ret_version);
    if (outcome.status != TORC_OK)
        return admin_fail("%s/%s.key was not added: %s", adoption->dir, key.name, outcome.why.text);
    return 0;
}

/* Keeps the record of the first run. That of a later one would hide the changes between them. */
static int record_keep(struct adoption *adoption, uint64_t version)
{
    static struct admin_access_survey survey;
    bool confirmed = admin_access_await(adoption->map, version, &survey);
    admin_access_survey_fini(&survey);
    adoption->map->access_version = version;
    if (!admin_access_read(adoption->map, &adoption->record))
        return admin_fail("%s; run the command again", ADMIN_ACCESS_UNREAD);
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    access_record_encode(&adoption->record, &bytes);
    enum torc_status status = net_small_file_make(
        adoption->record_path.text, base_builder_bytes(&bytes), S_IRUSR | S_IWUSR, admin_why);
    base_builder_fini(&bytes);
    if (status != TORC_OK && status != TORC_EXISTS)
        return admin_fail("%s", admin_why);
    if (!confirmed)
        fprintf(stderr, "Not all nodes have confirmed the keys yet. %s shows which have.\n",
                ADMIN_COMMAND("access list"));
    return 0;
}

static int adopt(struct adoption *adoption)
{
    struct admin_cluster_files files = {0};
    uint64_t version = 0;
    int code = files_make(adoption, &files);
    if (code == 0)
        code = admin_access_read_or_fail(adoption->map, &adoption->record);
    if (code == 0)
        code = key_add(adoption, &files.router, ACCESS_ROLE_ROUTER, &version);
    if (code == 0)
        code = key_add(adoption, &files.admin, ACCESS_ROLE_ADMIN, &version);
    if (code == 0)
        code = record_keep(adoption, version);
    if (code != 0)
        return code;
    admin_cluster_files_print(adoption->dir);
    printf("The access record has these entries. Make sure that you know each:\n");
    for (uint32_t i = 0; i < adoption->record.key_count; i++)
        key_print("", &adoption->record.keys[i]);
    for (uint32_t i = 0; i < adoption->record.user_count; i++)
        user_print("", &adoption->record.users[i]);
    if (admin_keys() == NULL)
        printf("No process uses the keys yet. Next, restart each with its key and key_rollout: 1 "
               "(docs/run/by-hand.md#adding-keys-to-a-running-cluster).\n");
    return 0;
}

/* ---- Checking ---- */

static int kept_record_read(const struct adoption *adoption, struct access_record *record)
{
    static uint8_t bytes[ACCESS_ENCODED_SIZE_MAX];
    struct net_cluster_file cluster;
    if (net_cluster_file_read(adoption->cluster_path.text, admin_why, &cluster) != TORC_OK)
        return admin_refuse("%s", admin_why);
    if (memcmp(cluster.cluster, adoption->map->cluster.bytes, NET_CLUSTER_ID_SIZE) != 0)
        return admin_refuse("%s belongs to another cluster", adoption->dir);
    size_t size;
    if (!base_whole_file_read(adoption->record_path.text, bytes, sizeof(bytes), &size))
        return admin_refuse("cannot read %s: %s; the command without --check makes that file",
                            adoption->record_path.text, strerror(errno));
    if (access_record_decode(base_bytes_of(bytes, size), record) != TORC_OK)
        return admin_refuse("%s is damaged", adoption->record_path.text);
    return 0;
}

/* Prints each key and user of `one` that `other` lacks; if `with_changed`, also those that differ there.
 * Returns their number. */
static size_t differences_print(const struct access_record *one, const struct access_record *other,
                                const char *lacking, bool with_changed)
{
    size_t count = 0;
    for (uint32_t i = 0; i < one->key_count; i++) {
        const struct access_key *key = &one->keys[i];
        const struct access_key *same = access_record_find_key(other, key->key);
        if (same == NULL ||
            (with_changed && (same->role != key->role || strcmp(same->name, key->name) != 0))) {
            key_print(same == NULL ? lacking : "changed: ", key);
            count++;
        }
    }
    for (uint32_t i = 0; i < one->user_count; i++) {
        const struct access_user *user = &one->users[i];
        const struct access_user *same = access_record_find_user(other, user->name);
        if (same == NULL || (with_changed && !base_bytes_equal(same->rules, user->rules))) {
            user_print(same == NULL ? lacking : "changed: ", user);
            count++;
        }
    }
    return count;
}

/* Prints the nodes at which anybody may still make changes, and returns their number. */
static size_t open_nodes_print(const struct cluster_map *map)
{
    static struct admin_access_survey survey;
    size_t count = 0;
    admin_access_survey(map, true /* wants_callers: only then a node says how it listens */,
                        &survey);
    for (size_t i = 0; i < survey.count; i++) {
        const struct admin_access_node *node = &survey.nodes[i];
        if (node->checks_keys)
            continue;
        printf("Node %u at %s %s without keys. Check again when it listens with its key.\n",
               node->id, node->address,
               !node->answers ? "does not answer, and may listen" : "still listens");
        count++;
    }
    admin_access_survey_fini(&survey);
    return count;
}

/* The nodes come first: once they all check keys, no unauthenticated client can change the record after it was read. */
static int check(struct adoption *adoption)
{
    struct access_record kept;
    access_record_init(&kept, base_allocator_system());
    int code = kept_record_read(adoption, &kept);
    size_t open_count = code == 0 ? open_nodes_print(adoption->map) : 0;
    if (code == 0)
        code = admin_access_read_or_fail(adoption->map, &adoption->record);
    if (code == 0) {
        printf("Changes to the access record since the adoption (version %llu, now %llu):\n",
               (unsigned long long)kept.version, (unsigned long long)adoption->record.version);
        size_t count = differences_print(&adoption->record, &kept, "added: ", true);
        count += differences_print(&kept, &adoption->record, "removed: ", false);
        puts(count == 0 ? "  none"
                        : "While a node listened without keys, anybody could make them. Undo those "
                          "that you do not know.");
        code = count + open_count > 0 ? EXIT_LOOK : 0;
    }
    access_record_fini(&kept);
    return code;
}

int admin_cluster_adopt_main(int argc, char **argv)
{
    struct admin_target_options where = {NULL, NULL};
    bool checks = false;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--check", "only list what has changed since the first run", &checks),
    };
    static const struct admin_usage usage = {
        "torc-admin cluster adopt DIR [--check] [--nodes ADDRESSES]",
        "Makes the key files of a running cluster in DIR, and adds the routers' key and an admin\n"
        "key to its access record. It changes no file that DIR has already, so it can be "
        "repeated.\n"
        "The cluster continues as before until its processes are restarted with the keys\n"
        "(docs/run/by-hand.md#adding-keys-to-a-running-cluster).\n"
        "\n"
        "With --check, the exit status is 3 if keys or users have changed since the first run, or\n"
        "if a node may still listen without keys.\n",
        "  torc-admin cluster adopt prod --nodes tcp://10.0.0.1:7401\n"
        "  torc-admin cluster adopt prod --check --cluster-file prod/cluster.yaml \\\n"
        "      --key-file prod/admin.key\n",
        1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    static struct admin_target target;
    struct adoption adoption = {.dir = argv[1]};
    adoption.cluster_path = admin_path(adoption.dir, "cluster.yaml");
    adoption.record_path = admin_path(adoption.dir, "adopted");
    code = admin_target_open(&where, &target, &adoption.map);
    if (code != 0)
        return code;
    access_record_init(&adoption.record, base_allocator_system());
    code = checks ? check(&adoption) : adopt(&adoption);
    access_record_fini(&adoption.record);
    admin_map_free(adoption.map);
    return code;
}

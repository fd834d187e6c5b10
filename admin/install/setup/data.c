#include "admin/install/setup/data.h"

#include <errno.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/client/level.h"
#include "admin/client/target.h"
#include "admin/install/setup/run.h"
#include "shard/store/driver/directory.h"

static const struct store_directory_expectation expectation = {.feature_level_max = UINT32_MAX,
                                                               .may_lack_parts = true};

bool admin_setup_data_storage(const char *dir, uint8_t *ret_id)
{
    struct store_superblock superblock;
    if (dir[0] == '\0' || store_directory_inspect(dir, &expectation, &superblock, admin_why,
                                                  sizeof(admin_why)) != TORC_OK)
        return false;
    memcpy(ret_id, superblock.storage_id, STORE_ID_SIZE);
    return true;
}

int admin_setup_data_check_level(const char *dir)
{
    struct store_superblock superblock;
    /* A new node has no number, and keeps the first level until it gets a map. */
    if (dir[0] == '\0' ||
        store_directory_inspect(dir, &expectation, &superblock, admin_why, sizeof(admin_why)) !=
            TORC_OK ||
        superblock.node == 0 || superblock.feature_level >= TORC_LEVEL_SERVED)
        return 0;
    return admin_refuse(
        "nothing was stopped: %s has feature level %u, and this version serves only from level %d "
        "on. %s. `torc-setup stop` and `torc-setup start` work at every level",
        dir, superblock.feature_level, TORC_LEVEL_SERVED, ADMIN_LEVEL_HELP);
}

bool admin_setup_data_is_empty(const char *dir)
{
    return store_directory_is_empty(dir) || (access(dir, F_OK) != 0 && errno == ENOENT);
}

int admin_setup_data_look(const struct admin_setup_process *node,
                          const struct net_cluster_file *cluster, bool *ret_is_empty)
{
    struct store_superblock superblock;
    *ret_is_empty = admin_setup_data_is_empty(node->dir);
    if (*ret_is_empty)
        return 0;
    enum torc_status status =
        store_directory_inspect(node->dir, &expectation, &superblock, admin_why, sizeof(admin_why));
    if (status == TORC_OK && memcmp(superblock.cluster_id, cluster->cluster, STORE_ID_SIZE) != 0)
        return admin_refuse("%s has a node of another cluster, %s; give that cluster's invite, or "
                            "another directory with --data",
                            node->dir, admin_id_text(superblock.cluster_id, STORE_ID_SIZE).text);
    if (status == TORC_NOT_FOUND)
        return admin_refuse("%s has other files than those of a node, and only an empty directory "
                            "is formatted; empty it, or give another one with --data",
                            node->dir);
    return status == TORC_OK ? 0 : admin_refuse("%s", admin_why);
}

static int format(const struct admin_setup_machine *machine, const struct admin_setup_process *node,
                  const struct net_cluster_file *cluster)
{
    const struct net_file_owner *owner = &machine->users[ADMIN_SETUP_NODE].owner;
    const struct admin_text id = admin_id_text(cluster->cluster, NET_CLUSTER_ID_SIZE);
    if (admin_setup_stop(machine, node) != 0 || admin_setup_make_dir(node->dir, owner) != 0)
        return 1;
    const char *const words[] = {
        machine->binaries.shard, "format", "--dir", node->dir, "--cluster", id.text, NULL};
    if (!admin_setup_call(words, owner))
        return admin_fail("%s cannot be formatted; its disk needs room, and the node's user must "
                          "be able to enter the directories above it",
                          node->dir);
    return 0;
}

int admin_setup_data_make(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_setup_process *node,
                          const struct net_cluster_file *cluster, bool *ret_formatted)
{
    int code = admin_setup_data_look(node, cluster, ret_formatted);
    if (code == 0 && *ret_formatted && !writer->dry_run)
        code = format(machine, node, cluster);
    if (code == 0 && *ret_formatted)
        printf("%s %s\n", writer->dry_run ? "would format" : "formatted", node->dir);
    return code;
}

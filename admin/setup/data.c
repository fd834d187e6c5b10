#include "admin/setup/data.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/setup/run.h"
#include "base/hash.h"
#include "net/fields.h"
#include "store/driver/directory.h"

/* The note exists from when the directory was found empty until it is formatted. No node starts meanwhile.
 * Returns its path, whose last part is its name. */
static const char *note_of(const struct admin_setup_machine *machine,
                           const struct admin_setup_process *node, char path[PATH_MAX])
{
    return admin_setup_path(path, "%s/formatting-%016" PRIx64, machine->notes,
                            base_hash(base_bytes_text(node->dir)));
}

static bool has_nothing(const char *dir)
{
    return store_directory_is_empty(dir) || (access(dir, F_OK) != 0 && errno == ENOENT);
}

int admin_setup_data_look(const struct admin_setup_machine *machine,
                          const struct admin_setup_process *node,
                          const struct net_cluster_file *cluster, bool *ret_is_empty)
{
    const struct store_directory_expectation expectation = {.feature_level_max = UINT32_MAX,
                                                            .may_lack_parts = true};
    char text[STORE_DIRECTORY_TEXT_SIZE], path[PATH_MAX], id[2 * NET_CLUSTER_ID_SIZE + 1];
    struct store_superblock superblock;
    *ret_is_empty = has_nothing(node->dir);
    if (*ret_is_empty)
        return 0;
    enum torc_status status =
        store_directory_inspect(node->dir, &expectation, &superblock, text, sizeof(text));
    if (status == TORC_OK && memcmp(superblock.cluster_id, cluster->cluster, STORE_ID_SIZE) != 0)
        return admin_refuse("%s has a node of another cluster, %s; give that cluster's invite, or "
                            "another directory with --data",
                            node->dir, net_fields_hex(superblock.cluster_id, STORE_ID_SIZE, id));
    if (status == TORC_OK)
        return 0;
    /* A node that has ever stored anything has files in log/, whatever a note says. */
    *ret_is_empty = (status == TORC_NOT_FOUND || status == TORC_DAMAGED) &&
                    access(note_of(machine, node, path), F_OK) == 0 &&
                    has_nothing(admin_setup_path(path, "%s/log", node->dir));
    if (*ret_is_empty)
        return 0;
    if (status == TORC_NOT_FOUND)
        return admin_refuse("%s has other files than those of a node, and only an empty directory "
                            "is formatted; empty it, or give another one with --data",
                            node->dir);
    return admin_refuse("%s", text);
}

/* Removes what `torc-shard format` makes. Root does not walk through a directory that a user can change. */
static bool clear(const char *dir, const struct net_file_owner *owner)
{
    static const char *const parts[] = {"superblock.0", "superblock.1", "state", "log", "lock"};
    char path[PATH_MAX];
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        admin_setup_path(path, "%s/%s", dir, parts[i]);
        if (access(path, F_OK) == 0 &&
            !admin_setup_call((const char *[]){"rm", "-rf", path, NULL}, owner))
            return false;
    }
    return true;
}

static int format(const struct admin_setup_machine *machine,
                  const struct admin_setup_writer *writer, const struct admin_setup_process *node,
                  const struct net_cluster_file *cluster)
{
    const struct net_file_owner *owner = &machine->users[ADMIN_SETUP_NODE].owner;
    char id[2 * NET_CLUSTER_ID_SIZE + 1], note[PATH_MAX];
    net_fields_hex(cluster->cluster, NET_CLUSTER_ID_SIZE, id);
    const char *name = strrchr(note_of(machine, node, note), '/') + 1;
    if (admin_setup_stop(machine, node) != 0 ||
        admin_setup_note(writer, name, base_bytes_text("")) != 0 ||
        admin_setup_make_dir(node->dir, owner) != 0)
        return 1;
    const char *const words[] = {
        machine->binaries.shard, "format", "--dir", node->dir, "--cluster", id, NULL};
    if (!clear(node->dir, owner) || !admin_setup_call(words, owner))
        return admin_fail(
            "%s cannot be formatted; its disk needs room, and the node's user must be "
            "able to enter the directories above it",
            node->dir);
    return 0;
}

int admin_setup_data_make(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_setup_process *node,
                          const struct net_cluster_file *cluster, bool *ret_formatted)
{
    char note[PATH_MAX];
    int code = admin_setup_data_look(machine, node, cluster, ret_formatted);
    if (code == 0 && *ret_formatted && !writer->dry_run)
        code = format(machine, writer, node, cluster);
    if (code == 0 && *ret_formatted)
        printf("%s %s\n", writer->dry_run ? "would format" : "formatted", node->dir);
    if (code == 0 && !writer->dry_run)
        unlink(note_of(machine, node, note));
    return code;
}

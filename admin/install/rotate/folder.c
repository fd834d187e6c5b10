#include "admin/install/rotate/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/files.h"
#include "admin/install/cluster/invite.h"
#include "lib/base/whole_file.h"

enum { SECRET = S_IRUSR | S_IWUSR, PUBLIC = SECRET | S_IRGRP | S_IROTH };

#define FIRST_MAP "first-map" /* See admin/install/init/saved.h. */

int admin_rotate_write(const char *dir, const char *name, struct base_bytes content)
{
    struct net_file_owner owner;
    if (net_small_file_replace(admin_path(dir, name).text, content,
                               strstr(name, ".crt") != NULL ? PUBLIC : SECRET,
                               admin_cluster_files_owner(dir, &owner), admin_why) != TORC_OK)
        return admin_fail("%s", admin_why);
    return 0;
}

int admin_rotate_copy(const char *from_dir, const char *from, const char *dir, const char *name)
{
    static struct net_small_file file;
    if (net_small_file_read(admin_path(from_dir, from).text, admin_why, &file) != TORC_OK)
        return admin_fail("%s", admin_why);
    return admin_rotate_write(dir, name, admin_file_bytes(&file));
}

int admin_rotate_keep_old(const struct admin_rotate_folder *folder, const char *name)
{
    return admin_has_file(folder->profile, name)
               ? admin_rotate_copy(folder->profile, name, folder->own,
                                   admin_text("old-%s", name).text)
               : 0;
}

static int read_taken(struct admin_rotate_folder *folder)
{
    static struct net_small_file file;
    struct admin_text path = admin_path(folder->own, "step");
    enum torc_status status = net_small_file_read(path.text, admin_why, &file);
    folder->taken = 0;
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? 0 : admin_refuse("%s", admin_why);
    if (file.size != 2 || file.bytes[0] < '1' || file.bytes[0] > '9')
        return admin_refuse("%s is damaged; it must have the number of the last step", path.text);
    folder->taken = (unsigned)(file.bytes[0] - '0');
    return 0;
}

int admin_rotate_folder_open(struct admin_rotate_folder *folder, const char *profile,
                             const char *name)
{
    folder->profile = profile;
    if (snprintf(folder->own, sizeof(folder->own), "%s/rotation-%s", profile, name) >=
        (int)sizeof(folder->own))
        return admin_refuse("the path of the profile is too long");
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++) {
        if (!admin_has_file(profile, admin_invite_names[i]))
            return admin_refuse(
                "%s has no %s. If the profile is lost, fill an empty directory from a machine with "
                "a node and a router:\n  ssh HOST sudo tar -C /etc/torc -c cluster.yaml "
                "cluster.key router.key tls.crt tls.key | tar -C DIR -x",
                profile, admin_invite_names[i]);
    }
    int fd = open(profile, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 && !admin_lock(fd))
        return admin_fail("another command uses the profile %s; wait until it has finished",
                          profile);
    return read_taken(folder);
}

int admin_rotate_folder_make(const struct admin_rotate_folder *folder)
{
    struct stat facts;
    if ((mkdir(folder->own, S_IRWXU) != 0 && errno != EEXIST) ||
        stat(folder->profile, &facts) != 0 ||
        (geteuid() == 0 && chown(folder->own, facts.st_uid, facts.st_gid) != 0) ||
        !base_directory_sync(folder->profile))
        return admin_fail("cannot make the directory %s: %s", folder->own, strerror(errno));
    /* A profile that was rebuilt from a machine lacks this file. With it, `init` refuses to found a second
     * cluster on wiped disks, even if the file has no map. */
    return admin_has_file(folder->profile, FIRST_MAP)
               ? 0
               : admin_rotate_write(folder->profile, FIRST_MAP,
                                    base_bytes_text("The cluster exists already.\n"));
}

/* The folder is renamed first. If a crash left its keys without the number, the next rotation would take them
 * for new ones. */
static int end(const struct admin_rotate_folder *folder)
{
    struct admin_text ended = admin_text("%s.ended", folder->own);
    if (!admin_cluster_folder_remove(ended.text) || rename(folder->own, ended.text) != 0 ||
        !base_directory_sync(folder->profile) || !admin_cluster_folder_remove(ended.text))
        return admin_fail("cannot delete %s: %s", folder->own, strerror(errno));
    return 0;
}

int admin_rotate_folder_advance(struct admin_rotate_folder *folder, bool is_last)
{
    struct admin_text text = admin_text("%u\n", folder->taken + 1);
    int code =
        is_last ? end(folder) : admin_rotate_write(folder->own, "step", base_bytes_text(text.text));
    folder->taken += code == 0;
    return code;
}

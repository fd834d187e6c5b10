#include "admin/install/cluster/files.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "lib/base/entropy.h"
#include "lib/base/hex.h"
#include "router/tls/issue.h"

const struct net_file_owner *admin_cluster_files_owner(const char *dir,
                                                       struct net_file_owner *buffer)
{
    struct stat facts;
    if (geteuid() != 0 || stat(dir, &facts) != 0 || facts.st_uid == 0)
        return NULL;
    *buffer = (struct net_file_owner){facts.st_uid, facts.st_gid};
    return buffer;
}

/* Gives a new file to the owner of its directory, if that is a cluster's. Any other directory may belong to
 * somebody who must not read the file. */
static int hand_over(const char *path)
{
    struct net_file_owner buffer;
    struct admin_text copy = admin_text("%s", path);
    const char *dir = dirname(copy.text);
    struct admin_text cluster_file = admin_path(dir, "cluster.yaml");
    const struct net_file_owner *owner = admin_cluster_files_owner(dir, &buffer);
    struct stat facts;
    if (owner == NULL || lstat(cluster_file.text, &facts) != 0 || facts.st_uid != owner->user ||
        lchown(path, owner->user, owner->group) == 0)
        return 0;
    return admin_fail("cannot give %s to the owner of %s: %s", path, dir, strerror(errno));
}

int admin_cluster_key_make(const char *path, struct net_key *ret_key)
{
    struct net_key_pair pair;
    enum torc_status status = net_key_file_read(path, admin_why, &pair);
    bool is_new = status == TORC_NOT_FOUND;
    if (is_new) {
        pair = net_key_pair_new();
        status = net_key_file_write(path, &pair, admin_why);
    }
    if (status == TORC_OK)
        *ret_key = pair.public_half;
    explicit_bzero(&pair, sizeof(pair));
    if (status == TORC_OK && is_new)
        return hand_over(path);
    return status == TORC_OK        ? 0
           : status == TORC_INVALID ? admin_refuse("%s", admin_why)
                                    : admin_fail("%s", admin_why);
}

/* The key comes first: a cluster file never lists a key that was not stored. */
static int cluster_file_make(const char *dir, struct net_cluster_file *file)
{
    struct net_cluster_file found;
    struct admin_text path = admin_path(dir, "cluster.yaml");
    enum torc_status status = net_cluster_file_read(path.text, admin_why, &found);
    if (status == TORC_OK && memcmp(found.cluster, file->cluster, sizeof(found.cluster)) != 0)
        return admin_refuse("%s belongs to another cluster, %s; name a new directory", dir,
                            admin_id_text(found.cluster, sizeof(found.cluster)).text);
    if (status == TORC_OK) {
        *file = found;
        return 0;
    }
    if (status != TORC_NOT_FOUND)
        return admin_refuse("%s", admin_why);
    file->key_count = 1;
    int code = admin_cluster_key_make(admin_path(dir, "cluster.key").text, &file->keys[0]);
    if (code == 0 && net_cluster_file_write(path.text, file, admin_why) != TORC_OK)
        code = admin_fail("%s", admin_why);
    return code;
}

int admin_cluster_files_make(const char *dir, struct admin_cluster_files *files)
{
    if (mkdir(dir, S_IRWXU) != 0 && errno != EEXIST)
        return admin_fail("cannot make the directory %s: %s", dir, strerror(errno));
    int code = cluster_file_make(dir, &files->cluster);
    if (code == 0)
        code = admin_cluster_key_make(admin_path(dir, "router.key").text, &files->router);
    return code != 0 ? code
                     : admin_cluster_key_make(admin_path(dir, "admin.key").text, &files->admin);
}

void admin_cluster_files_print(const char *dir)
{
    printf("%s has these files:\n"
           "  cluster.yaml  for every process (cluster_file); it holds no secret\n"
           "  cluster.key   for the nodes (key_file); it grants everything\n"
           "  router.key    for the routers (key_file)\n"
           "  admin.key     for torc-admin (--key-file)\n",
           dir);
}

bool admin_file_try(const char *path, struct net_small_file *ret_file)
{
    if (net_small_file_read_text(path, admin_why, ret_file) == TORC_OK)
        return true;
    ret_file->size = 0;
    return false;
}

int admin_cluster_ca_make(const char *dir, const char *subject)
{
    const struct admin_text cert = admin_path(dir, "ca.crt"), key = admin_path(dir, "ca.key");
    const struct tls_issue_files files = {cert.text, key.text};
    return tls_issue_authority(&files, subject, ADMIN_CA_DAYS, admin_why) == TORC_OK
               ? 0
               : admin_fail("%s", admin_why);
}

void admin_cluster_password_make(char password[ADMIN_CLUSTER_PASSWORD_SIZE])
{
    uint8_t bytes[ADMIN_CLUSTER_PASSWORD_SIZE / 2];
    base_entropy_fill(bytes, sizeof(bytes));
    base_hex_write(bytes, sizeof(bytes), password);
}

bool admin_cluster_folder_remove(const char *dir)
{
    DIR *entries = opendir(dir);
    if (entries == NULL)
        return errno == ENOENT;
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;)
        unlinkat(dirfd(entries), entry->d_name, 0);
    closedir(entries);
    return rmdir(dir) == 0;
}

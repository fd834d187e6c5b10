/*
 * admin/install/cluster/files -- the directory with a cluster's first keys: cluster.yaml, cluster.key, router.key and
 * admin.key.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_FILES_H
#define TORC_ADMIN_INSTALL_CLUSTER_FILES_H

#include "lib/net/cluster_file.h"
#include "lib/net/small_file.h"

struct admin_cluster_files {
    struct net_cluster_file cluster;
    struct net_key router, admin;
};

/*
 * Makes the directory and those files that it lacks, and never changes one. So it can be repeated after a
 * crash. files->cluster has the id and the seeds before the call, and the file's content after it. Returns 0,
 * or the exit status after it has printed what is wrong, such as a directory of another cluster.
 */
int admin_cluster_files_make(const char *dir, struct admin_cluster_files *files);
/* Prints which file goes where. */
void admin_cluster_files_print(const char *dir);

/* Reads a key file, or makes it if there is none. Returns as admin_cluster_files_make does. */
int admin_cluster_key_make(const char *path, struct net_key *ret_key);

/* Returns the owner for new files in a cluster's directory, in `buffer`, or NULL for the process. Under sudo,
 * that is the directory's owner, who could otherwise no longer read them. */
const struct net_file_owner *admin_cluster_files_owner(const char *dir,
                                                       struct net_file_owner *buffer);

enum { ADMIN_CA_DAYS = 3650, ADMIN_CERTIFICATE_DAYS = 365, ADMIN_CLUSTER_PASSWORD_SIZE = 65 };

static inline struct base_bytes admin_file_bytes(const struct net_small_file *file)
{
    return base_bytes_of(file->bytes, file->size);
}

/* Reads a text file, which may be missing or unreadable. *ret_file is then empty, and the result is false. */
bool admin_file_try(const char *path, struct net_small_file *ret_file);

/* Makes ca.crt and ca.key in the directory. Returns 0, or 1 after it has printed what is wrong. */
int admin_cluster_ca_make(const char *dir, const char *subject);
/* Removes a directory of plain files. True also if it is missing. False: errno has the reason. */
bool admin_cluster_folder_remove(const char *dir);

/* Draws a password of 256 bits, as hexadecimal digits. */
void admin_cluster_password_make(char password[ADMIN_CLUSTER_PASSWORD_SIZE]);

#endif /* TORC_ADMIN_INSTALL_CLUSTER_FILES_H */

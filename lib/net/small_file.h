/*
 * lib/net/small_file -- reads and makes key files and cluster.yaml as wholes.
 */
#ifndef TORC_LIB_NET_SMALL_FILE_H
#define TORC_LIB_NET_SMALL_FILE_H

#include <sys/types.h>

#include "lib/net/key.h"

struct net_small_file {
    uint8_t bytes[16 << 10];
    size_t size;
    mode_t mode; /* Only the permissions. */
};

/* These return as net_key_file_read and net_key_file_write do. */
enum torc_status net_small_file_read(const char *path, char error[NET_KEY_ERROR_SIZE],
                                     struct net_small_file *ret_file) TORC_MUST_CHECK;
/* As net_small_file_read, and turns the bytes into plain lines (lib/base/text.h). */
enum torc_status net_small_file_read_text(const char *path, char error[NET_KEY_ERROR_SIZE],
                                          struct net_small_file *ret_file) TORC_MUST_CHECK;
enum torc_status net_small_file_make(const char *path, struct base_bytes content, mode_t mode,
                                     char error[NET_KEY_ERROR_SIZE]) TORC_MUST_CHECK;

struct net_file_owner {
    uid_t user;
    gid_t group;
};
/* As net_small_file_make, but a file that exists is replaced. `owner` may be NULL: the process. */
enum torc_status net_small_file_replace(const char *path, struct base_bytes content, mode_t mode,
                                        const struct net_file_owner *owner,
                                        char error[NET_KEY_ERROR_SIZE]) TORC_MUST_CHECK;

#endif /* TORC_LIB_NET_SMALL_FILE_H */

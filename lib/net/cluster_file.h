/*
 * lib/net/cluster_file -- cluster.yaml, which tells a process how to find a cluster and how to recognise it.
 *
 *   cluster: 5f0c2e1d4b3a69788796a5b4c3d2e1f0
 *   seeds: [tcp://10.0.0.1:7401, tcp://10.0.0.2:7401]
 *   cluster_keys: [PUBLIC_HALF]
 *
 * It has no secret. But a node grants everything to each key that it lists, so it must not be writable for
 * everybody.
 */
#ifndef TORC_LIB_NET_CLUSTER_FILE_H
#define TORC_LIB_NET_CLUSTER_FILE_H

#include "lib/base/builder.h"
#include "lib/net/key.h"

enum {
    NET_CLUSTER_ID_SIZE = 16,
    NET_CLUSTER_KEYS_MAX = 4,
    NET_CLUSTER_SEEDS_MAX = 32,
    NET_CLUSTER_SEED_SIZE = 256,
};

struct net_cluster_file {
    uint8_t cluster[NET_CLUSTER_ID_SIZE];
    char seeds[NET_CLUSTER_SEEDS_MAX][NET_CLUSTER_SEED_SIZE];
    size_t seed_count;
    struct net_key keys[NET_CLUSTER_KEYS_MAX]; /* More than one only during a rotation. */
    size_t key_count;                          /* At least 1. */
};

/* False: `error` says which line is wrong. */
bool net_cluster_file_parse(struct base_bytes content, char error[NET_KEY_ERROR_SIZE],
                            struct net_cluster_file *ret_file);
bool net_cluster_file_lists(const struct net_cluster_file *file, const struct net_key *key);

/* These two return as net_key_file_read and net_key_file_write do. The new file has mode 0644. */
enum torc_status net_cluster_file_read(const char *path, char error[NET_KEY_ERROR_SIZE],
                                       struct net_cluster_file *ret_file) TORC_MUST_CHECK;
enum torc_status net_cluster_file_write(const char *path, const struct net_cluster_file *file,
                                        char error[NET_KEY_ERROR_SIZE]) TORC_MUST_CHECK;
/* As net_cluster_file_write, but replaces a file that exists. */
enum torc_status net_cluster_file_replace(const char *path, const struct net_cluster_file *file,
                                          char error[NET_KEY_ERROR_SIZE]) TORC_MUST_CHECK;
/* Appends the text that net_cluster_file_write writes. */
void net_cluster_file_format(const struct net_cluster_file *file, struct base_builder *out);

#endif /* TORC_LIB_NET_CLUSTER_FILE_H */

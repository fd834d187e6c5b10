/*
 * admin/client/dev_file -- reads and writes cluster.json, which says which cluster the directory of a dev
 * cluster holds. Every command finds the nodes of --dir in it.
 *
 *   DIR/cluster.json  run.json  lock  control  supervisor.log  load.digest
 *   DIR/s1/           the data directory of node 1. Only torc-shard writes there.
 *   DIR/s1.yaml       its settings       DIR/s1.log   its log
 *   DIR/history/      the archive of `dev up --history`
 */
#ifndef TORC_ADMIN_CLIENT_DEV_FILE_H
#define TORC_ADMIN_CLIENT_DEV_FILE_H

#include <jansson.h>
#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "admin/cli/protocols.h"
#include "admin/cli/text.h"

enum {
    ADMIN_DEV_NODES_MAX = 16,
    ADMIN_DEV_SHARDS_MAX = 64,
    ADMIN_DEV_PROCESSES_MAX = ADMIN_DEV_NODES_MAX + 2, /* The nodes, a router and a recorder. */
    ADMIN_DEV_PORT_DEFAULT = 7379,
    ADMIN_ID_TEXT_SIZE = 33, /* 32 hexadecimal digits and a NUL. */
};

#define ADMIN_DEV_ARCHIVE "history"

enum admin_dev_phase {
    ADMIN_DEV_FORMATTING, /* Some data directories may be missing. No process was ever started. */
    ADMIN_DEV_FORMATTED,  /* All data directories exist. Some nodes may not have the first map. */
    ADMIN_DEV_READY,      /* All nodes have accepted the first map. */
};

/* The content of cluster.json. */
struct admin_dev {
    char dir[PATH_MAX]; /* Absolute path. Not in the file. */
    enum admin_dev_phase phase;
    char cluster[ADMIN_ID_TEXT_SIZE];
    uint32_t node_count, shard_count;
    /* `dev grow` has added so many of the last nodes, and has not finished with so many of those. */
    uint32_t added_count, joining_count;
    uint32_t zone_count; /* 0: the nodes have no zones. */
    uint16_t port;       /* The router's RESP port. Node i has port + i. */
    uint32_t lease_ms;   /* Duration of leader leases. 0: no leases. */
    struct admin_protocols protocols;
    bool secure;           /* It was made with --secure: admin/devcluster/secure.h. */
    bool history;          /* It has a recorder. */
    uint64_t segment_size; /* For a first start. 0: the default. Not in the file. */
    /* Index i is about process s(i + 1). */
    char storage[ADMIN_DEV_NODES_MAX][ADMIN_ID_TEXT_SIZE];
    uint32_t
        new_ids[ADMIN_DEV_NODES_MAX]; /* The node's number after `dev replace`. 0: it is i + 1. */
};

enum { ADMIN_DEV_NAME_SIZE = 8, ADMIN_DEV_ADDRESS_SIZE = 40 };

/* Returns the name of a process: "s1" and so on for a node, "r1" for
 * the router, "h1" for the recorder. */
struct admin_text admin_dev_name(const struct admin_dev *dev, size_t index);
/* Returns the index of the process with this name, or SIZE_MAX if there is none. */
size_t admin_dev_find(const struct admin_dev *dev, const char *name);
/* Returns the number of processes: all nodes, the router, and perhaps the recorder, in this order. */
size_t admin_dev_process_count(const struct admin_dev *dev);
bool admin_dev_is_router(const struct admin_dev *dev, size_t index);
bool admin_dev_is_recorder(const struct admin_dev *dev, size_t index);
uint32_t admin_dev_node_id(const struct admin_dev *dev, size_t index);
/* Returns the address of a node, such as "tcp://127.0.0.1:7380". */
struct admin_text admin_dev_address(const struct admin_dev *dev, size_t index);
/* Returns the zone of a node, "z1" and so on. The nodes take the zones in turn. The text is empty
 * for other processes, and in a cluster without zones. */
struct admin_text admin_dev_zone(const struct admin_dev *dev, size_t index);
/* Returns the path DIR/NAME and the suffix, such as ".log", ".yaml", "/superblock.0", or "" for the data directory. */
struct admin_text admin_dev_path(const struct admin_dev *dev, size_t index, const char *suffix);
struct admin_text admin_dev_file_path(const struct admin_dev *dev, const char *name);
/* Returns the number of replicas of each group: 3, or 1 if the cluster was made with fewer than 3 nodes. */
uint32_t admin_dev_replica_count(const struct admin_dev *dev);

enum admin_dev_found {
    ADMIN_DEV_FOUND,
    ADMIN_DEV_ABSENT, /* The directory does not exist, or is empty. */
    /* It has other content, or cluster.json cannot be read. The reason was printed. */
    ADMIN_DEV_FOREIGN,
};

/* Reads DIR/cluster.json. Sets ret_dev->dir even if the file does not exist. */
enum admin_dev_found admin_dev_load(const char *dir, struct admin_dev *ret_dev);
/* Does the same for commands that need a cluster. Returns 0, or 2 after it has printed why there is
 * none. */
int admin_dev_need(const char *dir, struct admin_dev *ret_dev);
/* Replaces cluster.json, and syncs the file and its directory. Returns 0, or 1 after it has printed
 * what is wrong. */
int admin_dev_store(const struct admin_dev *dev);

/* Writes `json` to DIR/name through a temporary file. If `synced`, it survives a power failure. */
int admin_dev_store_json(const struct admin_dev *dev, const char *name, json_t *json, bool synced);

#endif /* TORC_ADMIN_CLIENT_DEV_FILE_H */

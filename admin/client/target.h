/*
 * admin/client/target -- finds the cluster that a command is about: by the nodes of --nodes, by the
 * directory of a dev cluster, or by a cluster file.
 */
#ifndef TORC_ADMIN_CLIENT_TARGET_H
#define TORC_ADMIN_CLIENT_TARGET_H

#include "admin/cli/command.h"
#include "admin/cli/options.h"
#include "admin/client/call.h"
#include "admin/client/keys.h"
#include "admin/client/map.h"
#include "ring/cluster/map.h"

enum { ADMIN_TARGET_NODES_MAX = 256, ADMIN_TARGET_ADDRESS_SIZE = 256 };

struct admin_target {
    struct wire_id cluster; /* All zero: unknown, and any cluster may answer. */
    char addresses[ADMIN_TARGET_NODES_MAX][ADMIN_TARGET_ADDRESS_SIZE];
    /* Node ids. 0: unknown until the node answers or a map names it. */
    uint32_t ids[ADMIN_TARGET_NODES_MAX];
    bool is_skipped
        [ADMIN_TARGET_NODES_MAX]; /* A status counts the node as unreachable without asking it. */
    size_t count;
    bool dev; /* The nodes belong to a dev cluster. */
};

/* The values of the options that name the cluster. */
struct admin_target_options {
    const char *nodes; /* NULL: not on the command line. */
    const char *dir;
};
#define ADMIN_TARGET_OPTIONS(options)                                                              \
    ADMIN_CLUSTER_OPTION("--nodes", "ADDRESSES",                                                   \
                         "nodes to ask, such as db1,db2:7402 or tcp://127.0.0.1:7380",             \
                         &(options).nodes),                                                        \
        ADMIN_CLUSTER_OPTION("--dir", "DIR", "a dev cluster's directory (.torc)", &(options).dir), \
        ADMIN_KEY_OPTIONS

/* The command line of a command whose only options are --nodes, --dir and --json. */
struct admin_command_line {
    struct admin_target_options where;
    bool json;
    size_t positional_count;
};
/* Reads such a command line, and returns what admin_options_read returns. `json_help` is the help
 * of --json; NULL: the usual one. */
int admin_command_line_read(const struct admin_usage *usage, const char *json_help, int argc,
                            char **argv, struct admin_command_line *ret_line);

/* Also loads the keys (admin_keys_load). Returns 0, or 2 after it has printed what is wrong. */
int admin_target_find(const struct admin_target_options *options, struct admin_target *ret_target);

/* Advice if no node answers at the given addresses. */
#define ADMIN_SILENT_HELP                                                                          \
    "check the addresses of --nodes, and whether the nodes run: if one has exited, the last "      \
    "lines of its log say why"
/* Advice for a node that lost its data. */
#define ADMIN_LOST_ADVICE(replace)                                                                 \
    "A shard continues serving while it has a majority of its replicas. To rebuild them, start a " \
    "newly formatted node, and run " replace " (see docs/run/repair.md)"
#define ADMIN_LOST_HELP                                                                            \
    admin_text(ADMIN_LOST_ADVICE("%s"), ADMIN_COMMAND("replace NODE --with MACHINE")).text
/* Advice for a node that answers but has no map. The one above follows it. */
#define ADMIN_MAPLESS_ADVICE(init)                                                                 \
    init " makes a new, empty cluster. If the node belonged to a cluster, its data is lost: do "   \
         "not run `init` for it. "

/*
 * Gets the newest map of any of the nodes. Free it with admin_map_free. Returns 0,
 * or 1 after it has printed that no node answers or has a valid map, or that the cluster is too old
 * (admin/client/level.h). Afterwards, the target has the cluster's id and every node of the map.
 */
int admin_target_map(struct admin_target *target, struct cluster_map **ret_map);
/* Calls admin_target_find, and then admin_target_map. */
int admin_target_open(const struct admin_target_options *options, struct admin_target *ret_target,
                      struct cluster_map **ret_map);

/* Gets the map of the node at this address. Free it as above. Returns NULL if the node does not
 * answer or has no valid map. */
struct cluster_map *admin_target_map_of(struct admin_caller *caller, const char *address);

/* In the maps of these two functions, nodes have the addresses that they have announced
 * (ring/cluster/addresses.h). Returns true for the placeholder of a node whose address another one has taken. */
bool admin_address_is_lost(const char *address);

/* Convert between an id and its text, "00..ff". admin_id_read returns false if the text is not 32
 * hexadecimal digits. */
bool admin_id_read(const char *text, size_t size, struct wire_id *ret_id);
struct admin_text admin_id_text(const uint8_t *bytes, size_t size);

/* These return what net_address_host, net_address_join and net_key_text write. */
struct admin_text admin_address_host(const char *address);
struct admin_text admin_address(const char *host, unsigned port);
struct admin_text admin_key_text(const uint8_t key[NET_KEY_SIZE]);

#endif /* TORC_ADMIN_CLIENT_TARGET_H */

/*
 * router/command/cluster/port -- the cluster port, on which routers look like the masters of a Redis Cluster, and
 * like Sentinels (docs/use/clients.md#cluster-and-sentinel-clients).
 *
 * A key of another router gets MOVED (redirect.h). Clients send some commands to all masters, and add up the replies.
 * So each router answers those for the keys of its slots (docs/understand/clients.md#the-cluster-port).
 */
#ifndef TORC_ROUTER_COMMAND_CLUSTER_PORT_H
#define TORC_ROUTER_COMMAND_CLUSTER_PORT_H

#include "router/command/cluster/redirect.h"
#include "router/command/cluster/stopped.h"
#include "router/command/local/local.h"
#include "router/command/share.h"

struct router_cluster_port {
    struct router_layout layout;
    uint64_t noted_join_us;                     /* The layout's joined_us at the last news. */
    char master_address[WIRE_ROUTER_TEXT_SIZE]; /* Sentinel clients were last told this one. */
    struct router_stopped stopped;
    bool was_listed;      /* The roster has had this router's address. */
    bool is_closed;       /* The router is not ready. */
    bool has_waiters;     /* Connections may have ROUTER_WAIT_ROSTER. */
    bool has_news;        /* A node has sent something for them. */
    uint64_t retry_at_us; /* They try again then, also without news. */
};

/* ---- port.c ---- */

/* Both do nothing without config.cluster_address. */
void router_cluster_port_init(struct router *router);
void router_cluster_port_fini(struct router *router);
/* Call it after a message that may have changed the roster. */
void router_cluster_port_take_news(struct router *router);
/* Lets waiting commands go on, and tells Sentinel clients of a new master. */
void router_cluster_port_resume(struct router *router);
/* Asks the nodes what commands wait for. Returns when the next turn is due. */
uint64_t router_cluster_port_send(struct router *router);

/* Call it for a connection of the cluster port, before a refused row or a walk begins. False: the command goes its
 * usual way. */
bool router_cluster_port_intercepts(struct router *router, struct router_connection *connection,
                                    const struct router_command *command,
                                    enum router_begun *ret_begun);

/* ---- cluster.c ---- */

/* Whether the words are a subcommand of CLUSTER that needs a live router. */
bool router_cluster_needs_members(const struct base_bytes *args, size_t arg_count);

/* ---- sentinel.c ---- */

router_local_function router_sentinel;
/* Publishes +switch-master if another router has become the master. */
void router_sentinel_follow(struct router *router);

/* ---- subcommands.c ---- */

struct router_subcommand {
    const char *name;
    size_t arg_count; /* With the names of the command and the subcommand. */
    router_local_function *reply;
    const char *help; /* One line of HELP. NULL: it is another name of the row before. */
};

/* Runs the subcommand that the words name, or HELP. The last row has no name. `container` is as in "CLUSTER HELP". */
void router_subcommand_run(struct router_local *local, const char *container,
                           const struct router_subcommand *rows);

#endif /* TORC_ROUTER_COMMAND_CLUSTER_PORT_H */

/*
 * admin/client/view -- the newest map of a cluster, together with what each of its nodes says.
 */
#ifndef TORC_ADMIN_CLIENT_VIEW_H
#define TORC_ADMIN_CLIENT_VIEW_H

#include "admin/cli/command.h"
#include "admin/client/status.h"
#include "ring/plan/nodes/repair.h"

/* The end of a sentence about a node for which admin_view_is_in_trouble holds. */
#define ADMIN_VIEW_TROUBLE                                                                         \
    admin_text("runs but is damaged or refused; %s says what it has found, and what helps",        \
               ADMIN_COMMAND("status"))                                                            \
        .text

struct admin_view { /* It is large, and points into itself: keep it in static memory. */
    struct admin_target target;
    struct admin_status status;
    struct cluster_map map;
    /* In the order of the map's nodes. A report is NULL if the node takes no part in the cluster. */
    const struct admin_node_report *reports[CLUSTER_MAP_NODES_MAX];
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    /* A command sets this while clients wait for it. Each refresh then leaves out the nodes that have not answered the
     * last one, since each of those costs a second. It asks them only if some shard seems to have no leader. */
    bool is_hurried;
    bool only_reads;
};

/* Returns 0, or the exit status after it has printed what is wrong. Close the view in both cases. */
int admin_view_open(struct admin_view *view, const struct admin_target_options *where);
/* The same for a command that makes no plan. It also takes a cluster of a higher level than this program knows, and
 * warns if two clusters have the id. */
int admin_view_open_to_read(struct admin_view *view, const struct admin_target_options *where);
/* Asks the nodes of the map again. The map never gets older: if no node answers, it stays. */
void admin_view_refresh(struct admin_view *view);
/* These two ask again for 10 s while no node gives a map, since a busy host or a shared disk can stall all nodes at once.
 * They are for steps whose failure costs the operator more than that time. */
int admin_view_open_patiently(struct admin_view *view, const struct admin_target_options *where);
void admin_view_refresh_patiently(struct admin_view *view);
void admin_view_close(struct admin_view *view);
/* Makes a view that borrows a status. Returns false if that has no valid map. In both cases free only the view's
 * map, and neither refresh nor close the view. */
bool admin_view_borrow(struct admin_view *view, const struct admin_status *status);

struct admin_view_command {
    int (*open)(struct admin_view *view, const struct admin_target_options *where);
    int (*run)(struct admin_view *view, char **arguments, bool json); /* Returns the exit status. */
    const char *json_help; /* NULL: the usual help of --json. */
};
/* The exit statuses of a command that only lists what the view has. */
#define ADMIN_LIST_EXIT_HELP                                                                       \
    "Exit status: 0, it was listed; 1, no node answers; 2, the command line is wrong.\n\n"
/* Runs a command whose only options are --nodes, --dir and --json. */
int admin_view_main(const struct admin_usage *usage, const struct admin_view_command *command,
                    int argc, char **argv);

/* `report` may be NULL. */
enum cluster_liveness admin_view_liveness(const struct admin_node_report *report);

/* Returns NULL unless the node is up. */
const struct admin_node_report *admin_view_node(const struct admin_view *view, uint32_t node);
/* Returns admin_unreported if `replica` is NULL, or its node is not up or reports no such replica. */
const struct admin_replica_report *admin_view_report_of(const struct admin_view *view,
                                                        const struct cluster_map_replica *replica);
/* Returns "up", "starting", "queued" (for a copy), "copying", "lost" or "silent". */
const char *admin_view_replica_state(const struct admin_view *view,
                                     const struct cluster_map_replica *replica);
/* Says what is wrong with the replica, or what a change of its group waits for, or returns "". */
const char *admin_view_replica_note(const struct admin_view *view,
                                    const struct cluster_map_group *group,
                                    const struct cluster_map_replica *replica);
/* Whether the node runs but takes part in nothing, as one with a damaged state does. */
bool admin_view_is_in_trouble(const struct admin_view *view, uint32_t node);
/* As admin_status_shard, but with the view's map. Plans need that map to have the leader's replica, so any other leader
 * counts as none. */
struct admin_shard admin_view_shard(const struct admin_view *view, uint32_t id);
bool admin_view_is_led(const struct admin_view *view, uint32_t id);
/* Counts the shards without a leader, other than shard 0. */
uint32_t admin_view_count_leaderless(const struct admin_view *view);

/* Finds the shard that an argument names. Returns NULL after it has printed what is wrong. */
const struct cluster_map_group *admin_view_named_group(const struct admin_view *view,
                                                       const char *text);

#endif /* TORC_ADMIN_CLIENT_VIEW_H */

/*
 * admin/configure/settings/upgrade -- shows which feature levels the nodes of a cluster support, and raises the level
 * of the cluster.
 *
 * First, every node marks its stored data with the new level, so that older versions refuse the
 * data. Then the map gets the level. An interruption in between loses nothing, and the same command
 * finishes the work.
 *
 * The marks need no leader, and must not: below TORC_LEVEL_SERVED, shard 0 elects one only when most of its nodes are marked.
 */
#ifndef TORC_ADMIN_CONFIGURE_SETTINGS_UPGRADE_H
#define TORC_ADMIN_CONFIGURE_SETTINGS_UPGRADE_H

#include <stddef.h>
#include <stdint.h>

#include "admin/cli/error.h"
#include "admin/client/status.h"

struct admin_upgrade_plan {
    uint32_t from; /* The level of the map. */
    uint32_t to;   /* The highest level that all nodes and routers serve at, or else `from`. */
    bool held_up;  /* A node or router keeps the cluster from a higher level. */
};

enum { ADMIN_UPGRADE_WITHOUT_MAX = 64 };

struct admin_upgrade_options {
    uint32_t without[ADMIN_UPGRADE_WITHOUT_MAX]; /* Nodes to leave out: their data is lost. */
    size_t without_count;
    uint64_t deadline_ms;
};

/* Decides what is possible, from the answers of the nodes in the map. `obstacles` names each node or router
 * that prevents a higher level, with a remedy, one per line, or is empty. */
struct admin_upgrade_plan admin_upgrade_judge(const struct admin_status *status,
                                              const struct admin_upgrade_options *options,
                                              struct base_builder *obstacles);

/* Raises the level as the plan says, and waits until every node has it. Returns false if that
 * fails, with the reason in `error`. */
bool admin_upgrade_raise(const struct admin_status *status, uint32_t level,
                         const struct admin_upgrade_options *options, struct admin_error *error);

/* The main function of the command. */
int admin_upgrade_main(int argc, char **argv);

#endif /* TORC_ADMIN_CONFIGURE_SETTINGS_UPGRADE_H */

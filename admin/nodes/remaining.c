#include "admin/nodes/remaining.h"

#include "admin/cli/report.h"
#include "admin/verify/rows.h"

enum {
    READY_MS = 10000, /* A replica that starts, or is busy with `verify`, gets so long. */
    PAUSE_MS = 200,
    FLAW_SIZE = 384,
};

struct voter {
    struct cluster_map_replica replica;
    char flaw[FLAW_SIZE]; /* The end of a sentence that begins with "node N". Empty: none. */
};

/* Notes what the node's status says against the voter. */
static void look(const struct admin_view *view, uint32_t group, struct voter *voter)
{
    uint32_t node = voter->replica.node;
    const Torc__Wire__ReplicaStatus *status = admin_view_replica(view, &voter->replica);
    if (voter->flaw[0] != '\0')
        return;
    if (admin_view_is_in_trouble(view, node))
        snprintf(voter->flaw, FLAW_SIZE, ADMIN_VIEW_TROUBLE);
    else if (admin_view_node(view, node) == NULL)
        snprintf(voter->flaw, FLAW_SIZE, "does not answer. Start it, or replace it");
    else if (status != NULL && status->lost)
        snprintf(voter->flaw, FLAW_SIZE,
                 "has lost its replica. `torc-admin replica replace %u %u` rebuilds that one",
                 group, node);
}

static void read_rows(const struct admin_view *view, uint32_t group, struct voter *voter)
{
    char refusal[ADMIN_ROWS_REFUSAL_SIZE];
    uint32_t node = voter->replica.node;
    enum torc_status status;
    admin_print(stderr, "Node %u reads its rows of shard %u, to find damage first.\n", node, group);
    for (uint64_t end_ms = admin_now_ms() + READY_MS;; admin_sleep_ms(PAUSE_MS)) {
        status = admin_rows_read(&view->status, group, node, stderr, refusal);
        if (status == TORC_OK || status == TORC_DAMAGED || admin_now_ms() >= end_ms)
            break;
    }
    if (status == TORC_DAMAGED)
        snprintf(voter->flaw, FLAW_SIZE,
                 "%s. It is rebuilt by itself from the other replicas, unless replace_after is 0; "
                 "`torc-admin status` shows how far that is",
                 refusal);
    else if (status != TORC_OK)
        snprintf(voter->flaw, FLAW_SIZE, "%s, so its rows were not read. See `torc-admin status`",
                 refusal);
}

/* Returns a voter with a flaw if those without one are no majority. Otherwise NULL. */
static const struct voter *find_obstacle(const struct admin_view *view, uint32_t group,
                                         struct voter *voters, size_t count)
{
    const struct voter *flawed = NULL;
    size_t intact = 0;
    for (size_t i = 0; i < count; i++) {
        look(view, group, &voters[i]);
        if (voters[i].flaw[0] == '\0')
            intact++;
        else
            flawed = &voters[i];
    }
    return intact > count / 2 ? NULL : flawed;
}

int admin_remaining_check(struct admin_view *view, const struct cluster_map_group *group,
                          uint32_t node)
{
    struct voter voters[sizeof(group->replicas) / sizeof(group->replicas[0])];
    const uint32_t id = group->id;
    size_t count = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].voter && group->replicas[i].node != node)
            voters[count++] = (struct voter){.replica = group->replicas[i]};
    }
    admin_view_refresh(view); /* The operator may have taken long to agree. */
    const struct voter *obstacle = find_obstacle(view, id, voters, count);
    /* Nodes can read only the rows of a shard on request. */
    for (size_t i = 0; i < count && obstacle == NULL && id != CLUSTER_PLACEMENT_GROUP; i++) {
        if (voters[i].flaw[0] == '\0' && view->status.map != NULL)
            read_rows(view, id, &voters[i]);
        admin_view_refresh(view);
        obstacle = find_obstacle(view, id, voters, count);
    }
    if (obstacle == NULL)
        return 0;
    return admin_fail("nothing was changed, because group %u would have no majority without its "
                      "replica on node %u: node %u %s. Then run this command again",
                      id, node, obstacle->replica.node, obstacle->flaw);
}

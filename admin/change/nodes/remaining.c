#include "admin/change/nodes/remaining.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/inspect/verify/rows.h"

enum {
    READY_MS = 10000, /* A replica that starts, or is busy with `verify`, gets so long. */
    PAUSE_MS = 200,
};

enum verdict {
    INTACT,
    UNREAD,  /* The voter takes part, but has not read its rows. */
    ABSENT,  /* The voter does not take part, and its leader knows that. */
    DAMAGED, /* Found by this check. The leader may still count on the voter. */
};

static bool takes_part(const struct admin_view *view, const struct cluster_map_replica *voter)
{
    return admin_view_node(view, voter->node) != NULL && !admin_view_report_of(view, voter)->lost;
}

/* Unless the voter is intact, `ret_reason` has the end of a sentence that begins with "node N". */
static enum verdict examine(struct admin_view *view, uint32_t group,
                            const struct cluster_map_replica *voter,
                            char ret_reason[ADMIN_ROWS_REFUSAL_SIZE])
{
    enum torc_status status;
    if (!takes_part(view, voter) || view->status.map == NULL) {
        admin_store(ret_reason, ADMIN_ROWS_REFUSAL_SIZE, "does not vote now");
        return ABSENT;
    }
    admin_print(stderr, "Node %u reads its rows of shard %u, to find damage first.\n", voter->node,
                group);
    struct admin_wait wait = admin_wait_for(READY_MS, PAUSE_MS);
    do {
        status = admin_rows_read(&view->status, group, voter->node, stderr, ret_reason);
    } while (status != TORC_OK && status != TORC_DAMAGED && admin_wait_next(&wait));
    admin_view_refresh(view);
    if (status != TORC_DAMAGED && admin_view_is_in_trouble(view, voter->node)) {
        admin_store(ret_reason, ADMIN_ROWS_REFUSAL_SIZE, "has found that its state is damaged");
        return DAMAGED;
    }
    return status == TORC_OK ? INTACT : status == TORC_DAMAGED ? DAMAGED : UNREAD;
}

int admin_remaining_check(struct admin_view *view, const struct cluster_map_group *group,
                          uint32_t node)
{
    struct cluster_map_replica voters[sizeof(group->replicas) / sizeof(group->replicas[0])];
    char reason[ADMIN_ROWS_REFUSAL_SIZE], damage[ADMIN_ROWS_REFUSAL_SIZE];
    const uint32_t id = group->id;
    uint32_t damaged_node = 0;
    size_t count = 0;
    if (id == CLUSTER_PLACEMENT_GROUP) /* Nodes can read only the rows of a shard on request. */
        return 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].voter && group->replicas[i].node != node)
            voters[count++] = group->replicas[i];
    }
    admin_view_refresh(view); /* The operator may have taken long to agree. */
    for (size_t i = 0, usable = count; i < count; i++) {
        enum verdict verdict = examine(view, id, &voters[i], reason);
        if (verdict == DAMAGED) {
            damaged_node = voters[i].node;
            memcpy(damage, reason, sizeof(damage));
        } else if (verdict != INTACT) {
            admin_print(stderr, "The rows on node %u were not checked: the node %s.\n",
                        voters[i].node, reason);
        }
        usable -= verdict == DAMAGED || verdict == ABSENT;
        if (damaged_node != 0 && usable <= count / 2)
            return admin_fail(
                "nothing was changed, because shard %u would have no majority without its replica "
                "on node %u: node %u %s. It is rebuilt by itself from the other replicas, unless "
                "replace_after is 0; `torc-admin status` shows how far that is. Then run this "
                "command again",
                id, node, damaged_node, damage);
    }
    return 0;
}

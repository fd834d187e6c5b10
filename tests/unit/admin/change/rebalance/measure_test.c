#include "admin/change/rebalance/measure.h"

#include <criterion/criterion.h>

/* The status of a cluster whose one node leads shard 1. */
static struct one_leader {
    struct admin_status status;
    struct admin_node_report node;
    struct admin_replica_report replica;
} before, after;

static void leader_init(struct one_leader *leader, uint64_t uptime_ms, uint32_t busy_percent)
{
    leader->replica = (struct admin_replica_report){.group = 1, .role = 3, .serving = true};
    leader->node = (struct admin_node_report){.uptime_ms = uptime_ms,
                                              .processors = 2,
                                              .processors_busy_percent = busy_percent,
                                              .replica_count = 1,
                                              .replicas = &leader->replica,
                                              .request_messages = 7};
    leader->status.count = 1;
    leader->status.nodes[0].report = &leader->node;
}

static bool is_busy(void)
{
    return move_load_is_busy(admin_measure_load(&before.status, &after.status, 1));
}

Test(measure, busy_processors_count_only_with_requests)
{
    leader_init(&before, 1000, 90);
    leader_init(&after, 1500, 90);
    cr_assert_not(is_busy());
    after.node.request_messages++;
    cr_assert(is_busy());
    before.node.processors_busy_percent =
        10; /* The measurement itself keeps them busy afterwards. */
    cr_assert_not(is_busy());
}

Test(measure, the_time_spent_on_writes_is_a_load)
{
    leader_init(&before, 1000, 10);
    leader_init(&after, 1500, 10);
    after.replica.writing_ms = 400;
    cr_assert_eq(admin_measure_load(&before.status, &after.status, 1).writing_percent, 80);
    cr_assert(is_busy());
    after.replica.replica = 2; /* Another leader's numbers are not comparable. */
    cr_assert_not(is_busy());
}

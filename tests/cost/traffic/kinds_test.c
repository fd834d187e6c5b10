#include "tests/cost/traffic/kinds.h"

#include <criterion/criterion.h>

enum { NODES = 12 };

/* Most of these nodes lack a replica of any one shard. On three nodes each has all shards, and knows their leaders. */
Test(traffic_kinds, work_on_twelve_nodes_concerns_only_its_shards)
{
    /* For one operation. Each bound leaves room for a round of heartbeats or probes between all nodes. */
    static const double messages_max[TRAFFIC_KIND_COUNT] = {
        [TRAFFIC_MULTI] = 12, [TRAFFIC_MGET] = 9,    [TRAFFIC_SCRIPT] = 16,
        [TRAFFIC_POP] = 11,   [TRAFFIC_PUBLISH] = 2, [TRAFFIC_MOVE] = 300};
    struct traffic_work work[TRAFFIC_KIND_COUNT];
    traffic_kinds_measure(NODES, 2 /* rounds */, work);
    for (enum traffic_kind kind = 0; kind < TRAFFIC_KIND_COUNT; kind++) {
        const char *name = traffic_kind_names[kind];
        double steps = (double)work[kind].counts.arrived[WIRE_TYPE_TRANSACTION];
        double commits = (double)work[kind].commits;
        double messages = (double)work[kind].counts.messages / (double)work[kind].operations;
        /* The MULTIs go in rounds, for which leaders send each other nothing. */
        cr_expect_eq(commits > 0, kind == TRAFFIC_SCRIPT, "%s", name);
        cr_expect(steps >= 4 * commits && steps <= 4.5 * commits,
                  "%s: %.0f messages for %.0f commits", name, steps, commits);
        cr_expect_leq(messages, messages_max[kind], "%s: %.2f messages", name, messages);
    }
}

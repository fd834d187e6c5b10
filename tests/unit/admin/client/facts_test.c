/* Three nodes have two shards. Node 1 leads both, and node 3 is slow. */
#include "admin/client/facts.h"

#include <criterion/criterion.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 3, SHARDS = 2, VNODE_BITS = 2 };

static struct admin_view view;
static struct admin_facts facts;
static struct admin_node_report reports[NODES];
static struct admin_replica_report statuses[NODES][SHARDS];

static void begin(void)
{
    simple_map_init(&view.map, NODES, SHARDS, VNODE_BITS);
    view.status.count = NODES;
    for (uint32_t at = 0; at < NODES; at++) {
        blank_node(&reports[at]);
        reports[at].node = at + 1;
        reports[at].replicas = statuses[at];
        reports[at].replica_count = SHARDS;
        view.reports[at] = view.status.nodes[at].report = &reports[at];
        for (uint32_t i = 0; i < SHARDS; i++) {
            struct admin_replica_report *status = &statuses[at][i];
            *status = admin_unreported;
            status->group = i + 1;
            status->replica = view.map.groups[i + 1].replicas[at].id;
            status->role = at == 0 ? CONSENSUS_LEADER : CONSENSUS_FOLLOWER;
            status->serving = at == 0;
            status->knows_keys = status->knows_bytes = i == 0;
            status->bytes = 77;
        }
    }
    reports[2].slow = true;
}

static void end(void)
{
    cluster_map_fini(&view.map);
}

TestSuite(admin_facts, .init = begin, .fini = end);

Test(admin_facts, the_status_gives_the_sizes)
{
    admin_facts_of(&view, &facts);
    cr_assert(facts.shards[1].bytes == 77 && facts.shards[1].leader == 1 &&
              facts.shards[1].unfit == 1 << 2);
    statuses[0][1].serving = false;
    admin_facts_of(&view, &facts);
    cr_assert(facts.shards[1].leader == 1 && facts.shards[2].leader == 0);
}

Test(admin_facts, a_replica_that_is_cut_off_from_its_leader_cannot_take_over)
{
    struct admin_silence peer = {.node = 1};
    reports[1].silent_peers = &peer;
    reports[1].silent_count = 1;
    admin_facts_of(&view, &facts);
    cr_assert_eq(facts.shards[1].unfit, 1 << 2, "node 1 has only just started");
    reports[0].uptime_ms = 60000;
    admin_facts_of(&view, &facts);
    cr_assert_eq(facts.shards[1].unfit, 1 << 1 | 1 << 2);
}

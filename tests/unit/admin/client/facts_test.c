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

/* The leaders tell no usage. */
Test(admin_facts, without_usage_the_status_gives_the_sizes)
{
    admin_facts_of(&view, NULL /* usage */, &facts);
    cr_assert(facts.shards[1].bytes == 77 && facts.shards[1].leader == 1 &&
              facts.shards[1].unfit == 1 << 2 && facts.unsized == 2);
    statuses[0][1].serving = false;
    admin_facts_of(&view, NULL /* usage */, &facts);
    cr_assert(!facts.shards[1].stays && facts.shards[2].stays && facts.unsized == 0);
}

/* Vnode 0 is on its way from shard 1 to shard 2. */
Test(admin_facts, a_vnode_counts_at_its_target)
{
    struct cluster_vnode_usage vnodes[1 << VNODE_BITS] = {
        {.usage = {.bytes = 100, .traffic.reads = 600}}, {.usage.bytes = 20}, {.usage.bytes = 3}};
    const struct admin_ring_usage usage = {
        .vnode_count = 1 << VNODE_BITS, .vnodes = vnodes, .knows_bytes = true};
    view.map.targets[0] = 2;
    admin_facts_of(&view, &usage, &facts);
    cr_assert(facts.shards[1].bytes == 3 && facts.shards[2].bytes == 120 && facts.unsized == 0);
    cr_assert(facts.shards[2].load == 600 && facts.shards[2].follower_load == 0);
}

Test(admin_facts, a_replica_that_is_cut_off_from_its_leader_cannot_take_over)
{
    struct admin_silence peer = {.node = 1};
    reports[1].silent_peers = &peer;
    reports[1].silent_count = 1;
    admin_facts_of(&view, NULL /* usage */, &facts);
    cr_assert_eq(facts.shards[1].unfit, 1 << 2, "node 1 has only just started");
    reports[0].uptime_ms = 60000;
    admin_facts_of(&view, NULL /* usage */, &facts);
    cr_assert_eq(facts.shards[1].unfit, 1 << 1 | 1 << 2);
}

#include "admin/client/usage.h"

#include <criterion/criterion.h>

#include "ring/cluster/map.h"

enum { NODES = 3, VNODES = 4 };

/* Shard 1 has the vnodes 0 and 1, and shard 2 the others. Node n leads shard n, and node 3 none. */
static uint32_t owners[VNODES] = {1, 1, 2, 2};
static struct cluster_map map;
static struct admin_status status;
static struct admin_ring_usage usage;

static struct node {
    Torc__Wire__StatusReply reply;
    Torc__Wire__GroupUsage message, *messages[1];
    uint32_t steps[VNODES];
    uint64_t bytes[VNODES], spans[VNODES];
} nodes[NODES];
static Torc__Wire__StatusReply *replies[NODES];

/* Has the node tell `count` vnodes from `first` on, each with 100 times its id as bytes. */
static Torc__Wire__GroupUsage *tell(uint32_t id, uint32_t group, uint32_t first, size_t count)
{
    struct node *node = &nodes[id - 1];
    Torc__Wire__GroupUsage *message = node->messages[0] = &node->message;
    for (size_t i = 0; i < count; i++) {
        node->steps[i] = i == 0 ? first : 1;
        node->bytes[i] = UINT64_C(100) * id;
        node->spans[i] = 30000;
    }
    torc__wire__group_usage__init(message);
    message->group = group;
    message->round = 5;
    message->knows_bytes = true;
    message->n_vnode_steps = message->n_bytes = message->n_load_spans_ms = count;
    message->vnode_steps = node->steps;
    message->bytes = node->bytes;
    message->load_spans_ms = node->spans;
    node->reply.n_usage = 1;
    node->reply.usage = node->messages;
    return message;
}

static void start(void)
{
    map.vnode_bits = 2;
    map.owners = owners;
    status.map = &map;
    status.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        replies[i] = &nodes[i].reply;
        torc__wire__status_reply__init(replies[i]);
        replies[i]->node = i + 1;
    }
    tell(1, 1, 0, 2);
    tell(2, 2, 2, 2);
}

static void finish(void)
{
    admin_usage_free(&usage);
}

TestSuite(admin_usage, .init = start, .fini = finish);

static void make_table(void)
{
    admin_usage_free(&usage);
    admin_usage_from_replies(&status, replies, NULL /* earlier */, &usage);
}

/* A replaced leader that has not noticed it does not count, wherever it stands in the list. */
Test(admin_usage, the_newest_leaders_make_the_table)
{
    tell(3, 2, 2, 2)->round = 4;
    make_table();
    cr_assert(usage.knows_bytes && usage.knows_load && usage.load_span_ms == 30000);
    cr_assert_eq(admin_usage_of_shard(&usage, &map, 1).bytes, 200);
    cr_assert_eq(admin_usage_of_shard(&usage, &map, 2).bytes, 400);
    nodes[2].message.round = 6;
    make_table();
    cr_assert_eq(admin_usage_of_shard(&usage, &map, 2).bytes, 600);
}

/* At the end of its move, two shards may tell a vnode, or none, or one that the map does not name yet. */
Test(admin_usage, a_moving_vnode_counts_once)
{
    tell(2, 2, 1, 3);
    nodes[1].spans[0] = 10;
    make_table();
    cr_assert(usage.knows_load && usage.vnodes[1].group == 1 && usage.vnodes[1].usage.bytes == 100);
    tell(1, 1, 0, 1);
    make_table();
    cr_assert(usage.knows_bytes && !usage.knows_load && usage.load_span_ms == 10);
    cr_assert_str_eq(usage.why_no_load.text,
                     "node 2, which leads shard 2, has seen the load of vnode 1 for only 10 ms");
    tell(2, 2, 2, 2);
    make_table();
    cr_assert(!usage.knows_bytes && !usage.knows_load && usage.load_span_ms == 0);
    cr_assert_str_eq(usage.why_no_bytes.text, "vnode 1 is on its way from shard 1 to another");
}

/* Each round of answers has a vnode that has just arrived. Two rounds together have all loads. */
Test(admin_usage, a_vnode_that_arrives_keeps_its_earlier_load)
{
    uint64_t reads[] = {600, 60};
    struct admin_ring_usage later;
    nodes[0].message.n_reads = 2;
    nodes[0].message.reads = reads;
    nodes[1].spans[0] = 10;
    make_table();
    cr_assert_not(usage.knows_load);
    tell(1, 1, 0, 1);
    tell(2, 2, 1, 3);
    nodes[1].spans[0] = 10;
    admin_usage_from_replies(&status, replies, &usage, &later);
    cr_assert(later.knows_load && later.vnodes[1].group == 2 && later.vnodes[1].usage.bytes == 200);
    cr_assert_eq(later.vnodes[1].usage.traffic.reads, 60);
    cr_assert_eq(later.vnodes[0].usage.traffic.reads, 0, "a newer load wins");
    admin_usage_free(&later);
}

/* The table has what the other leaders tell, and a sentence says why the rest is missing. */
Test(admin_usage, gaps_are_explained)
{
    nodes[1].message.knows_bytes = false;
    make_table();
    cr_assert(!usage.knows_bytes && usage.knows_load && usage.vnodes[2].usage.bytes == 0);
    cr_assert_str_eq(usage.why_no_bytes.text,
                     "node 2, which leads shard 2, has not counted the shard's bytes yet");

    replies[1] = NULL;
    tell(3, 2, 3, 2); /* This message names a vnode beyond the ring. */
    make_table();
    cr_assert(!usage.knows_bytes && usage.vnodes[3].group == 0);
    nodes[2].reply.n_usage = 0;
    make_table();
    cr_assert(usage.vnodes[0].usage.bytes == 100);
    cr_assert_str_eq(usage.why_no_load.text, "shard 2 has no leader that answers");
}

#include "shard/driver/map_events.h"

#include <criterion/criterion.h>

#include "tests/lib/logged.h"
#include "tests/lib/simple_map.h"

static struct shard_map_events events;
static struct cluster_map map;

static void begin(void)
{
    simple_map_init(&map, 3, 2, 4);
    shard_map_events_init(&events, 1);
    logged_begin();
    shard_map_events_look(&events, &map, 1000);
    LOGGED_EXPECT(0, "event=");
}

static void end(void)
{
    shard_map_events_fini(&events);
    cluster_map_fini(&map);
}

static void look(uint64_t second)
{
    map.version++;
    logged_begin();
    shard_map_events_look(&events, &map, second * 1000);
}

Test(map_events, nodes_members_and_the_level, .init = begin, .fini = end)
{
    cluster_map_add_node(&map, &(struct cluster_map_node){.id = 4, .address = "tcp://a b:1"});
    map.nodes[2].state = CLUSTER_NODE_DRAINING;
    map.groups[1].replicas[2].fate = CLUSTER_LEAVES;
    map.groups[1].replicas[map.groups[1].replica_count++] =
        (struct cluster_map_replica){.id = 99, .node = 4};
    map.groups[1].order++;
    map.groups[2].reported_slot++;
    map.feature_level++;
    look(2);
    LOGGED_EXPECT(5, "event=");
    LOGGED_EXPECT(1, "event=replacing node=1 for_s=0 groups_left=1");
    LOGGED_EXPECT(1, "of_node=3 change=draining");
    LOGGED_EXPECT(1, "of_node=4 change=added address=\"tcp://a b:1\"");
    LOGGED_EXPECT(1, "group=1 on_nodes=\"1, 2, 3 (leaves), 4 (joins)\" before=\"1, 2, 3\"");
    LOGGED_EXPECT(1, "event=level_raised");
    cluster_map_remove_group(&map, 1);
    cluster_map_remove_node(&map, 4);
    look(3);
    LOGGED_EXPECT(1, "of_node=4 change=gone");
    LOGGED_EXPECT(1, "event=replacements_ended node=1 after_s=1");
    LOGGED_EXPECT(1, "group=1 on_nodes=\"\" before=");
}

Test(map_events, a_rebalance, .init = begin, .fini = end)
{
    for (uint32_t v = 0; v < 5; v++)
        map.targets[v] = 3 - map.owners[v];
    look(2);
    LOGGED_EXPECT(1, "event=rebalancing node=1 for_s=0 vnodes_left=5 state=moving");
    map.owners[0] = map.targets[0];
    look(3);
    LOGGED_EXPECT(0, "event=");
    map.moves.paused = true;
    look(62);
    LOGGED_EXPECT(1, "event=moves_paused");
    LOGGED_EXPECT(1, "for_s=60 vnodes_left=4 state=paused");
    map.moves.paused = false;
    for (uint32_t v = 0; v < 5; v++)
        map.owners[v] = map.targets[v];
    look(70);
    LOGGED_EXPECT(1, "event=moves_resumed");
    LOGGED_EXPECT(1, "event=rebalance_ended node=1 after_s=68");
}

/* Each decision gets one line, also if one map brings several. */
Test(map_events, decisions_with_their_figures, .init = begin, .fini = end)
{
    map.balancing.automatic.mode = CLUSTER_AUTO_ON;
    map.balancing.decisions[0] = (struct cluster_decision){
        .number = 7, .cause = CLUSTER_CAUSE_OPERATOR, .moves = CLUSTER_MOVES_LEADERS, .count = 2};
    map.balancing.decisions[1] = (struct cluster_decision){.number = 8,
                                                           .cause = CLUSTER_CAUSE_AUTOMATIC,
                                                           .moves = CLUSTER_MOVES_VNODES,
                                                           .by = CLUSTER_BY_SIZE,
                                                           .subject = 1,
                                                           .before_per_mille = 1660,
                                                           .after_per_mille = 1040,
                                                           .count = 1,
                                                           .bytes = 4096,
                                                           .lasted_ms = 60000};
    map.balancing.decision_count = 2;
    map.targets[0] = 3 - map.owners[0];
    map.decided_by[0] = 8;
    look(2);
    LOGGED_EXPECT(1, "event=balance_mode node=1 mode=on");
    LOGGED_EXPECT(1,
                  "event=balance_decided node=1 decision=7 cause=operator moves=leaders count=2");
    LOGGED_EXPECT(1, "decision=8 cause=automatic moves=vnodes count=1 bytes=4096 by=size subject=1 "
                     "before_per_mille=1660 after_per_mille=1040 lasted_s=60 why=\"automatic ");
    LOGGED_EXPECT(1, "why=\"automatic balancing has ordered these moves\"");
    look(3);
    LOGGED_EXPECT(0, "event=");
}

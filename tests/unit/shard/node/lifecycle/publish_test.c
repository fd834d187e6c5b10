#include <criterion/criterion.h>

#include "shard/node/node.h"
#include "tests/lib/trio_map.h"

/* Leaders tell the map which vnodes their groups own. */

enum { FIRST_GROUPS = 3, GROUPS = 9 };

static struct trio *trio;

/* Finds an empty group and another one with the same leader. That node does not lead the placement
 * group, so its messages to that group travel and can get lost. */
static void find_pair(uint32_t *ret_empty, uint32_t *ret_other)
{
    for (*ret_empty = FIRST_GROUPS + 1; *ret_empty <= GROUPS; ++*ret_empty) {
        uint32_t leader = trio_leader(trio, *ret_empty);
        for (*ret_other = 1; *ret_other <= FIRST_GROUPS; ++*ret_other) {
            if (leader == trio_leader(trio, *ret_other) &&
                leader != trio_leader(trio, CLUSTER_PLACEMENT_GROUP))
                return;
        }
    }
    cr_assert_fail("no node leads two such groups");
}

static void begin(uint32_t *ret_empty, uint32_t *ret_other)
{
    trio = trio_new(FIRST_GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    for (uint32_t id = FIRST_GROUPS + 1; id <= GROUPS; id++)
        trio_add_group(trio, id);
    trio_run(trio, 3000);
    find_pair(ret_empty, ret_other);
}

/* A rebalance ends when the map has its last vnode. No message may go only to a follower. */
Test(node_publish, every_message_reaches_the_placement_leader)
{
    uint32_t empty, other;
    begin(&empty, &other);
    for (uint32_t vnode = 0; vnode < 6; vnode++) {
        trio_order(trio, vnode, empty);
        for (int ms = 0; ms < 2000 && trio_owned(trio, empty) == vnode; ms++)
            trio_run(trio, 1);
        uint64_t sent = trio_sent(trio, WIRE_TYPE_PLACE);
        trio_run(trio, 10);
        cr_assert_eq(trio_newest_map(trio)->owners[vnode], empty, "vnode %u", vnode);
        trio_run(trio, 1000);
        cr_assert_leq(trio_sent(trio, WIRE_TYPE_PLACE) - sent, 2);
    }
    trio_free(trio);
}

/* If the message is lost, the leader soon sends it again, and then less and less often. */
Test(node_publish, news_of_the_last_vnode_is_repeated_soon)
{
    uint32_t empty, other;
    begin(&empty, &other);
    trio_lose(trio, WIRE_TYPE_PLACE);
    uint64_t before = trio_sent(trio, WIRE_TYPE_PLACE);
    trio_order(trio, 0 /* vnode */, empty);
    for (int ms = 0; ms < 2000 && trio_owned(trio, empty) == 0; ms++)
        trio_run(trio, 1);
    trio_run(trio, 150);
    cr_assert_geq(trio_sent(trio, WIRE_TYPE_PLACE) - before, 3);
    trio_run(trio, 3000);
    cr_assert_leq(trio_sent(trio, WIRE_TYPE_PLACE) - before, 22);
    trio_lose(trio, 0);
    trio_run(trio, 400);
    cr_assert_eq(trio_newest_map(trio)->owners[0], empty);
    trio_free(trio);
}

/* A group is removed before the map knows that it had got a vnode. The map cannot take that news
 * any more, and it must not hold up the news about other groups of the same leader. */
Test(node_publish, a_removed_group_does_not_delay_others)
{
    uint32_t empty, other, vnode = 0;
    begin(&empty, &other);
    while (trio_newest_map(trio)->owners[vnode] == other)
        vnode++;
    uint32_t source = trio_newest_map(trio)->owners[vnode], next = vnode + 1,
             before = trio_owned(trio, other);
    while (trio_newest_map(trio)->owners[next] == other)
        next++;

    trio_lose(trio, WIRE_TYPE_PLACE);
    trio_order(trio, vnode, empty);
    trio_order(trio, next, other);
    trio_run(trio, 2000);
    cr_assert_eq(trio_owned(trio, empty), 1);
    cr_assert_eq(trio_owned(trio, other), before + 1);
    cr_assert_eq(trio_newest_map(trio)->owners[vnode], source);
    cr_assert_neq(trio_newest_map(trio)->owners[next], other);
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        shard_node_disk_room(trio_node(trio, id), 10, 100); /* No group takes the vnode back. */
    trio_order(trio, vnode, source);
    trio_remove_group(trio, empty);
    trio_lose(trio, 0);
    trio_run(trio, 2000);
    cr_assert_eq(trio_newest_map(trio)->owners[next], other);
    trio_free(trio);
}

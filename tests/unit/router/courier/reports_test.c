#include <criterion/criterion.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/router/courier/courier_rig.h"

enum { NODES = 7, VOTERS = 1 << 1 | 1 << 2 | 1 << 3, SECOND_US = 1000000 };

/* Adds nodes 4 to 7, which have no replica. */
static void give_more_nodes(struct rig *rig)
{
    struct cluster_map map, large;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    uint32_t bits = router_courier_map(rig->courier)->ring->vnode_bits;
    simple_map_init(&map, RIG_NODES, 1, bits);
    simple_map_init(&large, NODES, 1, bits);
    struct cluster_map joined = map;
    joined.nodes = large.nodes;
    joined.node_count = large.node_count;
    reply.version = ++joined.version;
    reply.map = simple_map_message(&joined);
    rig_receive(rig, 1, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
    cluster_map_fini(&large);
    cr_assert_eq(router_courier_map(rig->courier)->node_count, NODES);
    rig_send(rig);
}

/* Returns a bit for each node that gets a MAP_REQUEST with the next report. */
static unsigned report(struct rig *rig)
{
    Torc__Wire__RouterReport message = TORC__WIRE__ROUTER_REPORT__INIT;
    unsigned asked = 0;
    rig_turn(rig, SECOND_US);
    cr_assert_eq(router_courier_report(rig->courier, &message), RIG_NODES);
    for (size_t i = rig_send(rig); i > 0; i--) {
        if (rig->sent[i - 1].type == WIRE_TYPE_MAP_REQUEST)
            asked |= 1u << rig->sent[i - 1].node;
    }
    return asked;
}

Test(reports, other_nodes_are_asked_in_turn_while_no_node_answers)
{
    struct rig rig;
    rig_start(&rig, (struct rig_setup){.shard_count = 1});
    give_more_nodes(&rig);
    cr_assert_eq(report(&rig), VOTERS);
    cr_assert_eq(report(&rig), VOTERS | 1 << 4 | 1 << 5 | 1 << 6);
    cr_assert_eq(report(&rig), VOTERS | 1 << 7 | 1 << 4 | 1 << 5);
    rig_welcome(&rig, 1);
    cr_assert_eq(report(&rig), VOTERS);
    rig_end(&rig);
}

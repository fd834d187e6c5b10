/* A node learns from its peers which nodes live, and which links are broken. `./dev sim --partial` tests the repairs. */
#include "shard/node/health/links.h"

#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_map.h"

static struct trio *trio;

static void set_up(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    trio_lose(trio, WIRE_TYPE_FORWARD); /* Only sightings can tell of a node. */
}

static void tear_down(void)
{
    trio_free(trio);
}

TestSuite(node_links, .init = set_up, .fini = tear_down);

static struct node_life life_of(uint32_t id, uint32_t judge)
{
    struct shard_node *node = trio_node(trio, judge);
    return node_life_of(node->health, node_find_peer(&node->core, id));
}

static uint64_t down_ms(uint32_t judge, uint32_t one, uint32_t other)
{
    return node_link_down_ms(trio_node(trio, judge)->health, one, other);
}

static void cut(uint32_t one, uint32_t other, bool is_cut)
{
    trio_cut(trio, one, other, is_cut);
    trio_cut(trio, other, one, is_cut);
}

Test(node_links, a_node_lives_while_any_peer_hears_it)
{
    cut(1, 2, true);
    for (int i = 0; i < 100; i++) {
        trio_run(trio, 100);
        cr_assert_lt(life_of(2, 1).silent_ms, NODE_SILENT_MS);
    }
    const Torc__Wire__SilentPeer *silent = trio_status(trio, 1)->silent_peers[0];
    cr_assert(silent->node == 2 && silent->silent_ms >= 10000 && silent->unheard_ms < 1000);
}

Test(node_links, sightings_that_go_back_and_forth_keep_no_dead_node_alive)
{
    cut(1, 2, true);
    trio_run(trio, 5000);
    trio_kill(trio, 2);
    trio_run(trio, 20000);
    for (uint32_t judge = 1; judge <= 3; judge += 2) {
        cr_assert_geq(life_of(2, judge).silent_ms, 19900);
        cr_assert_leq(life_of(2, judge).silent_ms, 20500);
    }
}

Test(node_links, a_restart_and_a_full_disk_are_known_behind_a_broken_link)
{
    cut(1, 2, true);
    uint32_t before = life_of(2, 1).incarnation;
    trio_kill(trio, 2);
    trio_run(trio, 4000);
    trio_start(trio, 2);
    trio_run(trio, 2000);
    cr_assert_eq(life_of(2, 1).incarnation, before + 1);
    cr_assert(!life_of(2, 1).is_steady && !life_of(2, 1).is_full);
    shard_node_disk_room(trio_node(trio, 2), 10 /* free_bytes */, 100 /* needed_bytes */);
    trio_run(trio, 2000);
    cr_assert(life_of(2, 1).is_steady && life_of(2, 1).is_full);
}

Test(node_links, a_link_is_down_if_either_direction_is)
{
    for (uint32_t from = 1; from <= 2; from++) {
        trio_cut(trio, from, 3 - from, true);
        trio_run(trio, 4000);
        for (uint32_t judge = 1; judge <= TRIO_NODES; judge++) {
            cr_assert_geq(down_ms(judge, 1, 2), NODE_SILENT_MS, "from %u, judge %u", from, judge);
            cr_assert(down_ms(judge, 1, 3) == 0 && down_ms(judge, 2, 3) == 0);
        }
        cr_assert(node_has_path_to(trio_node(trio, 1)->health, 2));
        trio_cut(trio, from, 3 - from, false);
        trio_run(trio, 1000);
        cr_assert_eq(down_ms(3, 1, 2), 0);
    }
    trio_isolate(trio, 2, true);
    trio_run(trio, 4000);
    cr_assert_not(node_has_path_to(trio_node(trio, 1)->health, 2));
}

/* Versions up to 0.20.3 tell of no sightings, but they forward. */
Test(node_links, a_message_through_a_proxy_shows_that_its_sender_lives)
{
    cut(1, 2, true);
    trio_lose(trio, WIRE_TYPE_CONSENSUS);
    trio_run(trio, 10000);
    cr_assert_lt(life_of(2, 1).silent_ms, NODE_SILENT_MS);
}

static uint64_t round_of(uint32_t group)
{
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, 2), group, &info));
    return info.generation.round;
}

/* The voter on node 2 leaves, and only that voter reaches its successor on node 3. Node 2 could begin the swap, but must
 * hand over to finish it, and node 1 would undo it and hand the group back. */
Test(node_detours, no_leader_goes_to_a_leaving_voter_in_vain, .fini = tear_down)
{
    enum { GROUP = 2 };
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    Torc__Wire__AddGroup add = TORC__WIRE__ADD_GROUP__INIT;
    add.id = GROUP;
    add.nodes = (uint32_t[]){1, 2};
    add.n_nodes = 2;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    place.add_group = &add;
    trio_change(trio, &place);
    trio_run(trio, 3000);
    cut(1, 3, true);
    trio_run(trio, 5000);
    trio_move_replica(trio, GROUP, 2 /* from */, 3 /* to */);
    trio_run(trio, 10000);
    uint64_t round = round_of(GROUP);
    trio_run(trio, 15000);
    cr_assert_eq(round_of(GROUP), round, "the leader has changed");
    cut(1, 3, false);
    trio_run(trio, 5000);
    cr_assert_null(cluster_map_replica_on(cluster_map_find_group(trio_newest_map(trio), GROUP), 2));
}

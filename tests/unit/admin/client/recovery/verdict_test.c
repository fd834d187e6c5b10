#include "admin/client/recovery/verdict.h"

#include <criterion/criterion.h>

#include "shard/move/vnode.h"
#include "tests/lib/simple_map.h"

enum { SHARDS = 3 };

static struct cluster_map map;
static Torc__Wire__ShardReport reports[SHARDS];
static Torc__Wire__VnodeReport vnodes[SHARDS], *pointers[SHARDS];
static const Torc__Wire__ShardReport *const list[SHARDS] = {&reports[0], &reports[1], &reports[2]};
static struct admin_recover_verdict verdict;

/* The tests are about vnode 0. The map gives it to shard 1, at epoch 1. */
static void set_up(void)
{
    simple_map_init(&map, 1 /* node */, SHARDS, 2 /* vnode_bits */);
    for (size_t i = 0; i < SHARDS; i++) {
        torc__wire__shard_report__init(&reports[i]);
        torc__wire__vnode_report__init(&vnodes[i]);
        pointers[i] = &vnodes[i];
        reports[i].n_vnodes = 1;
        reports[i].vnodes = &pointers[i];
    }
}

static void tear_down(void)
{
    admin_recover_verdict_fini(&verdict, map.allocator);
    cluster_map_fini(&map);
}

TestSuite(verdict, .init = set_up, .fini = tear_down);

static void has(uint32_t shard, enum move_state state, uint64_t epoch, uint64_t rows)
{
    vnodes[shard - 1].state = state;
    vnodes[shard - 1].epoch = epoch;
    vnodes[shard - 1].rows = rows;
}

static void expect(uint32_t owner, bool is_listed)
{
    admin_recover_verdict_fini(&verdict, map.allocator);
    cr_assert(admin_recover_verdict_make(&map, list, &verdict));
    cr_assert_eq(verdict.owners[0], owner);
    cr_assert_eq(verdict.listed_count > 0 && verdict.listed[0] == 0, is_listed);
}

Test(verdict, the_newest_whole_copy_wins)
{
    has(1, MOVE_SEALED, 1, 5);
    has(2, MOVE_RECEIVING, 0, 9);
    expect(1, false);
    has(2, MOVE_OWNED, 2, 1);
    expect(2, false);
}

Test(verdict, a_copy_that_a_later_owner_has_outdated_is_listed)
{
    has(1, MOVE_OWNED, 1, 5);
    map.epochs[0] = 2;
    expect(1, true);
    map.epochs[0] = 1;
    has(3, MOVE_AWAY, 2, 0);
    expect(1, true);
}

/* The deletion of a leaving vnode may have begun. */
Test(verdict, without_a_whole_copy_the_most_rows_win)
{
    has(1, MOVE_LEAVING, 1, 5);
    has(3, MOVE_RECEIVING, 0, 4);
    expect(1, true);
    has(3, MOVE_RECEIVING, 0, 6);
    expect(3, true);
}

Test(verdict, without_rows_the_target_wins_unless_it_has_closed)
{
    map.targets[0] = 3;
    expect(3, true);
    reports[0].closed = reports[2].closed = true;
    expect(2, true);
    reports[1].closed = true;
    cr_assert_not(admin_recover_verdict_make(&map, list, &verdict));
}

Test(verdict, vnodes_of_an_unfinished_run_stay_listed)
{
    static uint32_t listed[] = {0};
    has(2, MOVE_OWNED, UINT64_C(1) << 32, 5);
    expect(2, false);
    reports[1].listed = listed;
    reports[1].n_listed = 1;
    expect(2, true);
}

Test(verdict, the_highest_clock_and_the_table_with_the_most_swaps_win)
{
    static uint8_t tables[SHARDS];
    for (size_t i = 0; i < SHARDS; i++)
        reports[i].table = (ProtobufCBinaryData){1, &tables[i]};
    reports[0].clock = 9;
    reports[2].clock = reports[1].swaps = 2;
    reports[2].swaps = 1;
    expect(1, true);
    cr_assert(verdict.clock == 9 && verdict.table.data == &tables[1]);
}

Test(verdict, vnodes_outside_the_ring_are_not_valid)
{
    static uint32_t listed[] = {4};
    cr_assert(admin_recover_report_is_valid(&reports[0], map.vnode_bits));
    cr_assert_not(admin_recover_report_is_valid(NULL, map.vnode_bits));
    vnodes[0].vnode = 4;
    cr_assert_not(admin_recover_report_is_valid(&reports[0], map.vnode_bits));
    reports[1].listed = listed;
    reports[1].n_listed = 1;
    cr_assert_not(admin_recover_report_is_valid(&reports[1], map.vnode_bits));
}

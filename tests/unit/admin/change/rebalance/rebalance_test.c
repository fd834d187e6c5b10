#include "admin/change/rebalance/rebalance.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "admin/change/rebalance/move_list.h"
#include "ring/cluster/map.h"
#include "tests/unit/admin/mock.h"

enum { TEXT_SIZE = 16384 };

static struct mock mock;
static char text[TEXT_SIZE];

#define RUN(...) mock_run(&mock, admin_rebalance_main, text, sizeof(text), __VA_ARGS__, NULL)
/* Each command that the output suggests begins its last option with this. */
#define SAME_CLUSTER      "--nodes tcp://127.0.0.1:"
#define EXPECT_TEXT(part) cr_assert_not_null(strstr(text, part), "%s", text)

static const struct mock_options new_shard = {
    .shards = 4, .empty_shards = 1, .moved_per_status = 7};

/* A new shard gets its share of vnodes. After that, the same command has nothing to do. */
Test(rebalance, moves_until_all_have_their_share, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--yes"), 0, "%s", text);
    EXPECT_TEXT("16 of 64 vnodes move: about");
    EXPECT_TEXT("every vnode is where it should be\n");
    EXPECT_TEXT("measured");
    EXPECT_TEXT("so keys and data are estimates"); /* The mock counts no keys. */
    cr_assert_eq(mock.orders, 1);
    cr_assert_eq(RUN("--yes"), 0);
    EXPECT_TEXT("nothing to do: every shard has its share of the vnodes\n");
    cr_assert_eq(mock.orders, 1);
    mock_stop(&mock);
}

/* Without a terminal, only --yes orders moves. --dry-run never does. */
Test(rebalance, changes_nothing_unasked, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--detach"), 1);
    EXPECT_TEXT("--yes continues");
    cr_assert_eq(RUN("--dry-run"), 0);
    EXPECT_TEXT("16 of 64 vnodes move");
    cr_assert_eq(mock.orders + mock.settings, 0);
    mock_stop(&mock);
}

/* The map changes whenever a vnode has moved. If that happens between plan and order, the command
 * makes a new plan. */
Test(rebalance, a_changed_map_is_planned_anew, .timeout = 60)
{
    struct mock_options options = new_shard;
    options.stale_orders = 3;
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--yes", "--detach"), 0, "%s", text);
    EXPECT_TEXT("ordered; `torc-admin rebalance --watch " SAME_CLUSTER);
    cr_assert_eq(mock.orders, 1);
    mock_stop(&mock);
}

/* --pause, --resume and --throttle each change one setting and keep the others. */
Test(rebalance, settings_change_one_by_one, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--pause"), 0, "%s", text);
    cr_assert(mock.map->moves->paused);
    cr_assert_eq(RUN("--yes", "--detach", "--throttle", "5MiB"), 0);
    EXPECT_TEXT("Moves are paused");
    cr_assert(mock.map->moves->paused);
    cr_assert_eq(mock.map->moves->bytes_max, 5 << 20);
    cr_assert_eq(RUN("--resume"), 0);
    cr_assert_not(mock.map->moves->paused);
    cr_assert_eq(mock.map->moves->bytes_max, 5 << 20);
    cr_assert_eq(RUN("--watch", "--throttle=auto"), 0);
    cr_assert_eq(mock.map->moves->bytes_max, 0);
    mock_stop(&mock);
}

/* Resuming moves deletes old copies that were kept because they differ, so --resume asks first. */
Test(rebalance, a_kept_copy_is_not_deleted_unasked, .timeout = 60)
{
    struct mock_options options = new_shard;
    options.obstacle = "rows were lost or changed on the way";
    options.differs = true;
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--pause"), 0, "%s", text);
    RUN("--resume", "--dry-run", "--yes");
    EXPECT_TEXT("warning: Of 1 moved vnodes");
    cr_assert(mock.map->moves->paused);
    cr_assert_eq(RUN("--resume"), 1);
    EXPECT_TEXT("Of 1 moved vnodes the old copy is kept");
    EXPECT_TEXT("docs/run/repair.md");
    cr_assert(mock.map->moves->paused);
    cr_assert_eq(RUN("--resume", "--yes"), 0, "%s", text);
    cr_assert_not(mock.map->moves->paused);
    mock_stop(&mock);
}

/* Cancelled moves leave every vnode where it is. */
Test(rebalance, moves_are_cancelled, .timeout = 60)
{
    struct mock_options options = new_shard;
    options.moved_per_status = 0;
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--cancel"), 0);
    EXPECT_TEXT("nothing to cancel");
    cr_assert_eq(RUN("--yes", "--detach"), 0);
    cr_assert_eq(RUN("--cancel"), 0, "%s", text);
    EXPECT_TEXT("16 vnodes are to move");
    cr_assert_eq(
        memcmp(mock.map->ring->owners, mock.map->ring->targets, MOCK_VNODES * sizeof(uint32_t)), 0);
    mock_stop(&mock);
}

/* With --weight, the output says that weights are not kept, and how to remove an empty shard. */
Test(rebalance, weights_hold_once, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--yes", "--weight=1=0", "--weight=2=0"), 0, "%s", text);
    EXPECT_TEXT("Weights are not kept");
    EXPECT_TEXT("shard 1 owns nothing; `torc-admin shard remove 1 " SAME_CLUSTER);
    EXPECT_TEXT("shard 2 owns nothing; `torc-admin shard remove 2 " SAME_CLUSTER);
    cr_assert_eq(RUN("--yes"), 0);
    EXPECT_TEXT("32 of 64 vnodes move");
    cr_assert_null(strstr(text, "not kept"), "%s", text);
    mock_stop(&mock);
}

/* The summary tells how long the vnodes of this command had no owner, and not those before it. */
Test(rebalance, outages_are_told, .timeout = 60)
{
    struct mock_options options = new_shard;
    options.outage_ms = 7;
    mock_start(&mock, &options);
    mock.arrived = 1000;
    cr_assert_eq(RUN("--yes"), 0, "%s", text);
    EXPECT_TEXT(
        "each vnode was unavailable while it was handed over: 7 ms (median), 7 ms (worst)\n");
    cr_assert_eq(RUN("--yes", "--json", "--weight=1=0"), 0, "%s", text);
    EXPECT_TEXT("\"unavailable\":{\"vnodes\":16,\"median_ms\":7,\"worst_ms\":7,");
    mock_stop(&mock);
}

/* Returns how long the moves will take by the plan in the output of --json. */
static long planned_ms(void)
{
    const char *plan = strstr(text, "\"ms\":");
    cr_assert_not_null(plan, "%s", text);
    return strtol(plan + strlen("\"ms\":"), NULL, 10);
}

/* A limit that was set earlier still holds. So the plan names it, and expects slower moves. */
Test(rebalance, an_earlier_throttle_is_named, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--dry-run"), 0, "%s", text);
    cr_assert_null(strstr(text, "earlier"), "%s", text);
    cr_assert_eq(RUN("--dry-run", "--json"), 0, "%s", text);
    long unlimited_ms = planned_ms();
    cr_assert_eq(RUN("--watch", "--throttle=2KiB"), 0, "%s", text);
    cr_assert_eq(RUN("--dry-run", "--json"), 0, "%s", text);
    cr_assert_gt(planned_ms(), 10 * unlimited_ms, "%s", text);
    cr_assert_eq(RUN("--dry-run"), 0, "%s", text);
    EXPECT_TEXT("An earlier --throttle still holds: each shard sends at most 2.0 KiB per second");
    EXPECT_TEXT("`torc-admin rebalance --watch --throttle auto " SAME_CLUSTER);
    cr_assert_eq(RUN("--watch", "--throttle=gentle"), 0, "%s", text);
    cr_assert_eq(mock.map->moves->bytes_max, MOVE_PACE_GENTLE);
    cr_assert_eq(RUN("--dry-run"), 0, "%s", text);
    EXPECT_TEXT("An earlier --throttle still holds: each shard sends so slowly that");
    cr_assert_eq(RUN("--dry-run", "--throttle=auto"), 0, "%s", text);
    cr_assert_null(strstr(text, "earlier"), "%s", text);
    mock_stop(&mock);
}

/* The command that ends an earlier limit orders no moves, even if a shard lacks its share. */
Test(rebalance, a_throttle_ends_without_moves, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--watch", "--throttle=200KiB"), 0, "%s", text);
    cr_assert_eq(mock.map->moves->bytes_max, 200 << 10);
    cr_assert_eq(RUN("--watch", "--throttle", "auto"), 0, "%s", text);
    cr_assert_eq(mock.map->moves->bytes_max, 0);
    cr_assert_eq(mock.orders, 0);
    mock_stop(&mock);
}

/* Only a command that has ordered something says so. */
Test(rebalance, nothing_new_is_ordered, .timeout = 60)
{
    struct mock_options options = new_shard;
    options.moved_per_status = 0;
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--yes", "--detach"), 0, "%s", text);
    EXPECT_TEXT("ordered; `torc-admin rebalance --watch " SAME_CLUSTER);
    cr_assert_eq(RUN("--yes", "--detach"), 0, "%s", text);
    EXPECT_TEXT("16 vnodes are on their way already, and nothing else is to move\n"
                "`torc-admin rebalance --watch " SAME_CLUSTER);
    cr_assert_eq(mock.orders, 1);
    mock_stop(&mock);
}

/* With --json, the command prints one object. */
Test(rebalance, programs_get_one_object, .timeout = 60)
{
    mock_start(&mock, &new_shard);
    cr_assert_eq(RUN("--yes", "--json"), 0);
    EXPECT_TEXT("{\"done\":true,\"left\":0,\"plan\":{");
    EXPECT_TEXT("\"measured\":{\"ms\":");
    mock_stop(&mock);
}

/* Contradictory options are refused before any node is asked. */
Test(rebalance, wrong_options_are_refused, .timeout = 60)
{
    static char name[] = "rebalance", nodes[] = "--nodes=tcp://127.0.0.1:1", pause[] = "--pause",
                cancel[] = "--cancel", rate[] = "--throttle=50", weight[] = "--weight=x";
    char *contradiction[] = {name, nodes, pause, cancel}, *bad_rate[] = {name, nodes, rate},
         *bad_weight[] = {name, nodes, weight};
    cr_assert_eq(admin_rebalance_main(4, contradiction), 2);
    cr_assert_eq(admin_rebalance_main(3, bad_rate), 2);
    cr_assert_eq(admin_rebalance_main(3, bad_weight), 2);
}

/* The nodes that have the newest order may be those that do not answer. */
Test(rebalance, a_map_without_a_leader_proves_nothing, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .no_placement_leader = true};
    static const char *const words[] = {"--yes", "--cancel"};
    mock_start(&mock, &options);
    for (size_t i = 0; i < 2; i++) {
        cr_assert_eq(mock_run(&mock, admin_rebalance_main, text, sizeof(text), words[i], NULL), 1);
        cr_assert_not_null(strstr(text, "cluster map) has no leader"), "%s", text);
    }
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), NULL), 0);
    cr_assert_not_null(strstr(text, "cluster map) has no leader"), "%s", text);
    cr_assert_null(strstr(text, "where it should be"), "%s", text);
    mock_stop(&mock);
}

static uint64_t vnode_bytes[MOCK_VNODES], vnode_reads[MOCK_VNODES];

/* Two shards with equally many vnodes, of which those of shard 1 have three times the bytes. */
static struct mock_options skewed(void)
{
    for (uint32_t v = 0; v < MOCK_VNODES; v++)
        vnode_bytes[v] = v % 2 == 0 ? 3 << 20 : 1 << 20;
    return (struct mock_options){
        .shards = 2, .moved_per_status = 7, .vnode_bytes = vnode_bytes, .vnode_reads = vnode_reads};
}

/* The plan shows each shard before and after, and the order has the choice and a decision. */
Test(rebalance, a_plan_by_size_is_shown_and_chosen, .timeout = 60)
{
    struct mock_options options = skewed();
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--yes"), 0, "%s", text);
    EXPECT_TEXT("nothing to do: every shard has its share of the vnodes\n");
    cr_assert_eq(RUN("--by=weight"), 2);
    cr_assert_eq(RUN("--by=size", "--cancel"), 2);
    cr_assert_eq(RUN("--by=size", "--dry-run"), 0, "%s", text);
    cr_assert_eq(mock.orders, 0);
    cr_assert_eq(RUN("--by=size", "--yes"), 0, "%s", text);
    EXPECT_TEXT("    1       1      32    32  96.0 MiB  64.0 MiB    1.50  1.00\n");
    EXPECT_TEXT("32 of 64 vnodes move: about 0 keys, 64.0 MiB");
    EXPECT_TEXT("the cluster keeps the measure (size)");
    cr_assert_eq(mock.chosen_by, CLUSTER_BY_SIZE);
    cr_assert_eq(mock.cause, CLUSTER_CAUSE_OPERATOR);
    mock_stop(&mock);
}

/* A choice is sent even if nothing has to move for it, but not by --dry-run. */
Test(rebalance, a_choice_needs_no_moves, .timeout = 60)
{
    struct mock_options options = skewed();
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--by=load", "--dry-run"), 0, "%s", text);
    cr_assert_eq(mock.orders, 0);
    cr_assert_eq(RUN("--by=load"), 0, "%s", text);
    EXPECT_TEXT("There is too little load");
    cr_assert(mock.orders == 1 && mock.chosen_by == CLUSTER_BY_LOAD && mock.cause == 0);
    mock_stop(&mock);
}

/* An order and its cancellation get through although every version of the map is outdated when they arrive. */
Test(rebalance, an_operator_wins_over_a_changing_map, .timeout = 60)
{
    struct mock_options options = skewed();
    options.stale_orders = 1000;
    options.moved_per_status = 0;
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--weight=1=3", "--yes", "--detach"), 0, "%s", text);
    cr_assert(mock.orders == 1 && mock.cause == CLUSTER_CAUSE_OPERATOR);
    cr_assert_eq(mock.chosen_by, UINT32_MAX, "only --by makes a first choice");
    cr_assert_eq(RUN("--cancel", "--yes"), 0, "%s", text);
    cr_assert(mock.orders == 2 && mock.cause == CLUSTER_CAUSE_CANCEL);
    mock_stop(&mock);
}

/* The plan names the key of a vnode that alone exceeds a share. */
Test(rebalance, an_oversized_vnode_is_named, .timeout = 60)
{
    struct mock_options options = skewed();
    vnode_reads[6] = 600000;
    mock_start(&mock, &options);
    cr_assert_eq(RUN("--by=load", "--dry-run"), 0, "%s", text);
    EXPECT_TEXT("Vnode 6 (key \"a key\") alone has a load of 10,000/s");
    EXPECT_TEXT("It is isolated: shard 1 is left with no other load.");
    mock_stop(&mock);
}

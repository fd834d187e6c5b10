/*
 * The mock has no leader that takes steps. So it has the previous release's level, at which the command takes them.
 * tests/unit/ring/order and tests/cluster/change/resize have the stored order.
 */
#include "admin/change/grow/commands.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "admin/change/rebalance/move_list.h"
#include "admin/cli/wait.h"
#include "ring/cluster/map.h"
#include "tests/unit/admin/mock.h"

enum { TEXT_SIZE = 16384 };

static struct mock mock;
static char text[TEXT_SIZE];

#define RUN(...) mock_run(&mock, admin_rebalance_main, text, sizeof(text), __VA_ARGS__, NULL)
/* Each command that the output suggests begins its last option with this. */
#define SAME_CLUSTER      "--nodes tcp://127.0.0.1:"
#define EXPECT_TEXT(part) cr_assert_not_null(strstr(text, part), "%s", text)

static void start(const struct mock_options *options)
{
    struct mock_options old = *options;
    old.feature_level = CLUSTER_LEVEL_SAFE - 1;
    mock_start(&mock, &old);
}

static const struct mock_options new_shard = {
    .shards = 4, .empty_shards = 1, .moved_per_status = 7};

/* A new shard gets its share of vnodes. After that, the same command has nothing to do. */
Test(rebalance, moves_until_all_have_their_share, .timeout = 60)
{
    start(&new_shard);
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
    start(&new_shard);
    cr_assert_eq(RUN("--detach"), 1);
    EXPECT_TEXT("--yes continues");
    cr_assert_eq(RUN("--dry-run"), 0);
    EXPECT_TEXT("16 of 64 vnodes move");
    cr_assert_eq(mock.orders + mock.settings, 0);
    mock_stop(&mock);
}

/* --pause, --resume and --throttle each change one setting and keep the others. */
Test(rebalance, settings_change_one_by_one, .timeout = 60)
{
    start(&new_shard);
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
    start(&options);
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
    start(&options);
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
    start(&new_shard);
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
    start(&options);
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
    start(&new_shard);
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
    start(&new_shard);
    cr_assert_eq(RUN("--watch", "--throttle=200KiB"), 0, "%s", text);
    cr_assert_eq(mock.map->moves->bytes_max, 200 << 10);
    cr_assert_eq(RUN("--watch", "--throttle", "auto"), 0, "%s", text);
    cr_assert_eq(mock.map->moves->bytes_max, 0);
    cr_assert_eq(mock.orders, 0);
    mock_stop(&mock);
}

/* A repeated command leaves the moves alone. */
Test(rebalance, nothing_new_is_ordered, .timeout = 60)
{
    struct mock_options options = new_shard;
    options.moved_per_status = 0;
    start(&options);
    cr_assert_eq(RUN("--yes", "--detach"), 0, "%s", text);
    EXPECT_TEXT("also without this command: `torc-admin rebalance --watch " SAME_CLUSTER);
    cr_assert_eq(RUN("--yes", "--detach"), 0, "%s", text);
    EXPECT_TEXT("16 vnodes are on their way already, and nothing else is to move\n");
    cr_assert_eq(mock.orders, 1);
    mock_stop(&mock);
}

/* With --json, the command prints one object. */
Test(rebalance, programs_get_one_object, .timeout = 60)
{
    start(&new_shard);
    cr_assert_eq(RUN("--yes", "--json"), 0);
    EXPECT_TEXT("{\"done\":true,\"plan\":{");
    EXPECT_TEXT("\"left\":0,");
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
    static char weights[][24] = {"--weight=2=", "--weight==2", "--weight=2=2x",
                                 "--weight=2=99999999999"};
    for (size_t i = 0; i < sizeof(weights) / sizeof(weights[0]); i++)
        cr_assert_eq(admin_rebalance_main(3, (char *[]){name, nodes, weights[i]}), 2);
}

/* The nodes that have the newest order may be those that do not answer. */
Test(rebalance, a_map_without_a_leader_proves_nothing, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .no_placement_leader = true};
    static const char *const words[] = {"--yes", "--cancel", "--watch"};
    start(&options);
    for (size_t i = 0; i < 3; i++) {
        cr_assert_eq(RUN(words[i], "--timeout=100ms"), 1, "%s", text);
        EXPECT_TEXT("has no leader");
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
    start(&options);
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
    start(&options);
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
    start(&options);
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
    start(&options);
    cr_assert_eq(RUN("--by=load", "--dry-run"), 0, "%s", text);
    EXPECT_TEXT("Vnode 6 (key \"a key\") alone has a load of 10,000/s");
    EXPECT_TEXT("It is isolated: shard 1 is left with no other load.");
    mock_stop(&mock);
}

/* ---- --watch ---- */

/* Starts a mock in which three vnodes of shard 1 should move to shard 2. */
static void start_moving(struct mock_options options)
{
    options.shards = 2;
    start(&options);
    for (uint32_t v = 0; v < 3; v++)
        mock.map->ring->targets[2 * v] = 2;
}

static void *interrupt(void *context)
{
    struct sigaction action = {.sa_handler = SIG_DFL};
    while (action.sa_handler == SIG_DFL) { /* Wait until the command watches. */
        admin_wait_delay(1);
        sigaction(SIGINT, NULL, &action);
    }
    kill(getpid(), SIGINT);
    return context;
}

static void watch_until_interrupted(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, interrupt, NULL);
    cr_assert_eq(RUN("--watch"), 3, "%s", text);
    pthread_join(thread, NULL);
    cr_assert_eq(mock.orders + mock.settings, 0);
    mock_stop(&mock);
}

/* Ctrl-C ends the command, which then prints that the moves continue. */
Test(rebalance, an_interrupt_changes_nothing, .timeout = 60)
{
    start_moving((struct mock_options){0});
    watch_until_interrupted();
    EXPECT_TEXT("interrupted. The cluster continues without this command");
}

Test(rebalance, paused_moves_do_not_go_on, .timeout = 60)
{
    start_moving((struct mock_options){0});
    mock.map->moves->paused = 1;
    watch_until_interrupted();
    EXPECT_TEXT("moves are paused; `torc-admin rebalance --resume");
}

/* If resuming the moves would delete a copy that may be needed, the text does not advise it. */
Test(rebalance, kept_copies_are_not_risked, .timeout = 60)
{
    start_moving((struct mock_options){.obstacle = "the old copy is kept", .differs = true});
    mock.map->moves->paused = 1;
    watch_until_interrupted();
    cr_assert_null(strstr(text, "--resume"), "%s", text);
    EXPECT_TEXT("says what to do");
}

/* If nothing moves for ten seconds, the command prints the reason and continues watching. */
Test(rebalance, says_why_nothing_moves, .timeout = 60)
{
    start_moving((struct mock_options){
        .moved_per_status = MOCK_VNODES, .idle_statuses = 60, .obstacle = "its disk is full"});
    cr_assert_eq(RUN("--watch"), 0, "%s", text);
    EXPECT_TEXT("moving vnodes: 3 vnodes left to move");
    EXPECT_TEXT("nothing has moved for 10 s:\n  vnode 0 from shard 1 to 2: its disk is full\n");
    mock_stop(&mock);
}

/* ---- ring plan ---- */

/* The command shows the plan with the sizes that the leaders report, and orders no move. */
Test(ring_plan, shows_and_changes_nothing, .timeout = 60)
{
    static const struct mock_options options = {
        .shards = 4, .empty_shards = 2, .load.processors.count = 2};
    start(&options);
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), NULL), 0);
    cr_assert_not_null(strstr(text, "32 of 64 vnodes move: about 32 keys, 3.3 KiB, in about "),
                       "%s", text);
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--weight", "4=0",
                          "--json", NULL),
                 0);
    cr_assert_not_null(strstr(text, "\"moves\":21,"), "%s", text);
    cr_assert_eq(mock.orders + mock.settings, 0);
    mock_stop(&mock);
}

/* A weight for an unknown shard, or one that is not a number, is refused with exit status 2. */
Test(ring_plan, wrong_weights_are_refused, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    start(&options);
    cr_assert_eq(
        mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--weight", "two=1", NULL), 2);
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--weight", "7=1", NULL),
                 2);
    EXPECT_TEXT("there is no shard 7");
    mock_stop(&mock);
}

/* Returns the time that the forecast has for a throttle. */
static long time_of(const char *throttle)
{
    const char *times = strstr(text, "\"ms_by_throttle\":");
    cr_assert_not_null(times, "%s", text);
    return strtol(strchr(strstr(times, throttle), ':') + 1, NULL, 10);
}

/* The forecast reads vnodes at the leader, and follows the load that the leader reports. */
Test(ring_plan, the_forecast_follows_the_load, .timeout = 60)
{
    for (uint32_t percent = 10; percent <= 90; percent += 80) {
        const struct move_load load = {{1, percent}, .writing_percent = 5};
        start(&(struct mock_options){.shards = 2, .empty_shards = 1, .load = load});
        cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--json", NULL), 0);
        cr_expect_gt(time_of("off"), 0, "%s", text);
        cr_expect_eq(time_of("auto") > time_of("off"), percent == 90, "%s", text);
        cr_expect(percent == 10 || time_of("gentle") > 6000, "%s", text);
        mock_stop(&mock);
    }
}

#include "admin/change/rebalance/plan.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "ring/cluster/map.h"

enum { VNODES = 64, SHARDS_MAX = 5 };

static struct cluster_map map;
static struct cluster_map_group groups[SHARDS_MAX + 1];
static uint32_t owners[VNODES], targets[VNODES];
static char text[ADMIN_PLAN_TEXT_SIZE];
static struct admin_plan plan;
static const struct admin_plan_wish no_wish;
static struct admin_plan_wish wish;
static struct admin_plan_facts facts;

/* Makes a map with shards 1 to `shards`. The vnodes belong in turn to the first `owning` of
 * them. */
static void map_make(uint32_t shards, uint32_t owning)
{
    map = (struct cluster_map){0};
    for (uint32_t i = 0; i <= shards; i++) {
        groups[i] = (struct cluster_map_group){0};
        groups[i].id = i;
    }
    for (uint32_t v = 0; v < VNODES; v++)
        owners[v] = targets[v] = 1 + v % owning;
    map.version = 7;
    map.group_count = shards + 1;
    map.groups = groups;
    map.vnode_bits = 6;

    map.owners = owners;
    map.targets = targets;
}

static void make(const struct admin_plan_wish *wished)
{
    const char *flaw = admin_plan_make(&map, wished, facts, &plan, text);
    cr_assert_null(flaw, "%s", flaw);
}

/* A new fourth shard gets a quarter of the vnodes, from all others. */
Test(plan, a_new_shard_gets_its_share)
{
    map_make(4, 3);
    make(&no_wish);
    cr_assert_eq(plan.map_version, 7);
    cr_assert_eq(plan.moves, 16);
    cr_assert_eq(plan.changes, 16);
    cr_assert_eq(plan.shards[3].gets, 16);
    cr_assert_eq(plan.shards[0].owns, 22);
    cr_assert_eq(plan.shards[0].gives, 6);
    admin_plan_free(&plan);
}

/* Vnodes that already move to the planned shard are no changes. So a repeated plan has no
 * changes. */
Test(plan, ordered_moves_are_not_planned_again)
{
    map_make(4, 3);
    make(&no_wish);
    memcpy(targets, plan.targets, sizeof(targets));
    admin_plan_free(&plan);
    make(&no_wish);
    cr_assert_eq(plan.moves, 16);
    cr_assert_eq(plan.changes, 0);
    admin_plan_free(&plan);
    admin_plan_stay(&map, &plan);
    cr_assert_eq(plan.moves, 0);
    cr_assert_eq(plan.changes, 16);
    admin_plan_free(&plan);
}

/* Weights change the shares. Weight 0 empties a shard. */
Test(plan, weights_change_the_shares)
{
    map_make(3, 3);
    cr_assert(admin_weights_add(&wish.weights, "2=2"));
    cr_assert(admin_weights_add(&wish.weights, "3=0"));
    make(&wish);
    cr_assert_eq(plan.shards[2].gives, plan.shards[2].owns);
    cr_assert_eq(plan.shards[1].owns + plan.shards[1].gets, 42);
    admin_plan_free(&plan);
    cr_assert_not(admin_weights_add(&wish.weights, "2"));
    cr_assert_not(admin_weights_add(&wish.weights, "2="));
    cr_assert_not(admin_weights_add(&wish.weights, "=2"));
    cr_assert_not(admin_weights_add(&wish.weights, "2=2x"));
    cr_assert_not(admin_weights_add(&wish.weights, "2=99999999999"));
}

/* A shard that is being emptied gets no vnodes, unless the command gives it a weight. */
Test(plan, a_shard_that_is_emptied_gets_nothing)
{
    map_make(3, 3);
    for (uint32_t v = 0; v < VNODES; v++)
        targets[v] = owners[v] == 3 ? 1 + v % 2 : owners[v];
    make(&no_wish);
    cr_assert(plan.shards[2].emptied);
    cr_assert_eq(plan.shards[2].gives, plan.shards[2].owns);
    admin_plan_free(&plan);
    cr_assert(admin_weights_add(&wish.weights, "3=1"));
    make(&wish);
    cr_assert_not(plan.shards[2].emptied);
    cr_assert_eq(plan.moves, 0);
    admin_plan_free(&plan);
}

/* An impossible plan is refused with the reason. */
Test(plan, impossible_plans_are_refused)
{
    map_make(2, 2);
    cr_assert(admin_weights_add(&wish.weights, "5=1"));
    cr_assert_str_eq(admin_plan_make(&map, &wish, facts, &plan, text),
                     "there is no shard 5; the cluster has 1, 2");
    wish.weights.count = 0;
    cr_assert(admin_weights_add(&wish.weights, "1=0"));
    cr_assert(admin_weights_add(&wish.weights, "2=0"));
    cr_assert_str_eq(admin_plan_make(&map, &wish, facts, &plan, text),
                     "every shard has the weight 0; at least one must keep the data");
    owners[3] = 9;
    cr_assert_str_eq(admin_plan_make(&map, &no_wish, facts, &plan, text),
                     "vnode 3 belongs to shard 9, which does not exist");
}

static struct cluster_vnode_usage used[VNODES];
static struct admin_ring_usage usage = {
    .vnode_count = VNODES, .vnodes = used, .knows_bytes = true, .knows_load = true};

/* Gives each vnode this size. */
static void sizes_set(uint64_t keys, uint64_t bytes)
{
    for (uint32_t v = 0; v < VNODES; v++)
        used[v].usage = (struct ring_usage){.keys = keys, .bytes = bytes};
    facts.usage = &usage;
}

static void choose(enum cluster_measure by, uint32_t shard, uint32_t weight)
{
    map.balancing.is_chosen = true;
    map.balancing.by = by;
    for (uint32_t g = 0; g < map.group_count; g++) {
        groups[g].has_weight = g == shard;
        groups[g].weight = weight;
    }
}

/* A plain plan has the measure and the weights that the map keeps. A wish changes only what it names. */
Test(plan, the_choice_of_the_map_holds)
{
    map_make(3, 3);
    sizes_set(1, 1 << 20);
    choose(CLUSTER_BY_SIZE, 2 /* shard */, 2 /* weight */);
    make(&no_wish);
    cr_assert(plan.by == CLUSTER_BY_SIZE && plan.chooses && !plan.changes_choice);
    cr_assert_eq(plan.shards[1].owns + plan.shards[1].gets, 32);
    admin_plan_free(&plan);
    static const char *const changes[] = {"2=1", "3=2", "2=2"};
    for (size_t i = 0; i < 3; i++) {
        wish.weights.count = 0;
        cr_assert(admin_weights_add(&wish.weights, changes[i]));
        make(&wish);
        cr_assert_eq(plan.changes_choice, i < 2);
        cr_assert_eq(plan.shards[1].weight, i == 0 ? 1 : 2);
        admin_plan_free(&plan);
    }
    wish.has_by = true;
    make(&wish);
    cr_assert(plan.by == CLUSTER_BY_VNODES && plan.changes_choice);
    admin_plan_free(&plan);
    facts.usage = NULL;
    cr_assert_not_null(admin_plan_make(&map, &no_wish, facts, &plan, text));
}

/* The decision has the fullest shard, or the one that is emptied, and the bytes that move. */
Test(plan, the_decision_has_the_figures)
{
    map_make(4, 2);
    sizes_set(1, 1000);
    make(&no_wish);
    struct cluster_decision decision = admin_plan_decision(&plan, CLUSTER_CAUSE_GROW);
    cr_assert(decision.cause == CLUSTER_CAUSE_GROW && decision.by == CLUSTER_BY_VNODES);
    cr_assert(decision.subject == 1 && decision.bytes == 32000);
    cr_assert(decision.before_per_mille == 2000 && decision.after_per_mille == 1000);
    admin_plan_free(&plan);
    cr_assert(admin_weights_add(&wish.weights, "2=0"));
    make(&wish);
    decision = admin_plan_decision(&plan, CLUSTER_CAUSE_SHRINK);
    cr_assert(decision.subject == 2 && decision.before_per_mille == UINT32_MAX);
    admin_plan_free(&plan);
}

/* Moves that were ordered for another measure are given up if the plan needs none of them. */
Test(plan, useless_moves_are_given_up)
{
    map_make(2, 2);
    sizes_set(1, 1 << 20);
    for (uint32_t v = 0; v < VNODES; v++)
        targets[v] = v < 48 ? 3 - owners[v] : 1;
    choose(CLUSTER_BY_SIZE, 2 /* shard */, 1 /* weight */);
    make(&no_wish);
    cr_assert_eq(plan.moves, 0);
    admin_plan_free(&plan);
}

/* The forecast has the bytes of the very vnodes that move, and its time follows them and the throttle. */
Test(plan, the_forecast_follows_sizes_and_rate)
{
    map_make(2, 1);
    make(&no_wish);
    struct admin_plan_forecast forecast = admin_plan_forecast(&plan, 1000);
    cr_assert_not(forecast.size_known || forecast.time_known);
    sizes_set(10, 1000);
    for (uint32_t v = 0; v < VNODES; v++)
        used[v].usage.bytes = plan.targets[v] == 2 ? 1000 : 1 << 20;
    admin_plan_free(&plan);
    make(&no_wish);
    forecast = admin_plan_forecast(&plan, 1000);
    cr_assert(forecast.size_known && !forecast.time_known);
    cr_assert(forecast.keys == 320 && forecast.bytes == 32000);
    plan.speed = (struct admin_plan_speed){
        .trip_us = 1, .read_keys = 160, .read_bytes = 16000, .read_us = 1000000};
    cr_assert_eq(admin_plan_forecast(&plan, 1000).ms, move_pace_cost(32, 320, 32000));
    /* Without a budget, the measured speed decides. No throttle is faster than the machine. */
    uint64_t off_ms = admin_plan_forecast(&plan, MOVE_PACE_UNLIMITED).ms;
    cr_assert_gt(off_ms, 2000);
    cr_assert_eq(admin_plan_forecast(&plan, MOVE_PACE_AUTO).ms, off_ms);
    cr_assert_eq(admin_plan_forecast(&plan, 1 << 30).ms, off_ms);
    plan.speed.read_us *= 2;
    cr_assert_gt(admin_plan_forecast(&plan, MOVE_PACE_AUTO).ms, off_ms * 19 / 10);
    /* Beside busy clients, the throttles differ. */
    plan.shards[0].load = (struct move_load){.writing_percent = 100, .has_clients = true};
    forecast = admin_plan_forecast(&plan, MOVE_PACE_AUTO);
    cr_assert_gt(forecast.ms, 2 * forecast.throttle_ms[2]);
    cr_assert_eq(forecast.throttle_ms[0], forecast.ms);
    cr_assert_eq(forecast.throttle_ms[1], move_pace_cost(32, 320, 32000) * 1000 / (168 << 10));
    cr_assert_geq(forecast.throttle_ms[2], 4000); /* Reading the 32 vnodes takes so long. */
    admin_plan_free(&plan);
}

/* The text shows how many vnodes each shard gives and gets, and how long that takes. */
Test(plan, text_shows_the_moves_of_each_shard)
{
    char *printed;
    size_t size;
    map_make(3, 2);
    sizes_set(200, 32 << 10);
    make(&no_wish);
    plan.speed = (struct admin_plan_speed){.trip_us = 100};
    struct admin_plan_forecast forecast = admin_plan_forecast(&plan, 1 << 20);
    FILE *out = open_memstream(&printed, &size);
    admin_plan_print(&plan, &forecast, out);
    fclose(out);
    cr_assert_str_eq(printed,
                     "shard  vnodes  then            data now\n"
                     "    1      32    22  gives 10  about 6,400 keys, 1.0 MiB, then 704.0 KiB\n"
                     "    2      32    21  gives 11  about 6,400 keys, 1.0 MiB, then 672.0 KiB\n"
                     "    3       0    21  gets  21  about 0 keys, 0 B, then 672.0 KiB\n"
                     "\n"
                     "21 of 64 vnodes move: about 4,200 keys, 672.0 KiB, in about 0.8 s.\n"
                     "With --throttle auto: 0.2 s; gentle: 0.4 s; off: 0.2 s.\n",
                     "%s", printed);
    free(printed);
    out = open_memstream(&printed, &size);
    admin_plan_print_outcome(&forecast,
                             &(struct admin_plan_forecast){.time_known = true, .ms = 900}, out);
    fclose(out);
    cr_assert_str_eq(printed,
                     "about   expected  measured\n"
                     "keys       4,200         ?\n"
                     "data   672.0 KiB         ?\n"
                     "time       0.8 s     0.9 s\n",
                     "%s", printed);
    free(printed);
    json_t *json = admin_plan_json(&plan, &forecast);
    cr_assert_eq(json_integer_value(json_object_get(json, "moves")), 21);
    cr_assert_eq(json_array_size(json_object_get(json, "moving")), 21);
    json_decref(json);
    admin_plan_free(&plan);
}

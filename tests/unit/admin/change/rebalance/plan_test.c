#include "admin/change/rebalance/plan.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "ring/cluster/map.h"

enum { VNODES = 64, SHARDS_MAX = 5 };

static struct cluster_map map;
static struct cluster_map_group groups[SHARDS_MAX + 1];
static uint32_t owners[VNODES], targets[VNODES];
static struct admin_plan plan;
static struct cluster_vnode_usage used[VNODES];
static struct admin_ring_usage usage = {.vnode_count = VNODES, .vnodes = used};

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

/* Describes the plan in which all shards get equally many vnodes. */
static void make(void)
{
    static uint32_t planned[VNODES];
    struct ring_group_weight weights[SHARDS_MAX];
    struct ring_vnode_place places[VNODES];
    struct cluster_map later = map;
    for (uint32_t g = 1; g < map.group_count; g++)
        weights[g - 1] = (struct ring_group_weight){g, 1};
    for (uint32_t v = 0; v < VNODES; v++)
        places[v] = (struct ring_vnode_place){owners[v], targets[v]};
    cr_assert_eq(ring_plan_rebalance(base_allocator_system(), weights, map.group_count - 1, places,
                                     VNODES, planned),
                 TORC_OK);
    later.targets = planned;
    admin_plan_between(&map, &later, CLUSTER_BY_VNODES, &usage, &plan);
}

/* Vnodes that already move to the planned shard are no changes. */
Test(plan, moves_and_changes_are_counted)
{
    map_make(4, 3);
    make();
    cr_assert(plan.map_version == 7 && plan.moves == 16 && plan.changes == 16);
    cr_assert(plan.shards[3].gets == 16 && plan.shards[0].owns == 22 && plan.shards[0].gives == 6);
    memcpy(targets, plan.targets, sizeof(targets));
    admin_plan_free(&plan);
    make();
    cr_assert(plan.moves == 16 && plan.changes == 0);
    admin_plan_free(&plan);
}

/* Gives each vnode this size. */
static void sizes_set(uint64_t keys, uint64_t bytes)
{
    for (uint32_t v = 0; v < VNODES; v++)
        used[v].usage = (struct ring_usage){.keys = keys, .bytes = bytes};
    usage.knows_bytes = usage.knows_load = true;
}

/* The forecast has the bytes of the very vnodes that move, and its time follows them and the throttle. */
Test(plan, the_forecast_follows_sizes_and_rate)
{
    map_make(2, 1);
    make();
    struct admin_plan_forecast forecast = admin_plan_forecast(&plan, 1000);
    cr_assert_not(forecast.size_known || forecast.time_known);
    sizes_set(10, 1000);
    for (uint32_t v = 0; v < VNODES; v++)
        used[v].usage.bytes = plan.targets[v] == 2 ? 1000 : 1 << 20;
    admin_plan_free(&plan);
    make();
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
    make();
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

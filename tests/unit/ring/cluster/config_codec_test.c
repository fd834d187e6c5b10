#include "ring/cluster/config_codec.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"
#include "tests/lib/simple_map.h"

static struct cluster_map map;

static void raise_to(uint32_t level)
{
    Torc__Wire__RaiseLevel raise = {.level = level};
    Torc__Wire__Place place = {.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL,
                               .raise_level = &raise};
    const char *text;
    cr_assert_eq(cluster_change_apply(&map, &place, &text), TORC_OK);
}

static void begin(void)
{
    simple_map_init(&map, 3, 2, 2);
    map.feature_level = CLUSTER_LEVEL_FIRST;
    raise_to(CLUSTER_LEVEL_CONFIG);
}

static void end(void)
{
    cluster_map_fini(&map);
}

/* Gives nodes and routers one edit each, with the same value. NULL unsets. */
static enum torc_status edit(uint64_t version, const char *of_nodes, const char *of_routers,
                             const char *value)
{
    char *text = (char *)(uintptr_t)(value == NULL ? "" : value);
    Torc__Wire__StoredSetting node = {
        .name = (char *)(uintptr_t)of_nodes, .value = text, .unset = value == NULL};
    Torc__Wire__StoredSetting router = node, *list[] = {&node, &router};
    router.name = (char *)(uintptr_t)of_routers;
    Torc__Wire__Config change = {
        .version = version, .n_nodes = 1, .nodes = list, .n_routers = 1, .routers = list + 1};
    Torc__Wire__Place place = {.change_case = TORC__WIRE__PLACE__CHANGE_SET_CONFIG,
                               .set_config = &change};
    const char *why;
    enum torc_status status = cluster_change_apply(&map, &place, &why);
    cr_assert_null(cluster_map_flaw(&map));
    return status;
}

static const char *of_nodes(const char *name)
{
    return cluster_config_get(&map.config.lists[CLUSTER_FOR_NODES], name);
}

Test(config, needs_level_17, .fini = end)
{
    simple_map_init(&map, 3, 2, 2);
    map.feature_level = CLUSTER_LEVEL_FIRST;
    raise_to(CLUSTER_LEVEL_BALANCE);
    cr_assert_eq(edit(0, "a", "a", "1"), TORC_UNSUPPORTED);
}

/* A late copy of a change must not undo the next one, and a repeated one must not fail. */
Test(config, a_change_builds_on_one_version, .init = begin, .fini = end)
{
    cr_assert_eq(edit(0, "a", "b", "1"), TORC_OK);
    uint64_t version = map.version;
    cr_assert_eq(edit(0, "a", "b", "1"), TORC_OK);
    cr_assert(map.version == version && map.config.version == 1);
    cr_assert_eq(edit(1, "a", "b", "2"), TORC_OK);
    cr_assert_eq(edit(0, "a", "b", "1"), TORC_STALE);
    cr_assert_str_eq(of_nodes("a"), "2");
    cr_assert_null(of_nodes("b"));
    cr_assert_eq(edit(2, "a", "b", NULL), TORC_OK);
    cr_assert(of_nodes("a") == NULL && map.version == version + 2);
}

Test(config, a_refused_change_leaves_no_trace, .init = begin, .fini = end)
{
    cr_assert_eq(edit(0, "a", "no name", "1"), TORC_INVALID);
    cr_assert_eq(edit(0, "a", "", "1"), TORC_INVALID);
    cr_assert_eq(edit(0, "a", "b", "two\nlines"), TORC_INVALID);
    cr_assert(of_nodes("a") == NULL && map.config.version == 0);
}

Test(config, a_full_list_survives_its_encoding, .init = begin, .fini = end)
{
    for (uint32_t i = 0; i <= CLUSTER_CONFIG_SETTINGS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof(name), "s%u", i * 37 % 1000);
        cr_assert_eq(edit(i, name, "r", name),
                     i < CLUSTER_CONFIG_SETTINGS_MAX ? TORC_OK : TORC_FULL);
    }
    struct cluster_map read;
    struct base_bytes bytes;
    cluster_map_init(&read, map.allocator);
    cluster_map_encode(&map, map.allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &read), TORC_OK);
    cr_assert(cluster_config_equal(&read.config, &map.config));
    cr_assert_str_eq(of_nodes("s74"), "s74");
    base_free(map.allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    cluster_map_fini(&read);
}

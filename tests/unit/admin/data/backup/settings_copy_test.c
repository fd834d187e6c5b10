#include "admin/data/backup/settings_copy.h"

#include <criterion/criterion.h>

static struct cluster_stored_setting stored[] = {
    {"databases", "4"}, {"metrics", "on"}, {"timeout", "9"}};
static const struct cluster_map map = {.limits = {4096, 8 << 20, 9 << 20},
                                       .keyspace_events = 1,
                                       .config.lists = {{stored + 1, 1}, {stored, 3}},
                                       .indexes = {1, {{0, 1, "a"}}}};
static struct admin_saved_settings source = {
    .limits = {8192, 2 << 20, 3 << 20},
    .string_size_max = 2 << 20,
    .has_stored = true,
    .keyspace_events = 2,
    .lists = {{1, {{"replace_after", "1h"}}},
              {3, {{"databases", "32"}, {"log.level", "debug"}, {"redis_version", "7.0.0"}}}},
    .indexes = {1, {{0, 1, "b"}}}};
static struct admin_saved_settings planned;

static const char *routers(const char *name)
{
    const char *value = admin_saved_list_get(&planned.lists[CLUSTER_FOR_ROUTERS], name);
    return value != NULL ? value : "unset";
}

/* A load balancer checks the routers through `metrics`, so losing that setting would close the site. */
Test(admin_settings_plan, all_that_clients_observe_is_mirrored_and_nothing_else)
{
    admin_settings_plan(&source, &map, ADMIN_SETTINGS_MIRROR, &planned);
    cr_assert_arr_eq(&planned.limits, &source.limits, sizeof(source.limits));
    cr_assert_eq(planned.string_size_max, 0, "the default gives the source's length");
    cr_assert(planned.keyspace_events == 2 && planned.indexes.count == 1);
    cr_assert_eq(planned.indexes.list[0].prefix[0], 'b');
    cr_assert_str_eq(routers("databases"), "32");
    cr_assert_str_eq(routers("redis_version"), "7.0.0");
    cr_assert_str_eq(routers("timeout"), "unset");
    cr_assert_str_eq(routers("metrics"), "on");
    cr_assert_str_eq(routers("log.level"), "unset");
    cr_assert_null(admin_saved_list_get(&planned.lists[CLUSTER_FOR_NODES], "replace_after"));
    source.string_size_max = 5 << 20;
    admin_settings_plan(&source, &map, ADMIN_SETTINGS_MIRROR, &planned);
    cr_assert_eq(planned.string_size_max, 5 << 20);
}

Test(admin_settings_plan, the_limits_of_a_standby_only_rise)
{
    admin_settings_plan(&source, &map, ADMIN_SETTINGS_FOLLOW, &planned);
    cr_assert(planned.limits.key_size_max == 8192 && planned.limits.value_size_max == 8 << 20);
    cr_assert_eq(planned.string_size_max, 0);
    cr_assert_str_eq(routers("databases"), "32");
}

Test(admin_settings_plan, a_restore_keeps_the_choices_of_the_new_cluster)
{
    admin_settings_plan(&source, &map, ADMIN_SETTINGS_ADD, &planned);
    cr_assert(planned.limits.key_size_max == 8192 && planned.limits.value_size_max == 8 << 20);
    cr_assert(planned.keyspace_events == 1 && planned.indexes.count == 2);
    cr_assert_str_eq(routers("databases"), "4");
    struct cluster_map chosen = map;
    chosen.limits.key_size_max = 100;
    admin_settings_plan(&source, &chosen, ADMIN_SETTINGS_ADD, &planned);
    cr_assert_eq(planned.limits.key_size_max, 100);
    cr_assert_str_eq(routers("redis_version"), "7.0.0");
}

Test(admin_settings_plan, unknown_settings_change_nothing)
{
    static struct admin_saved_settings unknown, own;
    admin_saved_settings_of_map(&map, &own);
    admin_settings_plan(&unknown, &map, ADMIN_SETTINGS_MIRROR, &planned);
    cr_assert_arr_eq(&planned.limits, &own.limits, sizeof(own.limits));
    cr_assert(planned.keyspace_events == 1 && planned.indexes.count == 1);
    cr_assert_str_eq(routers("timeout"), "9");
}

Test(admin_settings_plan, a_standby_gets_all_quotas_and_a_new_cluster_those_that_it_lacks)
{
    struct cluster_map own = map;
    own.quotas = (struct cluster_quotas){.bytes = {0, 10, 20}, .count = 3};
    source.quotas[0] = source.quotas[1] = 7;
    admin_settings_plan(&source, &own, ADMIN_SETTINGS_ADD, &planned);
    cr_assert_eq(planned.quotas[0], 0, "a lower level has no quotas");
    own.feature_level = CLUSTER_LEVEL_SAFE;
    admin_settings_plan(&source, &own, ADMIN_SETTINGS_ADD, &planned);
    cr_assert(planned.quotas[0] == 7 && planned.quotas[1] == 10 && planned.quotas[2] == 20);
    admin_settings_plan(&source, &own, ADMIN_SETTINGS_FOLLOW, &planned);
    cr_assert_arr_eq(planned.quotas, source.quotas, sizeof(source.quotas));
}

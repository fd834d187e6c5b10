#include "admin/data/backup/settings.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "admin/cli/report.h"

static struct cluster_stored_setting stored[] = {{"log.level", "debug"}, {"metrics", "on"}};
static const struct cluster_map map = {.limits = {4096, 8 << 20, 9 << 20},
                                       .config.lists = {{stored, 2}}};
static struct admin_saved_settings source;
static enum admin_settings_way way = ADMIN_SETTINGS_KEEP;

static const char *printed(void)
{
    static char text[8192];
    FILE *out = fmemopen(text, sizeof(text), "w");
    json_t *comparison = admin_settings_compare(&source, &map, way, NULL);
    admin_settings_print(comparison, out);
    json_decref(comparison);
    fclose(out);
    return text;
}

Test(admin_settings, the_commands_apply_each_difference_to_the_target)
{
    admin_cluster_option_add("--profile", "new");
    admin_saved_settings_of_map(&map, &source);
    cr_assert_str_eq(printed(), "");
    source.limits.key_size_max = 16384;
    source.lists[CLUSTER_FOR_NODES].count = 1;
    source.keyspace_events = 4160;
    cr_assert(admin_saved_list_add(&source.lists[CLUSTER_FOR_ROUTERS], "words", "a b"));
    cr_assert_str_eq(
        printed(),
        "This cluster keeps its own settings, which differ from the source's:\n"
        "  key_size_max of the cluster: 16KiB in the source, 4KiB here\n"
        "  metrics of the nodes: not stored in the source, on here\n"
        "  words of the routers: a b in the source, not stored here\n"
        "  notify-keyspace-events of the cluster: xE in the source, not stored here\n"
        "To apply the source's values, run:\n"
        "  torc-admin limits --key-size-max 16KiB --profile new\n"
        "  torc-admin config unset --for nodes metrics --profile new\n"
        "  torc-admin config set --for routers 'words=a b' --profile new\n"
        "For the source's notifications, send a router: CONFIG SET notify-keyspace-events 'xE'\n");
}

Test(admin_settings, a_copied_setting_needs_no_command)
{
    admin_saved_settings_of_map(&map, &source);
    source.limits.key_size_max = 16384;
    way = ADMIN_SETTINGS_ADD;
    cr_assert_str_eq(printed(), "This cluster gets these settings of the source:\n"
                                "  key_size_max of the cluster: 16KiB in the source, 4KiB here\n");
}

Test(admin_settings, unknown_settings_are_no_reason_to_unset_any)
{
    cr_assert(strstr(printed(), "not known") != NULL && strstr(printed(), "torc-admin") == NULL);
}

Test(admin_settings, no_command_has_more_arguments_than_config_set_takes)
{
    admin_saved_settings_of_map(&map, &source);
    for (uint64_t i = 1; i <= 33; i++)
        cr_assert(admin_saved_list_add(&source.lists[CLUSTER_FOR_NODES], admin_count(i).text, "x"));
    cr_assert_not_null(strstr(printed(), " 32=x\n  torc-admin config set --for nodes 33=x\n"));
}

Test(admin_settings, each_index_has_a_command)
{
    admin_saved_settings_of_map(&map, &source);
    source.indexes = (struct wire_indexes){
        3, {{WIRE_INDEX_ALL_DATABASES, 0, ""}, {2, 0, ""}, {3, 4, "-a*\xff"}}};
    cr_assert_not_null(strstr(printed(),
                              "  torc-admin index add ''\n"
                              "  torc-admin index add --database 2\n"
                              "  torc-admin index add '\\x2da\\x2a\\xff' --database 3\n"));
}

Test(admin_settings, each_quota_has_a_command)
{
    struct cluster_map own = map;
    own.quotas.bytes[255] = 1 << 20;
    admin_saved_settings_of_map(&map, &source);
    source.quotas[3] = UINT64_C(10) << 30;
    json_t *comparison = admin_settings_compare(&source, &own, way, NULL);
    char *commands = json_dumps(json_object_get(comparison, "commands"), JSON_COMPACT);
    cr_assert_str_eq(commands, "[\"torc-admin quota set 3 10GiB\",\"torc-admin quota set 255 0\"]");
    cr_assert_not_null(
        strstr(printed(), "quota of the database 3: 10GiB in the source, not stored"));
    free(commands);
    json_decref(comparison);
}

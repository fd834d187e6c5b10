#include "ring/cluster/config.h"

#include <criterion/criterion.h>
#include <string.h>

Test(config, a_list_is_sorted_and_has_each_name_once)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct cluster_config config = {0}, copy = {0};
    struct cluster_stored_list *list = &config.lists[CLUSTER_FOR_ROUTERS];
    const char *const edits[][2] = {{"b", "longer"}, {"c", "2"},  {"a", "3"},
                                    {"b", "4"},      {"c", NULL}, {"x", NULL}};
    for (size_t i = 0; i < sizeof(edits) / sizeof(edits[0]); i++)
        cr_assert(cluster_config_put(list, edits[i][0], edits[i][1], allocator));
    cr_assert_eq(list->count, 2);
    cr_assert_str_eq(list->settings[0].name, "a");
    cr_assert_str_eq(cluster_config_get(list, "b"), "4");
    cluster_config_copy(&copy, &config, allocator);
    cr_assert(cluster_config_equal(&copy, &config));
    cr_assert(cluster_config_put(list, "b", "5", allocator));
    cr_assert_not(cluster_config_equal(&copy, &config));
    cluster_config_fini(&config, allocator);
    cluster_config_fini(&copy, allocator);
}

Test(config, texts_must_fit_their_fields)
{
    char text[CLUSTER_CONFIG_VALUE_SIZE + 1] = "";
    memset(text, 'x', CLUSTER_CONFIG_VALUE_SIZE);
    const char *name = text + CLUSTER_CONFIG_VALUE_SIZE - CLUSTER_CONFIG_NAME_SIZE;
    cr_assert(cluster_config_fits(name + 1, text + 1));
    cr_assert_not(cluster_config_fits(name, ""));
    cr_assert_not(cluster_config_fits("a", text));
}

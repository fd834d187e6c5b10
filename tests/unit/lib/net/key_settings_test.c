/* tests/cluster/install/keys/refusals.py gives the programs wrong settings. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/net/key_settings.h"

struct target {
    uint8_t cluster[BASE_SETTINGS_ID_SIZE];
    struct base_settings_list seeds;
};

/* The cluster file supplies only the settings that were not given. */
Test(net_key_settings, given_settings_stay)
{
    static const struct base_settings_item items[] = {
        {.name = "cluster", .type = BASE_SETTINGS_ID, .offset = offsetof(struct target, cluster)},
        {.name = "seeds", .type = BASE_SETTINGS_LIST, .offset = offsetof(struct target, seeds)}};
    static const struct net_cluster_file file = {
        .cluster = {7}, .seeds = {"tcp://a:1", "tcp://b:1"}, .seed_count = 2, .key_count = 1};
    static struct base_settings_error errors;
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    snprintf(path, sizeof(path), "%s/%d.yaml", getenv("TEST_TMPDIR"), (int)getpid());
    cr_assert_eq(net_cluster_file_write(path, &file, error), TORC_OK);
    for (size_t given = 0; given < 2; given++) {
        struct target target = {0};
        struct base_settings *settings = base_settings_new(items, 2, &target);
        if (given)
            cr_assert_eq(base_settings_set(settings, "seeds=tcp://c:1", &errors), TORC_OK);
        net_key_settings_supply(settings, path);
        cr_assert_eq(base_settings_complete(settings, &errors), TORC_OK);
        cr_assert(target.cluster[0] == 7 && target.seeds.count == 2 - given);
        base_settings_free(settings);
    }
}

#include "ring/cluster/driver/follower.h"

#include <criterion/criterion.h>
#include <string.h>

#include "shard/driver/config.h"
#include "lib/wire/map.pb-c.h"

static struct shard_driver_config config;
static struct cluster_config stored;
static struct cluster_follower *follower;

static void begin(void)
{
    follower = cluster_follower_new(shard_driver_settings(&config), CLUSTER_FOR_NODES);
}

static void end(void)
{
    cluster_follower_free(follower);
    base_settings_free(config.table);
    cluster_config_fini(&stored, base_allocator_system());
}

static void store(const char *name, const char *value)
{
    stored.version++;
    cr_assert(
        cluster_config_put(&stored.lists[CLUSTER_FOR_NODES], name, value, base_allocator_system()));
    cr_assert(cluster_follower_take(follower, &stored, false /* is_starting */));
}

/* Returns "VALUE|SOURCE|PENDING|REFUSAL" of the report, or "" if that lacks the setting. */
static const char *row_of(const char *name)
{
    static char text[1024];
    struct base_bytes bytes = cluster_follower_report(follower, "");
    Torc__Wire__ConfigReport *report =
        torc__wire__config_report__unpack(NULL, bytes.size, bytes.data);
    text[0] = '\0';
    for (size_t i = 0; i < report->n_settings; i++) {
        const Torc__Wire__SettingReport *row = report->settings[i];
        if (strcmp(row->name, name) == 0)
            snprintf(text, sizeof(text), "%s|%s|%s|%s", row->value, row->source, row->pending,
                     row->refusal);
    }
    torc__wire__config_report__free_unpacked(report, NULL);
    return text;
}

TestSuite(follower, .init = begin, .fini = end);

Test(follower, a_local_value_wins_and_an_unset_brings_the_default_back)
{
    struct base_settings_error error;
    cr_assert_eq(base_settings_set(config.table, "replace_after=1h", &error), TORC_OK);
    store("replace_after", "2h");
    store("state.free_size_min", "1GiB");
    cr_assert_str_eq(row_of("replace_after"), "1h|--set||");
    cr_assert_str_eq(config.state_free_size_min, "1GiB");
    store("state.free_size_min", NULL);
    cr_assert_str_eq(config.state_free_size_min, "auto");
    cr_assert_str_empty(row_of("state.free_size_min"));
    cr_assert_not(cluster_follower_take(follower, &stored, false /* is_starting */));
}

Test(follower, a_timeout_of_elections_waits_for_a_start)
{
    store("election_timeout_ms", "1s");
    cr_assert_str_eq(row_of("election_timeout_ms"), "300ms|default|1s|");
    cr_assert(cluster_follower_take(follower, &stored, true /* is_starting */));
    cr_assert_eq(config.election_timeout_ms, 1000);
    store("election_timeout_ms", NULL);
    cr_assert_str_eq(row_of("election_timeout_ms"), "1s|cluster|300ms|");
}

/* Another version of the tool may store anything. */
Test(follower, unusable_values_are_left_out)
{
    store("of_a_later_version", "1");
    store("log.level", "trace");
    store("insecure", "true");
    store("heartbeat_interval_ms", "10s");
    store("leader_balance", "false");
    cr_assert(cluster_follower_take(follower, &stored, true /* is_starting */));
    cr_assert(!config.insecure && !config.leader_balance && config.heartbeat_interval_ms == 50);
    cr_assert_not_null(strstr(row_of("of_a_later_version"), "has no such setting"));
    cr_assert_not_null(strstr(row_of("log.level"), "info|default||it must be one of"));
    cr_assert_not_null(strstr(row_of("insecure"), "only a settings file"));
    cr_assert_not_null(strstr(row_of("heartbeat_interval_ms"), "at most a third"));
}

Test(follower, a_report_has_a_limit)
{
    for (int i = 0; i < CLUSTER_CONFIG_SETTINGS_MAX; i++) {
        char name[CLUSTER_CONFIG_NAME_SIZE];
        snprintf(name, sizeof(name), "%060d", i);
        store(name, "1");
    }
    cr_assert_leq(cluster_follower_report(follower, "").size, CLUSTER_FOLLOWER_REPORT_SIZE_MAX);
}

#include "shard/driver/identity.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <unistd.h>
#include <utime.h>

#include "lib/base/version.h"
#include "tests/lib/scratch.h"

static struct shard_driver_config config;
static struct base_settings *settings;
static char dir[SCRATCH_PATH_SIZE];

static void set(const char *name, const char *value)
{
    char assignment[2 * SCRATCH_PATH_SIZE];
    struct base_settings_error error;
    snprintf(assignment, sizeof(assignment), "%s=%s", name, value);
    cr_assert_eq(base_settings_set(settings, assignment, &error), TORC_OK, "%s", error.text);
}

static void begin(void)
{
    settings = shard_driver_settings(&config);
    set("dir", scratch_make(dir));
    set("cluster", "00112233445566778899aabbccddeeff");
}

static void end(void)
{
    base_settings_free(settings);
    scratch_remove(dir);
}

TestSuite(shard_identity, .init = begin, .fini = end);

Test(shard_identity, a_number_is_found_again_with_and_without_the_setting)
{
    struct store_directory *directory;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    cr_assert_not(shard_identity_load(&config));
    set("format_if_empty", "true");
    cr_assert(shard_identity_load(&config) && config.node == 0 && config.may_change_node);
    cr_assert_not(shard_identity_will_format(&config));
    const struct store_directory_expectation any = {.feature_level_max = TORC_LEVEL_MAX};
    cr_assert_eq(
        store_directory_open(dir, &any, base_allocator_system(), &directory, text, sizeof(text)),
        TORC_OK);
    cr_assert(shard_identity_store(&config, directory, 7));
    store_directory_close(directory);
    set("node", "0");
    cr_assert(shard_identity_load(&config) && config.node == 7 && config.may_change_node);
    set("node", "7");
    cr_assert(shard_identity_load(&config) && !config.may_change_node);
    set("node", "8");
    cr_assert_not(shard_identity_load(&config));
}

Test(shard_identity, the_host_is_the_machine_unless_it_is_set)
{
    static struct shard_node_config node;
    char name[CLUSTER_HOST_SIZE] = "", label[CLUSTER_HOST_SIZE];
    shard_identity_label("Db 1\xc3\xa4.x_y", label);
    cr_assert_str_eq(label, "Db-1--.x_y");
    cr_assert_eq(gethostname(name, sizeof(name) - 1), 0);
    shard_identity_label(name, label);
    shard_identity_place(&config, &node);
    cr_assert_str_eq(node.host, label);
    set("host", "db1");
    set("zone", "east");
    set("host_ports", "7401,7402");
    shard_identity_place(&config, &node);
    cr_assert_str_eq(node.host, "db1");
    cr_assert_str_eq(node.zone, "east");
    cr_assert(node.host_port_count == 2 && node.host_ports[1] == 7402);
}

/* Each version gets another time, since the clock of files is coarse. */
static size_t port_count_after(const char *text)
{
    static struct utimbuf times;
    times.modtime++;
    scratch_write(dir, "node.yaml", text);
    cr_assert_eq(utime("node.yaml", &times), 0);
    shard_identity_reload_ports(&config);
    return config.host_ports.count;
}

Test(shard_identity, host_ports_follows_a_valid_file_unless_set_overrides_it)
{
    struct base_settings_error error;
    cr_assert_eq(chdir(dir), 0);
    scratch_write(dir, "node.yaml", "host_ports: [7401]\n");
    cr_assert_eq(base_settings_load(settings, "node.yaml", &error), TORC_OK);
    cr_assert_eq(port_count_after("host_ports: [7401, 7402]\nzone: east\n"), 2);
    cr_assert_str_empty(config.zone);
    cr_assert_eq(port_count_after("host_ports: [7401, 7402, 7403, x]\n"), 2);
    cr_assert_eq(port_count_after(""), 2);
    set("host_ports", "7401");
    cr_assert_eq(port_count_after("host_ports: [7401, 7402]\n"), 1);
}

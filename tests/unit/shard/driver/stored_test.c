#include "shard/driver/stored.h"

#include <criterion/criterion.h>

#include "tests/lib/scratch.h"

struct process {
    struct shard_driver_config config;
    struct shard_stored *stored;
    uv_loop_t loop;
    struct monitor_endpoint *endpoint;
};

static void start(struct process *process, const char *dir)
{
    struct base_settings_error error;
    char assignment[SCRATCH_PATH_SIZE + 8];
    *process = (struct process){0};
    snprintf(assignment, sizeof(assignment), "dir=%s", dir);
    cr_assert_eq(base_settings_set(shard_driver_settings(&process->config), assignment, &error),
                 TORC_OK);
    process->stored = shard_stored_new(&process->config);
    shard_stored_load(process->stored);
    uv_loop_init(&process->loop);
    cr_assert(monitor_endpoint_open(&process->loop, &(struct monitor_endpoint_config){0},
                                    &process->endpoint));
}

static void stop(struct process *process)
{
    monitor_endpoint_close(process->endpoint);
    cr_assert_eq(uv_loop_close(&process->loop), 0);
    shard_stored_free(process->stored);
    base_settings_free(process->config.table);
}

/* Shows the node a map with one setting, and waits for the file. */
static void show(struct process *process, uint64_t version, const char *name, const char *value)
{
    struct cluster_map map = {.version = version, .config.version = version};
    cr_assert(cluster_config_put(&map.config.lists[CLUSTER_FOR_NODES], name, value,
                                 base_allocator_system()));
    shard_stored_follow(process->stored, &process->loop, &map, process->endpoint);
    uv_run(&process->loop, UV_RUN_DEFAULT);
    cluster_config_fini(&map.config, base_allocator_system());
}

Test(stored, a_start_takes_the_file_and_ignores_replayed_maps)
{
    static struct process process;
    char dir[SCRATCH_PATH_SIZE];
    start(&process, scratch_make(dir));
    show(&process, 7, "election_timeout_ms", "1s");
    cr_assert_eq(process.config.election_timeout_ms, 300);
    stop(&process);
    start(&process, dir);
    cr_assert_eq(process.config.election_timeout_ms, 1000);
    show(&process, 6, "leader_balance", "false");
    cr_assert(process.config.leader_balance);
    show(&process, 8, "leader_balance", "false");
    cr_assert_not(process.config.leader_balance);
    stop(&process);
    scratch_remove(dir);
}

Test(stored, a_log_size_that_the_segments_forbid_does_not_reach_the_start)
{
    static struct process process;
    char dir[SCRATCH_PATH_SIZE];
    start(&process, scratch_make(dir));
    process.config.segment_size = 256 << 20;
    show(&process, 2, "log_size_max", "1GiB");
    shard_stored_load(process.stored);
    cr_assert_eq(process.config.log_size_max, UINT64_C(4) << 30);
    stop(&process);
    scratch_remove(dir);
}

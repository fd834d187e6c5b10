#include "admin/client/dev_file.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ring/cluster/map.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_dev dev;

static void set_up(void)
{
    cr_assert_eq(admin_dev_load(scratch_make(dir), &dev), ADMIN_DEV_ABSENT);
    memcpy(dev.cluster, "00112233445566778899aabbccddeeff", ADMIN_ID_TEXT_SIZE);
    dev.node_count = 2;
    dev.shard_count = 3;
    dev.port = 7000;
    dev.protocols = (struct admin_protocols){CLUSTER_CONSENSUS_RAFT, CLUSTER_COMMIT_THREE_PHASE};
    memcpy(dev.storage[0], "11111111111111111111111111111111", ADMIN_ID_TEXT_SIZE);
    memcpy(dev.storage[1], "2222222222222222222222222222222f", ADMIN_ID_TEXT_SIZE);
}

static void tear_down(void)
{
    scratch_remove(dir);
}

/* A stored file reads back, even through a relative path of the directory. */
TEST_BODY(dev_file, stored_is_loaded, set_up, tear_down)
{
    struct admin_dev again;
    dev.phase = ADMIN_DEV_FORMATTED;
    cr_assert_eq(admin_dev_store(&dev), 0);
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOUND);
    /* Both were cleared as a whole, so padding is equal too. */
    /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison) */
    cr_assert_eq(memcmp(&dev, &again, sizeof(dev)), 0);
    cr_assert_eq(chdir(dir), 0);
    cr_assert_eq(admin_dev_load(".", &again), ADMIN_DEV_FOUND);
    cr_assert_str_eq(again.dir, dev.dir);
    cr_assert_eq(chdir("/"), 0);
}

/* The index of a process determines its name, address and paths. */
TEST_BODY(dev_file, processes_have_names_ports_and_paths, set_up, tear_down)
{
    cr_assert_eq(admin_dev_process_count(&dev), 3);
    cr_assert_str_eq(admin_dev_name(&dev, 1).text, "s2");
    cr_assert_str_eq(admin_dev_name(&dev, 2).text, "r1");
    cr_assert_eq(admin_dev_find(&dev, "s2"), 1);
    cr_assert_eq(admin_dev_find(&dev, "r1"), 2);
    cr_assert_eq(admin_dev_find(&dev, "s3"), SIZE_MAX);
    cr_assert_str_eq(admin_dev_address(&dev, 1).text, "tcp://127.0.0.1:7002");
    cr_assert_str_eq(admin_dev_path(&dev, 0, ".log").text + strlen(dev.dir), "/s1.log");
}

/* A path that is cut short names no file, so the node would seem to have lost its data. */
TEST_BODY(dev_file, the_longest_name_keeps_a_long_suffix, set_up, tear_down)
{
    dev.node_count = ADMIN_DEV_NODES_MAX;
    cr_assert_str_eq(admin_dev_path(&dev, ADMIN_DEV_NODES_MAX - 1, "/superblock.0").text +
                         strlen(dev.dir),
                     "/s16/superblock.0");
}

/* A directory with other content never counts as empty. */
TEST_BODY(dev_file, other_directories_are_foreign, set_up, tear_down)
{
    struct admin_dev again;
    scratch_write(dir, "lock", "");
    scratch_write(dir, "lost+found", "");
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_ABSENT);
    scratch_write(dir, "notes.txt", "mine");
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
    scratch_write(dir, "cluster.json", "{");
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
    scratch_write(dir, "cluster.json", "{\"version\": 1}");
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
    dev.shard_count = 0;
    cr_assert_eq(admin_dev_store(&dev), 0);
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
}

/* Bad ids are refused here, since everything else relies on them. Only before the format may a node
 * have no storage id. */
TEST_BODY(dev_file, ids_are_checked, set_up, tear_down)
{
    struct admin_dev again;
    memset(dev.storage[1], 0, sizeof(dev.storage[1]));
    dev.phase = ADMIN_DEV_FORMATTING;
    cr_assert_eq(admin_dev_store(&dev), 0);
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOUND);
    dev.phase = ADMIN_DEV_FORMATTED;
    cr_assert_eq(admin_dev_store(&dev), 0);
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
    memcpy(dev.storage[1], "2222222222222222222222222222222g", ADMIN_ID_TEXT_SIZE);
    cr_assert_eq(admin_dev_store(&dev), 0);
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
    dev.storage[1][ADMIN_ID_TEXT_SIZE - 2] = '2';
    dev.cluster[0] = 'X';
    cr_assert_eq(admin_dev_store(&dev), 0);
    cr_assert_eq(admin_dev_load(dir, &again), ADMIN_DEV_FOREIGN);
}

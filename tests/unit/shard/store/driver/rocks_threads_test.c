#include <criterion/criterion.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include "tests/unit/shard/store/driver/rocks_rig.h"

TestSuite(rocks_threads, .init = rig_set_up, .fini = rig_tear_down);

/* Several threads compact only on a disk with much free space. */
int statvfs(const char *restrict path, struct statvfs *restrict disk)
{
    (void)path;
    *disk = (struct statvfs){.f_frsize = 1 << 20, .f_blocks = 1 << 20, .f_bavail = 1 << 20};
    return 0;
}

/* Returns the niceness that all threads with this name have. */
static int niceness_of(const char *name, int expected_count)
{
    static const char prefix[] = "/proc/self/task/";
    glob_t found;
    int niceness = 0, count = 0;
    cr_assert_eq(glob("/proc/self/task/*/comm", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char line[32] = "";
        FILE *file = fopen(found.gl_pathv[i], "re");
        if (file == NULL)
            continue; /* The thread has ended. */
        if (fgets(line, sizeof(line), file) != NULL && strncmp(line, name, strlen(name)) == 0) {
            id_t thread = (id_t)strtoul(found.gl_pathv[i] + strlen(prefix), NULL, 10);
            cr_assert(count == 0 || niceness == getpriority(PRIO_PROCESS, thread));
            niceness = getpriority(PRIO_PROCESS, thread);
            count++;
        }
        fclose(file);
    }
    globfree(&found);
    cr_assert_eq(count, expected_count, "%d threads are named %s", count, name);
    return niceness;
}

Test(rocks_threads, more_threads_need_cpus_and_memory)
{
    const uint64_t gib = 1 << 30;
    cr_assert_eq(store_rocks_compaction_threads(0, 8 * gib), 1);
    cr_assert_eq(store_rocks_compaction_threads(3, 8 * gib), 1);
    cr_assert_eq(store_rocks_compaction_threads(4, 8 * gib), 2);
    cr_assert_eq(store_rocks_compaction_threads(64, 8 * gib), 4);
    cr_assert_eq(store_rocks_compaction_threads(64, gib / 4), 1);
}

/* Flushes keep their priority, because writes wait for them. */
Test(rocks_threads, only_compactions_give_way)
{
    int own = getpriority(PRIO_PROCESS, 0);
    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.compaction_threads = 4;
    struct store_kv *kv = rig_open(&config);
    cr_assert_eq(getpriority(PRIO_PROCESS, 0), own);
    cr_assert_eq(niceness_of("rocksdb:high", 1), own);
    cr_assert_eq(niceness_of("rocksdb:low", 4), own + 7 < 19 ? own + 7 : 19);
    store_kv_close(kv);
}

#include <criterion/criterion.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "tests/unit/shard/store/driver/rocks_rig.h"

TestSuite(rocks_threads, .init = rig_set_up, .fini = rig_tear_down);

/* Returns the niceness of the one thread with this name. */
static int niceness_of(const char *name)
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
            niceness = getpriority(PRIO_PROCESS, thread);
            count++;
        }
        fclose(file);
    }
    globfree(&found);
    cr_assert_eq(count, 1, "%d threads are named %s", count, name);
    return niceness;
}

/* Flushes keep their priority, because writes wait for them. */
Test(rocks_threads, only_compactions_give_way)
{
    int own = getpriority(PRIO_PROCESS, 0);
    struct store_kv *kv = rig_open(NULL);
    cr_assert_eq(getpriority(PRIO_PROCESS, 0), own);
    cr_assert_eq(niceness_of("rocksdb:high"), own);
    cr_assert_eq(niceness_of("rocksdb:low"), own + 7 < 19 ? own + 7 : 19);
    store_kv_close(kv);
}

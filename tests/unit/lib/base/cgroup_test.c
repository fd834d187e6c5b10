#include "lib/base/cgroup.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/lib/scratch.h"

#define MIB (UINT64_C(1) << 20)

static char root[SCRATCH_PATH_SIZE];

static void set_up(void)
{
    scratch_make(root);
}

static void tear_down(void)
{
    scratch_remove(root);
}

TestSuite(cgroup, .init = set_up, .fini = tear_down);

/* Writes a file below the root, with its directories. */
static void put(const char *name, const char *text)
{
    char path[2 * SCRATCH_PATH_SIZE];
    for (const char *slash = name; (slash = strchr(slash + 1, '/')) != NULL;) {
        snprintf(path, sizeof(path), "%s/%.*s", root, (int)(slash - name), name);
        (void)mkdir(path, 0700);
    }
    scratch_write(root, name, text);
}

static void put_version_2(void)
{
    put("proc/self/cgroup", "0::/system.slice/torc.service\n");
    put("proc/self/mountinfo", "22 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n"
                               "30 22 0:26 / /cg rw,nosuid shared:9 - cgroup2 cgroup2 rw\n");
}

/* The lowest limit of the group and its parents counts. */
Test(cgroup, version_2)
{
    put_version_2();
    put("cg/system.slice/torc.service/memory.max", "max\n");
    put("cg/system.slice/torc.service/cpu.max", "max 100000\n");
    put("cg/system.slice/other.service/memory.max", "4096\n");
    cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
    cr_assert_eq(base_cgroup_processors(root), UINT64_MAX);
    put("cg/system.slice/memory.max", "1073741824\n");
    put("cg/system.slice/cpu.max", "250000 100000\n");
    cr_assert_eq(base_cgroup_memory(root), 1024 * MIB);
    cr_assert_eq(base_cgroup_processors(root), 3);
    put("cg/system.slice/torc.service/memory.high", "536870912\n");
    put("cg/system.slice/torc.service/cpu.max", "5000 100000\n");
    cr_assert_eq(base_cgroup_memory(root), 512 * MIB);
    cr_assert_eq(base_cgroup_processors(root), 1);
}

/* A container mounts its own group in the place of the root, and controllers may share a mount. */
Test(cgroup, version_1_in_a_container)
{
    put("proc/self/cgroup",
        "5:cpuset:/other\n4:memory:/docker/ab\n2:cpuacct,cpu:/docker/ab\n0::/\n");
    put("proc/self/mountinfo", "40 36 0:36 /docker/ab /cg/memory ro - cgroup cgroup rw,memory\n"
                               "41 36 0:36 /docker/a /cg/wrong ro - cgroup cgroup rw,memory\n"
                               "42 36 0:37 / /cg/wrong ro - cgroup cgroup rw,cpuset\n"
                               "43 36 0:38 /docker /cg/cpu ro - cgroup cgroup rw,cpuacct,cpu\n");
    put("cg/wrong/memory.limit_in_bytes", "4096\n");
    put("cg/wrong/cpu.max", "1 1\n");
    put("cg/memory/memory.limit_in_bytes", "9223372036854771712\n");
    put("cg/cpu/ab/cpu.cfs_quota_us", "-1\n");
    put("cg/cpu/ab/cpu.cfs_period_us", "100000\n");
    cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
    cr_assert_eq(base_cgroup_processors(root), UINT64_MAX);
    put("cg/memory/memory.limit_in_bytes", "805306368\n");
    put("cg/cpu/ab/cpu.cfs_quota_us", "200000\n");
    cr_assert_eq(base_cgroup_memory(root), 768 * MIB);
    cr_assert_eq(base_cgroup_processors(root), 2);
}

/* Files that are missing or make no sense state no limit. */
Test(cgroup, odd_files_state_no_limit)
{
    static const char *const texts[] = {"",   "\n",    "much",
                                        "::", "-5 -5", "99999999999999999999999 0"};
    cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        put_version_2();
        put("cg/memory.max", texts[i]);
        put("cg/cpu.max", texts[i]);
        cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
        cr_assert_eq(base_cgroup_processors(root), UINT64_MAX);
        put("proc/self/mountinfo", texts[i]);
        cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
        put("proc/self/cgroup", texts[i]);
        cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
    }
}

/* Servers share half of the limit, but none gets less than it can run with. */
Test(cgroup, the_budget_leaves_half_for_the_page_cache)
{
    uint64_t of_machine = base_cgroup_budget(root, 1);
    put_version_2();
    put("cg/memory.max", "1200000000\n");
    cr_assert_eq(base_cgroup_budget(root, 1), 572 * MIB);
    cr_assert_eq(base_cgroup_budget(root, 2), 286 * MIB);
    cr_assert_eq(base_cgroup_budget(root, 4), BASE_MEMORY_MIN);
    put("cg/memory.max", "1000000000000000000\n");
    cr_assert_eq(base_cgroup_budget(root, 1), of_machine);
}

/* A container cannot see the group of its task or pod. Only memory.stat has that group's limit. */
Test(cgroup, version_1_with_a_hidden_parent)
{
    put("proc/self/cgroup", "4:memory:/task/one\n");
    put("proc/self/mountinfo", "40 36 0:36 /task/one /cg ro - cgroup cgroup rw,memory\n");
    put("cg/memory.limit_in_bytes", "9223372036854771712\n");
    put("cg/memory.stat", "rss 5\nhierarchical_memory_limit 9223372036854771712\n");
    cr_assert_eq(base_cgroup_memory(root), UINT64_MAX);
    put("cg/memory.stat",
        "rss 5\nhierarchical_memory_limit 1073741824\nhierarchical_memsw_limit 2147483648\n");
    cr_assert_eq(base_cgroup_memory(root), 1024 * MIB);
}

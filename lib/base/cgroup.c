#include "lib/base/cgroup.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum { LINE_SIZE = 2 * PATH_MAX, MIB = 1 << 20 };

/* Version 1 writes "no limit" for memory as a number just below 2^63. */
#define LIMIT_MAX (UINT64_C(1) << 62)

/* Returns the limit that the files of one control group state. */
typedef uint64_t limit_reader(const char *directory);

static FILE *open_in(const char *directory, const char *name)
{
    char path[PATH_MAX];
    int size = snprintf(path, sizeof(path), "%s/%s", directory, name);
    return size < 0 || (size_t)size >= sizeof(path) ? NULL : fopen(path, "re");
}

/* UINT64_MAX: the word says "no limit", as "max" and "-1" do. */
static uint64_t limit_of(const char *word)
{
    uint64_t number = isdigit((unsigned char)word[0]) ? strtoull(word, NULL, 10) : UINT64_MAX;
    return number < LIMIT_MAX ? number : UINT64_MAX;
}

/* Returns word number `index` of a file as a limit. UINT64_MAX: there is none. */
static uint64_t number_in(const char *directory, const char *name, unsigned index)
{
    char word[32];
    FILE *file = open_in(directory, name);
    if (file == NULL)
        return UINT64_MAX;
    bool found = true;
    for (unsigned i = 0; i <= index && found; i++)
        found = fscanf(file, "%31s", word) == 1;
    fclose(file);
    return found ? limit_of(word) : UINT64_MAX;
}

/* Version 1 states the lowest limit of a group and all its parents, also of those that no mount shows. */
static uint64_t inherited_memory_in(const char *directory)
{
    static const char name[] = "hierarchical_memory_limit ";
    char line[128];
    uint64_t limit = UINT64_MAX;
    FILE *file = open_in(directory, "memory.stat");
    if (file == NULL)
        return limit;
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, name, strlen(name)) == 0)
            limit = limit_of(line + strlen(name));
    }
    fclose(file);
    return limit;
}

/* Above memory.high the kernel does not end the process, but almost stops it. */
static uint64_t memory_in(const char *directory)
{
    return base_min(
        base_min(number_in(directory, "memory.limit_in_bytes", 0), inherited_memory_in(directory)),
        base_min(number_in(directory, "memory.max", 0), number_in(directory, "memory.high", 0)));
}

static uint64_t processors_of(uint64_t quota_us, uint64_t period_us)
{
    if (quota_us == UINT64_MAX || period_us == UINT64_MAX || quota_us == 0 || period_us == 0)
        return UINT64_MAX;
    return (quota_us + period_us - 1) / period_us;
}

static uint64_t processors_in(const char *directory)
{
    return base_min(
        processors_of(number_in(directory, "cpu.cfs_quota_us", 0),
                      number_in(directory, "cpu.cfs_period_us", 0)),
        processors_of(number_in(directory, "cpu.max", 0), number_in(directory, "cpu.max", 1)));
}

/* ---- Where the files are. `controller` is its name in version 1, and "" for version 2. ---- */

static bool list_has(const char *list, const char *word)
{
    for (size_t size;; list += size + 1) {
        size = strcspn(list, ",");
        if (size == strlen(word) && strncmp(list, word, size) == 0)
            return true;
        if (list[size] == '\0')
            return false;
    }
}

/* Finds the path of the process's group. A line of the file is "NUMBER:CONTROLLERS:PATH". */
static bool find_group(const char *root, const char *controller, char ret_path[PATH_MAX])
{
    char line[LINE_SIZE];
    bool found = false;
    FILE *file = open_in(root, "proc/self/cgroup");
    while (file != NULL && !found && fgets(line, sizeof(line), file) != NULL) {
        char *rest = line;
        (void)strsep(&rest, ":");
        const char *controllers = strsep(&rest, ":");
        found = rest != NULL && list_has(controllers, controller);
        if (found)
            snprintf(ret_path, PATH_MAX, "%.*s", (int)strcspn(rest, "\n"), rest);
    }
    if (file != NULL)
        fclose(file);
    return found;
}

/* Returns the lowest limit of a group and of its parents, as far as a mount shows them. The mount
 * shows the group `top` at `mount_point`: in a container that is the container's own group. */
static uint64_t lowest_below(const char *root, const char *mount_point, const char *top,
                             const char *group, limit_reader *read_limit)
{
    char path[3 * PATH_MAX];
    size_t top_size = strcmp(top, "/") == 0 ? 0 : strlen(top);
    if (strncmp(group, top, top_size) != 0 || (group[top_size] != '/' && group[top_size] != '\0'))
        return UINT64_MAX;
    snprintf(path, sizeof(path), "%s%s%s", root, mount_point, group + top_size);
    const char *below = path + strlen(root) + strlen(mount_point);
    uint64_t limit = read_limit(path);
    for (char *slash; (slash = strrchr(below, '/')) != NULL;) {
        *slash = '\0';
        limit = base_min(limit, read_limit(path));
    }
    return limit;
}

/* A line of mountinfo is "ID PARENT DEVICE TOP MOUNT_POINT ... - TYPE SOURCE OPTIONS". */
static uint64_t lowest(const char *root, const char *controller, limit_reader *read_limit)
{
    char line[LINE_SIZE], group[PATH_MAX], top[1024], mount_point[1024], type[16], options[256];
    uint64_t limit = UINT64_MAX;
    FILE *file = find_group(root, controller, group) ? open_in(root, "proc/self/mountinfo") : NULL;
    if (file == NULL)
        return limit;
    while (fgets(line, sizeof(line), file) != NULL) {
        const char *dash = strstr(line, " - ");
        if (dash == NULL || sscanf(line, "%*s %*s %*s %1023s %1023s", top, mount_point) != 2 ||
            sscanf(dash, " - %15s %*s %255s", type, options) != 2)
            continue;
        if (controller[0] == '\0' ? strcmp(type, "cgroup2") == 0
                                  : strcmp(type, "cgroup") == 0 && list_has(options, controller))
            limit = base_min(limit, lowest_below(root, mount_point, top, group, read_limit));
    }
    fclose(file);
    return limit;
}

/* ---- Interface. A system may have both versions mounted. ---- */

uint64_t base_cgroup_memory(const char *root)
{
    return base_min(lowest(root, "memory", memory_in), lowest(root, "", memory_in));
}

uint64_t base_cgroup_processors(const char *root)
{
    return base_min(lowest(root, "cpu", processors_in), lowest(root, "", processors_in));
}

uint64_t base_cgroup_budget(const char *root, uint32_t processes)
{
    TORC_ASSERT(processes > 0);
    long pages = sysconf(_SC_PHYS_PAGES), page_size = sysconf(_SC_PAGESIZE);
    uint64_t machine = pages > 0 && page_size > 0 ? (uint64_t)pages * (uint64_t)page_size : 0;
    uint64_t budget = base_min(machine, base_cgroup_memory(root)) / 2 / processes / MIB * MIB;
    return budget > BASE_MEMORY_MIN ? budget : BASE_MEMORY_MIN;
}

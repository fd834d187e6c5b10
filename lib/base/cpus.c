#include "lib/base/cpus.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cgroup.h"

/* A CPU's line is "cpuN user nice system idle iowait irq softirq steal". Later columns repeat parts of these. */
enum { COLUMN_IDLE = 3, COLUMN_COUNT = 8 };

struct base_cpus base_cpus_read(FILE *stat, const cpu_set_t *allowed)
{
    struct base_cpus cpus = {0};
    char line[512];
    while (fgets(line, sizeof(line), stat) != NULL && strncmp(line, "cpu", 3) == 0) {
        char *at;
        size_t number = strtoul(line + 3, &at, 10);
        if (!isdigit((unsigned char)line[3]) || !CPU_ISSET(number, allowed))
            continue;
        cpus.count++;
        for (int column = 0; column < COLUMN_COUNT; column++) {
            uint64_t ticks = strtoull(at, &at, 10);
            cpus.ticks += ticks;
            cpus.idle_ticks += column == COLUMN_IDLE ? ticks : 0;
        }
    }
    return cpus;
}

struct base_cpus base_cpus_measure(void)
{
    cpu_set_t allowed;
    FILE *stat =
        sched_getaffinity(0, sizeof(allowed), &allowed) == 0 ? fopen("/proc/stat", "re") : NULL;
    if (stat == NULL)
        return (struct base_cpus){0};
    const struct base_cpus cpus = base_cpus_read(stat, &allowed);
    fclose(stat);
    return cpus;
}

uint32_t base_cpus_usable(void)
{
    cpu_set_t allowed;
    if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0)
        return 1;
    uint32_t count = (uint32_t)CPU_COUNT(&allowed);
    uint64_t quota = base_cgroup_processors("");
    return quota < count ? (uint32_t)quota : count;
}

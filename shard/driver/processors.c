#include "shard/driver/processors.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cgroup.h"

/* A processor's line is "cpuN user nice system idle iowait irq softirq steal". Later columns repeat
 * parts of these. */
enum { COLUMN_IDLE = 3, COLUMN_COUNT = 8 };

void shard_processors_read(struct shard_processors *processors, FILE *stat,
                           const cpu_set_t *allowed)
{
    struct shard_processors now = {.quota = processors->quota};
    char line[512];
    while (fgets(line, sizeof(line), stat) != NULL && strncmp(line, "cpu", 3) == 0) {
        char *at;
        size_t number = strtoul(line + 3, &at, 10);
        if (!isdigit((unsigned char)line[3]) || !CPU_ISSET(number, allowed))
            continue;
        now.allowed_count++;
        for (int column = 0; column < COLUMN_COUNT; column++) {
            uint64_t ticks = strtoull(at, &at, 10);
            now.ticks += ticks;
            now.idle_ticks += column == COLUMN_IDLE ? ticks : 0;
        }
    }
    if (now.allowed_count == 0 || now.ticks == processors->ticks)
        return;
    /* Counters of another set of processors are not comparable. */
    uint64_t ticks = now.ticks - processors->ticks, idle = now.idle_ticks - processors->idle_ticks;
    if (now.allowed_count == processors->allowed_count && now.ticks > processors->ticks &&
        idle <= ticks) {
        /* The mean with the last result keeps a single quiet second from speeding moves up. */
        uint32_t percent = (uint32_t)((ticks - idle) * 100 / ticks);
        now.measured.busy_percent = (processors->measured.busy_percent + percent) / 2;
    }
    bool is_limited = now.quota != 0 && now.quota < now.allowed_count;
    now.measured.count = is_limited ? (uint32_t)now.quota : now.allowed_count;
    *processors = now;
}

void shard_processors_measure(struct shard_processors *processors)
{
    cpu_set_t allowed;
    if (processors->quota == 0)
        processors->quota = base_cgroup_processors("");
    if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0)
        return;
    FILE *stat = fopen("/proc/stat", "re");
    if (stat == NULL)
        return;
    shard_processors_read(processors, stat, &allowed);
    fclose(stat);
}

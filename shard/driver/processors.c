#include "shard/driver/processors.h"

#include "lib/base/cgroup.h"

void shard_processors_note(struct shard_processors *processors, struct base_cpus cpus)
{
    struct shard_processors now = {.ticks = cpus.ticks,
                                   .idle_ticks = cpus.idle_ticks,
                                   .allowed_count = cpus.count,
                                   .quota = processors->quota};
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
    if (processors->quota == 0)
        processors->quota = base_cgroup_processors("");
    shard_processors_note(processors, base_cpus_measure());
}

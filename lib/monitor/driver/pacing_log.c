#include "lib/monitor/driver/pacing_log.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/cpus.h"
#include "lib/base/log.h"
#include "lib/base/whole_file.h"

void monitor_pacing_log_fini(struct monitor_pacing_log *log)
{
    base_conditions_fini(&log->told);
}

static struct monitor_cpu_times cpu_times(struct monitor_pacing_log *log)
{
    /* The search for the quota reads many files, on a loop that is saturated already. */
    if (log->cpu_looks++ % MONITOR_PACING_PERIODS == 0)
        log->usable_cpus = base_cpus_usable();
    const struct base_cpus cpus = base_cpus_measure();
    return (struct monitor_cpu_times){cpus.count, log->usable_cpus, cpus.ticks, cpus.idle_ticks};
}

void monitor_pacing_log_look(struct monitor_pacing_log *log, const char *name,
                             const struct monitor_pacing_facts *facts)
{
    char why[MONITOR_PACE_TEXT_SIZE];
    const struct monitor_pace *pace = &log->pacing.shown;
    struct monitor_pacing_facts all = *facts;
    if (monitor_pacing_needs_cpus(&log->pacing))
        all.cpus = cpu_times(log);
    monitor_pacing_note(&log->pacing, &all);
    base_conditions_note(&log->told, 0, log->pacing.for_ms > 0, log->pacing.for_ms, facts->now_ms);
    for (struct base_news news; base_conditions_news(&log->told, facts->now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "pacing_ended", "%s after_s=%u", name, news.seconds);
        else
            base_log(BASE_LOG_WARN, "pacing",
                     "%s limit=%s for_s=%u bytes_per_s=%llu why=\"this process slows clients down, "
                     "because %s\" remedy=\"%s\"",
                     name, monitor_limit_name(pace->limit), news.seconds,
                     (unsigned long long)pace->bytes_per_s, monitor_pace_why(pace, why),
                     monitor_limit_remedy(pace->limit));
        if (pace->limit == MONITOR_LIMIT_COMPACTIONS) /* Operators may alert on this older event. */
            base_log(BASE_LOG_WARN, "state_behind",
                     "%s compaction_bytes=%llu bytes_max=%llu why=\"compactions are behind\"", name,
                     (unsigned long long)log->compaction_bytes,
                     (unsigned long long)log->compaction_bytes_max);
    }
}

/* The second number of the file is the time in the run queue. 0: the kernel does not tell it. */
static uint64_t thread_waited_ns(void)
{
    char text[80] = "";
    size_t size;
    bool is_read =
        base_whole_file_read("/proc/thread-self/schedstat", text, sizeof(text) - 1, &size);
    const char *second = is_read ? strchr(text, ' ') : NULL;
    return second == NULL ? 0 : strtoull(second, NULL, 10);
}

struct monitor_thread_times monitor_thread_times(void)
{
    return (struct monitor_thread_times){.ran_ms = base_clock_ms(CLOCK_THREAD_CPUTIME_ID),
                                         .waited_ms = thread_waited_ns() / 1000000};
}

/*
 * lib/monitor/pacing -- names the limit for which a node or router slows its clients down, for the log, the
 * metrics and `torc-admin status` (docs/run/troubleshooting.md#overload). Nothing here changes a rate.
 *
 * The owner gives its facts about once per second. Each such period either had a limit or had none. Compactions
 * and flushes come in waves, so a report of single periods would flap. The pacing therefore begins when half of
 * the last MONITOR_PACING_PERIODS periods had a limit, and ends when none of them had one.
 */
#ifndef TORC_LIB_MONITOR_PACING_H
#define TORC_LIB_MONITOR_PACING_H

#include <stdint.h>

#include "lib/monitor/page.h"

/* The values travel in Pacing.limit. Add only at the end. */
enum monitor_limit {
    MONITOR_LIMIT_NONE = 0,
    MONITOR_LIMIT_DISK,
    MONITOR_LIMIT_COMPACTIONS,
    MONITOR_LIMIT_FOLLOWER,
    MONITOR_LIMIT_REBUILD,
    MONITOR_LIMIT_LOOP,
    MONITOR_LIMIT_ROUTER_LOOP,
    MONITOR_LIMIT_COUNT
};

enum { MONITOR_PACING_PERIODS = 10, MONITOR_PACE_TEXT_SIZE = 96 };

/* A voter that needs so long to catch up is *behind*: it does not count as a working replica. Leaders slow their
 * writers for shorter lags already, so a follower that can keep up stays below this time. */
enum { MONITOR_BEHIND_MS = 5000 };

/* The CPUs beside a saturated loop. */
struct monitor_cpu_room {
    uint32_t idle_cpus; /* 0: none, or unknown. */
    bool at_cpu_quota;  /* A quota keeps the process from using them. */
};

struct monitor_pace {
    enum monitor_limit limit;
    uint32_t follower;    /* The node of the slow follower. 0: none is known. */
    uint32_t group;       /* A shard with that follower, or with a rebuild. 0: all shards. */
    uint64_t bytes_per_s; /* The writes that pass. 0: unknown. */
};

struct monitor_thread_times {
    uint64_t ran_ms;
    uint64_t waited_ms; /* For a CPU. */
};

/* The CPUs on which the process may run. All zero: they were not measured. */
struct monitor_cpu_times {
    uint32_t count;
    uint32_t usable; /* Fewer, if a quota is worth fewer. */
    uint64_t ticks, idle_ticks;
};

/* The numbers are totals since the start. A total that falls counts as unchanged. */
struct monitor_pacing_facts {
    uint64_t now_ms;
    uint64_t held_ms;            /* The time in which leaders have held writes back. */
    struct monitor_pace held_by; /* Their latest reason. NONE: entries took too long. */
    struct monitor_thread_times loop;
    uint64_t sync_ms, sync_count, logged_bytes; /* The writes of the log. */
    /* The time in which a batch has waited for the log. Between two syncs the log also zeroes its next segment. */
    uint64_t log_wait_ms;
    struct monitor_cpu_times cpus; /* Only needed while monitor_pacing_needs_cpus. */
};

struct monitor_pacing { /* Starts as all zero, but for `is_router`. */
    bool is_router;
    /* The results. `shown` has the limit that most of the last periods had. */
    struct monitor_pace shown;
    uint64_t for_ms;              /* Time since the pacing began. 0: there is none. */
    struct monitor_cpu_room room; /* All zero, unless `shown` is the limit of a loop. */
    /* Only pacing.c uses the other fields. */
    struct monitor_pacing_facts before;
    struct monitor_period {
        struct monitor_pace pace;
        uint64_t began_ms;
        struct monitor_cpu_room room;
    } periods[MONITOR_PACING_PERIODS]; /* The oldest comes first. */
    uint64_t limited_ms[MONITOR_LIMIT_COUNT];
};

/* Ends a period. The first call only begins one. `now_ms` is not 0, and never goes back. */
void monitor_pacing_note(struct monitor_pacing *pacing, const struct monitor_pacing_facts *facts);
/* Whether the loop was the limit in one of the last periods. A calm process need not measure the CPUs. */
bool monitor_pacing_needs_cpus(const struct monitor_pacing *pacing);
void monitor_pacing_metrics(const struct monitor_pacing *pacing, struct monitor_page *page);

/* These take any limit, also one of a later version. The reason calls the paced process "it". */
bool monitor_limit_is_loop(enum monitor_limit limit);
const char *monitor_limit_name(enum monitor_limit limit);
const char *monitor_limit_remedy(enum monitor_limit limit);
const char *monitor_pace_why(const struct monitor_pace *pace, char text[MONITOR_PACE_TEXT_SIZE]);

#endif /* TORC_LIB_MONITOR_PACING_H */

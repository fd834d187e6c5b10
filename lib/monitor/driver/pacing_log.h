/*
 * lib/monitor/driver/pacing_log -- measures the loop of a node or router for lib/monitor/pacing.h, and logs when the
 * pacing begins, lasts and ends.
 */
#ifndef TORC_LIB_MONITOR_DRIVER_PACING_LOG_H
#define TORC_LIB_MONITOR_DRIVER_PACING_LOG_H

#include <stdint.h>

#include "lib/base/conditions.h"
#include "lib/monitor/pacing.h"

struct monitor_pacing_log { /* Starts as all zero, but for `pacing.is_router`. */
    struct monitor_pacing pacing;
    struct base_conditions told;
    uint32_t cpu_looks, usable_cpus;
    /* A node sets these before each look: the backlog of its compactions, and the backlog that alone causes pacing. */
    uint64_t compaction_bytes, compaction_bytes_max;
};

void monitor_pacing_log_fini(struct monitor_pacing_log *log);
/* Call it every second. `name` is the field that names the process, such as "node=1". */
void monitor_pacing_log_look(struct monitor_pacing_log *log, const char *name,
                             const struct monitor_pacing_facts *facts);

/* The totals of the calling thread. The kernel counts them, so turns pay nothing. */
struct monitor_thread_times monitor_thread_times(void);

#endif /* TORC_LIB_MONITOR_DRIVER_PACING_LOG_H */

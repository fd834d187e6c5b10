/*
 * lib/base/cpus -- counts the CPUs on which this process may run, and reads how long they were idle.
 */
#ifndef TORC_LIB_BASE_CPUS_H
#define TORC_LIB_BASE_CPUS_H

#include <sched.h>
#include <stdint.h>
#include <stdio.h>

/* The kernel's totals for some CPUs. All zero: the system does not tell. */
struct base_cpus {
    uint32_t count;
    uint64_t ticks, idle_ticks;
};

/* Takes the CPUs of this thread's affinity. */
struct base_cpus base_cpus_measure(void);
/* Takes the `allowed` CPUs of a text in the format of /proc/stat. */
struct base_cpus base_cpus_read(FILE *stat, const cpu_set_t *allowed);

/* The CPUs of the affinity, or fewer if a cgroup's quota is worth fewer. At least 1. */
uint32_t base_cpus_usable(void);

#endif /* TORC_LIB_BASE_CPUS_H */

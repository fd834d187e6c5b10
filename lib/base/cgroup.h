/*
 * lib/base/cgroup -- reads the limits that a container or a systemd unit puts on this process.
 *
 * Linux keeps them in the files of the process's control group, in version 1 or 2 of that interface
 * (cgroups(7)). The limits of all parent groups apply too, so the lowest one counts.
 */
#ifndef TORC_LIB_BASE_CGROUP_H
#define TORC_LIB_BASE_CGROUP_H

#include <stdint.h>

/* The smallest value of the setting `memory`, for nodes and routers. */
enum { BASE_MEMORY_MIN = 256 << 20 };

/* `root` is put before all paths: "" for the real system, a directory in tests. Both functions return
 * UINT64_MAX if there is no limit, or if the files do not tell. */

/* Bytes of memory, with the page cache. */
uint64_t base_cgroup_memory(const char *root);
/* Processors that the quota of CPU time is worth, rounded up. */
uint64_t base_cgroup_processors(const char *root);

/* The value of `memory: auto` for each of `processes` servers that share this machine or control
 * group: together half of its memory, so that the page cache has the other half. At least
 * BASE_MEMORY_MIN, and a multiple of 1 MiB. */
uint64_t base_cgroup_budget(const char *root, uint32_t processes);

#endif /* TORC_LIB_BASE_CGROUP_H */

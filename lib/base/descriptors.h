/*
 * lib/base/descriptors -- raises the limit on open files and sockets of a server.
 *
 * Linux has two limits (RLIMIT_NOFILE, getrlimit(2)). The soft limit applies, and a process may
 * raise it up to the hard limit. Debian starts processes with a soft limit of 1,024 and a hard
 * limit of hundreds of thousands.
 */
#ifndef TORC_LIB_BASE_DESCRIPTORS_H
#define TORC_LIB_BASE_DESCRIPTORS_H

#include <stdint.h>

/* Raises the soft limit towards `wanted`, and returns the limit that now applies. */
uint64_t base_descriptors_raise(uint64_t wanted);

/*
 * Reserves `count` descriptors for the setting `name`, beside `others` that the process needs in
 * any case. Returns how many of the `count` the limits allow. If that is fewer, a log line names
 * the lowered setting, the limit, and how to raise it.
 */
uint64_t base_descriptors_fit(uint64_t others, const char *name, uint64_t count);

#endif /* TORC_LIB_BASE_DESCRIPTORS_H */

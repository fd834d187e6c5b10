/*
 * benchmarks/load/relay -- passes connections on loopback to other ports, and delivers their bytes late in both
 * directions. One thread does all, so a message costs two wake-ups, and a delay of half a millisecond is kept well.
 *
 * A direction holds back at most RELAY_HELD_MAX bytes, and then stops reading. A peer that does not read holds up only
 * its own connection. If a target refuses a connection, the relay closes that of the caller.
 */
#ifndef TORC_BENCHMARKS_LOAD_RELAY_H
#define TORC_BENCHMARKS_LOAD_RELAY_H

#include <stddef.h>
#include <stdint.h>

enum { RELAY_HELD_MAX = 64 << 20 };

struct relay_route {
    int listener;
    uint16_t target_port;
};

/* Runs until the process is killed. */
[[noreturn]] void relay_run(const struct relay_route *routes, size_t route_count,
                            uint64_t delay_us);

#endif /* TORC_BENCHMARKS_LOAD_RELAY_H */

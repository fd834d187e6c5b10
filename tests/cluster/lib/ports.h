/*
 * tests/cluster/lib/ports -- finds ports of 127.0.0.1 for the servers of a test.
 *
 * A port on which nothing listens may still belong to a test, whose server is starting or has been
 * killed. So a test claims each of its TCP ports until it ends: it binds the UDP port of the same
 * number. ports.py follows the same rule, and so tests in C and in Python can run side by side.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_PORTS_H
#define TORC_TESTS_CLUSTER_LIB_PORTS_H

#include <stdint.h>

enum {
    PORTS_FIRST = 24000, /* Above the ports of the archives in tests/released. */
    PORTS_LAST = 30000,  /* Below the ports of outgoing connections. */
};

/* Claims so many ports in a row, and returns the first. Returns 0 if there is no such row. */
uint16_t ports_claim(uint32_t count);

#endif

/* The program delay-relay, which benchmarks/run/distance.py starts with listening sockets:
 *
 *   delay-relay MICROSECONDS DESCRIPTOR PORT [DESCRIPTOR PORT...]
 */
#include <stdio.h>
#include <stdlib.h>

#include "benchmarks/load/relay.h"

enum { ROUTES_MAX = 256 };

int main(int argc, char **argv)
{
    static struct relay_route routes[ROUTES_MAX];
    if (argc < 4 || argc % 2 != 0 || argc > 2 + 2 * ROUTES_MAX) {
        fputs("usage: delay-relay MICROSECONDS DESCRIPTOR PORT [DESCRIPTOR PORT...]\n", stderr);
        return 2;
    }
    size_t count = 0;
    for (int i = 2; i < argc; i += 2)
        routes[count++] = (struct relay_route){(int)strtol(argv[i], NULL, 10),
                                               (uint16_t)strtoul(argv[i + 1], NULL, 10)};
    relay_run(routes, count, strtoull(argv[1], NULL, 10));
}

/* Prints what cuts do to the clients of a simulated cluster as one line of JSON, for benchmarks/cuts. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/client/cut/budget.h"
#include "tests/cost/traffic/cluster.h"
#include "tests/cost/traffic/cuts.h"

/* The simulated store keeps old versions of rows, and gets very slow in longer runs. */
enum { SECONDS_MAX = 5 };

static bool number_read(const char *text, uint32_t max, uint32_t *ret_number)
{
    char *end;
    unsigned long number = strtoul(text, &end, 10);
    *ret_number = (uint32_t)number;
    return end != text && *end == '\0' && number <= max;
}

int main(int argc, char **argv)
{
    struct traffic_cuts_setup setup;
    if (argc != 5 || !number_read(argv[1], CLUSTER_MAP_NODES_MAX, &setup.node_count) ||
        !number_read(argv[2], SECONDS_MAX, &setup.seconds) ||
        !number_read(argv[3], 60000, &setup.interval_ms) ||
        !number_read(argv[4], 500, &setup.delay_ms) || setup.node_count < TRAFFIC_NODES_MIN ||
        (setup.interval_ms != 0 && setup.interval_ms < ADMIN_CUT_INTERVAL_MS_MIN)) {
        fputs(
            "usage: cuts NODES SECONDS(1-5) INTERVAL_MS DELAY_MS; an interval of 0 takes no cuts\n",
            stderr);
        return 2;
    }
    struct traffic_cuts found = traffic_cuts_measure(&setup);
    printf("{\"tries\": %" PRIu64 ", \"taken\": %" PRIu64 ", \"pause_ms_max\": %" PRIu64
           ", \"messages\": %" PRIu64 ", \"bytes\": %" PRIu64 ", \"sets\": %" PRIu64
           ", \"p50_ms\": %" PRIu64 ", \"p99_ms\": %" PRIu64 ", \"max_ms\": %" PRIu64
           ", \"paused_ms\": %" PRIu64 "}\n",
           found.tries, found.taken, found.pause_ms_max, found.messages, found.bytes, found.sets,
           found.p50_ms, found.p99_ms, found.max_ms, found.paused_ms);
    return 0;
}

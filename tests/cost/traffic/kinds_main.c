/* Prints what one operation of each kind sends in a simulated cluster, by the type of message. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/cost/traffic/kinds.h"

enum { ROUNDS = 2 }; /* The simulated store gets slow in longer runs. */

static void print_work(const char *name, const struct traffic_work *work)
{
    double count = (double)work->operations;
    printf("%s: %.0f in %.0f ms; each has %.2f commits, %.2f syncs, %.0f bytes, %.2f messages\n   ",
           name, count, (double)work->ms, (double)work->commits / count,
           (double)work->counts.syncs / count, (double)work->counts.bytes / count,
           (double)work->counts.messages / count);
    for (int type = 0; type < TRAFFIC_TYPES; type++) {
        double each = (double)work->counts.arrived[type] / count;
        if (each >= 0.005)
            printf(" %s=%.2f", wire_type_name((enum wire_type)type), each);
    }
    printf("\n");
}

int main(int argc, char **argv)
{
    char *end = NULL;
    unsigned long nodes = argc == 2 ? strtoul(argv[1], &end, 10) : 0;
    if (nodes < TRAFFIC_NODES_MIN || nodes > CLUSTER_MAP_NODES_MAX || *end != '\0') {
        fprintf(stderr, "usage: kinds NODES, a number from %d to %d\n", TRAFFIC_NODES_MIN,
                CLUSTER_MAP_NODES_MAX);
        return 2;
    }
    struct traffic_work work[TRAFFIC_KIND_COUNT];
    traffic_kinds_measure((uint32_t)nodes, ROUNDS, work);
    for (enum traffic_kind kind = 0; kind < TRAFFIC_KIND_COUNT; kind++)
        print_work(traffic_kind_names[kind], &work[kind]);
    return 0;
}

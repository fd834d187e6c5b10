/* Prints the traffic of a simulated cluster as one line of JSON, for ./dev bench --capacity. */
#include <stdio.h>
#include <stdlib.h>

#include "ring/cluster/map.h"
#include "tests/cost/traffic/cluster.h"
#include "tests/cost/traffic/traffic.h"

static void print_rate(const char *name, struct traffic_rate rate)
{
    printf(", \"%s\": {\"messages\": %.4f, \"bytes\": %.1f, \"peer_messages\": %.4f}", name,
           rate.messages, rate.bytes, rate.peer_messages);
}

int main(int argc, char **argv)
{
    char *end = NULL;
    unsigned long nodes = argc == 2 ? strtoul(argv[1], &end, 10) : 0;
    if (nodes < TRAFFIC_NODES_MIN || nodes > CLUSTER_MAP_NODES_MAX || *end != '\0') {
        fprintf(stderr, "usage: traffic NODES, a number from %d to %d\n", TRAFFIC_NODES_MIN,
                CLUSTER_MAP_NODES_MAX);
        return 2;
    }
    struct traffic traffic = traffic_measure((uint32_t)nodes);
    printf("{\"nodes\": %lu", nodes);
    print_rate("set", traffic.set);
    print_rate("get", traffic.get);
    print_rate("idle", traffic.idle);
    printf("}\n");
    return 0;
}

/* The status of three nodes, for tests that judge or print it. */
#ifndef TORC_TESTS_UNIT_ADMIN_THREE_NODES_H
#define TORC_TESTS_UNIT_ADMIN_THREE_NODES_H

#include <string.h>

#include "admin/client/status.h"

static struct admin_status status;
static Torc__Wire__StatusReply replies[3];
static Torc__Wire__ReplicaStatus replicas[3][2], *pointers[3][2];
static Torc__Wire__Generation generations[3][2];

/* Three nodes with groups 0 and 1. No replica leads. */
static void set_up(void)
{
    static char no_text[] = "";
    memset(&status, 0, sizeof(status));
    status.count = 3;
    for (uint32_t node = 0; node < 3; node++) {
        torc__wire__status_reply__init(&replies[node]);
        replies[node].node = node + 1;
        replies[node].initialised = 1;
        replies[node].n_replicas = 2;
        replies[node].replicas = pointers[node];
        for (uint32_t group = 0; group < 2; group++) {
            Torc__Wire__ReplicaStatus *replica = &replicas[node][group];
            torc__wire__replica_status__init(replica);
            torc__wire__generation__init(&generations[node][group]);
            replica->group = group;
            replica->replica = 3 * group + node + 1;
            replica->role = 1;
            replica->trouble = no_text;
            replica->generation = &generations[node][group];
            generations[node][group].round = 1;
            pointers[node][group] = replica;
        }
        status.nodes[node].address = "tcp://127.0.0.1:7380";
        status.nodes[node].reply = &replies[node];
    }
}

static void lead(uint32_t node, uint32_t group, uint64_t round)
{
    replicas[node][group].role = 3;
    replicas[node][group].serving = 1;
    generations[node][group].round = round;
}

#endif /* TORC_TESTS_UNIT_ADMIN_THREE_NODES_H */

/* The status of three nodes, for tests that judge or print it. */
#ifndef TORC_TESTS_UNIT_ADMIN_THREE_NODES_H
#define TORC_TESTS_UNIT_ADMIN_THREE_NODES_H

#include <string.h>

#include "admin/client/status.h"
#include "tests/unit/admin/blank.h"

static struct admin_status status;
static struct admin_node_report reports[3];
static struct admin_replica_report replicas[3][2];

/* Three nodes with groups 0 and 1. No replica leads. */
static void set_up(void)
{
    static char no_text[] = "";
    memset(&status, 0, sizeof(status));
    status.count = 3;
    for (uint32_t node = 0; node < 3; node++) {
        blank_node(&reports[node]);
        reports[node].node = node + 1;
        reports[node].initialised = 1;
        reports[node].replica_count = 2;
        reports[node].replicas = replicas[node];
        for (uint32_t group = 0; group < 2; group++) {
            struct admin_replica_report *replica = &replicas[node][group];
            *replica = admin_unreported;

            replica->group = group;
            replica->replica = 3 * group + node + 1;
            replica->role = 1;
            replica->trouble = no_text;
            replica->has_generation = true;
            replica->generation.round = 1;
        }
        status.nodes[node].address = "tcp://127.0.0.1:7380";
        status.nodes[node].report = &reports[node];
    }
}

static void lead(uint32_t node, uint32_t group, uint64_t round)
{
    replicas[node][group].role = 3;
    replicas[node][group].serving = 1;
    replicas[node][group].generation.round = round;
}

#endif /* TORC_TESTS_UNIT_ADMIN_THREE_NODES_H */

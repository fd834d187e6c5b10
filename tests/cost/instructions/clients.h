/*
 * tests/cost/instructions/clients -- nodes and their routers (tests/cost/traffic/cluster.h), with 64 clients that each wait for
 * the replies to one operation before they begin the next. A wrong reply ends the process.
 */
#ifndef TORC_TESTS_COST_INSTRUCTIONS_CLIENTS_H
#define TORC_TESTS_COST_INSTRUCTIONS_CLIENTS_H

#include <stdint.h>

#include "lib/base/builder.h"
#include "tests/cost/traffic/cluster.h"

struct clients; /* Opaque. They live until the process exits. */

struct operation {
    const struct traffic_cluster *cluster;
    uint32_t number;
    struct base_builder commands, replies; /* In RESP. */
};

/* Fills in the commands of the operation with that number, and the replies that they must get. */
typedef void operation_make(struct operation *operation);

struct clients *clients_new(uint32_t node_count, uint32_t shard_count);
struct traffic_cluster *clients_cluster(const struct clients *clients);

/* Runs `count` operations from the number `first` on, and a few steps more for the work that follows a reply. */
void clients_run(struct clients *clients, operation_make *make, uint32_t first, uint32_t count);

/* Appends a command. Blanks separate its words. */
void operation_command(struct operation *operation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif /* TORC_TESTS_COST_INSTRUCTIONS_CLIENTS_H */

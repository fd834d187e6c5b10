/*
 * tests/lib/mock_cluster -- simulated nodes that return the answers of a test. They serve to test
 * tools that send requests to nodes over the network.
 *
 * All nodes listen on loopback, on ports that the system chooses. They share one thread, so calls
 * of the test's function never overlap. The test may read what this function wrote after
 * mock_cluster_stop.
 */
#ifndef TORC_TESTS_LIB_MOCK_CLUSTER_H
#define TORC_TESTS_LIB_MOCK_CLUSTER_H

#include <stdint.h>

#include "lib/wire/body.h"
#include "lib/wire/envelope.h"

enum { MOCK_NODES_MAX = 8 };

struct mock_request {
    uint32_t node; /* The node that received the request, from 1 on. */
    enum wire_type type;
    const ProtobufCMessage *body;
    /* Only mock_cluster uses these. */
    struct mock_cluster *cluster;
    uint64_t route;
};

struct mock_cluster; /* Opaque. */

/* Calls `answer` for each request. This function may call mock_answer or leave the request without
 * an answer. */
struct mock_cluster *mock_cluster_start(uint32_t node_count, const struct wire_id *id,
                                        void (*answer)(void *context,
                                                       const struct mock_request *request),
                                        void *context);
void mock_cluster_stop(struct mock_cluster *cluster);

/* Returns an address such as "tcp://127.0.0.1:45678". Valid until mock_cluster_stop. */
const char *mock_cluster_address(const struct mock_cluster *cluster, uint32_t node);

void mock_answer(const struct mock_request *request, enum wire_type type,
                 const ProtobufCMessage *body);

#endif /* TORC_TESTS_LIB_MOCK_CLUSTER_H */

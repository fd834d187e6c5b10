/*
 * tests/sim/partial/verdict -- compares what the cluster says of its health with what the canaries get.
 *
 * The tool asks all nodes for their status, as `torc-admin status` does. So the routers' reports pass the faulty
 * network and the nodes' tables before lib/monitor/failures.h judges them.
 */
#ifndef TORC_TESTS_SIM_PARTIAL_VERDICT_H
#define TORC_TESTS_SIM_PARTIAL_VERDICT_H

#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h"
#include "tests/sim/options.h"

struct sim;

struct partial_verdict {
    Torc__Wire__StatusReply *replies[SIM_NODES_MAX]; /* To the last question. */
    const char *problem;  /* One of the present problems. NULL: the cluster is healthy. */
    uint64_t troubled_us; /* When a client last failed or waited long. */
    uint64_t failures;    /* The usual clients had so many by then. */
    uint64_t serves_since_us[SIM_ROUTERS_MAX]; /* BASE_NEVER: the router serves no shard. */
};

/* Asks the nodes, lets `us` pass, and judges the answers. Call it once per second. */
void partial_verdict_check(struct sim *sim, uint64_t us);
/* Takes a message to the tool. */
void partial_verdict_receive(struct sim *sim, const struct wire_envelope *envelope);

#endif /* TORC_TESTS_SIM_PARTIAL_VERDICT_H */

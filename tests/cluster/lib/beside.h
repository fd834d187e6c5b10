/*
 * tests/cluster/lib/beside -- runs programs beside a cluster until the test ends them, such as a
 * second router.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_BESIDE_H
#define TORC_TESTS_CLUSTER_LIB_BESIDE_H

#include <stdint.h>
#include <sys/types.h>

#include "tests/cluster/lib/cluster.h"

/* Starts a program. argv[0] is its path, and the last element is NULL. Appends its output to the
 * file `log`. The program ends with the test at the latest. */
pid_t beside_start(const char *log, const char *const *argv);
bool beside_runs(pid_t pid);
void beside_stop(pid_t pid);

/* Starts a router that the cluster's supervisor does not know, at the port before the cluster's.
 * Returns when it answers. */
pid_t beside_router(const struct cluster *cluster, uint16_t *ret_port);

#endif /* TORC_TESTS_CLUSTER_LIB_BESIDE_H */

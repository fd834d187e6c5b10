/*
 * tests/cluster/change/repair/delay -- a network device that gives each packet back to the kernel after a fixed time.
 * Many kernels lack netem, but they have TUN devices.
 */
#ifndef TORC_TESTS_CLUSTER_CHANGE_REPAIR_DELAY_H
#define TORC_TESTS_CLUSTER_CHANGE_REPAIR_DELAY_H

/* Makes the device in the test's network namespace, with a thread that serves it until the test ends. Call it
 * once. If the system has no TUN devices, the test ends as skipped. */
void delay_start(const char *device, unsigned delay_ms);

#endif /* TORC_TESTS_CLUSTER_CHANGE_REPAIR_DELAY_H */

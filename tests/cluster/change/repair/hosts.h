/*
 * tests/cluster/change/repair/hosts -- runs each node of a cluster on a host of its own: a network namespace with
 * the address 10.77.N.2. The test has a namespace too. It routes between the hosts, and runs the router and
 * the clients. Nothing is connected to the machine's network, and all of it ends with the test.
 */
#ifndef TORC_TESTS_CLUSTER_CHANGE_REPAIR_HOSTS_H
#define TORC_TESTS_CLUSTER_CHANGE_REPAIR_HOSTS_H

#include "tests/cluster/change/repair/shell.h"

enum { HOSTS_COUNT = 5, HOSTS_ANY, HOSTS_ZONES = 3, HOSTS_RESP_PORT = 7379 };
#define HOSTS_ADDRESS(host) "tcp://10.77." #host ".2:7380"

/* Only gives the test a loopback device of its own, on which all ports are free. Returns false if the
 * system allows no namespaces. The functions below do this themselves. */
bool hosts_isolate(void);

/* Starts nodes 1 to 3 on hosts 1 to 3, with three shards and a router. `settings` are lines of YAML for all
 * nodes. If the system allows no namespaces, the test ends as skipped. */
void hosts_begin(const char *settings);
/*
 * Starts a node on each host instead, in the zones of HOSTS_ZONE. A packet takes `delay_ms` from one zone to
 * another, and as long between the test or its router and any zone. These have the address of host 0.
 */
void hosts_begin_in_zones(const char *settings, const char *router_settings, unsigned delay_ms);
#define HOSTS_ZONE(host) (((host)-1) % HOSTS_ZONES + 1) /* Zone N has the name zN. */
void hosts_end(void);
const char *hosts_dir(void); /* Host N has its data in the directory sN here. */

/* Gives the host an empty data directory for that node, and starts it. */
void hosts_format(unsigned host, unsigned node);
void hosts_start(unsigned host);
void hosts_kill(unsigned host);
void hosts_pause(unsigned host, bool pauses);
/* Drops all packets from one host to another, and none in the other direction. */
void hosts_drop(unsigned from, unsigned to);
/* Drops all packets into and out of a zone. */
void hosts_cut_off(unsigned zone);
void hosts_heal(void);
/* Waits until a line of the host's log matches an extended regular expression. Host 0 is the router, and
 * HOSTS_ANY stands for all hosts. */
void hosts_await_log(unsigned host, const char *pattern);

#endif /* TORC_TESTS_CLUSTER_CHANGE_REPAIR_HOSTS_H */

/*
 * admin/install/cluster/hosts -- converts between a host, which is a name or an IP address, and the address of a node
 * on it. An IPv6 address has brackets only in the second.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_HOSTS_H
#define TORC_ADMIN_INSTALL_CLUSTER_HOSTS_H

#include "lib/net/address.h"
#include "lib/net/cluster_file.h"

/* The ports of /metrics are so much higher than those of nodes and routers, and must exist too. */
enum { ADMIN_HOST_HTTP_OFFSET = 2000, ADMIN_HOST_PORT_MAX = 63000 };

/* Writes the canonical spelling of a host, without brackets. False: the text is no host, or has a port. */
bool admin_host_read(const char *text, char ret_host[NET_ADDRESS_HOST_SIZE]);
/* False: the text is no host, or too long for a seed. */
bool admin_host_address(const char *host, unsigned port, char ret_address[NET_CLUSTER_SEED_SIZE]);
/* Returns the port of the first seed on this host, or 0. */
unsigned admin_host_port(const struct net_cluster_file *file, const char *host);
/* Counts the different hosts of the seeds. */
unsigned admin_host_count(const struct net_cluster_file *file);

#endif /* TORC_ADMIN_INSTALL_CLUSTER_HOSTS_H */

#include "admin/install/cluster/hosts.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"

bool admin_host_address(const char *host, unsigned port, char ret_address[NET_CLUSTER_SEED_SIZE])
{
    struct in6_addr six;
    bool is_six = inet_pton(AF_INET6, host, &six) == 1;
    int size = snprintf(ret_address, NET_CLUSTER_SEED_SIZE,
                        is_six ? "tcp://[%s]:%u" : "tcp://%s:%u", host, port);
    return size < NET_CLUSTER_SEED_SIZE && host[0] != '[' && host[0] != '-' &&
           net_address_is_peer(ret_address);
}

unsigned admin_host_of(const char *address, char ret_host[NET_ADDRESS_HOST_SIZE])
{
    TORC_ASSERT(net_address_is_peer(address));
    const char *begin = address + strlen("tcp://"), *colon = strrchr(address, ':');
    int bracket = *begin == '[';
    snprintf(ret_host, NET_ADDRESS_HOST_SIZE, "%.*s", (int)(colon - begin) - 2 * bracket,
             begin + bracket);
    return (unsigned)strtoul(colon + 1, NULL, 10);
}

unsigned admin_host_port(const struct net_cluster_file *file, const char *host)
{
    for (size_t i = 0; i < file->seed_count; i++) {
        char other[NET_ADDRESS_HOST_SIZE];
        unsigned port = admin_host_of(file->seeds[i], other);
        if (strcasecmp(host, other) == 0)
            return port;
    }
    return 0;
}

unsigned admin_host_count(const struct net_cluster_file *file)
{
    unsigned count = 0;
    for (size_t i = 0; i < file->seed_count; i++) {
        char host[NET_ADDRESS_HOST_SIZE];
        unsigned port = admin_host_of(file->seeds[i], host);
        count += admin_host_port(file, host) == port;
    }
    return count;
}

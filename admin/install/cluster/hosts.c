#include "admin/install/cluster/hosts.h"

#include <stdio.h>
#include <string.h>

#include "admin/client/target.h"

/* The interface in fe80::1%eth0 means nothing on another machine, or in a certificate. */
bool admin_host_read(const char *text, char ret_host[NET_ADDRESS_HOST_SIZE])
{
    struct net_address address;
    if (!net_address_read(text, &address) || address.has_port || address.kind == NET_HOST_STAR ||
        address.host[0] == '-' || strchr(address.host, '%') != NULL)
        return false;
    memcpy(ret_host, address.host, sizeof(address.host));
    return true;
}

bool admin_host_address(const char *host, unsigned port, char ret_address[NET_CLUSTER_SEED_SIZE])
{
    char plain[NET_ADDRESS_HOST_SIZE];
    return admin_host_read(host, plain) && port >= 1 && port <= UINT16_MAX &&
           snprintf(ret_address, NET_CLUSTER_SEED_SIZE, "tcp://%s",
                    admin_address(plain, port).text) < NET_CLUSTER_SEED_SIZE;
}

unsigned admin_host_port(const struct net_cluster_file *file, const char *host)
{
    for (size_t i = 0; i < file->seed_count; i++) {
        if (net_address_has_host(file->seeds[i], host))
            return net_address_port(file->seeds[i]);
    }
    return 0;
}

unsigned admin_host_count(const struct net_cluster_file *file)
{
    unsigned count = 0;
    for (size_t i = 0; i < file->seed_count; i++)
        count += admin_host_port(file, admin_address_host(file->seeds[i]).text) ==
                 net_address_port(file->seeds[i]);
    return count;
}

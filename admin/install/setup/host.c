#include "admin/install/setup/host.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

enum { RANK_LOOPBACK = 1, RANK_NAME, RANK_ADDRESS };

/* Empty for other families than those of IP. */
static struct base_bytes bytes_of(const struct sockaddr *address)
{
    if (address != NULL && address->sa_family == AF_INET)
        return base_bytes_of(&((const struct sockaddr_in *)address)->sin_addr, 4);
    if (address != NULL && address->sa_family == AF_INET6)
        return base_bytes_of(&((const struct sockaddr_in6 *)address)->sin6_addr, 16);
    return base_bytes_of(NULL, 0);
}

static unsigned address_rank(struct base_bytes address, const struct ifaddrs *interfaces)
{
    if ((address.size == 4 && address.data[0] == IN_LOOPBACKNET) ||
        base_bytes_equal(address, base_bytes_of(&in6addr_loopback, 16)))
        return RANK_LOOPBACK;
    for (; interfaces != NULL && address.size > 0; interfaces = interfaces->ifa_next) {
        if (base_bytes_equal(address, bytes_of(interfaces->ifa_addr)))
            return RANK_ADDRESS;
    }
    return 0;
}

/* NULL: the host has no address. */
static struct addrinfo *look_up(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    return getaddrinfo(host, NULL, &hints, &found) == 0 ? found : NULL;
}

static bool is_own_name(const char *host)
{
    char own[NET_ADDRESS_HOST_SIZE] = "";
    (void)gethostname(own, sizeof(own) - 1);
    size_t host_size = strlen(host), own_size = strlen(own);
    size_t size = host_size < own_size ? host_size : own_size;
    char next = (host_size < own_size ? own : host)[size];
    return strncasecmp(host, own, size) == 0 && (next == '\0' || next == '.');
}

unsigned admin_setup_host_rank(const char *host)
{
    struct addrinfo *found = look_up(host);
    struct ifaddrs *interfaces;
    unsigned rank = is_own_name(host) ? RANK_NAME : 0;
    if (found == NULL)
        return rank;
    if (getifaddrs(&interfaces) != 0)
        interfaces = NULL;
    for (const struct addrinfo *at = found; at != NULL; at = at->ai_next) {
        unsigned other = address_rank(bytes_of(at->ai_addr), interfaces);
        rank = other > rank ? other : rank;
    }
    freeifaddrs(interfaces);
    freeaddrinfo(found);
    return rank;
}

bool admin_setup_host_find(const struct net_cluster_file *cluster,
                           char ret_host[NET_ADDRESS_HOST_SIZE])
{
    unsigned best = 0;
    bool is_alone = false;
    for (size_t i = 0; i < cluster->seed_count; i++) {
        char host[NET_ADDRESS_HOST_SIZE];
        unsigned rank = admin_setup_host_rank(net_address_host(cluster->seeds[i], host));
        if (rank > best) {
            memcpy(ret_host, host, sizeof(host));
            best = rank;
            is_alone = true;
        } else if (rank == best && is_alone) {
            is_alone = strcasecmp(host, ret_host) == 0;
        }
    }
    return is_alone;
}

#include "lib/net/tcp.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

void net_tcp_address_write(const struct sockaddr_storage *address, char text[NET_TCP_ADDRESS_SIZE])
{
    char host[INET6_ADDRSTRLEN] = "", whole[NET_ADDRESS_TEXT_SIZE];
    uint16_t port;
    if (address->ss_family == AF_INET6) {
        const struct sockaddr_in6 *in = (const struct sockaddr_in6 *)address;
        uv_ip6_name(in, host, sizeof(host));
        port = ntohs(in->sin6_port);
    } else {
        const struct sockaddr_in *in = (const struct sockaddr_in *)address;
        uv_ip4_name(in, host, sizeof(host));
        port = ntohs(in->sin_port);
    }
    snprintf(text, NET_TCP_ADDRESS_SIZE, "%.*s", NET_TCP_ADDRESS_SIZE - 1,
             net_address_join(host, port, whole));
}

/* Other errors, such as a lack of descriptors, pass. They must not narrow a listener for the life of its process. */
static bool kernel_lacks_ipv6(void)
{
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno == EAFNOSUPPORT;
    close(fd);
    return false;
}

bool net_tcp_address_to_bind(const char *text, struct net_address *ret_address)
{
    struct net_address address;
    if (!net_address_read(text, &address) || !address.has_port || address.kind == NET_HOST_NAME)
        return false;
    if (address.kind == NET_HOST_STAR || (strcmp(address.host, "::") == 0 && kernel_lacks_ipv6())) {
        address.kind = NET_HOST_IPV4;
        snprintf(address.host, sizeof(address.host), "0.0.0.0");
    }
    *ret_address = address;
    return true;
}

static bool address_read(const char *text, struct sockaddr_storage *ret_address)
{
    struct net_address address;
    if (!net_tcp_address_to_bind(text, &address))
        return false;
    return address.kind == NET_HOST_IPV6
               ? uv_ip6_addr(address.host, address.port, (struct sockaddr_in6 *)ret_address) == 0
               : uv_ip4_addr(address.host, address.port, (struct sockaddr_in *)ret_address) == 0;
}

/* Returns a listening socket, or -1 with errno. */
static int socket_listen(const struct sockaddr_storage *address, int backlog, bool shared)
{
    const int one = 1, zero = 0;
    bool six = address->ss_family == AF_INET6;
    socklen_t size = six ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    int fd = socket(address->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) == 0 &&
        (!shared || setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof(one)) == 0) &&
        (!six || setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof(zero)) == 0) &&
        bind(fd, (const struct sockaddr *)address, size) == 0 && listen(fd, backlog) == 0)
        return fd;
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

static enum torc_status listen_on(const char *address, int backlog, bool shared,
                                  char text[NET_TCP_TEXT_SIZE],
                                  struct net_tcp_listener *ret_listener)
{
    struct sockaddr_storage bound;
    if (!address_read(address, &bound)) {
        snprintf(text, NET_TCP_TEXT_SIZE, "%s: not an address such as 127.0.0.1:7379", address);
        return TORC_INVALID;
    }
    int fd = socket_listen(&bound, backlog, shared);
    if (fd < 0) {
        int error = errno;
        snprintf(text, NET_TCP_TEXT_SIZE, "cannot listen on %s: %s", address,
                 uv_strerror(uv_translate_sys_error(error)));
        return error == EADDRINUSE ? TORC_LOCKED : TORC_IO;
    }
    *ret_listener = (struct net_tcp_listener){.fd = fd};
    socklen_t size = sizeof(bound);
    if (getsockname(fd, (struct sockaddr *)&bound, &size) == 0)
        net_tcp_address_write(&bound, ret_listener->address);
    return TORC_OK;
}

enum torc_status net_tcp_listen(const char *address, int backlog, char text[NET_TCP_TEXT_SIZE],
                                struct net_tcp_listener *ret_listener)
{
    return listen_on(address, backlog, false /* shared */, text, ret_listener);
}

enum torc_status net_tcp_listen_shared(const char *address, int backlog,
                                       char text[NET_TCP_TEXT_SIZE],
                                       struct net_tcp_listener *ret_listener)
{
    return listen_on(address, backlog, true /* shared */, text, ret_listener);
}

bool net_tcp_address_is_missing(const char *address)
{
    struct sockaddr_storage probe;
    if (!address_read(address, &probe))
        return false;
    /* On the real port, the probe could take a connection or keep another process from listening. */
    if (probe.ss_family == AF_INET6)
        ((struct sockaddr_in6 *)&probe)->sin6_port = 0;
    else
        ((struct sockaddr_in *)&probe)->sin_port = 0;
    int fd = socket(probe.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    bool is_missing =
        bind(fd, (const struct sockaddr *)&probe, sizeof(probe)) != 0 && errno == EADDRNOTAVAIL;
    close(fd);
    return is_missing;
}

/*
 * lib/net/tcp -- listening TCP sockets for the protocols that do not use ZeroMQ: RESP and HTTP.
 */
#ifndef TORC_LIB_NET_TCP_H
#define TORC_LIB_NET_TCP_H

#include <sys/socket.h>

#include "lib/base/status.h"
#include "lib/net/address.h"

enum { NET_TCP_ADDRESS_SIZE = 64, NET_TCP_TEXT_SIZE = 256 };

struct net_tcp_listener {
    int fd;                             /* It does not block, and the caller closes it. */
    char address[NET_TCP_ADDRESS_SIZE]; /* With the real port. */
};

/* Reads the address that a listener binds on this machine. The host :: stands for both families, so it becomes 0.0.0.0
 * if the kernel has no IPv6. False: the text is not an IP address or * with a port. */
bool net_tcp_address_to_bind(const char *text, struct net_address *ret_address);

/* Listens on an address such as "127.0.0.1:7379" or "[::]:7379", as net_tcp_address_to_bind reads it. Port *:
 * the system chooses one. TORC_INVALID: it is no address. TORC_LOCKED: it is in use. TORC_IO: the system
 * refused it. `text` then says what is wrong. */
enum torc_status net_tcp_listen(const char *address, int backlog, char text[NET_TCP_TEXT_SIZE],
                                struct net_tcp_listener *ret_listener) TORC_MUST_CHECK;
/* The same with SO_REUSEPORT: further sockets of this kind and this user may have the address, and the
 * system deals the connections out to them. */
enum torc_status net_tcp_listen_shared(const char *address, int backlog,
                                       char text[NET_TCP_TEXT_SIZE],
                                       struct net_tcp_listener *ret_listener) TORC_MUST_CHECK;

/* Whether the machine lacks the IP address in `address` at present. An IPv6 address is also missing while the kernel
 * checks it for duplicates. The port does not matter. False for any other text. */
bool net_tcp_address_is_missing(const char *address);

/* Writes an address like "127.0.0.1:7379" or "[::1]:7379". An IPv4 peer of a socket of both families gets the first
 * form. */
void net_tcp_address_write(const struct sockaddr_storage *address, char text[NET_TCP_ADDRESS_SIZE]);

#endif /* TORC_LIB_NET_TCP_H */

/*
 * lib/net/address -- reads and writes addresses for all commands, settings and libtorc.
 *
 *     [tcp://]HOST[:PORT]
 *
 * HOST is a name, an IP address, or * for all IPv4 addresses. Any host may stand in brackets. An IPv6 address needs
 * them before a port, since its last group would look like one. PORT is 1 to 65535, or * for any free port.
 *
 * An IP address has one *canonical* spelling, which is the only one that this module writes. So texts that it has
 * written can be compared as they are. docs/reference/addresses.md has the user's view.
 */
#ifndef TORC_LIB_NET_ADDRESS_H
#define TORC_LIB_NET_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

enum {
    NET_ADDRESS_HOST_SIZE = 254,
    NET_ADDRESS_TEXT_SIZE = NET_ADDRESS_HOST_SIZE + sizeof("tcp://[]:65535") - 1,
};

enum net_host_kind { NET_HOST_NAME, NET_HOST_IPV4, NET_HOST_IPV6, NET_HOST_STAR };

struct net_address {
    char host[NET_ADDRESS_HOST_SIZE]; /* Canonical, and without brackets. */
    enum net_host_kind kind;
    bool has_port;
    uint16_t port; /* 0: there is none, or it is "*". */
};

/* ---- Reading and writing ---- */

/* False: the text is no address. An IPv4 address in the form of IPv6 (::ffff:10.0.0.1) is read as IPv4. */
bool net_address_read(const char *text, struct net_address *ret_address);
/* The same for the first `size` bytes of the text, such as one element of a list. */
bool net_address_read_part(const char *text, size_t size, struct net_address *ret_address);

/* Writes "db1:7379" or "[::1]:7379", or only the host if there is no port. Returns `text`. */
const char *net_address_write(const struct net_address *address, char text[NET_ADDRESS_TEXT_SIZE]);
/* The same after "tcp://", as ZeroMQ and the cluster map have the address of a node. */
const char *net_address_write_node(const struct net_address *address,
                                   char text[NET_ADDRESS_TEXT_SIZE]);
/* Writes the host of any address with this port, as net_address_write does. Port 0 is "*". */
const char *net_address_join(const char *host, unsigned port, char text[NET_ADDRESS_TEXT_SIZE]);

/* These two return what net_address_write and net_address_write_node make of a text with a host and a port. They
 * return any other text as it is, so that the caller's check can quote it. They fit base_settings_item.spell. */
const char *net_address_spell(const char *text, char *buffer, size_t buffer_size);
const char *net_address_spell_node(const char *text, char *buffer, size_t buffer_size);

/* Takes the IP address of a peer as the system writes it. Returns the end of the text if that is an IPv4 address in the
 * form of IPv6, and otherwise the whole text. */
const char *net_address_unmapped(const char *ip);

/* ---- Questions about a text in any spelling ---- */

/* Writes the host, or the text itself if it is no address. Returns `host`. */
const char *net_address_host(const char *text, char host[NET_ADDRESS_HOST_SIZE]);
/* 0: the text has no port, or "*", or is no address. */
uint16_t net_address_port(const char *text);
/* Whether both are addresses with the same host and the same port or none. No name is looked up. */
bool net_address_equal(const char *one, const char *other);
/* Whether `host` has no port, and is the host of the address. */
bool net_address_has_host(const char *address, const char *host);
/* Whether the host is an IP address that only this machine can reach. */
bool net_address_is_loopback(const char *text);
/* Whether the host stands for all addresses: * and 0.0.0.0 for those of IPv4, and :: for those of both families. */
bool net_address_is_wildcard(const char *text);

/* Returns NULL if a process may listen on the address. Otherwise returns what is wrong and what is
 * expected, in static text. Only loopback addresses are allowed, unless `insecure` is set. A caller
 * that guards the port by other means passes true too. */
const char *net_address_flaw(const char *address, bool insecure);

/* True if the text is the whole address of a node, as it is stored and sent: tcp://HOST:PORT. The scheme tells it from
 * the placeholders of the cluster map. HOST may be a name that does not resolve yet. */
bool net_address_is_peer(const char *address);

#endif /* TORC_LIB_NET_ADDRESS_H */

/*
 * lib/net/address -- checks the addresses that a process listens on or connects to.
 */
#ifndef TORC_LIB_NET_ADDRESS_H
#define TORC_LIB_NET_ADDRESS_H

#include <stdbool.h>

enum { NET_ADDRESS_HOST_SIZE = 254, NET_ADDRESS_PORT_SIZE = 6 };

/* Returns NULL if a process may listen on the address. Otherwise returns what is wrong and what is
 * expected, in static text. Only loopback addresses are allowed, unless `insecure` is set. A caller
 * that guards the port by other means passes true too. */
const char *net_address_flaw(const char *address, bool insecure);

/* True if the address can be connected to: tcp://HOST:PORT. HOST may be a name that does not
 * resolve yet. */
bool net_address_is_peer(const char *address);

/* Splits such an address if its host is a name. Returns false if the host is an IP address. */
bool net_address_name(const char *address, char ret_name[NET_ADDRESS_HOST_SIZE],
                      char ret_port[NET_ADDRESS_PORT_SIZE]);

#endif /* TORC_LIB_NET_ADDRESS_H */

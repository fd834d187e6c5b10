/*
 * Checks any text as an address. An address to listen on must be an IP address. An address to
 * connect to must have a host and a port from which it can be put together again.
 */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/net/address.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[512], again[512], name[NET_ADDRESS_HOST_SIZE], port[NET_ADDRESS_PORT_SIZE];
    size = size < sizeof(text) - 1 ? size : sizeof(text) - 1;
    if (size > 0)
        memcpy(text, data, size);
    text[size] = '\0';
    bool peer = net_address_is_peer(text), open = net_address_flaw(text, true) == NULL;
    TORC_ASSERT(open || net_address_flaw(text, false) != NULL);
    if (net_address_name(text, name, port)) {
        snprintf(again, sizeof(again), "tcp://%s:%s", name, port);
        TORC_ASSERT(strcmp(text, again) == 0);
        TORC_ASSERT(!open || strcmp(name, "*") == 0);
    } else {
        TORC_ASSERT(!peer || open || strchr(text, '[') != NULL);
    }
    return 0;
}

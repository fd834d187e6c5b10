/*
 * router/resp/empty_key -- the empty key, which Redis allows and nodes refuse.
 *
 * Nodes could not simply begin to allow it: a follower of an older release would stop at such an
 * entry of the log. So the router stores the value of the empty key under a name that no client
 * uses by accident.
 */
#ifndef TORC_ROUTER_RESP_EMPTY_KEY_H
#define TORC_ROUTER_RESP_EMPTY_KEY_H

#include <stdint.h>

#include "lib/base/key.h"

/* No cluster can have longer keys: an operation has 16 bits for the size of database and name. */
enum { ROUTER_KEY_SIZE_MOST = UINT16_MAX - BASE_KEY_HEAD_SIZE };

/* The key as the nodes know it. */
struct base_bytes router_key_stored(struct base_bytes key);
/* The key as clients know it. `stored` comes from a node. */
struct base_bytes router_key_given(struct base_bytes stored);

#endif /* TORC_ROUTER_RESP_EMPTY_KEY_H */

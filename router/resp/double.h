/*
 * router/resp/double -- the text of a double in a reply (docs/understand/clients.md). Both forms read back as the very same double.
 */
#ifndef TORC_ROUTER_RESP_DOUBLE_H
#define TORC_ROUTER_RESP_DOUBLE_H

#include "lib/base/bytes.h"

enum { ROUTER_DOUBLE_SIZE = 32 };

/* With `is_early` the text has 17 digits, as in Redis 7.0: "1.1000000000000001". Otherwise it is that of Redis 7.2 and
 * later: "1.1". The result may point into `text`. */
struct base_bytes router_double_text(double number, bool is_early, char text[ROUTER_DOUBLE_SIZE]);

#endif /* TORC_ROUTER_RESP_DOUBLE_H */

/*
 * router/resp/token -- reads replies in RESP2 or RESP3, one value at a time. Of an array, set or map it reads only the
 * head, and the items are the next tokens. The bytes may come from outside. Allocates nothing.
 */
#ifndef TORC_ROUTER_RESP_TOKEN_H
#define TORC_ROUTER_RESP_TOKEN_H

#include "lib/base/bytes.h"

struct router_token {
    uint8_t type; /* Its first byte, such as '$'. */
    /* An integer, the count in a head, or the size of a string. A count or size is at most UINT32_MAX, and -1 is
     * the null of RESP2. */
    int64_t number;
    struct base_bytes text; /* A string, or the rest of a line without a number. Borrowed. */
};

enum router_token_result { ROUTER_TOKEN_WHOLE, ROUTER_TOKEN_PARTIAL, ROUTER_TOKEN_MALFORMED };

/* Takes a whole token off *rest, or leaves *rest as it is. The token's first line may have line_size_max bytes. */
enum router_token_result router_token_take(struct base_bytes *rest, size_t line_size_max,
                                           struct router_token *ret_token);

#endif /* TORC_ROUTER_RESP_TOKEN_H */

/*
 * router/command/all_keys/cursor -- cursors of SCAN: each is the token of the ring at which the
 * scan goes on.
 *
 * Many clients keep a cursor as a floating-point number, which holds integers up to 2^53 exactly.
 * So a cursor is smaller than that, and has only the upper half of the token:
 *
 *     bits 21..52   the upper 32 bits of the token, never 0
 *     bits 0..20    a mark
 *
 * Earlier releases made cursors of half the token plus 1, up to 2^63. The router still accepts
 * them. It recognises them by their size or by the missing mark. Only one in 2^10 of them is below
 * 2^53, and one in 2^21 of those has the mark by chance.
 *
 * A scan of a share (router/command/share.h) has bits of the share's hash in place of the mark. So the
 * cursor shows whether the share has changed, also on another connection or after a restart.
 */
#ifndef TORC_ROUTER_COMMAND_ALL_KEYS_CURSOR_H
#define TORC_ROUTER_COMMAND_ALL_KEYS_CURSOR_H

#include <stdint.h>

#include "lib/base/bytes.h"

/* The greatest token up to `token` that a cursor can hold. */
uint64_t router_cursor_floor(uint64_t token);
/* The cursor for a token of router_cursor_floor. 0 stands for the beginning and the end. */
uint64_t router_cursor_of(uint64_t token);
/* The token at which the scan goes on. False: the word is no cursor. */
bool router_cursor_read(struct base_bytes word, uint64_t *ret_token);

/* The same two for a scan of the share with this hash. *ret_is_same: the cursor is 0, or was made for that share. */
uint64_t router_cursor_of_share(uint64_t token, uint64_t hash);
bool router_cursor_read_share(struct base_bytes word, uint64_t hash, uint64_t *ret_token,
                              bool *ret_is_same);

#endif /* TORC_ROUTER_COMMAND_ALL_KEYS_CURSOR_H */

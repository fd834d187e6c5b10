/*
 * router/command/computed/lcs -- LCS: the longest common subsequence of two values. If there are
 * several of the same length, it finds the same one as Redis, with the same ranges.
 *
 * Time and memory grow with the product of the two sizes, and meanwhile the router answers no other
 * client, since it has one thread. So a product above ROUTER_LCS_PRODUCT_MAX is refused.
 */
#ifndef TORC_ROUTER_COMMAND_COMPUTED_LCS_H
#define TORC_ROUTER_COMMAND_COMPUTED_LCS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/builder.h"

enum { ROUTER_LCS_PRODUCT_MAX = 1 << 20 }; /* 1024 times 1024 bytes: a few milliseconds. */

/* Whether the words are right. Else Redis's error was appended to `error`. */
bool router_lcs_check(const struct base_bytes *args, size_t arg_count, struct base_builder *error);
/* Appends the reply for two values. The words must be right. */
void router_lcs_reply(const struct base_bytes *args, size_t arg_count, struct base_bytes a,
                      struct base_bytes b, unsigned protocol, struct base_builder *out);

#endif /* TORC_ROUTER_COMMAND_COMPUTED_LCS_H */

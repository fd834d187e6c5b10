/*
 * router/transaction/state/patterns -- the patterns that a batch has locked, so that it may list their keys
 * (docs/understand/long-transactions.md#transactions-that-list-keys).
 *
 * run/listing.c wants one pattern at a time, and waits. commit/staging.c then has it locked in each vnode.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_PATTERNS_H
#define TORC_ROUTER_TRANSACTION_STATE_PATTERNS_H

#include "lib/base/key.h"
#include "ring/ring.h"
#include "lib/wire/op.h"

/* Shards match each written key against each locked pattern. So after so many, a batch locks all keys instead. */
enum { ROUTER_PATTERNS_MAX = 16 };

#define ROUTER_ALL_VNODES UINT32_MAX

struct router_patterns; /* Opaque. NULL: the batch has wanted none. */

/* Returns true if the pattern is locked. Otherwise it becomes the wanted one, and *patterns is no longer NULL.
 * `vnode`: the only one that can have matching keys, or ROUTER_ALL_VNODES. */
bool router_patterns_want(struct router_patterns **patterns, const struct base_allocator *allocator,
                          const struct ring *ring, struct base_pattern pattern, uint32_t vnode);
void router_patterns_free(struct router_patterns *patterns);

/* Whether some vnode lacks the lock of the wanted pattern. */
bool router_patterns_are_wanted(const struct router_patterns *patterns);
/* Makes the operation that locks the wanted pattern in a group. It is valid until the next call. False: by this ring,
 * no vnode of the group lacks the lock. */
bool router_patterns_ask(struct router_patterns *patterns, const struct ring *ring, uint32_t group,
                         struct wire_op *ret_op);
/* Takes the result of such an operation in a part. False: it is malformed. */
bool router_patterns_take(struct router_patterns *patterns, const struct wire_result *result);
/* The stages have gone, so the last pattern is wanted anew, and the earlier ones are forgotten. */
void router_patterns_lose(struct router_patterns *patterns);

#endif /* TORC_ROUTER_TRANSACTION_STATE_PATTERNS_H */

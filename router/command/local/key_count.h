/*
 * router/command/local/key_count -- estimates the number of keys, for INFO.
 *
 * A group has to read all its keys to count them. So with each INFO every group counts only some,
 * from where it stopped the last time, and the router keeps the numbers by vnode. If a group has
 * fewer keys than one step counts, its number is always exact. For a larger group, the numbers of
 * some vnodes may be as old as its last full round. Vnodes that were never counted are taken to
 * have as many keys as the mean of the others.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_KEY_COUNT_H
#define TORC_ROUTER_COMMAND_LOCAL_KEY_COUNT_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "router/courier/map.h"
#include "lib/wire/op.h"

struct router_key_count; /* Opaque. */

struct router_key_sum {
    uint64_t keys;
    uint64_t expires; /* Keys that expire. */
    double ttl_ms;    /* The sum of their times to live. A million far ones overflow 64 bits. */
};

struct router_key_count *router_key_count_new(const struct base_allocator *allocator);
void router_key_count_free(struct router_key_count *count); /* NULL is a no-op. */

/* Makes the operation that counts the next `step` keys of a group. False: it owns no vnodes. */
bool router_key_count_ask(struct router_key_count *count, const struct router_map *map,
                          uint32_t group, uint64_t step, struct wire_op *ret_op);
/* Takes the answer. Ignores an answer that does not fit. True: ask the group again at once. It
 * has stopped early, or it has come to the end of its keys from a later start. So a group with few
 * keys is always counted completely. */
bool router_key_count_take(struct router_key_count *count, const struct router_map *map,
                           uint32_t group, const struct wire_result *result);
struct router_key_sum router_key_count_total(const struct router_key_count *count);

#endif /* TORC_ROUTER_COMMAND_LOCAL_KEY_COUNT_H */

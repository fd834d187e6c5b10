/*
 * router/courier/sweep -- one pass over the keys of all groups, for SCAN, DBSIZE, FLUSHALL and the
 * like. It covers each token of the ring exactly once, even while vnodes move between groups.
 *
 * The caller asks all groups at the same time, each for the first of its vnodes that is not covered
 * yet, until all are. An answer names the vnodes that the group owned. The sweep skips parts that
 * another answer has covered, and asks again for parts that none has.
 *
 * A page of a scan can use answers only up to the first token that is not covered, since that token is the
 * cursor. So its caller asks in steps, and router_sweep_go_on chooses the groups that are worth asking.
 */
#ifndef TORC_ROUTER_COURIER_SWEEP_H
#define TORC_ROUTER_COURIER_SWEEP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/builder.h"
#include "router/courier/map.h"
#include "lib/wire/op.h"

/* All zero before the first pass. The caller may set the first six fields; the others belong to
 * sweep.c. */
struct router_sweep {
    uint8_t database;
    uint8_t
        value_type; /* If has_type: a SCAN lists only keys of this type. It follows `database`. */
    bool has_type, all_databases;
    /* A SCAN may leave out the names that do not begin with `prefix`, which it borrows, or with `is_whole` all names
     * but that one. It may list them too, so the caller checks each name. */
    struct base_bytes prefix;
    bool is_whole;
    const struct base_allocator *allocator;
    enum wire_op_type type; /* SCAN, COUNT or CLEAR. */
    uint64_t count;         /* Keys that the owner of the first token is asked for. */
    uint64_t share;         /* Keys that each other group is asked for. */
    uint64_t first;         /* The token at which the pass begins. */
    uint64_t end;           /* The token before which it ends. 0: the end of the ring. */
    uint64_t horizon;       /* No group is asked for tokens above this one. */
    uint32_t steps;         /* 1, and one more for each router_sweep_go_on. */
    uint64_t listed;        /* SCAN: the keys that the answers have added. */
    uint64_t
        passed; /* The keys that shards without an index have read and left out for the prefix. */
    struct base_builder value; /* That of a SCAN with an end or a prefix (lib/wire/scan.h). */
    uint32_t vnode;            /* The vnode of the first token. */
    /* The tokens up to which that vnode and the next ones are covered. No later vnode is. */
    uint64_t *reached;
    size_t reached_count, reached_capacity;
};

/* Begins a pass from a token to the end of the ring, and forgets an earlier pass. The group that
 * owns the first token is asked for `count` keys at a time, and others for `share`. If the prefix has a
 * whole tag or is a whole name, the pass has only the tokens that such names can have. */
void router_sweep_begin(struct router_sweep *sweep, const struct base_allocator *allocator,
                        const struct router_map *map, enum wire_op_type type, uint64_t first,
                        uint64_t count, uint64_t share);
void router_sweep_fini(struct router_sweep *sweep);
/* Whether all names with the sweep's prefix are in one vnode. If so, gives a token of that vnode. The sweep need not
 * have begun. */
bool router_sweep_has_one_vnode(const struct router_sweep *sweep,
                                const struct base_allocator *allocator, const struct ring *ring,
                                uint64_t *ret_token);

/* Makes the next operation for a group, which must have answered the last one. False: all its
 * vnodes are covered, at least up to the horizon. The operation borrows from the sweep. */
bool router_sweep_ask(const struct router_sweep *sweep, const struct router_map *map,
                      uint32_t group, struct wire_op *ret_op);
/* Takes an answer. For vnodes that were not covered before, appends the keys to `rows` (SCAN;
 * wire_key_next reads them), or adds their number to *count. TORC_MALFORMED: the answer does not
 * fit the operation. */
enum torc_status router_sweep_take(struct router_sweep *sweep, const struct router_map *map,
                                   const struct wire_result *result, struct base_builder *rows,
                                   uint64_t *count) TORC_MUST_CHECK;
/* Begins another step of a page that has only `found` of the `wanted` keys below `bound`, the first token that is not
 * covered. False: the page has enough keys, or has taken enough work. */
bool router_sweep_go_on(struct router_sweep *sweep, uint64_t bound, uint64_t found,
                        uint64_t wanted);
/* The next step asks only the owner of `bound`. */
static inline void router_sweep_ask_only_at(struct router_sweep *sweep, uint64_t bound)
{
    sweep->horizon = bound;
}
/* Finds the first token that is not covered. False: all are. */
bool router_sweep_open(const struct router_sweep *sweep, const struct router_map *map,
                       uint64_t *ret_token);

#endif /* TORC_ROUTER_COURIER_SWEEP_H */

/*
 * router/courier/covered -- reads which vnodes an answer to SCAN, COUNT or CLEAR covers, one by
 * one. The operation must have WIRE_OP_COVER.
 */
#ifndef TORC_ROUTER_COURIER_COVERED_H
#define TORC_ROUTER_COURIER_COVERED_H

#include <stdint.h>

#include "ring/ring.h"
#include "lib/wire/cover.h"
#include "lib/wire/op.h"

/* In place of a token: the vnode is covered to its end. */
#define ROUTER_VNODE_END UINT64_MAX

/* Reads one answer. The caller sets the first two fields. */
struct router_covered {
    const struct ring *ring;
    enum wire_op_type type;

    /* Set by router_covered_next: */
    uint32_t vnode;
    uint64_t from, to; /* The covered tokens of the vnode, without `to`. */
    uint64_t keys;     /* COUNT, CLEAR: the number of keys there. */

    struct wire_cover cover;
    const uint8_t *counts;
    uint64_t next;           /* The first token that is not covered; 0: the end of the ring. */
    uint32_t begin, at, end; /* The range of vnodes, and the position in it. */
};

/* Borrows the result. *ret_rows gets the keys of an answer to SCAN. TORC_MALFORMED: the result
 * does not answer the operation. */
enum torc_status router_covered_begin(struct router_covered *covered,
                                      const struct wire_result *result,
                                      struct base_bytes *ret_rows) TORC_MUST_CHECK;
/* Moves on to the next covered vnode, in rising order. Returns false if there is none. */
bool router_covered_next(struct router_covered *covered);

/* The first token of a vnode. */
uint64_t router_vnode_token(const struct ring *ring, uint32_t vnode);
/* Finds the end of the group's last vnode. A walk from there goes to that group, and reads next to nothing.
 * False: the group owns no vnode. */
bool router_group_last_token(const struct ring *ring, uint32_t group, uint64_t *ret_token);

#endif /* TORC_ROUTER_COURIER_COVERED_H */

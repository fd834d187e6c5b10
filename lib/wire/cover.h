/*
 * lib/wire/cover -- which vnodes an answer to SCAN, COUNT or CLEAR covers.
 *
 * Vnodes move between groups. So a client that asks all groups must check which vnodes each group
 * has covered. If a request has the flag WIRE_OP_COVER, its first token must be in a vnode that the
 * group owns. Otherwise the answer is "moved". The result then ends with a cover. Before it are the
 * keys of a SCAN, or, for COUNT and CLEAR, the number of keys found in each owned vnode, as u32.
 *
 *     a bit for each vnode of the range, the lowest first; 1: the group owned it
 *     u64 first token of the range      u32 vnodes in the range
 */
#ifndef TORC_LIB_WIRE_COVER_H
#define TORC_LIB_WIRE_COVER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

enum { WIRE_OP_COVER = 16 /* One of enum wire_op_flags. */ };

/* As `b` of a COUNT with a cover: the shard may answer from the counts that it keeps, and then
 * tells nothing about expiries. */
#define WIRE_COUNT_KEPT UINT32_MAX

struct wire_cover {
    uint64_t first; /* The first token. */
    uint32_t count; /* Number of vnodes, starting with that of the first token. */
    const uint8_t *bits;
};

/* Size of a cover of `count` vnodes. */
size_t wire_cover_size(uint32_t count);
/* wire_cover_write writes a cover without owned vnodes. wire_cover_add marks a vnode as owned. */
void wire_cover_write(uint8_t *at, uint64_t first, uint32_t count);
void wire_cover_add(uint8_t *at, uint32_t index);

/* Reads the cover at the end of `bytes`, which it borrows, and removes it from `bytes`.
 * TORC_MALFORMED: `bytes` is unchanged. */
enum torc_status wire_cover_read(struct base_bytes *bytes,
                                 struct wire_cover *ret_cover) TORC_MUST_CHECK;
/* True if the group owned vnode number `index` of the range. Asserts index < count. */
bool wire_cover_has(const struct wire_cover *cover, uint32_t index);

#endif /* TORC_LIB_WIRE_COVER_H */

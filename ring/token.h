/*
 * ring/token -- the position of a key on the ring.
 *
 * Stored keys and SCAN cursors contain tokens, so this definition must never change between
 * releases. tests/golden/ring/tokens.txt checks that.
 *
 *   top vnode_bits bits   from the XXH3-64 of the key's hash tag, or of the key if it has no tag
 *   all other bits        from the XXH3-64 of the whole key
 *
 * So keys with the same tag share a vnode, and still have different tokens. Only the name of a key
 * counts (lib/base/key.h): it has the same token in all databases, so a swap of databases moves no row.
 */
#ifndef TORC_RING_TOKEN_H
#define TORC_RING_TOKEN_H

#include <stdint.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"

enum {
    RING_VNODE_BITS_MAX = 16,
    RING_VNODE_BITS_DEFAULT = 12,
    RING_VNODE_COUNT_MAX = 1 << RING_VNODE_BITS_MAX,
    RING_VNODE_COUNT_DEFAULT = 1 << RING_VNODE_BITS_DEFAULT,
};

/* The text between the first '{' and the next '}' if it is not empty, otherwise the whole key. This
 * is the rule of Redis Cluster. Borrows from `key`. */
struct base_bytes ring_tag(struct base_bytes key);

/* The token of a key on a ring of 2^vnode_bits vnodes; vnode_bits <= RING_VNODE_BITS_MAX. */
uint64_t ring_token(struct base_bytes key, unsigned vnode_bits);

/* The vnode of a token: its top vnode_bits bits. */
static inline uint32_t ring_vnode(uint64_t token, unsigned vnode_bits)
{
    TORC_ASSERT(vnode_bits <= RING_VNODE_BITS_MAX);
    /* Two shifts, because a single shift by 64 (for a ring of one vnode) is undefined. */
    return (uint32_t)(token >> 1 >> (63 - vnode_bits));
}

#endif /* TORC_RING_TOKEN_H */

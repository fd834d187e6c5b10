#include "router/courier/covered.h"

#include "lib/base/assert.h"

enum { COUNT_SIZE = 4 }; /* Bytes for the number of keys in a vnode. */

uint64_t router_vnode_token(const struct ring *ring, uint32_t vnode)
{
    TORC_ASSERT(vnode < ring->vnode_count);
    return vnode == 0 ? 0 : (uint64_t)vnode << (64 - ring->vnode_bits);
}

static bool is_covered(const struct router_covered *covered, uint32_t vnode)
{
    return wire_cover_has(&covered->cover, vnode - covered->begin);
}

/* Finds the range of vnodes. False: the answer makes no sense. */
static bool range_find(struct router_covered *covered)
{
    const struct ring *ring = covered->ring;
    if (covered->next != 0 && covered->next <= covered->cover.first)
        return false;
    covered->begin = covered->at = ring_vnode(covered->cover.first, ring->vnode_bits);
    covered->end = covered->next == 0 ? ring->vnode_count
                                      : ring_vnode(covered->next - 1, ring->vnode_bits) + 1;
    /* A group that does not own the first vnode answers "moved" instead. */
    return covered->cover.count == covered->end - covered->begin &&
           wire_cover_has(&covered->cover, 0);
}

/* Reads the bytes before the cover: keys, or numbers of keys. */
static bool content_read(struct router_covered *covered, struct base_bytes content,
                         struct base_bytes *ret_rows)
{
    if (covered->type == WIRE_OP_SCAN) {
        *ret_rows = content;
        return true;
    }
    size_t vnodes = 0;
    for (uint32_t vnode = covered->begin; vnode < covered->end; vnode++)
        vnodes += is_covered(covered, vnode);
    covered->counts = content.data;
    return content.size == vnodes * COUNT_SIZE;
}

enum torc_status router_covered_begin(struct router_covered *covered,
                                      const struct wire_result *result, struct base_bytes *ret_rows)
{
    struct base_bytes content = result->bytes;
    if (result->kind != WIRE_RESULT_KEYS)
        return TORC_MALFORMED;
    enum torc_status status = wire_cover_read(&content, &covered->cover);
    if (status != TORC_OK)
        return status;
    covered->next = result->number;
    bool fits = range_find(covered) && content_read(covered, content, ret_rows);
    return fits ? TORC_OK : TORC_MALFORMED;
}

bool router_covered_next(struct router_covered *covered)
{
    while (covered->at < covered->end && !is_covered(covered, covered->at))
        covered->at++;
    if (covered->at == covered->end)
        return false;
    uint32_t vnode = covered->at++;
    covered->vnode = vnode;
    covered->from =
        vnode == covered->begin ? covered->cover.first : router_vnode_token(covered->ring, vnode);
    bool stopped =
        covered->next != 0 && ring_vnode(covered->next, covered->ring->vnode_bits) == vnode;
    covered->to = stopped ? covered->next : ROUTER_VNODE_END;
    if (covered->counts != NULL) {
        covered->keys = base_get_le32(covered->counts);
        covered->counts += COUNT_SIZE;
    }
    return true;
}

bool router_group_last_token(const struct ring *ring, uint32_t group, uint64_t *ret_token)
{
    uint32_t end = ring->vnode_count;
    while (end > 0 && ring->groups[end - 1] != group)
        end--;
    if (end == 0)
        return false;
    *ret_token = (end == ring->vnode_count ? 0 : router_vnode_token(ring, end)) - 2;
    return true;
}

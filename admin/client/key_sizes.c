#include "admin/client/key_sizes.h"

#include <stdlib.h>

#include "admin/client/read.h"
#include "lib/base/assert.h"
#include "ring/token.h"

void admin_key_page_free(struct admin_key_page *page)
{
    free(page->keys);
}

static const char *sizes_ask(struct admin_key_page *page, struct admin_caller *caller,
                             const char *address)
{
    struct wire_op stats[ADMIN_KEY_PAGE_MAX];
    for (uint16_t i = 0; i < page->count; i++)
        stats[i] = (struct wire_op){.type = WIRE_OP_STAT, .key = page->keys[i].key};
    struct wire_answer answer;
    struct wire_result result;
    size_t cursor = 0;
    const char *problem = admin_read_ask(
        caller, &(struct admin_reading){address, page->shard, stats, page->count}, &answer);
    for (uint16_t i = 0;
         problem == NULL && i < page->count && wire_result_next(&answer, &cursor, &result); i++) {
        if (result.kind != WIRE_RESULT_STAT || result.bytes.size != sizeof(uint64_t))
            continue;
        page->keys[i].type = base_summary_type(base_get_le64(result.bytes.data));
        page->keys[i].size = base_summary_size(base_get_le64(result.bytes.data));
    }
    return problem;
}

static bool has_vnode(const struct admin_key_page *page, uint32_t vnode)
{
    return page->vnode == ADMIN_ALL_VNODES || page->vnode == vnode;
}

/* Copies the names behind the list, since the next question overwrites the answer. */
static void keys_take(struct admin_key_page *page, struct base_bytes listed, unsigned vnode_bits)
{
    page->keys = realloc(page->keys, ADMIN_KEY_PAGE_MAX * sizeof(*page->keys) + listed.size);
    TORC_ASSERT(page->keys != NULL);
    if (listed.size > 0)
        listed.data = memcpy(page->keys + ADMIN_KEY_PAGE_MAX, listed.data, listed.size);
    struct base_bytes key;
    uint64_t token;
    for (size_t cursor = 0; page->count < ADMIN_KEY_PAGE_MAX &&
                            wire_key_next(listed, &cursor, &token, &key) == TORC_OK &&
                            has_vnode(page, ring_vnode(token, vnode_bits));)
        page->keys[page->count++] =
            (struct admin_sized_key){key, BASE_TYPE_NONE, ring_vnode(token, vnode_bits), 0};
}

const char *admin_key_page_next(struct admin_key_page *page, struct admin_caller *caller,
                                const struct admin_status *status)
{
    struct wire_result result;
    page->count = 0;
    const char *address = admin_status_shard(status, page->shard).leader_address;
    if (address == NULL)
        return "it has no leader";
    const unsigned bits = status->map->vnode_bits;
    if (page->token == 0 && page->vnode != ADMIN_ALL_VNODES && bits > 0)
        page->token = (uint64_t)page->vnode << (64 - bits);
    const char *problem =
        admin_read_keys(caller, address, page->shard, page->token, ADMIN_KEY_PAGE_MAX, &result);
    if (problem != NULL)
        return problem;
    keys_take(page, result.bytes, bits);
    if (page->count > 0 && (problem = sizes_ask(page, caller, address)) != NULL) {
        page->count = 0;
        return problem;
    }
    page->is_last =
        result.number <= page->token || !has_vnode(page, ring_vnode(result.number, bits));
    page->token = result.number;
    return NULL;
}

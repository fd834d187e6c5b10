#include "admin/client/key_sizes.h"

#include <stdlib.h>

#include "admin/client/read.h"
#include "lib/base/assert.h"
#include "ring/token.h"

struct admin_key_page *admin_key_page_new(struct admin_caller *caller,
                                          const struct admin_status *status, uint32_t shard,
                                          uint32_t vnode)
{
    const uint32_t bits = status->map->vnode_bits;
    struct admin_key_page *page = malloc(sizeof(*page));
    TORC_ASSERT(page != NULL);
    *page = (struct admin_key_page){.caller = caller,
                                    .address = admin_status_shard(status, shard).leader_address,
                                    .shard = shard,
                                    .vnode = vnode,
                                    .vnode_bits = bits,
                                    .token = bits == 0 ? 0 : (uint64_t)vnode << (64 - bits)};
    return page;
}

void admin_key_page_free(struct admin_key_page *page)
{
    free(page->memory);
    free(page);
}

static const char *sizes_ask(struct admin_key_page *page)
{
    struct wire_op stats[ADMIN_KEY_PAGE_MAX];
    for (uint16_t i = 0; i < page->count; i++)
        stats[i] = (struct wire_op){.type = WIRE_OP_STAT, .key = page->keys[i].key};
    struct wire_answer answer;
    struct wire_result result;
    size_t cursor = 0;
    const char *problem = admin_read_ask(
        page->caller, &(struct admin_reading){page->address, page->shard, stats, page->count},
        &answer);
    for (uint16_t i = 0;
         problem == NULL && i < page->count && wire_result_next(&answer, &cursor, &result); i++) {
        if (result.kind != WIRE_RESULT_STAT || result.bytes.size != sizeof(uint64_t))
            continue;
        page->keys[i].type = base_summary_type(base_get_le64(result.bytes.data));
        page->keys[i].size = base_summary_size(base_get_le64(result.bytes.data));
    }
    return problem;
}

const char *admin_key_page_next(struct admin_key_page *page, uint64_t wanted)
{
    struct wire_result result;
    page->count = 0;
    const char *problem =
        admin_read_keys(page->caller, page->address, page->shard, page->token,
                        wanted < ADMIN_KEY_PAGE_MAX ? wanted : ADMIN_KEY_PAGE_MAX, &result);
    if (problem != NULL)
        return problem;
    page->is_last =
        result.number <= page->token || ring_vnode(result.number, page->vnode_bits) != page->vnode;
    page->token = result.number;

    /* The next question overwrites the answer. */
    free(page->memory);
    page->memory = malloc(result.bytes.size + 1);
    TORC_ASSERT(page->memory != NULL);
    if (result.bytes.size > 0)
        memcpy(page->memory, result.bytes.data, result.bytes.size);
    const struct base_bytes listed = base_bytes_of(page->memory, result.bytes.size);
    struct base_bytes key;
    uint64_t token;
    for (size_t cursor = 0; page->count < ADMIN_KEY_PAGE_MAX &&
                            wire_key_next(listed, &cursor, &token, &key) == TORC_OK &&
                            ring_vnode(token, page->vnode_bits) == page->vnode;)
        page->keys[page->count++] = (struct admin_sized_key){key, BASE_TYPE_NONE, 0};
    return page->count == 0 ? NULL : sizes_ask(page);
}

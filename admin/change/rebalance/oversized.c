#include "admin/change/rebalance/oversized.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/hot.h"
#include "admin/client/key_sizes.h"
#include "lib/base/key.h"
#include "ring/token.h"

enum {
    PAGES_MAX = 40,
    MANY_KEYS = 24,
    NAME_BYTES_SHOWN = 64,
    NAME_SIZE_MAX = 120, /* With the escapes. */
    VNODE_PARTS = 32,    /* A key with a smaller part of its vnode's bytes is not worth naming. */
};

/* ---- Choosing ---- */

static struct admin_text name_of(struct base_bytes key)
{
    const struct base_bytes tag = ring_tag(key);
    const struct admin_text name = admin_escaped(
        base_bytes_of(tag.data, tag.size < NAME_BYTES_SHOWN ? tag.size : NAME_BYTES_SHOWN));
    bool is_cut = tag.size > NAME_BYTES_SHOWN || strlen(name.text) > NAME_SIZE_MAX;
    return admin_text(tag.size < key.size ? "{%.*s%s}" : "%.*s%s", NAME_SIZE_MAX, name.text,
                      is_cut ? "..." : "");
}

bool admin_oversized_pick(const struct admin_weighed_key *keys, size_t count, uint64_t weight_min,
                          struct admin_text *ret_name)
{
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += keys[i].weight;
    for (size_t i = 0; i < count; i++) {
        struct base_bytes tag = ring_tag(keys[i].name);
        uint64_t weight = 0, members = 0;
        for (size_t j = i; j < count; j++) {
            if (base_bytes_equal(ring_tag(keys[j].name), tag)) {
                weight += keys[j].weight;
                members++;
            }
        }
        if (weight >= total - weight && (weight >= weight_min || members >= MANY_KEYS)) {
            *ret_name = name_of(keys[i].name);
            return true;
        }
    }
    return false;
}

/* ---- Asking ---- */

/* The keys of a hash tag lie evenly in their vnode, so the first page shows a large tag. A single large key can be
 * on any page. If no key stands out by load, the tag with the most keys has it. */
static bool name_find(struct admin_key_page *page, struct admin_caller *caller,
                      const struct admin_status *status, const struct admin_name_question *question,
                      struct admin_text *ret_name)
{
    bool by_load = question->by == CLUSTER_BY_LOAD;
    uint64_t weight_min = by_load ? (question->keys + 1) / 2 : question->bytes / VNODE_PARTS;
    const char *address = admin_status_shard(status, page->shard).leader_address;
    if (address == NULL)
        return false;
    const struct base_bytes hot =
        by_load ? admin_hot_key(caller, address, page->vnode) : base_bytes_of(NULL, 0);
    if (hot.size > 0) {
        *ret_name = name_of(hot);
        return true;
    }
    struct admin_weighed_key keys[ADMIN_KEY_PAGE_MAX];
    for (unsigned turn = 0; turn < question->pages_max && !page->is_last; turn++) {
        if (admin_key_page_next(page, caller, status) != NULL)
            return false;
        for (size_t i = 0; i < page->count; i++)
            keys[i] = (struct admin_weighed_key){base_key_read(page->keys[i].key).name,
                                                 by_load ? 1 : 1 + page->keys[i].size};
        if (admin_oversized_pick(keys, page->count, weight_min, ret_name))
            break;
    }
    return true;
}

bool admin_vnode_name(const struct admin_status *status, const struct admin_name_question *question,
                      struct admin_text *ret_name)
{
    struct admin_caller *caller = admin_caller_new(&status->cluster);
    struct admin_key_page page = {.shard = question->shard, .vnode = question->vnode};
    bool has_answered = name_find(&page, caller, status, question, ret_name);
    admin_key_page_free(&page);
    admin_caller_free(caller);
    return has_answered;
}

void admin_oversized_name(const struct admin_status *status, struct admin_plan *plan)
{
    for (uint32_t i = 0; i < plan->balance.oversized_count && i < RING_OVERSIZED_MAX; i++) {
        uint32_t vnode = plan->balance.oversized[i];
        const struct admin_name_question question = {.vnode = vnode,
                                                     .shard = plan->places[vnode].owner,
                                                     .by = plan->by,
                                                     .keys = plan->data[vnode].keys,
                                                     .bytes = plan->data[vnode].bytes,
                                                     .pages_max = PAGES_MAX};
        (void)admin_vnode_name(status, &question, &plan->oversized_names[i]);
    }
}

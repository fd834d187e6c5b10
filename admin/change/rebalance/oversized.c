#include "admin/change/rebalance/oversized.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/client/hot.h"
#include "admin/client/read.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/base/type.h"
#include "ring/token.h"

enum {
    PAGE_KEYS = 500,
    PAGES_MAX = 40,
    MANY_KEYS = 24,
    NAME_BYTES_SHOWN = 64,
    VNODE_PARTS = 32, /* A key with a smaller part of its vnode's bytes is not worth naming. */
};

/* ---- Choosing ---- */

static void name_write(struct base_bytes key, char ret_name[ADMIN_PLAN_NAME_SIZE])
{
    struct base_bytes tag = ring_tag(key);
    json_t *escaped = admin_json_escaped(
        base_bytes_of(tag.data, tag.size < NAME_BYTES_SHOWN ? tag.size : NAME_BYTES_SHOWN));
    const char *text = json_string_value(escaped);
    bool is_cut = tag.size > NAME_BYTES_SHOWN || strlen(text) > ADMIN_PLAN_NAME_SIZE - 8;
    admin_store(ret_name, ADMIN_PLAN_NAME_SIZE, tag.size < key.size ? "{%.*s%s}" : "%.*s%s",
                ADMIN_PLAN_NAME_SIZE - 8, text, is_cut ? "..." : "");
    json_decref(escaped);
}

bool admin_oversized_pick(const struct admin_weighed_key *keys, size_t count, uint64_t weight_min,
                          char ret_name[ADMIN_PLAN_NAME_SIZE])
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
            name_write(keys[i].name, ret_name);
            return true;
        }
    }
    return false;
}

/* ---- Asking ---- */

struct search {
    struct admin_caller *caller;
    const char *address;
    const struct cluster_map *map;
    uint32_t shard, vnode;
    uint64_t token; /* Where the next page begins. */
    bool has_more;
    uint8_t *memory; /* The page's keys. */
    uint16_t count;
    struct wire_op stats[PAGE_KEYS];
    struct admin_weighed_key keys[PAGE_KEYS];
};

/* Lists the vnode's next keys, each with the weight 1. */
static bool page_ask(struct search *search)
{
    unsigned bits = search->map->vnode_bits;
    struct wire_result result;
    struct base_bytes key;
    uint64_t token;
    if (admin_read_keys(search->caller, search->address, search->shard, search->token, PAGE_KEYS,
                        &result) != NULL)
        return false;
    search->has_more =
        result.number > search->token && ring_vnode(result.number, bits) == search->vnode;
    search->token = result.number;
    free(search->memory);
    search->memory = malloc(result.bytes.size + 1);
    TORC_ASSERT(search->memory != NULL);
    if (result.bytes.size > 0)
        memcpy(search->memory, result.bytes.data, result.bytes.size);
    struct base_bytes listed = base_bytes_of(search->memory, result.bytes.size);
    search->count = 0;
    for (size_t cursor = 0;
         search->count < PAGE_KEYS && wire_key_next(listed, &cursor, &token, &key) == TORC_OK &&
         ring_vnode(token, bits) == search->vnode;
         search->count++) {
        search->stats[search->count] = (struct wire_op){.type = WIRE_OP_STAT, .key = key};
        search->keys[search->count] = (struct admin_weighed_key){base_key_read(key).name, 1};
    }
    return true;
}

/* Adds the keys' sizes to their weights. */
static bool sizes_ask(struct search *search)
{
    struct admin_reading reading = {search->address, search->shard, search->stats, search->count};
    struct wire_answer answer;
    struct wire_result result;
    size_t cursor = 0;
    if (search->count > 0 && admin_read_ask(search->caller, &reading, &answer) != NULL)
        return false;
    for (uint16_t i = 0; i < search->count && wire_result_next(&answer, &cursor, &result); i++) {
        if (result.kind == WIRE_RESULT_STAT && result.bytes.size == sizeof(uint64_t))
            search->keys[i].weight += base_summary_size(base_get_le64(result.bytes.data));
    }
    return true;
}

/* The keys of a hash tag lie evenly in their vnode, so the first page shows a large tag. A single large key can be
 * on any page. If no key stands out by load, the tag with the most keys has it. */
static bool name_find(struct search *search, const struct admin_name_question *question,
                      char ret_name[ADMIN_PLAN_NAME_SIZE])
{
    bool by_load = question->by == CLUSTER_BY_LOAD;
    uint64_t weight_min = by_load ? (question->keys + 1) / 2 : question->bytes / VNODE_PARTS;
    unsigned bits = search->map->vnode_bits;
    const struct base_bytes hot =
        by_load ? admin_hot_key(search->caller, search->address, search->vnode)
                : base_bytes_of(NULL, 0);
    if (hot.size > 0) {
        name_write(hot, ret_name);
        return true;
    }
    search->token = bits == 0 ? 0 : (uint64_t)search->vnode << (64 - bits);
    for (unsigned page = 0; page < question->pages_max; page++) {
        if (!page_ask(search) || (!by_load && !sizes_ask(search)))
            return false;
        if (admin_oversized_pick(search->keys, search->count, weight_min, ret_name) ||
            !search->has_more)
            break;
    }
    return true;
}

bool admin_vnode_name(const struct admin_status *status, const struct admin_name_question *question,
                      char ret_name[ADMIN_PLAN_NAME_SIZE])
{
    static struct search search;
    search = (struct search){.address = admin_status_shard(status, question->shard).leader_address,
                             .map = status->map,
                             .shard = question->shard,
                             .vnode = question->vnode};
    if (search.address == NULL)
        return false;
    search.caller = admin_caller_new(&status->cluster);
    bool has_answered = name_find(&search, question, ret_name);
    admin_caller_free(search.caller);
    free(search.memory);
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
        (void)admin_vnode_name(status, &question, plan->oversized_names[i]);
    }
}

#include "shard/node/hot/hot.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/key.h"
#include "lib/base/prng.h"
#include "lib/base/search.h"
#include "ring/token.h"
#include "lib/wire/skim.h"

enum {
    /* A key stands out if it has certainly had so many samples, and so many times the lowest count.
     * With fewer samples, chance alone would list keys of a small load. A key near the lowest count
     * has a counter only because it was sampled lately. */
    LISTED_SAMPLES_MIN = 8,
    LISTED_FLOOR_FACTOR = 2,
    SOLE_SAMPLES_MIN = 2, /* For a key that has three quarters of all samples. */
};

/* All counts are in operations: a sample adds NODE_HOT_ONE_IN. */
struct hot_key {
    uint64_t reads, writes; /* Since the key has got this counter. */
    uint64_t error;         /* The count of the key that had the counter before. */
    uint32_t name_size, vnode;
    uint8_t database;
    uint8_t name[NODE_HOT_NAME_SIZE_MAX];
};

struct hot_group {
    uint32_t id;
    uint64_t reads, writes;
};

struct node_hot {
    uint32_t skip; /* Operations before the next sample. */
    struct base_prng prng;
    const struct base_allocator *allocator;
    const struct cluster_map *map;
    uint64_t halved_ms; /* When the counts were last halved, or the node started. */
    /* The time before halved_ms, halved as often as the counts. So counts over time are a rate. */
    uint64_t earlier_span_ms;
    struct hot_group *groups; /* Ascending by id. */
    size_t group_count, group_capacity;
    size_t key_count;
    /* For each of `keys`: the hash of the whole key, and reads + writes + error. Each sample searches
     * these, so they lie close together. */
    uint64_t hashes[NODE_HOT_KEYS_MAX], counts[NODE_HOT_KEYS_MAX];
    struct hot_key keys[NODE_HOT_KEYS_MAX];
};

/* The gaps are random, so that a client that repeats a pattern has all its keys sampled alike. */
static uint32_t skip_draw(struct node_hot *hot)
{
    return (uint32_t)base_prng_range(&hot->prng, 0, UINT64_C(2) * (NODE_HOT_ONE_IN - 1));
}

struct node_hot *node_hot_new(const struct base_allocator *allocator, const struct cluster_map *map,
                              uint64_t seed, uint64_t now_ms)
{
    struct node_hot *hot = base_alloc_zero(allocator, sizeof(*hot));
    hot->allocator = allocator;
    hot->map = map;
    hot->prng = base_prng_seeded(seed);
    hot->skip = skip_draw(hot);
    hot->halved_ms = now_ms;
    return hot;
}

void node_hot_free(struct node_hot *hot)
{
    base_array_free(hot->allocator, hot->groups, &hot->group_capacity, sizeof(*hot->groups));
    base_free(hot->allocator, hot, sizeof(*hot));
}

/* ---- Decay ---- */

struct decay { /* The halvings that are due. */
    uint64_t halvings;
    uint64_t halved_ms, earlier_span_ms; /* Their values afterwards. */
};

static uint64_t halved(uint64_t count, uint64_t halvings)
{
    return halvings < 64 ? count >> halvings : 0;
}

static struct decay decay_due(const struct node_hot *hot, uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= hot->halved_ms);
    uint64_t halvings = (now_ms - hot->halved_ms) / NODE_HOT_HALF_LIFE_MS;
    /* Each halving makes (span + half life) / 2 of the span, which halves its distance from the
     * half life. */
    return (struct decay){.halvings = halvings,
                          .halved_ms = hot->halved_ms + halvings * NODE_HOT_HALF_LIFE_MS,
                          .earlier_span_ms =
                              NODE_HOT_HALF_LIFE_MS -
                              halved(NODE_HOT_HALF_LIFE_MS - hot->earlier_span_ms, halvings)};
}

static void decay_apply(struct node_hot *hot, uint64_t now_ms)
{
    struct decay decay = decay_due(hot, now_ms);
    if (decay.halvings == 0)
        return;
    hot->halved_ms = decay.halved_ms;
    hot->earlier_span_ms = decay.earlier_span_ms;
    for (size_t i = 0; i < hot->key_count; i++) {
        struct hot_key *key = &hot->keys[i];
        key->reads = halved(key->reads, decay.halvings);
        key->writes = halved(key->writes, decay.halvings);
        key->error = halved(key->error, decay.halvings);
        hot->counts[i] = key->reads + key->writes + key->error;
    }
    size_t kept = 0;
    for (size_t i = 0; i < hot->group_count; i++) {
        struct hot_group group = hot->groups[i];
        group.reads = halved(group.reads, decay.halvings);
        group.writes = halved(group.writes, decay.halvings);
        if (group.reads + group.writes > 0)
            hot->groups[kept++] = group;
    }
    hot->group_count = kept;
}

/* ---- Counting ---- */

static void count_group(struct node_hot *hot, uint32_t id, bool writes)
{
    size_t at = BASE_LOWER_BOUND(i, hot->group_count, hot->groups[i].id < id);
    if (at == hot->group_count || hot->groups[at].id != id) {
        if (hot->group_count == CLUSTER_GROUPS_MAX)
            return; /* Removed groups keep their places until their counts have decayed. */
        hot->groups = base_array_reserve(hot->allocator, hot->groups, &hot->group_capacity,
                                         hot->group_count + 1, sizeof(*hot->groups));
        memmove(&hot->groups[at + 1], &hot->groups[at],
                (hot->group_count++ - at) * sizeof(*hot->groups));
        hot->groups[at] = (struct hot_group){.id = id};
    }
    *(writes ? &hot->groups[at].writes : &hot->groups[at].reads) += NODE_HOT_ONE_IN;
}

/* Returns the counter that a new key takes: an unused one, whose count is 0, or else the lowest. */
static size_t lowest_counter(const struct node_hot *hot)
{
    if (hot->key_count < NODE_HOT_KEYS_MAX)
        return hot->key_count;
    size_t lowest = 0;
    uint64_t lowest_count = UINT64_MAX;
    for (size_t i = 0; i < NODE_HOT_KEYS_MAX; i++) {
        if (hot->counts[i] < lowest_count) {
            lowest = i;
            lowest_count = hot->counts[i];
        }
    }
    return lowest;
}

static size_t kept_size(size_t name_size)
{
    return name_size < NODE_HOT_NAME_SIZE_MAX ? name_size : NODE_HOT_NAME_SIZE_MAX;
}

static void count_key(struct node_hot *hot, uint64_t hash, const struct base_key *key,
                      uint32_t vnode, bool writes)
{
    size_t at = 0;
    while (at < hot->key_count && hot->hashes[at] != hash)
        at++;
    if (at == hot->key_count) {
        at = lowest_counter(hot);
        hot->key_count += at == hot->key_count;
        hot->hashes[at] = hash;
        hot->keys[at] = (struct hot_key){.error = hot->counts[at],
                                         .name_size = (uint32_t)key->name.size,
                                         .vnode = vnode,
                                         .database = key->database};
        memcpy(hot->keys[at].name, key->name.data, kept_size(key->name.size));
    }
    hot->counts[at] += NODE_HOT_ONE_IN;
    *(writes ? &hot->keys[at].writes : &hot->keys[at].reads) += NODE_HOT_ONE_IN;
}

/* Whether a router has added the operation to a client's request only to get locks. It would show a
 * key as written that clients only read. */
static bool is_for_locks(const struct wire_op *op)
{
    struct wire_op empty = wire_op_empty_write(op->key);
    return op->type == WIRE_OP_RESERVE ||
           (op->type == empty.type && op->condition == empty.condition && op->a == empty.a);
}

/* 0: the map has no such vnode. */
static uint32_t owner_of(const struct cluster_map *map, uint32_t vnode)
{
    return map->version > 0 && vnode >> map->vnode_bits == 0 ? map->owners[vnode] : 0;
}

static void count_op(struct node_hot *hot, uint32_t group, const struct wire_op *op)
{
    const struct wire_op_info *info = wire_op_info(op->type);
    if (info == NULL || is_for_locks(op))
        return;
    bool writes = info->effect != WIRE_READS;
    if (info->kind == WIRE_KIND_WALK) {
        count_group(hot, group, writes);
        return;
    }
    struct base_key key = base_key_read(op->key);
    if ((info->kind != WIRE_KIND_KEY && info->kind != WIRE_KIND_PAGES) ||
        key.kind != BASE_KEY_NAMED || key.name.size == 0 || hot->map->version == 0)
        return;
    /* The coordinator of a transaction also gets the operations of the other groups. */
    uint32_t vnode = ring_vnode(ring_token(op->key, hot->map->vnode_bits), hot->map->vnode_bits);
    count_group(hot, owner_of(hot->map, vnode), writes);
    count_key(hot, base_hash(op->key), &key, vnode, writes);
}

void node_hot_sample(struct node_hot *hot, uint32_t group, struct base_bytes requests,
                     uint64_t now_ms)
{
    struct wire_skim skim = {.requests = requests};
    struct wire_op op;
    while (wire_skim_next(&skim, &hot->skip, &op)) {
        hot->skip = skip_draw(hot);
        decay_apply(hot, now_ms);
        count_op(hot, group, &op);
    }
}

/* ---- The report ---- */

struct hot_report {
    Torc__Wire__Hot message; /* First, so that node_hot_report_free finds the rest. */
    Torc__Wire__HotKey keys[NODE_HOT_KEYS_MAX], *key_pointers[NODE_HOT_KEYS_MAX];
    Torc__Wire__HotGroup *groups, **group_pointers;
    size_t group_capacity;
};

static void report_keys(const struct node_hot *hot, uint64_t halvings, struct hot_report *report)
{
    Torc__Wire__Hot *message = &report->message;
    uint64_t floor = halved(hot->counts[lowest_counter(hot)], halvings), total = 0;
    for (size_t i = 0; i < hot->key_count; i++)
        total += halved(hot->counts[i], halvings);
    message->keys = report->key_pointers;
    message->unlisted_max = floor; /* The bound for keys without a counter. */
    for (size_t i = 0; i < hot->key_count; i++) {
        const struct hot_key *key = &hot->keys[i];
        uint64_t certain = halved(key->reads + key->writes, halvings);
        uint64_t samples_min = certain >= total / 4 * 3 ? SOLE_SAMPLES_MIN : LISTED_SAMPLES_MIN;
        if (certain < samples_min * NODE_HOT_ONE_IN || certain < LISTED_FLOOR_FACTOR * floor) {
            if (halved(hot->counts[i], halvings) > message->unlisted_max)
                message->unlisted_max = halved(hot->counts[i], halvings);
            continue;
        }
        Torc__Wire__HotKey *listed = &report->keys[message->n_keys];
        torc__wire__hot_key__init(listed);
        listed->name = (ProtobufCBinaryData){.len = kept_size(key->name_size),
                                             .data = (uint8_t *)(uintptr_t)key->name};
        listed->name_size = key->name_size;
        listed->database = key->database;
        listed->hash = hot->hashes[i];
        listed->vnode = key->vnode;
        listed->group = owner_of(hot->map, key->vnode);
        listed->reads = halved(key->reads, halvings);
        listed->writes = halved(key->writes, halvings);
        listed->error = halved(key->error, halvings);
        message->keys[message->n_keys++] = listed;
    }
}

static void report_groups(const struct node_hot *hot, uint64_t halvings, struct hot_report *report)
{
    Torc__Wire__Hot *message = &report->message;
    size_t count = hot->group_count;
    if (count == 0)
        return;
    report->group_capacity = count;
    report->groups = base_alloc(hot->allocator, count * sizeof(*report->groups));
    report->group_pointers = base_alloc(hot->allocator, count * sizeof(Torc__Wire__HotGroup *));
    message->groups = report->group_pointers;
    for (size_t i = 0; i < count; i++) {
        Torc__Wire__HotGroup *group = &report->groups[i];
        torc__wire__hot_group__init(group);
        group->group = hot->groups[i].id;
        group->reads = halved(hot->groups[i].reads, halvings);
        group->writes = halved(hot->groups[i].writes, halvings);
        if (group->reads + group->writes > 0)
            message->groups[message->n_groups++] = group;
    }
}

Torc__Wire__Hot *node_hot_report_new(const struct node_hot *hot, uint64_t now_ms)
{
    struct decay decay = decay_due(hot, now_ms);
    struct hot_report *report = base_alloc_zero(hot->allocator, sizeof(*report));
    torc__wire__hot__init(&report->message);
    report->message.span_ms = decay.earlier_span_ms + (now_ms - decay.halved_ms);
    report_keys(hot, decay.halvings, report);
    report_groups(hot, decay.halvings, report);
    return &report->message;
}

void node_hot_report_free(const struct node_hot *hot, Torc__Wire__Hot *message)
{
    struct hot_report *report = (struct hot_report *)message;
    if (report == NULL)
        return;
    base_free(hot->allocator, report->groups, report->group_capacity * sizeof(*report->groups));
    base_free(hot->allocator, report->group_pointers,
              report->group_capacity * sizeof(Torc__Wire__HotGroup *));
    base_free(hot->allocator, report, sizeof(*report));
}

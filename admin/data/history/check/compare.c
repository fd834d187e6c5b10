/*
 *     an image    be16 vnode, u8 0, be64 point                             struct admin_compared_image
 *     a row       be16 vnode, u8 1, 128 bits of its key's hash, be64 point, u8 is_change      u64 digest
 */
#include "admin/data/history/check/compare.h"

#include "lib/base/hash.h"
#include "lib/base/search.h"
#include "lib/collection/head.h"

enum { KIND_AT = 2, HASH_AT = 3, POINT_AT = 19, CHANGE_AT = 27, ROW_KEY_SIZE = 28, ABSENT = 0 };

/* Every write changes the version. Expiries are left out: their Unix time depends on how far the shard's clock was
 * ahead when the row was read. */
static uint64_t digest_of(const struct move_row *row)
{
    bool is_timed = row->is_head && collection_head_is_timed(row->value);
    if (!row->present)
        return ABSENT;
    uint64_t seed = row->version * 4 + (uint64_t)row->is_head * 2 + (row->expiry_ms != 0);
    return base_hash_seeded(is_timed ? row->key : row->value, seed) | 1;
}

static void vnode_put(uint8_t *key, uint32_t vnode, bool is_row)
{
    key[0] = (uint8_t)(vnode >> 8);
    key[1] = (uint8_t)vnode;
    key[KIND_AT] = is_row;
}

bool admin_compare_row(struct admin_sorter *sorter, uint32_t vnode, uint64_t point, bool is_change,
                       const struct move_row *row)
{
    uint8_t key[ROW_KEY_SIZE];
    uint64_t digest = digest_of(row);
    vnode_put(key, vnode, true /* is_row */);
    base_put_le64(key + HASH_AT, base_hash_seeded(row->key, 1));
    base_put_le64(key + HASH_AT + 8, base_hash_seeded(row->key, 2));
    base_put_be64(key + POINT_AT, point);
    key[CHANGE_AT] = is_change;
    return admin_sorter_add(sorter,
                            (struct collection_item){base_bytes_of(key, sizeof(key)),
                                                     base_bytes_of(&digest, sizeof(digest))});
}

bool admin_compare_image(struct admin_sorter *sorter, uint32_t vnode,
                         const struct admin_compared_image *image)
{
    uint8_t key[HASH_AT + 8];
    vnode_put(key, vnode, false /* is_row */);
    base_put_be64(key + HASH_AT, image->point);
    return admin_sorter_add(sorter, (struct collection_item){base_bytes_of(key, sizeof(key)),
                                                             base_bytes_of(image, sizeof(*image))});
}

struct comparison {
    void (*take)(void *context, uint32_t vnode, const struct admin_compared_image *image);
    void *context;
    uint32_t vnode;
    struct admin_compared_image *images; /* The vnode's images. */
    size_t count, capacity;
    /* The key that is being followed. */
    uint8_t key[POINT_AT];
    uint64_t digest; /* Its row before `point`. */
    size_t next;     /* The first image that it has not passed. */
    /* The key's rows at one point. */
    uint64_t point, imaged, changed;
    bool is_changed;
};

/* Passes the images before the point, none of which has the key. */
static void images_pass(struct comparison *run, uint64_t point)
{
    size_t end = run->count;
    if (run->next == end || run->images[run->next].point >= point)
        return;
    run->images[run->next].differing_rows += run->digest != ABSENT;
    run->digest = ABSENT;
    run->next += BASE_LOWER_BOUND(i, end - run->next, run->images[run->next + i].point < point);
}

/* A change at an image's own point may be a commit that the image lacks. It counts on both sides. */
static void point_end(struct comparison *run)
{
    images_pass(run, run->point);
    if (run->next < run->count && run->images[run->next].point == run->point) {
        run->images[run->next++].differing_rows += !run->is_changed && run->digest != run->imaged;
        run->digest = run->imaged;
    }
    run->digest = run->is_changed ? run->changed : run->digest;
    run->imaged = ABSENT;
    run->is_changed = false;
    run->point = 0;
}

static void key_end(struct comparison *run)
{
    point_end(run);
    images_pass(run, UINT64_MAX);
    run->digest = ABSENT;
    run->next = 0;
}

static void vnode_end(struct comparison *run)
{
    key_end(run);
    for (size_t i = 0; i < run->count; i++) {
        if (run->images[i].previous != 0)
            run->take(run->context, run->vnode, &run->images[i]);
    }
    run->count = 0;
}

static bool item_take(void *context, struct collection_item item)
{
    struct comparison *run = context;
    const uint8_t *key = item.key.data;
    uint32_t vnode = (uint32_t)key[0] << 8 | key[1];
    if (vnode != run->vnode)
        vnode_end(run);
    run->vnode = vnode;
    if (key[KIND_AT] == 0) {
        run->images = base_array_reserve(base_allocator_system(), run->images, &run->capacity,
                                         run->count + 1, sizeof(*run->images));
        memcpy(&run->images[run->count++], item.value.data, sizeof(*run->images));
        return true;
    }
    uint64_t point = base_get_be64(key + POINT_AT);
    if (memcmp(key, run->key, sizeof(run->key)) != 0)
        key_end(run);
    else if (point != run->point)
        point_end(run);
    memcpy(run->key, key, sizeof(run->key));
    run->point = point;
    run->is_changed |= key[CHANGE_AT] != 0;
    memcpy(key[CHANGE_AT] != 0 ? &run->changed : &run->imaged, item.value.data, sizeof(uint64_t));
    return true;
}

bool admin_compare_run(struct admin_sorter *sorter,
                       void (*take)(void *context, uint32_t vnode,
                                    const struct admin_compared_image *image),
                       void *context)
{
    struct comparison run = {.take = take, .context = context};
    bool good = admin_sorter_drain(sorter, item_take, &run);
    if (good)
        vnode_end(&run);
    base_array_free(base_allocator_system(), run.images, &run.capacity, sizeof(*run.images));
    return good;
}

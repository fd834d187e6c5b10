#include "tests/unit/admin/data/history/model.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "ring/token.h"

enum { OBJECT_SIZE = 700, INLINE_SIZE = 300, ALL_VNODES = (1 << MODEL_VNODES) - 1 };

void model_row_make(unsigned key, uint64_t version, struct model_row *ret_row)
{
    size_t size = version % 5 == 0 ? version * 37 % MODEL_VALUE_SIZE_MAX : version % 20;
    snprintf(ret_row->key, sizeof(ret_row->key), "key:%u", key);
    for (size_t i = 0; i < size; i++)
        ret_row->value[i] = (uint8_t)(version + i);
    ret_row->row =
        (struct move_row){.key = base_bytes_text(ret_row->key),
                          .present = version != 0,
                          .version = version,
                          .expiry_ms = version % 3 == 1 ? 2 * MODEL_START_MS + version : 0,
                          .value = base_bytes_of(ret_row->value, size)};
}

unsigned model_row_check(const struct move_row *row)
{
    char name[16] = "";
    struct model_row made;
    TORC_ASSERT(row->key.size > 4 && row->key.size < sizeof(name));
    memcpy(name, row->key.data, row->key.size);
    unsigned key = (unsigned)strtoul(name + 4, NULL, 10);
    model_row_make(key, row->version, &made);
    TORC_ASSERT(key < MODEL_KEYS && base_bytes_equal(row->key, made.row.key));
    TORC_ASSERT(row->present == made.row.present && row->expiry_ms == made.row.expiry_ms);
    TORC_ASSERT(base_bytes_equal(row->value, made.row.value) && !row->is_head);
    return key;
}

static uint32_t vnode_of(unsigned key)
{
    struct model_row made;
    model_row_make(key, 0, &made);
    return ring_vnode(ring_token(made.row.key, MODEL_VNODE_BITS), MODEL_VNODE_BITS);
}

void model_init(struct model *model, struct admin_objects *objects, uint64_t seed)
{
    const struct base_allocator *allocator = base_allocator_system();
    *model = (struct model){.objects = objects, .prng = base_prng_seeded(seed)};
    admin_history_state_init(&model->state, allocator);
    admin_history_packer_init(&model->packer, allocator, 0, 0, 1);
    model->points =
        base_array_reserve(allocator, NULL, &model->capacity, 1, sizeof(*model->points));
    model->points[0] = (struct model_point){.head.time_ms = MODEL_START_MS};
}

void model_fini(struct model *model)
{
    admin_history_state_fini(&model->state);
    admin_history_packer_fini(&model->packer);
    base_array_free(base_allocator_system(), model->points, &model->capacity,
                    sizeof(*model->points));
}

static void put(struct model *model, struct admin_history_name name, struct base_bytes bytes)
{
    enum admin_objects_status status = admin_objects_put_new(model->objects, name.text, bytes);
    TORC_ASSERT(status == ADMIN_OBJECTS_OK);
}

static void objects_store(struct model *model, struct admin_history_packer *packer,
                          size_t keep_size)
{
    struct admin_history_object object;
    struct base_bytes bytes;
    while (admin_history_packer_take(packer, keep_size, &object, &bytes))
        put(model, admin_history_object_name(&object), bytes);
}

static void row_pack(struct model *model, struct admin_history_packer *packer, unsigned key,
                     uint64_t version)
{
    struct model_row made;
    model_row_make(key, version, &made);
    packer->object_size = OBJECT_SIZE;
    admin_history_packer_add(packer, &made.row);
    objects_store(model, packer, OBJECT_SIZE);
}

/* A key that changes at the image's own point may be a commit that is not applied yet, so the image may lack it. */
static void images_read(struct model *model, const struct admin_history_head *head,
                        struct model_wish wish)
{
    struct admin_history_packer *packer = &model->packer;
    admin_history_packer_fini(packer);
    admin_history_packer_init(packer, base_allocator_system(), head->number, head->cut, 1);
    for (uint32_t vnode = 0; vnode < MODEL_VNODES; vnode++) {
        uint64_t offset = packer->size, rows = packer->rows;
        bool lags = (wish.gaps >> vnode & 1) == 0 && base_prng_chance(&model->prng, 1, 2);
        if ((wish.reads >> vnode & 1) == 0)
            continue;
        for (unsigned key = 0; key < MODEL_KEYS; key++) {
            uint64_t version =
                model->points[head->number - (lags && !wish.loses_changes)].versions[key];
            if (vnode_of(key) == vnode && version != 0)
                row_pack(model, packer, key, version);
        }
        model->images[vnode] = (struct admin_history_image){
            head->number, 1, offset, packer->size - offset, packer->rows - rows};
    }
    objects_store(model, packer, 0);
}

static void images_list(struct model *model, struct admin_history_state *next)
{
    for (uint32_t vnode = 0; vnode < MODEL_VNODES; vnode++) {
        if (model->images[vnode].point != 0)
            admin_history_state_set_image(next, vnode, &model->images[vnode],
                                          &model->packer.objects);
        model->images[vnode].point = 0;
    }
    model->packer.point = 0;
}

static void keys_change(struct model *model, struct model_wish wish)
{
    model->points = base_array_reserve(base_allocator_system(), model->points, &model->capacity,
                                       model->newest + 2, sizeof(*model->points));
    model->points[model->newest + 1] = model->points[model->newest];
    uint64_t *versions = model->points[++model->newest].versions;
    for (unsigned i = 0; i < wish.writes + wish.deletions; i++)
        versions[base_prng_range(&model->prng, 0, MODEL_KEYS - 1)] =
            i < wish.writes ? ++model->version : 0;
    if (wish.deletes_all)
        memset(versions, 0, MODEL_KEYS * sizeof(*versions));
}

static void changes_pack(struct model *model, struct model_wish wish, uint64_t cut,
                         struct admin_history_packer *packer)
{
    const struct model_point *point = &model->points[model->newest];
    admin_history_packer_init(packer, base_allocator_system(), model->newest, cut,
                              ADMIN_HISTORY_CHANGES);
    for (unsigned key = 0; key < MODEL_KEYS && !wish.loses_changes; key++) {
        if (point->versions[key] != point[-1].versions[key] &&
            (wish.gaps >> vnode_of(key) & 1) == 0)
            row_pack(model, packer, key, point->versions[key]);
    }
}

static void state_change(struct model *model, struct model_wish wish,
                         struct admin_history_state *next)
{
    const struct admin_history_journal journals[] = {
        {1, model->version}, {2 + model->newest / 7 % 3, model->newest / 2}, {9, 0}};
    struct admin_history_head *head = &next->head;
    if (next->vnodes == NULL)
        admin_history_state_begin(next, MODEL_VNODE_BITS);
    head->number = model->newest;
    head->cut = base_prng_next(&model->prng);
    head->history = 7;
    head->keys = 0;
    head->interval_ms = 1000;
    head->feature_level = 19;
    head->limits = (struct wire_limits){4096, 8 << 20, 16 << 20};
    memset(head->cluster, 0xAB, sizeof(head->cluster));
    head->time_ms =
        model->points[model->newest].head.time_ms + (uint64_t)(wish.step_ms > 0 ? wish.step_ms : 0);
    for (uint32_t vnode = 0; vnode < MODEL_VNODES; vnode++) {
        next->vnodes[vnode].rows = next->vnodes[vnode].key_rows = next->vnodes[vnode].key_hash = 0;
        if ((wish.gaps >> vnode & 1) != 0)
            next->vnodes[vnode].gap = head->number;
    }
    for (unsigned key = 0; key < MODEL_KEYS; key++) {
        struct admin_history_vnode *vnode = &next->vnodes[vnode_of(key)];
        uint64_t version = model->points[model->newest].versions[key];
        vnode->key_rows = vnode->rows += version != 0;
        head->keys += version != 0;
        vnode->key_hash += version * UINT64_C(0x9E3779B97F4A7C15);
    }
    admin_history_state_set_journals(next, journals, 1 + model->newest / 3 % 3);
    next->notes.size = 0;
    base_builder_append(&next->notes, base_bytes_of("notes", model->newest / 10 % 5));
}

void model_step(struct model *model, struct model_wish wish)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_history_state next;
    struct admin_history_packer changes;
    keys_change(model, wish);
    wish.gaps |= model->state.head.number == 0 ? ALL_VNODES : 0;
    if (wish.fails_first) {
        changes_pack(model, wish, base_prng_next(&model->prng), &changes);
        objects_store(model, &changes, 0);
        admin_history_packer_fini(&changes);
    }
    admin_history_state_init(&next, base_allocator_system());
    admin_history_state_copy(&next, &model->state);
    state_change(model, wish, &next);
    if (wish.reads != 0 && model->packer.point == 0)
        images_read(model, &next.head, wish);
    if (wish.lists)
        images_list(model, &next);
    changes_pack(model, wish, next.head.cut, &changes);
    objects_store(model, &changes, INLINE_SIZE);
    next.head.changed_keys = changes.changed_keys;
    next.head.deleted_keys = changes.deleted_keys;
    admin_history_point_write(&model->state, &next, &changes, &bytes);
    put(model, admin_history_point_name(model->newest), base_builder_bytes(&bytes));
    model->points[model->newest].head = next.head;
    admin_history_state_copy(&model->state, &next);
    admin_history_state_fini(&next);
    admin_history_packer_fini(&changes);
    base_builder_fini(&bytes);
}

struct model_wish model_random_wish(struct model *model)
{
    struct base_prng *prng = &model->prng;
    struct model_wish wish = {.step_ms = 1000};
    wish.writes = (unsigned)base_prng_range(prng, 0, base_prng_chance(prng, 1, 4) ? 30 : 3);
    wish.deletions = (unsigned)base_prng_range(prng, 0, 2);
    wish.deletes_all = base_prng_chance(prng, 1, 40);
    if (base_prng_chance(prng, 1, 25))
        wish.gaps = (unsigned)base_prng_range(prng, 1, ALL_VNODES);
    if (model->state.head.vnodes_missing > 0 || base_prng_chance(prng, 1, 4))
        wish.reads = (unsigned)base_prng_range(prng, 1, ALL_VNODES);
    wish.lists = base_prng_chance(prng, 1, 2);
    wish.fails_first = base_prng_chance(prng, 1, 10);
    return wish;
}

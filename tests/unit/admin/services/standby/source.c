#include "tests/unit/admin/services/standby/source.h"

#include <stdio.h>

#include "admin/data/points/names.h"
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "ring/token.h"
#include "shard/machine/expiry/purge.h"
#include "shard/machine/format/pieces.h"
#include "tests/lib/memory_objects.h"
#include "tests/unit/lib/collection/on_machine.h"

enum { PAGE_SIZE = 128, OBJECT_SIZE = 3000, KEYS = 60, COLLECTIONS = 4 };

/* ---- Dumps ---- */

static void space_add(struct store_batch *dump, struct store_kv *kv, uint32_t group, char space)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    struct base_builder encoded = base_builder_empty(base_allocator_system());
    struct base_bytes state_key, value, key;
    shard_key_space_write(first, space, group);
    shard_key_space_end_write(end, space, group);
    struct store_iterator *iterator = store_kv_iterate(
        kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(iterator, &state_key, &value) == TORC_OK) {
        struct store_value whole = {0};
        struct shard_data data;
        TORC_ASSERT(shard_key_data_read(state_key, &(uint64_t){0}, &key) == TORC_OK);
        TORC_ASSERT(shard_data_read(value, &data) == TORC_OK);
        if (data.piece_size != 0)
            TORC_ASSERT(shard_pieces_join(encoded.allocator, kv, NULL, state_key, &data, &whole) ==
                        TORC_OK);
        const struct move_row row = {
            key,          true,           data.is_head,
            data.version, data.expiry_ms, data.piece_size != 0 ? whole.bytes : data.value};
        move_row_write(&row, base_builder_resize(&encoded, move_row_size(&row)));
        store_batch_put(dump, key, base_builder_bytes(&encoded));
        if (whole.handle != NULL)
            store_value_release(&whole);
    }
    store_iterator_free(iterator);
    base_builder_fini(&encoded);
}

void dump_add(struct store_batch *dump, struct store_kv *kv, uint32_t group)
{
    space_add(dump, kv, group, SHARD_PAGE_SPACE);
    space_add(dump, kv, group, 'd');
}

struct move_row dump_row(struct base_bytes value)
{
    struct move_row row;
    TORC_ASSERT(move_row_next(value, &(size_t){0}, &row));
    return row;
}

bool dump_has_flushed(const struct store_batch *dump, const struct move_row *row)
{
    const struct base_key key = base_key_read(row->key);
    const uint16_t databases[] = {key.database, BASE_ALL_DATABASES};
    uint64_t token = ring_token(row->key, FIXTURE_VNODE_BITS) & ~(UINT64_MAX >> FIXTURE_VNODE_BITS);
    for (size_t i = 0; i < 2 && key.kind == BASE_KEY_NAMED; i++) {
        uint8_t at[BASE_KEY_TABLE_SIZE];
        struct base_bytes mark;
        if (store_batch_find(dump, base_key_flush_write(at, token, databases[i]), &mark) ==
                TORC_OK &&
            row->version < dump_row(mark).version)
            return true;
    }
    return false;
}

bool rows_are_equal(const struct move_row *a, const struct move_row *b)
{
    return a->is_head == b->is_head && a->expiry_ms == b->expiry_ms &&
           base_bytes_equal(a->value, b->value);
}

/* ---- Life ---- */

static void archive_drop(struct source *source)
{
    admin_history_state_fini(&source->state);
    for (size_t i = 1; i < SOURCE_POINTS_MAX && source->dumps[i] != NULL; i++) {
        store_batch_free(source->dumps[i]);
        source->dumps[i] = NULL;
    }
}

void source_init(struct source *source, struct base_prng *prng, struct wire_limits limits)
{
    *source = (struct source){.prng = prng,
                              .archive = admin_objects_memory(),
                              .head = {.history = 7,
                                       .cluster = {0xA1},
                                       .interval_ms = 1000,
                                       .feature_level = CLUSTER_LEVEL_COSTS,
                                       .vnode_bits = FIXTURE_VNODE_BITS,
                                       .limits = limits}};
    source->dumps[0] = store_batch_new(base_allocator_system());
    admin_history_state_init(&source->state, base_allocator_system());
    on_machine_init(&source->fixture, PAGE_SIZE);
    source->fixture.level = CLUSTER_LEVEL_COSTS;
}

void source_fini(struct source *source)
{
    archive_drop(source);
    store_batch_free(source->dumps[0]);
    admin_objects_close(source->archive);
    fixture_fini(&source->fixture);
}

static bool object_delete(void *archive, const char *name, uint64_t size)
{
    (void)size;
    return admin_objects_delete(archive, name) == ADMIN_OBJECTS_OK;
}

void source_begin_again(struct source *source)
{
    archive_drop(source);
    TORC_ASSERT(admin_objects_list(source->archive, (struct admin_objects_query){0}, object_delete,
                                   source->archive) == ADMIN_OBJECTS_OK);
}

/* ---- Clients ---- */

static unsigned draw(const struct source *source, unsigned min, unsigned max)
{
    return (unsigned)base_prng_range(source->prng, min, max);
}

static void swap(struct source *source)
{
    uint8_t keys[SOURCE_VNODES][BASE_KEY_TABLE_SIZE];
    struct wire_op ops[SOURCE_VNODES];
    for (uint64_t vnode = 0; vnode < SOURCE_VNODES; vnode++)
        ops[vnode] = (struct wire_op){
            .type = WIRE_OP_SWAP,
            .b = 1,
            .key = base_key_table_write(keys[vnode], vnode << (64 - FIXTURE_VNODE_BITS))};
    TORC_ASSERT(fixture_do(&source->fixture, ops, SOURCE_VNODES).status == WIRE_DONE);
}

static void flush(struct source *source)
{
    uint8_t key[BASE_KEY_TABLE_SIZE], vnodes[2 * SOURCE_VNODES];
    for (size_t vnode = 0; vnode < SOURCE_VNODES; vnode++)
        base_put_le16(vnodes + 2 * vnode, (uint16_t)vnode);
    const struct wire_op op = {.type = WIRE_OP_FLUSH,
                               .a = draw(source, 0, 1) == 0 ? 0 : BASE_ALL_DATABASES,
                               .key = base_key_table_write(key, 0),
                               .value = base_bytes_of(vnodes + 2, sizeof(vnodes) - 2)};
    TORC_ASSERT(fixture_do(&source->fixture, &op, 1).status == WIRE_DONE);
}

static void purge(struct source *source)
{
    uint8_t request[256];
    fixture_request_encoded(&source->fixture,
                            base_bytes_of(request, shard_purge_write(request, sizeof(request))));
    fixture_apply(&source->fixture);
    fixture_write(&source->fixture);
}

/* `line` has the key. */
static struct wire_op string_op(struct source *source, const char *line)
{
    static char value[6000];
    size_t size = draw(source, 0, 9) == 0 ? draw(source, 2000, sizeof(value)) : draw(source, 0, 30);
    for (size_t i = 0; i < size; i++)
        value[i] = (char)draw(source, 0, 255);
    struct wire_op op = draw(source, 0, 3) == 0   ? op_put_for(line, "", draw(source, 1, 3000))
                        : draw(source, 0, 4) == 0 ? op_append(line, "")
                                                  : op_put(line, "");
    op.value = base_bytes_of(value, size);
    return op;
}

static struct wire_op collection_op(struct source *source, char *line, size_t size)
{
    unsigned key = draw(source, 1, COLLECTIONS), first = draw(source, 1, 200),
             last = first + draw(source, 0, 40);
    unsigned kind = draw(source, 0, 5);
    if (kind == 0)
        snprintf(line, size, "RPUSH list%u %u..%u:#x*8", key, first, last);
    else if (kind == 1)
        snprintf(line, size, "LTRIM list%u %u -1", key, last - first);
    else if (kind == 2)
        snprintf(line, size, "ZADD zset%u %u..%u:#,m#", key, first, last);
    else if (kind == 3)
        snprintf(line, size, "HDEL hash%u %u..%u:f#", key, first, last);
    else if (kind == 4)
        snprintf(line, size, "HSET hash%u %u..%u:f#,v", key, first, last);
    else
        snprintf(line, size, "HPEXPIRE hash%u %u FIELDS 9 %u..%u:f#", key, draw(source, 1, 3000),
                 first, first + 8);
    struct wire_op op = line_call(line);
    op.flags |= WIRE_OP_FIELDS | (kind == 5 ? WIRE_OP_SETS_EXPIRY : 0);
    return op;
}

static void command_run(struct source *source)
{
    static const char *const kinds[] = {"list", "zset", "hash", "key"};
    char line[LINE_SIZE_MAX];
    uint8_t code[BASE_KEY_HEAD_SIZE + LINE_SIZE_MAX];
    unsigned choice = draw(source, 0, 199), kind = choice < 100 ? 3 : draw(source, 0, 3);
    snprintf(line, sizeof(line), "%s%u", kinds[kind],
             draw(source, 1, kind == 3 ? KEYS : COLLECTIONS));
    struct wire_op op = choice < 80    ? string_op(source, line)
                        : choice < 110 ? op_delete(line)
                        : choice < 125 ? op_expire(line, WIRE_IF_ALWAYS, draw(source, 1, 3000))
                        : choice < 130 ? op_persist(line)
                        : choice < 198 ? collection_op(source, line, sizeof(line))
                                       : op_walk(WIRE_OP_CLEAR, 0, 30);
    if (choice < 4)
        op.key = base_key_code_write(code, op.key);
    if (choice == 199)
        swap(source);
    else if (choice == 197 && !source->never_flushes)
        flush(source);
    else if (choice == 196 && !source->never_flushes)
        purge(source);
    else
        TORC_ASSERT(fixture_do(&source->fixture, &op, 1).status == WIRE_DONE);
}

/* The removals lag behind, so that points have expired keys and garbage. */
void source_work(struct source *source, unsigned count, uint64_t time_ms)
{
    struct fixture *fixture = &source->fixture;
    if (base_hlc_from_ms(time_ms) > fixture->stamp)
        fixture->stamp = base_hlc_from_ms(time_ms);
    for (unsigned i = 0; i < count; i++) {
        command_run(source);
        if (draw(source, 0, 15) == 0 && on_machine_add_removal(fixture)) {
            fixture_apply(fixture);
            fixture_write(fixture);
        }
    }
}

/* ---- Points ---- */

static uint32_t vnode_of(struct base_bytes key)
{
    return ring_vnode(ring_token(key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
}

static void objects_store(struct source *source, struct admin_history_packer *packer,
                          size_t keep_size)
{
    struct admin_history_object object;
    struct base_bytes bytes;
    while (admin_history_packer_take(packer, keep_size, &object, &bytes))
        TORC_ASSERT(admin_objects_put(source->archive, admin_history_object_name(&object).text,
                                      bytes) == ADMIN_OBJECTS_OK);
}

static void changes_pack(struct source *source, struct admin_history_state *after, uint32_t gaps,
                         struct admin_history_packer *packer)
{
    const struct store_batch *now = source->dumps[after->head.number],
                             *before = source->dumps[after->head.number - 1];
    struct base_bytes key, value, other;
    for (uint32_t vnode = 0; vnode < SOURCE_VNODES; vnode++) {
        after->vnodes[vnode].rows = 0;
        if ((gaps >> vnode & 1) != 0)
            after->vnodes[vnode].gap = after->head.number;
    }
    for (size_t cursor = 0; store_batch_next(now, &cursor, &key, &value);) {
        const struct move_row row = dump_row(value);
        after->vnodes[vnode_of(key)].rows++;
        if ((gaps >> vnode_of(key) & 1) == 0 &&
            (store_batch_find(before, key, &other) != TORC_OK || !base_bytes_equal(value, other)))
            admin_history_packer_add(packer, &row);
    }
    for (size_t cursor = 0; store_batch_next(before, &cursor, &key, &value);) {
        if ((gaps >> vnode_of(key) & 1) == 0 && store_batch_find(now, key, &other) != TORC_OK)
            admin_history_packer_add(packer, &(struct move_row){.key = key});
    }
    objects_store(source, packer, OBJECT_SIZE);
}

/* As with a recorder, an image may come from the view of an earlier point. */
static void image_store(struct source *source, struct admin_history_state *after, uint32_t vnode)
{
    uint64_t number = after->head.number, point = number - draw(source, 0, 1);
    struct admin_history_packer packer;
    struct base_bytes key, value;
    if (point < after->vnodes[vnode].gap || point < after->vnodes[vnode].image.point)
        point = number;
    admin_history_packer_init(&packer, base_allocator_system(), point, source->cuts[point],
                              number * SOURCE_VNODES +
                                  draw(source, 0, 1) * SOURCE_POINTS_MAX * SOURCE_VNODES + vnode);
    packer.object_size = OBJECT_SIZE;
    for (size_t cursor = 0; store_batch_next(source->dumps[point], &cursor, &key, &value);) {
        const struct move_row row = dump_row(value);
        if (vnode_of(key) == vnode)
            admin_history_packer_add(&packer, &row);
    }
    objects_store(source, &packer, 0 /* keep nothing */);
    const struct admin_history_image image = {point, packer.stream, 0, packer.size, packer.rows};
    admin_history_state_set_image(after, vnode, &image, &packer.objects);
    admin_history_packer_fini(&packer);
}

uint64_t source_record(struct source *source, uint32_t gaps, uint32_t images)
{
    static struct admin_history_state after;
    const struct base_allocator *allocator = base_allocator_system();
    struct base_builder bytes = base_builder_empty(allocator);
    struct admin_history_packer changes;
    uint64_t number = source->state.head.number + 1;
    TORC_ASSERT(number < SOURCE_POINTS_MAX);
    source->dumps[number] = store_batch_new(allocator);
    source->cuts[number] = base_prng_next(source->prng);
    dump_add(source->dumps[number], source->fixture.kv, FIXTURE_GROUP);
    admin_history_state_init(&after, allocator);
    if (number == 1)
        admin_history_state_begin(&after, FIXTURE_VNODE_BITS);
    else
        admin_history_state_copy(&after, &source->state);
    after.head = source->head;
    after.head.number = number;
    after.head.cut = source->cuts[number];
    after.head.clock = fixture_info(&source->fixture).clock;
    after.head.time_ms = base_hlc_to_ms(after.head.clock);
    admin_history_packer_init(&changes, allocator, number, after.head.cut, ADMIN_HISTORY_CHANGES);
    changes.object_size = OBJECT_SIZE;
    changes_pack(source, &after, number == 1 ? SOURCE_ALL_VNODES : gaps, &changes);
    for (uint32_t vnode = 0; vnode < SOURCE_VNODES; vnode++) {
        if ((images >> vnode & 1) != 0)
            image_store(source, &after, vnode);
    }
    admin_history_point_write(&source->state, &after, &changes, &bytes);
    TORC_ASSERT(admin_objects_put_new(source->archive, admin_history_point_name(number).text,
                                      base_builder_bytes(&bytes)) == ADMIN_OBJECTS_OK);
    admin_history_state_copy(&source->state, &after);
    admin_history_state_fini(&after);
    admin_history_packer_fini(&changes);
    base_builder_fini(&bytes);
    return number;
}

#include "tests/unit/admin/services/standby/world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/settings.h"
#include "lib/collection/head.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "tests/lib/memory_objects.h"
#include "tests/unit/lib/collection/lines.h"

enum { PATIENCE_MS = 30000, MARK_TRY_MS = 30 };

void world_fail(enum world_check check, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
    fflush(stdout);
    _exit((int)check);
}

static bool happens(struct world *world, uint64_t one_in)
{
    return world->has_faults && base_prng_chance(&world->prng, 1, one_in);
}

/* ---- The network ---- */

static void post(struct world *world, uint32_t node, struct base_bytes bytes)
{
    for (int copies = happens(world, 40) ? 0 : happens(world, 6) ? 2 : 1; copies > 0; copies--) {
        TORC_ASSERT(world->message_count < WORLD_MESSAGES_MAX);
        struct world_message *message = &world->messages[world->message_count++];
        uint64_t delay_max_ms = happens(world, copies == 2 ? 2 : 30) ? 3000
                                : world->has_faults                  ? 8
                                                                     : 0;
        *message = (struct world_message){trio_now_ms(world->trio) +
                                              base_prng_range(&world->prng, 0, delay_max_ms),
                                          node, base_builder_empty(base_allocator_system())};
        base_builder_append(&message->bytes, bytes);
    }
}

static void on_node_message(void *context, struct base_bytes message)
{
    post(context, 0 /* the loader */, message);
}

/* Each copy gets a number of its own when it arrives, so nodes cannot tell that it is one. */
static void deliver(struct world *world, const struct world_message *message)
{
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    TORC_ASSERT(wire_envelope_read(base_builder_bytes(&message->bytes), &envelope) == TORC_OK);
    if (message->node == 0) {
        TORC_ASSERT(wire_body_read(world->arena, &envelope, &body) == TORC_OK);
        admin_loader_receive(world->loader, &envelope, body);
    } else if (trio_node(world->trio, message->node) != NULL) {
        envelope.number = 0;
        TORC_ASSERT(trio_receive(world->trio, message->node, false, envelope) == TORC_OK);
    }
}

static void node_heal(struct world *world)
{
    if (world->faulty_node == 0)
        return;
    trio_isolate(world->trio, world->faulty_node, false);
    if (trio_node(world->trio, world->faulty_node) == NULL)
        trio_start(world->trio, world->faulty_node);
    world->faulty_node = 0;
}

/* Returns true if the loader has got a message. */
static bool tick(struct world *world)
{
    uint64_t now_ms = trio_now_ms(world->trio);
    bool has_come = false;
    if (now_ms >= world->heal_at_ms)
        node_heal(world);
    if (world->faulty_node == 0 && happens(world, 4000)) {
        world->faulty_node = (uint32_t)base_prng_range(&world->prng, 1, TRIO_NODES);
        world->heal_at_ms = now_ms + base_prng_range(&world->prng, 1, 1500);
        if (happens(world, 2))
            trio_kill(world->trio, world->faulty_node);
        else
            trio_isolate(world->trio, world->faulty_node, true);
    }
    trio_run(world->trio, 1);
    for (size_t i = world->message_count; i-- > 0;) {
        struct world_message message = world->messages[i];
        if (message.due_ms > now_ms)
            continue;
        world->messages[i] = world->messages[--world->message_count];
        deliver(world, &message);
        has_come |= message.node == 0;
        base_builder_fini(&message.bytes);
    }
    if (trio_newest_map(world->trio)->version > world->map.version)
        cluster_map_copy(&world->map, trio_newest_map(world->trio));
    return has_come;
}

void world_run(struct world *world, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i++)
        (void)tick(world);
}

/* ---- What the loader calls ---- */

static uint64_t on_now(void *context)
{
    return trio_now_ms(((struct world *)context)->trio);
}

static bool on_send(void *context, const struct cluster_map_node *node, struct admin_message sent)
{
    static uint8_t packed[256], message[1 << 17];
    struct world *world = context;
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_REQUEST,
        .incarnation = 1,
        .number = 1,
        .body = base_bytes_of(packed, protobuf_c_message_pack(sent.body, packed)),
        .payload = sent.payload};
    TORC_ASSERT(wire_envelope_size(&envelope) <= sizeof(message));
    wire_envelope_write(&envelope, message);
    post(world, node->id, base_bytes_of(message, wire_envelope_size(&envelope)));
    struct wire_request request = wire_request_reread(sent.payload);
    struct shard_load_item item;
    struct wire_op op;
    TORC_ASSERT(wire_op_next(&request, &(size_t){0}, &op));
    for (size_t cursor = 0;
         op.type == WIRE_OP_LOAD && shard_load_item_next(op.value, &cursor, &item);)
        world->rows_sent += item.kind == SHARD_LOAD_ROW;
    return true;
}

static bool on_wait(void *context, uint64_t wait_ms)
{
    struct world *world = context;
    for (uint64_t i = 0; i < wait_ms && on_now(world) < world->kill_at_ms && !tick(world); i++)
        continue;
    return on_now(world) < world->kill_at_ms;
}

static struct shard_machine_info info_of(struct world *world, uint32_t node, uint32_t group)
{
    struct shard_machine_info info = {0};
    if (node != 0)
        shard_node_machine_info(trio_node(world->trio, node), group, &info);
    return info;
}

static bool has_settings(struct world *world)
{
    for (uint32_t group = 1; group < world->map.group_count; group++) {
        if (info_of(world, trio_leader(world->trio, group), group).settings.version <
            world->map.settings.version)
            return false;
    }
    return true;
}

static const struct admin_error *on_set_mark(void *context, uint64_t version, bool begins,
                                             enum wire_mark mark)
{
    static const struct admin_error changed = {.text = "the settings have changed"};
    struct world *world = context;
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    change.source = (char *)CLUSTER_STANDBY_SOURCE;
    change.begins = change.renews = begins;
    change.mark = mark;
    change.settings_version = version;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    if (version != world->map.settings.version)
        return &changed;
    while (world->map.settings.version == version) {
        if (trio_leader(world->trio, 0) != 0)
            trio_send(world->trio, trio_leader(world->trio, 0), WIRE_TYPE_PLACE, &place.base);
        world_run(world, MARK_TRY_MS);
    }
    /* The loader must cope with shards that lack a renewal. */
    while (!has_settings(world) && !(mark == WIRE_MARK_STANDBY && happens(world, 20)))
        world_run(world, 1);
    return NULL;
}

static const struct admin_error *on_set_users(void *context, struct base_bytes record)
{
    if (record.size > 0)
        world_fail(WORLD_PROGRESS, "the source has no users");
    ((struct world *)context)->user_copies++;
    return NULL;
}

static const struct admin_error *on_set_settings(void *context,
                                                 const struct admin_saved_settings *source)
{
    static const struct admin_error unchanged = {.text = "the limits have not risen"};
    struct world *world = context;
    Torc__Wire__Limits change = cluster_limits_message(&world->map.limits);
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    uint64_t version = world->map.settings.version;
    if (cluster_limits_cover(&world->map.limits, &source->limits))
        return NULL;
    if (source->limits.key_size_max > change.key_size_max)
        change.key_size_max = source->limits.key_size_max;
    change.request_size_max =
        CLUSTER_REQUEST_LIMIT_MAX; /* A trio's is lower than a change may set. */
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LIMITS;
    place.set_limits = &change;
    trio_send(world->trio, trio_leader(world->trio, 0), WIRE_TYPE_PLACE, &place.base);
    world_run(world, MARK_TRY_MS);
    return world->map.settings.version > version ? NULL : &unchanged;
}

/* ---- Life ---- */

void world_restart_loader(struct world *world)
{
    struct base_prng *prng = &world->prng;
    for (size_t i = 0; i < world->message_count && world->has_faults; i++) {
        if (world->messages[i].node != 0)
            world->messages[i].due_ms += base_prng_range(prng, 0, 5000);
    }
    admin_loader_free(world->loader);
    struct admin_loader_config config = {.allocator = base_allocator_system(),
                                         .map = &world->map,
                                         .patience_ms = PATIENCE_MS,
                                         .context = world,
                                         .now_ms = on_now,
                                         .send = on_send,
                                         .wait = on_wait,
                                         .set_mark = on_set_mark,
                                         .set_users = on_set_users,
                                         .set_settings = on_set_settings};
    config.seed = base_prng_next(prng);
    config.batch_size = base_prng_range(prng, 1000, 12000);
    config.part_size = base_prng_range(prng, 500, 20000);
    config.step_size = base_prng_range(prng, 1, 40000);
    world->loader = admin_loader_new(&config);
    world->standby = admin_loader_standby(world->loader);
    world->kill_at_ms = BASE_NEVER;
}

void world_mark(struct world *world)
{
    TORC_ASSERT(on_set_mark(world, world->map.settings.version, true, WIRE_MARK_STANDBY) == NULL);
    while (!has_settings(world))
        world_run(world, 1);
}

struct world *world_new(uint64_t seed, uint32_t shard_count)
{
    return world_new_with(seed, shard_count, FIXTURE_VNODE_BITS);
}

struct world *world_new_with(uint64_t seed, uint32_t shard_count, uint32_t vnode_bits)
{
    struct world *world = calloc(1, sizeof(*world));
    TORC_ASSERT(world != NULL);
    world->prng = base_prng_seeded(seed);
    world->trio = trio_new(shard_count);
    trio_change_cluster(world->trio);
    world->arena = wire_arena_new(base_allocator_system(), 1 << 20);
    world->seen = store_batch_new(base_allocator_system());
    /* Small limits of work make shards stop in the middle of a LOAD, and split values otherwise than the source. */
    trio_config(world->trio)->work_max = UINT64_C(1) << base_prng_range(&world->prng, 15, 22);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(world->trio, node);
        trio_start(world->trio, node);
    }
    cluster_map_init(&world->map, base_allocator_system());
    cluster_map_copy(&world->map, trio_map(world->trio));
    struct cluster_map first = world->map;
    first.vnode_bits = vnode_bits;
    trio_init_with(world->trio, &first);
    TORC_ASSERT(trio_run_until_serving(world->trio, 5000));
    trio_settle(world->trio);
    cluster_map_copy(&world->map, trio_newest_map(world->trio));
    trio_pass_messages(world->trio, on_node_message, world);
    source_init(&world->source, &world->prng, world->map.limits);
    world->input = (struct admin_loader_input){
        .reader = admin_history_reader_new(world->source.archive, 0 /* threads */),
        .spool = admin_objects_memory(),
        .archive_name = "archive",
        .spool_name = "spool"};
    world_restart_loader(world);
    world_mark(world);
    return world;
}

void world_free(struct world *world)
{
    for (size_t i = 0; i < world->message_count; i++)
        base_builder_fini(&world->messages[i].bytes);
    admin_loader_free(world->loader);
    admin_history_reader_free(world->input.reader);
    admin_objects_close(world->input.spool);
    source_fini(&world->source);
    store_batch_free(world->seen);
    wire_arena_free(world->arena);
    cluster_map_fini(&world->map);
    trio_free(world->trio);
    free(world);
}

static bool replicas_agree(struct world *world)
{
    for (uint32_t group = 1; group < world->map.group_count; group++) {
        for (uint32_t node = 2; node <= TRIO_NODES; node++) {
            if (info_of(world, node, group).applied != info_of(world, 1, group).applied)
                return false;
        }
    }
    return has_settings(world);
}

void world_settle(struct world *world)
{
    bool had_faults = world->has_faults;
    world->has_faults = false;
    node_heal(world);
    for (int i = 0; !replicas_agree(world); i++) {
        TORC_ASSERT(i < PATIENCE_MS);
        world_run(world, 1);
    }
    world->has_faults = had_faults;
}

/* ---- Checks ---- */

static uint32_t owner_of(const struct world *world, struct base_bytes key)
{
    return world->map.owners[ring_vnode(ring_token(key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS)];
}

static size_t space_count(struct world *world, uint32_t node, char space)
{
    uint8_t first = (uint8_t)space, end = (uint8_t)(space + 1);
    struct base_bytes key, value;
    size_t count = 0;
    struct store_iterator *iterator = store_kv_iterate(
        trio_kv(world->trio, node), NULL, base_bytes_of(&first, 1), base_bytes_of(&end, 1));
    while (store_iterator_next(iterator, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(iterator);
    return count;
}

/* A client that has read a version may rely on it later, as WATCH does. Expired rows show no version. */
static void version_check(struct world *world, uint32_t node, struct base_bytes value)
{
    const struct move_row row = dump_row(value);
    uint64_t clock = info_of(world, node, owner_of(world, row.key)).clock;
    uint8_t name[8 + LINE_SIZE_MAX];
    struct base_bytes earlier, key = base_bytes_of(name, 8 + row.key.size);
    if (row.version > clock)
        world_fail(WORLD_VERSIONS, "a row has a version that its shard will give again");
    if (row.expiry_ms != 0 && row.expiry_ms <= base_hlc_to_ms(clock))
        return;
    base_put_le64(name, row.version);
    memcpy(name + 8, row.key.data, row.key.size);
    if (store_batch_find(world->seen, key, &earlier) == TORC_OK &&
        !base_bytes_equal(earlier, value))
        world_fail(WORLD_VERSIONS, "a key has had two values with one version");
    store_batch_put(world->seen, key, value);
}

static void node_check(struct world *world, uint32_t node, uint64_t point)
{
    const struct store_batch *expected = world->source.dumps[point];
    struct store_batch *found = store_batch_new(base_allocator_system());
    struct base_bytes key, value, other;
    size_t indexed = 0;
    for (uint32_t group = 1; group < world->map.group_count; group++)
        dump_add(found, trio_kv(world->trio, node), group);
    if (store_batch_count(found) != store_batch_count(expected))
        world_fail(WORLD_ROWS, "node %u has %zu rows, and point %" PRIu64 " has %zu", node,
                   store_batch_count(found), point, store_batch_count(expected));
    for (size_t cursor = 0; store_batch_next(found, &cursor, &key, &value);) {
        const struct move_row row = dump_row(value);
        if (store_batch_find(expected, key, &other) != TORC_OK)
            world_fail(WORLD_ROWS, "node %u has a row that point %" PRIu64 " lacks", node, point);
        const struct move_row recorded = dump_row(other);
        if (!rows_are_equal(&row, &recorded))
            world_fail(WORLD_ROWS, "a row of node %u differs from point %" PRIu64, node, point);
        bool is_flushed = dump_has_flushed(found, &row);
        /* A row that had expired before it was loaded gets a version from before its expiry. */
        bool is_late = row.expiry_ms != 0 && row.version == base_hlc_from_ms(row.expiry_ms) - 1;
        if (is_flushed != dump_has_flushed(expected, &recorded) && !(is_flushed && is_late))
            world_fail(WORLD_ROWS, "node %u and point %" PRIu64 " differ in a flushed row", node,
                       point);
        indexed +=
            row.expiry_ms != 0 || (row.is_head && collection_head_times(row.value).first_ms != 0);
        if (!is_flushed) /* No client sees its version. */
            version_check(world, node, value);
    }
    if (space_count(world, node, 'e') != indexed)
        world_fail(WORLD_LEAKS, "node %u has %zu rows in the index for %zu expiries", node,
                   space_count(world, node, 'e'), indexed);
    store_batch_free(found);
}

void world_check_rows(struct world *world)
{
    world_settle(world);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        node_check(world, node, world->standby->position.target.number);
}

/* Returns the clock of the answer. */
static uint64_t client_write(struct world *world, uint32_t group, struct wire_op op)
{
    uint8_t bytes[1 << 14];
    size_t size = wire_request_begin(
        bytes, sizeof(bytes), (struct wire_client_id){7, 7}, ++world->number,
        base_hlc_from_ms(trio_wall_ms(world->trio) + PATIENCE_MS), 0 /* flags */);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &op);
    wire_request_end(bytes, size, 1 /* operation */);
    Torc__Wire__Request body = TORC__WIRE__REQUEST__INIT;
    body.group = group;
    body.request_count = 1;
    for (uint64_t done = trio_done(world->trio), tries = 0; trio_done(world->trio) == done;
         tries++) {
        if (tries == 1000)
            world_fail(WORLD_PROGRESS, "the open standby takes no write");
        if (trio_leader(world->trio, group) != 0)
            on_send(
                world, cluster_map_find_node(&world->map, trio_leader(world->trio, group)),
                (struct admin_message){WIRE_TYPE_REQUEST, &body.base, base_bytes_of(bytes, size)});
        world_run(world, 10);
    }
    return info_of(world, trio_leader(world->trio, group), group).clock;
}

static void ids_check(struct world *world)
{
    const struct store_batch *rows = world->source.dumps[world->standby->position.target.number];
    struct wire_op op = line_call("RPUSH new 1..200:#x*8");
    uint32_t group = owner_of(world, op.key);
    uint64_t id_max = client_write(world, group, op);
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(rows, &cursor, &key, &value);) {
        if (base_key_is_page(key) && base_key_page_id(key) >= id_max)
            world_fail(WORLD_IDS,
                       "a later collection could get the id of a loaded one, and share its pages");
    }
}

void world_check_use(struct world *world)
{
    struct wire_op clear = op_walk(WIRE_OP_CLEAR, 0, 10000);
    clear.flags = WIRE_OP_ALL_DATABASES;
    world->has_faults = false;
    while (world->message_count > 0) { /* Late requests of the loaders must do nothing now. */
        for (size_t i = 0; i < world->message_count; i++)
            world->messages[i].due_ms = 0;
        world_run(world, 20);
    }
    world_settle(world);
    ids_check(world);
    for (int round = 0; space_count(world, 1, SHARD_PAGE_SPACE) > 0; round++) {
        if (round == 100)
            world_fail(WORLD_LEAKS, "%zu pages are left", space_count(world, 1, SHARD_PAGE_SPACE));
        for (uint32_t group = 1; group < world->map.group_count; group++)
            (void)client_write(world, group, clear);
        world_run(world, 100);
    }
}

#include "tests/lib/trio_old.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "ring/token.h"
#include "shard/machine/machine.h"

enum { REQUEST_SIZE_MAX = 2048, VNODES_MAX = 64, LIFE_MS = 3600000 };

struct old_log {
    struct trio *trio;
    uint32_t node, level;
    struct store_record last; /* Its group, replica and slot. */
};

static void append(const struct old_log *log, enum store_record_kind kind,
                   struct base_bytes payload)
{
    struct store_record record = log->last;
    record.kind = kind;
    record.payload = payload;
    if (kind == STORE_RECORD_LEARNED) {
        record.tag = CONSENSUS_VALUE;
        record.generation = record.origin = (struct base_generation){.round = 1};
    }
    trio_disk_append(log->trio, log->node, record);
}

/* The request stands in `entry` behind the place of the header. */
static void append_entry(struct old_log *log, uint8_t *entry, size_t request_size)
{
    size_t size = WIRE_ENTRY_HEADER_SIZE + request_size;
    (void)wire_entry_begin(entry, size, base_hlc_from_ms(trio_wall_ms(log->trio)), 1 /* request */);
    wire_entry_set_level(entry, log->level);
    log->last.slot++;
    append(log, STORE_RECORD_LEARNED, base_bytes_of(entry, size));
}

static void append_birth(struct old_log *log, const struct cluster_map *map)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct cluster_birth birth;
    struct base_bytes encoded;
    cluster_birth_of(map, log->last.group, allocator, &birth);
    cluster_birth_encode(&birth, allocator, &encoded);
    append(log, STORE_RECORD_REPLICA, encoded);
    base_free(allocator, (void *)(uintptr_t)encoded.data, encoded.size);

    struct shard_vnode vnodes[VNODES_MAX];
    uint8_t entry[WIRE_ENTRY_HEADER_SIZE + REQUEST_SIZE_MAX];
    uint32_t count = 0;
    TORC_ASSERT(1u << map->vnode_bits <= VNODES_MAX);
    for (uint32_t vnode = 0; vnode < 1u << map->vnode_bits; vnode++) {
        if (map->owners[vnode] == log->last.group)
            vnodes[count++] = (struct shard_vnode){.vnode = vnode, .epoch = map->epochs[vnode]};
    }
    append_entry(
        log, entry,
        shard_genesis_write(vnodes, count, entry + WIRE_ENTRY_HEADER_SIZE, REQUEST_SIZE_MAX));
    cluster_birth_fini(&birth);
}

static void append_keys(struct old_log *log, const struct trio_old_logs *logs, uint64_t life_ms)
{
    const struct cluster_map *map = logs->map;
    for (unsigned i = 0; i < logs->key_count; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "key%04u", i);
        uint64_t token = ring_token(base_bytes_text(key), map->vnode_bits);
        if (map->owners[ring_vnode(token, map->vnode_bits)] != log->last.group)
            continue;
        const struct wire_op op = {.type = WIRE_OP_PUT,
                                   .key = base_bytes_text(key),
                                   .value = base_bytes_text("value"),
                                   .expiry_mode = life_ms != 0 ? WIRE_EXPIRY_RELATIVE : 0,
                                   .b = life_ms};
        uint8_t entry[WIRE_ENTRY_HEADER_SIZE + REQUEST_SIZE_MAX];
        uint8_t *request = entry + WIRE_ENTRY_HEADER_SIZE;
        size_t size = wire_request_begin(
            request, REQUEST_SIZE_MAX, (struct wire_client_id){77, 77}, log->last.slot,
            base_hlc_from_ms(trio_wall_ms(log->trio) + 1000), 0 /* flags */);
        size += wire_op_write(request + size, REQUEST_SIZE_MAX - size, &op);
        wire_request_end(request, size, 1 /* operation */);
        append_entry(log, entry, size);
    }
}

static void copy_with_used_replicas(const struct cluster_map *from, struct cluster_map *ret_map)
{
    cluster_map_init(ret_map, base_allocator_system());
    cluster_map_copy(ret_map, from);
    for (uint32_t group = 1; group < ret_map->group_count; group++) {
        for (uint32_t i = 0; i < ret_map->groups[group].replica_count; i++)
            ret_map->groups[group].replicas[i].used = true;
    }
}

void trio_old_init(struct trio *trio, const struct cluster_map *map, unsigned key_count)
{
    trio_old_init_with(trio, map, (struct trio_old_logs){.map = map, .key_count = key_count});
}

void trio_old_init_with(struct trio *trio, const struct cluster_map *first,
                        struct trio_old_logs logs)
{
    struct cluster_map map;
    copy_with_used_replicas(first, &map);
    trio_init_with(trio, &map);
    trio_run(trio, 100);
    cluster_map_fini(&map);
    copy_with_used_replicas(logs.map, &map);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        for (uint32_t group = 1; group < map.group_count; group++) {
            const struct cluster_map_replica *here =
                cluster_map_replica_on(&map.groups[group], node);
            if (here == NULL)
                continue;
            struct old_log log = {
                trio, node, map.feature_level, {.group = group, .replica = here->id}};
            append_birth(&log, &map);
            append_keys(&log, &logs, logs.has_expiries ? LIFE_MS : 0);
            if (logs.has_expiries)
                append_keys(&log, &logs, 2 * LIFE_MS);
            append(&log, STORE_RECORD_MARK, base_bytes_of(NULL, 0));
        }
        trio_start(trio, node);
    }
    cluster_map_fini(&map);
    trio_settle(trio);
}

void trio_old_mark(struct trio *trio, uint32_t id)
{
    Torc__Wire__RaiseLevel raise = TORC__WIRE__RAISE_LEVEL__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    raise.level = TORC_LEVEL_MAX;
    raise.stored_data = true;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL;
    place.raise_level = &raise;
    trio_send(trio, id, WIRE_TYPE_PLACE, &place.base);
    trio_run(trio, 10);
    TORC_ASSERT(trio_status(trio, id)->level == TORC_LEVEL_MAX);
}

void trio_old_upgrade(struct trio *trio)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        if (trio_node(trio, id) != NULL)
            trio_old_mark(trio, id);
    }
    trio_raise_level(trio, TORC_LEVEL_MAX);
    bool serves = trio_run_until_serving(trio, 5000);
    TORC_ASSERT(serves);
}

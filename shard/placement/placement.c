#include "shard/placement/placement.h"

#include <string.h>

#include "lib/access/change.h"
#include "lib/access/codec.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "shard/machine/format/flushed.h"
#include "shard/machine/format/keys.h"
#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"

/*
 * The group has up to three rows: its applied slot and barrier, stored as in data groups
 * (shard/machine/format/keys.h), and
 *     'g' group32 'k'    the encoded access record, once the map names a version of it
 *     'g' group32 'm'    the encoded map
 * An entry is
 *     u8 kind, then the encoded Map (kind 1) or Place (kind 2)
 */
enum { PLACEMENT_ENTRY_MAP = 1, PLACEMENT_ENTRY_PLACE = 2 };

static const uint8_t map_key[] = {'g', 0, 0, 0, 0, 'm'};
static const uint8_t access_key[] = {'g', 0, 0, 0, 0, 'k'};

/* A proposed change that is not applied yet. */
struct placement_pending {
    uint64_t route, id;
    bool changes_users, is_urgent;
    uint64_t slot;                     /* The slot in which its entry was proposed. */
    struct base_generation generation; /* The replica led at this generation then. */
};

struct shard_placement {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    struct base_pool *pool;
    struct shard_group *group;
    struct cluster_map map;
    struct access_record access; /* Invariant: its version is the map's access_version. */
    struct shard_state state;    /* The placement group does not use its clock. */
    /* A change is in `pending` until its entry is applied. Then its result is in `results` until
     * the caller takes it. Together they have at most SHARD_PLACEMENT_PENDING_MAX items. */
    struct placement_pending pending[SHARD_PLACEMENT_PENDING_MAX]; /* In the order of slots. */
    uint32_t pending_count;
    struct shard_placement_result results[SHARD_PLACEMENT_PENDING_MAX];
    uint32_t result_count;
    uint32_t shown_count; /* The caller may take this many results: their changes are written. */
};

/* ---- Lifecycle ---- */

static enum torc_status read_state(struct store_kv *kv, struct shard_state *state)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    shard_key_state_write(key, CLUSTER_PLACEMENT_GROUP);
    struct store_value value;
    enum torc_status status = store_kv_get(kv, NULL, base_bytes_of(key, sizeof(key)), &value);
    if (status == TORC_NOT_FOUND)
        return TORC_OK;
    status = shard_state_read(value.bytes, state);
    store_value_release(&value);
    return status;
}

static enum torc_status read_map(struct store_kv *kv, struct shard_placement *placement)
{
    struct store_value map;
    enum torc_status status = store_kv_get(kv, NULL, base_bytes_of(map_key, sizeof(map_key)), &map);
    if (status == TORC_NOT_FOUND)
        return TORC_OK;
    status = cluster_map_decode(map.bytes, &placement->map);
    store_value_release(&map);
    return status == TORC_OK ? TORC_OK : TORC_DAMAGED;
}

static enum torc_status read_access(struct store_kv *kv, struct shard_placement *placement)
{
    struct store_value row;
    if (placement->map.access_version == 0)
        return TORC_OK;
    if (store_kv_get(kv, NULL, base_bytes_of(access_key, sizeof(access_key)), &row) != TORC_OK)
        return TORC_DAMAGED;
    enum torc_status status = access_record_decode(row.bytes, &placement->access);
    store_value_release(&row);
    return status == TORC_OK && placement->access.version == placement->map.access_version
               ? TORC_OK
               : TORC_DAMAGED;
}

enum torc_status shard_placement_new(struct store_kv *kv, struct base_pool *pool,
                                     const struct base_allocator *allocator,
                                     struct shard_placement **ret_placement)
{
    struct shard_placement *placement = base_alloc_zero(allocator, sizeof(*placement));
    placement->allocator = allocator;
    placement->kv = kv;
    placement->pool = pool;
    cluster_map_init(&placement->map, allocator);
    access_record_init(&placement->access, allocator);
    enum torc_status status = read_state(kv, &placement->state);
    if (status == TORC_OK)
        status = read_map(kv, placement);
    if (status == TORC_OK)
        status = read_access(kv, placement);
    if (status != TORC_OK) {
        shard_placement_free(placement);
        return status;
    }
    *ret_placement = placement;
    return TORC_OK;
}

void shard_placement_free(struct shard_placement *placement)
{
    if (placement == NULL)
        return;
    cluster_map_fini(&placement->map);
    access_record_fini(&placement->access);
    base_free(placement->allocator, placement, sizeof(*placement));
}

void shard_placement_attach(struct shard_placement *placement, struct shard_group *group)
{
    TORC_ASSERT(placement->group == NULL);
    placement->group = group;
}

/* ---- Queries ---- */

const struct cluster_map *shard_placement_map(const struct shard_placement *placement)
{
    return &placement->map;
}

const struct access_record *shard_placement_access(const struct shard_placement *placement)
{
    return &placement->access;
}

uint64_t shard_placement_applied(const struct shard_placement *placement)
{
    return placement->state.slot;
}

uint64_t shard_placement_hash(const struct shard_placement *placement)
{
    return placement->state.hash;
}

uint64_t shard_placement_flushed(struct shard_placement *placement)
{
    return shard_state_flushed_slot(placement->kv, CLUSTER_PLACEMENT_GROUP);
}

void shard_placement_first_entry(const struct cluster_map *map,
                                 const struct base_allocator *allocator,
                                 struct base_bytes *ret_entry)
{
    struct base_bytes encoded;
    cluster_map_encode(map, allocator, &encoded);
    uint8_t *entry = base_alloc(allocator, encoded.size + 1);
    entry[0] = PLACEMENT_ENTRY_MAP;
    memcpy(entry + 1, encoded.data, encoded.size);
    base_free(allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    *ret_entry = base_bytes_of(entry, encoded.size + 1);
}

/* ---- Changes ---- */

static enum torc_status apply_place(struct shard_placement *placement, struct base_bytes bytes,
                                    uint64_t *ret_id, struct wire_sentence *ret_why)
{
    Torc__Wire__Place *place = torc__wire__place__unpack(NULL, bytes.size, bytes.data);
    if (place == NULL)
        return TORC_MALFORMED;
    *ret_id = place->id;
    enum torc_status status =
        cluster_change_decide(&placement->map, &placement->access, place, ret_why);
    torc__wire__place__free_unpacked(place, NULL);
    return status;
}

static void put_state(struct shard_placement *placement, struct store_batch *batch)
{
    uint8_t key[SHARD_KEY_STATE_SIZE], value[SHARD_STATE_SIZE];
    shard_key_state_write(key, CLUSTER_PLACEMENT_GROUP);
    shard_state_write(value, &placement->state);
    store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(value, sizeof(value)));
}

static void put_map(const struct cluster_map *map, struct store_batch *batch)
{
    struct base_bytes encoded;
    cluster_map_encode(map, map->allocator, &encoded);
    store_batch_put(batch, base_bytes_of(map_key, sizeof(map_key)), encoded);
    base_free(map->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
}

static void put_access(const struct access_record *record, struct store_batch *batch)
{
    struct base_builder encoded = base_builder_empty(record->allocator);
    access_record_encode(record, &encoded);
    store_batch_put(batch, base_bytes_of(access_key, sizeof(access_key)),
                    base_builder_bytes(&encoded));
    base_builder_fini(&encoded);
}

void shard_placement_put(struct store_batch *batch, const struct cluster_map *map,
                         const struct access_record *record)
{
    struct cluster_map named = *map; /* It only borrows the arrays. */
    named.access_version = record->version;
    put_map(&named, batch);
    if (record->version > 0)
        put_access(record, batch);
}

static void add_result(struct shard_placement *placement, struct placement_pending pending,
                       enum torc_status status, struct wire_sentence why)
{
    TORC_ASSERT(placement->result_count < SHARD_PLACEMENT_PENDING_MAX);
    placement->results[placement->result_count++] = (struct shard_placement_result){
        .route = pending.route,
        .id = pending.id,
        .status = status,
        .text = why.text,
        .trouble = why.code,
        .users_version = pending.changes_users && status == TORC_OK ? placement->access.version : 0,
        .urgent_version = pending.is_urgent && status == TORC_OK ? placement->map.version : 0};
}

/* Adds the result of the pending change that was proposed in this slot. If the applied entry has
 * another id, another leader has filled the slot. Then nobody here knows what became of the change,
 * and its result is TORC_UNKNOWN. */
static void finish_pending(struct shard_placement *placement, uint64_t slot, uint64_t id,
                           enum torc_status status, struct wire_sentence why)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < placement->pending_count; i++) {
        if (placement->pending[i].slot == slot && placement->pending[i].id == id)
            add_result(placement, placement->pending[i], status, why);
        else if (placement->pending[i].slot == slot)
            add_result(placement, placement->pending[i], TORC_UNKNOWN, WIRE_PLAIN("ask again"));
        else
            placement->pending[kept++] = placement->pending[i];
    }
    placement->pending_count = kept;
}

static enum torc_status apply_entry(struct shard_placement *placement,
                                    const struct shard_apply *apply, struct store_batch *batch)
{
    TORC_ASSERT(apply->slot == placement->state.slot + 1);
    uint64_t version = placement->map.version, access_version = placement->access.version, id = 0;
    enum torc_status status = TORC_UNKNOWN;
    struct wire_sentence why = WIRE_PLAIN("another leader took over; ask again");
    if (apply->effective) {
        struct base_bytes rest = apply->entry.size == 0
                                     ? apply->entry
                                     : base_bytes_of(apply->entry.data + 1, apply->entry.size - 1);
        if (apply->entry.size == 0)
            status = TORC_MALFORMED;
        else if (apply->entry.data[0] == PLACEMENT_ENTRY_MAP && version == 0)
            status = cluster_map_decode(rest, &placement->map);
        else if (apply->entry.data[0] == PLACEMENT_ENTRY_PLACE && version > 0)
            status = apply_place(placement, rest, &id, &why);
        else
            status = TORC_MALFORMED;
        if (status == TORC_MALFORMED || status == TORC_NEWER)
            return status;
    }
    placement->state.slot = apply->slot;
    placement->state.barrier = apply->barrier;
    placement->state.hash = base_hash_seeded(apply->entry, placement->state.hash + apply->slot);
    placement->state.genesis = placement->map.version > 0;
    put_state(placement, batch);
    if (placement->map.version != version)
        put_map(&placement->map, batch);
    if (placement->access.version != access_version)
        put_access(&placement->access, batch);
    finish_pending(placement, apply->slot, id, status, why);
    return TORC_OK;
}

void shard_placement_run_group(struct shard_placement *placement, struct shard_turn *turn)
{
    enum shard_group_event event;
    struct shard_group_output output;
    while ((event = shard_group_turn(placement->group, turn, &output)) != SHARD_GROUP_IDLE) {
        TORC_ASSERT(event != SHARD_GROUP_READS); /* This group never begins a read. */
        if (event == SHARD_GROUP_DECIDED)
            shard_group_applied(placement->group,
                                apply_entry(placement, &output.apply, output.batch));
        else
            placement->shown_count = placement->result_count;
    }
}

/* ---- Requests ---- */

uint32_t shard_placement_leader_node(const struct shard_placement *placement)
{
    struct consensus_info info;
    shard_group_info(placement->group, &info);
    return info.leader_node;
}

static bool leads_at(const struct consensus_info *info, struct base_generation generation)
{
    return info->role == CONSENSUS_LEADER && base_generation_equal(info->generation, generation);
}

/* Results of applied entries are not changed here, even if they are not written yet: they are shown
 * after the write. */
void shard_placement_lead(struct shard_placement *placement)
{
    struct consensus_info info;
    shard_group_info(placement->group, &info);
    /* All pending changes have the same generation, because this runs before each proposal. */
    if (placement->pending_count > 0 && !leads_at(&info, placement->pending[0].generation)) {
        for (uint32_t i = 0; i < placement->pending_count; i++)
            add_result(placement, placement->pending[i], TORC_UNKNOWN,
                       WIRE_PLAIN("leadership was lost; ask again"));
        placement->pending_count = 0;
    }
    if (!shard_group_is_stalled(placement->group))
        placement->shown_count = placement->result_count;
}

/* Checks a change before it is proposed. *ret_unknown says what this version of torc does not know
 * about it. NULL: the change may be proposed. TORC_TOO_LARGE, TORC_MALFORMED. */
static enum torc_status check_place(struct base_bytes bytes, const char **ret_unknown,
                                    struct placement_pending *pending)
{
    bool is_large = bytes.size > SHARD_PLACEMENT_CHANGE_SIZE_MAX;
    if (bytes.size > ACCESS_ENCODED_SIZE_MAX)
        return TORC_TOO_LARGE;
    Torc__Wire__Place *place = torc__wire__place__unpack(NULL, bytes.size, bytes.data);
    if (place == NULL)
        return is_large ? TORC_TOO_LARGE : TORC_MALFORMED;
    bool is_access = place->change_case == TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS;
    pending->changes_users = is_access && access_change_has_users(place->change_access);
    pending->is_urgent = place->change_case == TORC__WIRE__PLACE__CHANGE_SET_KEYSPACE_EVENTS ||
                         place->change_case == TORC__WIRE__PLACE__CHANGE_SET_QUOTA ||
                         place->change_case == TORC__WIRE__PLACE__CHANGE_JUDGE_QUOTAS;
    *ret_unknown = cluster_change_unknown(place);
    torc__wire__place__free_unpacked(place, NULL);
    return !is_large || is_access ? TORC_OK : TORC_TOO_LARGE;
}

static enum torc_status propose(struct shard_placement *placement, struct base_bytes place,
                                uint64_t now_ms)
{
    struct base_buffer *entry = base_buffer_new(placement->pool, place.size + 1);
    if (entry == NULL)
        return TORC_BUSY;
    entry->data[0] = PLACEMENT_ENTRY_PLACE;
    if (place.size > 0)
        memcpy(entry->data + 1, place.data, place.size);
    enum torc_status status = shard_group_propose(placement->group, entry, now_ms);
    base_buffer_unref(entry);
    return status == TORC_FULL ? TORC_BUSY : status;
}

enum torc_status shard_placement_change(struct shard_placement *placement, uint64_t route,
                                        uint64_t id, struct base_bytes place, uint64_t now_ms)
{
    struct placement_pending pending = {.route = route, .id = id};
    const char *unknown;
    shard_placement_lead(placement);
    struct consensus_info info;
    shard_group_info(placement->group, &info);
    if (info.role != CONSENSUS_LEADER)
        return TORC_NOT_LEADER;
    if (placement->pending_count + placement->result_count == SHARD_PLACEMENT_PENDING_MAX)
        return TORC_BUSY;
    enum torc_status status = check_place(place, &unknown, &pending);
    if (status == TORC_OK && unknown != NULL) {
        /* This result needs no write. But if earlier ones still wait for theirs, it waits too,
         * because results are taken in their order. */
        placement->shown_count += placement->shown_count == placement->result_count;
        add_result(placement, pending, TORC_UNSUPPORTED, WIRE_PLAIN(unknown));
        return TORC_OK;
    }
    if (status == TORC_OK)
        status = propose(placement, place, now_ms);
    if (status != TORC_OK)
        return status;
    shard_group_info(placement->group, &info);
    pending.slot = info.last;
    pending.generation = info.generation;
    placement->pending[placement->pending_count++] = pending;
    return TORC_OK;
}

bool shard_placement_next_result(struct shard_placement *placement,
                                 struct shard_placement_result *ret_result)
{
    if (placement->shown_count == 0)
        return false;
    *ret_result = placement->results[0];
    placement->result_count--;
    placement->shown_count--;
    memmove(&placement->results[0], &placement->results[1],
            placement->result_count * sizeof(placement->results[0]));
    return true;
}

/*
 * Applies the two changes of a recovery to a cluster map. The input chooses their numbers, most of which
 * are right or nearly right. After each change the map must be valid and survive its encoding, no counter
 * may have fallen, and a refused change must have left the map as it was.
 */
#include "lib/base/assert.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/recovery.h"
#include "tests/fuzz/input.h"
#include "tests/lib/simple_map.h"

enum { NODES = 4, SHARDS = 2, VNODE_BITS = 2, VNODES = 1 << VNODE_BITS, ITEMS_MAX = 10 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Fills `ids` with about 1, 2, 3 and so on. Returns how many of them count. */
static size_t take_ids(struct input *input, uint32_t ids[ITEMS_MAX], size_t usual_count)
{
    size_t count = take_near(input, usual_count) % (ITEMS_MAX + 1);
    for (size_t i = 0; i < count; i++)
        ids[i] = (uint32_t)take_near(input, i + 1);
    return count;
}

/* Makes a log that is nearly a group of the map. */
static struct cluster_map_group take_log(struct input *input, const struct cluster_map *map)
{
    struct cluster_map_group log = map->groups[take(input) % map->group_count];
    log.id = (uint32_t)take_near(input, log.id);
    log.closing = take(input) % 16 == 15;
    log.replica_count =
        (uint32_t)(take_near(input, 1 + take(input) % 4) % (CLUSTER_REPLICAS_MAX + 1));
    for (uint32_t i = 0; i < log.replica_count; i++) {
        log.replicas[i].id = take_near(input, log.replicas[i].id);
        log.replicas[i].node = (uint32_t)take_near(input, log.replicas[i].node);
        log.replicas[i].voter = take(input) % 4 != 3;
    }
    return log;
}

static enum torc_status begin(struct input *input, struct cluster_map *map,
                              struct access_record *record, const char **ret_text)
{
    Torc__Wire__Replica replicas[4][CONSENSUS_MEMBERS_MAX], *lists[4][CONSENSUS_MEMBERS_MAX];
    Torc__Wire__Group groups[4], *pointers[4];
    uint32_t survivors[ITEMS_MAX];
    Torc__Wire__RecoverMembers change = {.survivors = survivors, .groups = pointers};
    change.number = (uint32_t)take_near(input, map->recovery.begun + 1);
    change.n_survivors = take_ids(input, survivors, 1 + take(input) % NODES);
    change.n_groups = take(input) % 5;
    for (size_t i = 0; i < change.n_groups; i++) {
        const struct cluster_map_group log = take_log(input, map);
        cluster_group_message(&log, pointers[i] = &groups[i], replicas[i], lists[i]);
    }
    return cluster_recovery_begin(map, record, &change, ret_text);
}

static enum torc_status end(struct input *input, struct cluster_map *map, const char **ret_text)
{
    uint32_t owners[ITEMS_MAX], groups[ITEMS_MAX], listed[ITEMS_MAX], lost[ITEMS_MAX];
    uint64_t times_ms[ITEMS_MAX] = {0};
    Torc__Wire__RecoveryReport report = {
        .groups = groups, .times_ms = times_ms, .listed = listed, .lost = lost};
    Torc__Wire__RecoverOpen change = {.owners = owners};
    report.n_groups = take_ids(input, groups, 1);
    report.n_times_ms = take_near(input, report.n_groups) % (ITEMS_MAX + 1);
    report.n_listed = take_ids(input, listed, 2);
    report.n_lost = take_ids(input, lost, 2);
    change.number = (uint32_t)take_near(input, map->recovery.begun);
    change.report = take(input) % 16 == 15 ? NULL : &report;
    change.n_owners = take_near(input, VNODES) % (ITEMS_MAX + 1);
    for (size_t i = 0; i < change.n_owners; i++)
        owners[i] = (uint32_t)take_near(input, 1 + take(input) % SHARDS);
    return cluster_recovery_end(map, &change, ret_text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct input input = {data, size};
    struct cluster_map map;
    struct access_record record;
    simple_map_init(&map, NODES, SHARDS, VNODE_BITS);
    map.feature_level = CLUSTER_LEVEL_PLACES;
    access_record_init(&record, allocator);
    while (input.size > 0) {
        const char *text = NULL;
        struct base_bytes before, after;
        uint64_t version = map.version, next_replica = map.next_replica;
        cluster_map_encode(&map, allocator, &before);
        enum torc_status status =
            take(&input) % 2 == 0 ? begin(&input, &map, &record, &text) : end(&input, &map, &text);
        cluster_map_encode(&map, allocator, &after);
        TORC_ASSERT((text[0] == '\0') == (status == TORC_OK));
        TORC_ASSERT(cluster_map_decode(after, &map) == TORC_OK);
        TORC_ASSERT(base_bytes_equal(before, after) ||
                    (status == TORC_OK && map.version > version));
        TORC_ASSERT(map.next_replica >= next_replica && record.version == map.access_version);
        base_free(allocator, (void *)before.data, before.size);
        base_free(allocator, (void *)after.data, after.size);
    }
    access_record_fini(&record);
    cluster_map_fini(&map);
    return 0;
}

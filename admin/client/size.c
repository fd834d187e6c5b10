#include "admin/client/size.h"

#include <string.h>

#include "admin/client/map.h"
#include "admin/client/read.h"
#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/type.h"
#include "ring/token.h"

enum { KEYS_WANTED = 1000, VALUES_WANTED = 50 };

uint64_t admin_size_keys(const struct cluster_map *map, uint32_t group, uint64_t found,
                         uint64_t end)
{
    if (end == 0 || found == 0)
        return found;
    uint32_t end_vnode = ring_vnode(end, map->vnode_bits);
    double owned = 0, seen = 0; /* In vnodes. */
    for (uint32_t v = 0; v < admin_map_vnode_count(map); v++) {
        owned += map->owners[v] == group;
        seen += map->owners[v] == group && v < end_vnode;
    }
    if (map->owners[end_vnode] == group) /* Add the part of that vnode before `end`. */
        seen += (double)(end << map->vnode_bits) / 18446744073709551616.0;
    /* If all keys have the same tag, they cover almost nothing of the map, and show no density. */
    return seen * (double)found < 1e-9 ? found : (uint64_t)((double)found * owned / seen + 0.5);
}

/* ---- Asking ---- */

struct sample {
    struct admin_caller *caller;
    const char *address; /* Address of the leader's node. */
    uint32_t group;
    uint64_t found, end;
    struct base_bytes keys[VALUES_WANTED]; /* The sampled keys, which point into `memory`. */
    uint16_t key_count;
    uint8_t *memory;
    size_t memory_size;
};

/* Samples the keys at regular steps, so that the sample has the sizes of all of them. */
static bool keys_keep(struct sample *sample, struct base_bytes keys)
{
    uint64_t token;
    struct base_bytes key;
    size_t cursor = 0, count = 0;
    while (wire_key_next(keys, &cursor, &token, &key) == TORC_OK)
        count++;
    sample->found = count;
    if (count == 0)
        return true;
    sample->memory_size = keys.size;
    sample->memory = base_alloc(base_allocator_system(), keys.size);
    memcpy(sample->memory, keys.data, keys.size);
    size_t step = (count + VALUES_WANTED - 1) / VALUES_WANTED;
    cursor = 0;
    for (size_t i = 0; i < count; i++) {
        enum torc_status status =
            wire_key_next(base_bytes_of(sample->memory, keys.size), &cursor, &token, &key);
        if (status != TORC_OK)
            return false;
        if (i % step == 0)
            sample->keys[sample->key_count++] = key;
    }
    return true;
}

static bool keys_ask_once(struct sample *sample)
{
    struct wire_result result;
    if (admin_read_keys(sample->caller, sample->address, sample->group, sample->end, KEYS_WANTED,
                        &result) != NULL ||
        (result.number != 0 && result.number <= sample->end))
        return false;
    sample->end = result.number;
    return keys_keep(sample, result.bytes);
}

/* After many deletes, a SCAN covers only a few vnodes, and may find no key in them. */
static bool keys_ask(struct sample *sample)
{
    do {
        if (!keys_ask_once(sample))
            return false;
    } while (sample->found == 0 && sample->end != 0);
    return true;
}

/* Asks for the mean size of a sampled key with its value. Keys that no longer exist do not
 * count. */
static bool mean_ask(struct sample *sample, double *ret_mean)
{
    struct wire_op ops[VALUES_WANTED];
    struct wire_answer answer;
    struct wire_result result;
    uint64_t bytes = 0, count = 0;
    size_t cursor = 0;
    for (uint16_t i = 0; i < sample->key_count; i++)
        ops[i] = (struct wire_op){.type = WIRE_OP_STAT, .key = sample->keys[i]};
    struct admin_reading reading = {sample->address, sample->group, ops, sample->key_count};
    if (admin_read_ask(sample->caller, &reading, &answer) != NULL)
        return false;
    for (uint16_t i = 0; i < sample->key_count; i++) {
        if (!wire_result_next(&answer, &cursor, &result))
            return false;
        if (result.kind != WIRE_RESULT_STAT || result.bytes.size != sizeof(uint64_t))
            continue;
        bytes += sample->keys[i].size + base_summary_size(base_get_le64(result.bytes.data));
        count++;
    }
    *ret_mean = count == 0 ? 0 : (double)bytes / (double)count;
    return true;
}

struct admin_size admin_size_ask(const struct admin_status *status, uint32_t group)
{
    TORC_ASSERT(status->map != NULL);
    struct admin_size size = {.known = false};
    struct sample sample = {.group = group};
    double mean = 0;
    sample.address = admin_status_shard(status, group).leader_address;
    if (sample.address == NULL)
        return size;
    sample.caller = admin_caller_new(&status->cluster);
    size.known = keys_ask(&sample) && (sample.key_count == 0 || mean_ask(&sample, &mean));
    if (size.known) {
        size.keys = admin_size_keys(status->map, group, sample.found, sample.end);
        size.bytes = (uint64_t)((double)size.keys * mean);
    }
    admin_caller_free(sample.caller);
    base_free(base_allocator_system(), sample.memory, sample.memory_size);
    return size;
}

/*
 * Decodes any bytes as a cluster map, or as the birth record of a replica. The first input byte
 * chooses which. An accepted one must be valid, and encoding it must give bytes that decode again.
 */
#include <stdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_map(struct base_bytes bytes)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct cluster_map map, again;
    cluster_map_init(&map, allocator);
    cluster_map_init(&again, allocator);
    if (cluster_map_decode(bytes, &map) == TORC_OK) {
        TORC_ASSERT(cluster_map_flaw(&map) == NULL);
        struct base_bytes encoded;
        cluster_map_encode(&map, allocator, &encoded);
        TORC_ASSERT(cluster_map_decode(encoded, &again) == TORC_OK);
        TORC_ASSERT(again.version == map.version && again.group_count == map.group_count);
        base_free(allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    } else {
        TORC_ASSERT(map.version == 0 && map.nodes == NULL);
    }
    cluster_map_fini(&map);
    cluster_map_fini(&again);
}

static void fuzz_birth(struct base_bytes bytes)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct cluster_birth birth, again;
    if (cluster_birth_decode(bytes, allocator, &birth) != TORC_OK)
        return;
    for (uint32_t i = 0; i < birth.vnode_count; i++)
        TORC_ASSERT(birth.vnodes[i] >> birth.vnode_bits == 0);
    struct base_bytes encoded;
    cluster_birth_encode(&birth, allocator, &encoded);
    TORC_ASSERT(cluster_birth_decode(encoded, allocator, &again) == TORC_OK);
    TORC_ASSERT(again.vnode_count == birth.vnode_count);
    base_free(allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    cluster_birth_fini(&birth);
    cluster_birth_fini(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct base_bytes rest = base_bytes_of(data + 1, size - 1);
    if (data[0] % 2 == 0)
        fuzz_map(rest);
    else
        fuzz_birth(rest);
    return 0;
}

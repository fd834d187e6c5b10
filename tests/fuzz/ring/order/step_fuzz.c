/*
 * The input is a list of encoded Places with orders, cancels and forged steps. Each leaves a map that nodes can read,
 * and whatever order that map has, the map takes the order's next change.
 */
#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"
#include "tests/fuzz/input.h"
#include "tests/unit/ring/order/rig.h"

enum { CHANGES_MAX = 4, STEPS_MAX = 7 };

static void change_map(const Torc__Wire__Place *place)
{
    struct cluster_map *map = &rig.map;
    const char *text = NULL;
    struct base_bytes before, after;
    uint64_t version = map->version;
    cluster_map_encode(map, map->allocator, &before);
    enum torc_status status = cluster_change_apply(map, place, &text);
    cluster_map_encode(map, map->allocator, &after);
    TORC_ASSERT((text[0] == '\0') == (status == TORC_OK));
    TORC_ASSERT(base_bytes_equal(before, after) ||
                (status == TORC_OK && map->version == version + 1));
    status = cluster_map_decode(after, map);
    TORC_ASSERT(status == TORC_OK);
    base_free(map->allocator, (void *)before.data, before.size);
    base_free(map->allocator, (void *)after.data, after.size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    rig_init((struct rig_shape){4, 1, 2, 3});
    rig_add_machine(2);
    for (unsigned i = 0; i < CHANGES_MAX && input.size > 0; i++) {
        struct base_bytes bytes = take_bytes(&input, 63);
        Torc__Wire__Place *place = torc__wire__place__unpack(NULL, bytes.size, bytes.data);
        if (place == NULL)
            break;
        if (place->change_case == TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER)
            change_map(place);
        torc__wire__place__free_unpacked(place, NULL);
        for (unsigned steps = take(&input) % (STEPS_MAX + 1);
             steps > 0 && cluster_order_is_under_way(&rig.map.order); steps--) {
            if (!rig_step())
                rig_work(UINT32_MAX);
        }
    }
    rig_fini();
    return 0;
}

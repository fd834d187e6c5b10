#include "ring/cluster/balancing_codec.h"

#include <criterion/criterion.h>

#include "ring/cluster/codec.h"
#include "tests/lib/simple_map.h"

Test(cluster_balancing_codec, a_message_that_contradicts_itself_is_refused)
{
    struct cluster_map map;
    simple_map_init(&map, 3, 2, 2);
    map.feature_level = CLUSTER_LEVEL_BALANCE;
    map.balancing = (struct cluster_balancing){
        .is_chosen = true, .decision_count = 2, .decisions = {{.number = 700}, {.number = 701}}};
    map.groups[1].has_weight = true;
    map.decided_by[0] = 701;
    Torc__Wire__Map *message = simple_map_message(&map);
    Torc__Wire__Balancing *balancing = message->balancing;
    uint32_t *numbers[] = {&balancing->decided_by[0], &balancing->decisions[1]->number,
                           &balancing->choice->groups[0], &balancing->choice->by,
                           &balancing->automatic->mode};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        uint32_t right = *numbers[i];
        *numbers[i] = 3;
        cr_assert_eq(cluster_map_read(message, &map), TORC_MALFORMED, "number %zu", i);
        *numbers[i] = right;
    }
    cr_assert_eq(cluster_map_read(message, &map), TORC_OK);
    cr_assert(balancing->decided_by[0] == 2 && map.decided_by[0] == 701);
    torc__wire__map__free_unpacked(message, NULL);
    cluster_map_fini(&map);
}

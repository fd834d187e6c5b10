#include "tests/lib/forget_leader.h"

#include "router/courier/courier_int.h"

void forget_leader(const struct router_courier *courier, uint32_t peer)
{
    /* A router lends its courier only for reading. */
    struct router_courier *changed = (struct router_courier *)(uintptr_t)courier;
    for (size_t i = 0; i < courier->group_count; i++) {
        struct router_group *group = courier->groups[i];
        if (group->leader != ROUTER_NO_LEADER && group->replicas[group->leader].peer == peer)
            router_group_retire(changed, group);
    }
}

#include "ring/balancer/moves.h"

#include "ring/balancer/settings.h"

enum { NO_TIME_WAIT_MS = 1000 }; /* A node that has started learns the time about so soon. */

/* NULL: the map keeps no decision about vnodes. */
static const struct cluster_decision *last_for_vnodes(const struct cluster_balancing *balancing)
{
    for (uint32_t i = balancing->decision_count; i > 0; i--) {
        if (balancing->decisions[i - 1].moves == CLUSTER_MOVES_VNODES)
            return &balancing->decisions[i - 1];
    }
    return NULL;
}

bool balancer_moves_are_automatic(const struct cluster_map *map)
{
    const struct cluster_decision *last = last_for_vnodes(&map->balancing);
    if (last == NULL || last->cause != CLUSTER_CAUSE_AUTOMATIC)
        return false;
    bool has_any = false;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << map->vnode_bits; vnode++) {
        if (map->targets[vnode] == map->owners[vnode])
            continue;
        /* Not every order of moves has a decision. */
        if (map->decided_by[vnode] != last->number)
            return false;
        has_any = true;
    }
    return has_any;
}

uint64_t balancer_moves_bytes_max(const struct cluster_map *map)
{
    return map->moves.bytes_max != 0 ? map->moves.bytes_max : map->balancing.automatic.bytes_max;
}

uint64_t balancer_moves_wait_ms(const struct cluster_map *map, uint64_t unix_ms)
{
    const struct cluster_auto_balance *automatic = &map->balancing.automatic;
    if (unix_ms == 0 && automatic->window_from_minute != automatic->window_to_minute)
        return NO_TIME_WAIT_MS;
    return balancer_window_wait_ms(automatic, unix_ms);
}

#include "admin/client/lookup.h"

const Torc__Wire__Node *admin_lookup_node(const Torc__Wire__Map *map, uint32_t id)
{
    for (size_t i = 0; map != NULL && i < map->n_nodes; i++) {
        if (map->nodes[i]->id == id)
            return map->nodes[i];
    }
    return NULL;
}

const Torc__Wire__Group *admin_lookup_group(const Torc__Wire__Map *map, uint32_t id)
{
    for (size_t i = 0; map != NULL && i < map->n_groups; i++) {
        if (map->groups[i]->id == id)
            return map->groups[i];
    }
    return NULL;
}

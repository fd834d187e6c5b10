/*
 * tests/unit/admin/sent -- gives a test a map as the tool has it after a node has sent it.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_SENT_H
#define TORC_TESTS_UNIT_ADMIN_SENT_H

#include "admin/client/map.h"
#include "tests/lib/simple_map.h"

/* Free it with admin_map_free. NULL: the tool refuses the map. */
static inline struct cluster_map *sent_map(const struct cluster_map *map)
{
    Torc__Wire__Map *message = simple_map_message(map);
    struct cluster_map *read = admin_map_read(message);
    torc__wire__map__free_unpacked(message, NULL);
    return read;
}

#endif /* TORC_TESTS_UNIT_ADMIN_SENT_H */

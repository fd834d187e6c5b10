/*
 * admin/inspect/status/places -- the hosts and zones of a cluster, and the shards that the loss of each would stop.
 *
 * It reads only the map, so it judges the placement and not the present health. `rehearse` also counts the nodes
 * that are down.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_PLACES_H
#define TORC_ADMIN_INSPECT_STATUS_PLACES_H

#include <jansson.h>
#include <stdio.h>

#include "ring/cluster/map.h"

/* Returns an object with the fields `hosts`, `zones`, `preferred_zone` and `crowded_groups` of `status --json`,
 * and appends warnings for people to the array `warnings`. Without a valid map, the lists are empty. */
json_t *admin_places_judge(const struct cluster_map *message, json_t *warnings);

/* Prints such an object for people: a line for each host and zone. */
void admin_places_print(const json_t *places, FILE *out);

#endif /* TORC_ADMIN_INSPECT_STATUS_PLACES_H */

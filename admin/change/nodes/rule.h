/*
 * admin/change/nodes/rule -- tells the operator what a command means for the rule for hosts and zones.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_RULE_H
#define TORC_ADMIN_CHANGE_NODES_RULE_H

#include <stdio.h>

#include "ring/cluster/spread.h"

/* Names the harm if the rule is looser in `later`, where the nodes that leave are not active. */
void admin_rule_warn(const struct cluster_map *map, const struct cluster_map *later);
/* Names the harm if the rule gets looser when this node of the map gets the zone, which may be empty. */
void admin_rule_warn_of_zone(const struct cluster_map *map, const struct cluster_map_node *node,
                             const char *zone);
/* The number of groups that break the rule. */
uint32_t admin_rule_violations(const struct cluster_map *map);
/* Prints what is left to do, if anything: a node keeps zones from counting, or groups break the rule. */
void admin_rule_advise(FILE *out, const struct cluster_map *map);

#endif /* TORC_ADMIN_CHANGE_NODES_RULE_H */

/*
 * admin/change/nodes/joiners -- takes new nodes into the map: finds them, gives them their numbers, and adds them.
 *
 * Commands may do that at the same moment, for the same nodes or for different ones. Each command chooses the
 * numbers from its own copy of the map, so two may choose one number for two nodes, or two numbers for one
 * node. The map takes only the first. The other command then chooses again, which a node allows until it has a
 * map.
 *
 * The functions return 0, or the exit status after they have printed what is wrong. They may refresh the view,
 * so pointers into its map become invalid.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_JOINERS_H
#define TORC_ADMIN_CHANGE_NODES_JOINERS_H

#include "admin/change/nodes/newcomers.h"
#include "admin/change/nodes/order.h"

struct admin_joiners { /* It is large: keep it in static memory. */
    const char *const *addresses;
    size_t address_count;
    bool whole_machines; /* The other new nodes of the named nodes' machines join too. */
    /* NULL, or the nodes that the joiners replace together. A joiner may have the address of a dead one. */
    const struct cluster_order *leavers;
    uint64_t patience_ms;             /* How long a node may take to answer. */
    struct admin_discovery discovery; /* The nodes. Free it in any case. */
};

/* Asks the nodes, checks them as admin_newcomers_check does, and chooses their numbers. No node changes. */
int admin_joiners_find(struct admin_joiners *joiners, struct admin_view *view);
/* Refuses nodes of the map that are drained, and new nodes whose address the map cannot take. */
int admin_joiners_check(const struct admin_joiners *joiners, const struct cluster_map *map);
/* Gives each node its number, and adds it unless the map has it. The discovery then has the final numbers. */
int admin_joiners_take_in(struct admin_joiners *joiners, struct admin_order *order);

/* Whether the map has given the node's number to another node, or another number to the node. */
bool admin_joiner_is_outrun(const struct cluster_map *map, const struct cluster_map_node *node);

/* A node without the setting zone gets the zone of its host, or else that of the node which it replaces. One node
 * without a zone would keep all zones from counting. Does nothing if `replaces` is 0. */
void admin_joiner_inherit_zone(const struct cluster_map *map, uint32_t replaces,
                               struct cluster_map_node *node);

#endif /* TORC_ADMIN_CHANGE_NODES_JOINERS_H */

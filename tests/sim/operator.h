/*
 * tests/sim/operator -- what an operator does to the cluster with torc-admin, while faults happen.
 *
 * Changes of the map go to all nodes, since the tool does not know which node leads the placement
 * group; the others ignore them.
 */
#ifndef TORC_TESTS_SIM_OPERATOR_H
#define TORC_TESTS_SIM_OPERATOR_H

#include <protobuf-c/protobuf-c.h>

#include "ring/cluster/map.h"
#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h"

struct sim;
struct sim_host;

/* map.c: `init`. */
void map_make(struct sim *sim);
/* Returns the enum cluster_consensus that the operator wants for a group. */
uint32_t map_consensus(const struct sim *sim, uint32_t group);
/* Sends the first map to the nodes without one, and again until all have it. */
void map_send(struct sim *sim);
/* Sends a map to one node, as `init` does. */
void map_send_first(struct sim *sim, uint32_t to, const struct cluster_map *map);
void map_tool_send(struct sim *sim, uint32_t to, enum wire_type type, const ProtobufCMessage *body);
/* The same for a tool that reads its answers. It has a life (sim_route) above MAP_TOOL_LIFE. */
enum { MAP_TOOL_LIFE = 1 };
void map_tool_send_as(struct sim *sim, uint32_t life, uint32_t to, enum wire_type type,
                      const ProtobufCMessage *body);

/* Asks all nodes for a change of the map. */
void map_change(struct sim *sim, Torc__Wire__Place *place);

/* upgrade.c: `upgrade`, which raises the feature level. */
uint32_t upgrade_first_level(const struct sim *sim);
void upgrade_begin(
    struct sim *sim); /* In the runs that want an upgrade from the previous release. */
void upgrade_begin_in(struct sim *sim, uint64_t us, uint32_t level);
void upgrade_give_up(struct sim *sim);
void upgrade_continue(struct sim *sim);

/* fault_moves.c: moves of vnodes, `shard add` and `shard remove`. */
void moves_begin(struct sim *sim);
void moves_continue(struct sim *sim);
/* Returns the newest map that a running node has, or NULL. */
const struct cluster_map *moves_map(const struct sim *sim);
/* Tells the simulator of a group that a node's map has and earlier ones had not. */
void moves_note_group(struct sim *sim, const struct sim_host *host);
/* Asks for another owner of a vnode. */
void moves_order(struct sim *sim, uint32_t vnode, uint32_t target);
/* The same for some vnodes, as the operator does at random times. */
void moves_order_any(struct sim *sim);

/* fault_repairs.c: `node` and `replica`, and crashes at the steps of these changes. */
bool repairs_are_wanted(const struct sim *sim);
uint32_t repairs_first_nodes(const struct sim *sim); /* So many are in the first map. */
/* Returns true for a node that the operator drains and removes. */
bool repairs_may_leave(const struct sim *sim, const struct sim_host *host);
void repairs_add_node(struct sim *sim, struct sim_host *host, uint32_t replaces);
void repairs_set_state(struct sim *sim, uint32_t node, enum cluster_node_state state);
/* Orders a new replica on `node` in the place of this one. */
void repairs_replace(struct sim *sim, uint32_t group, uint64_t replica, uint32_t node);
void repairs_continue(struct sim *sim);
/* Call it after the core's turn. True: a change or an installation has taken a step. */
bool repairs_note_steps(struct sim *sim, struct sim_host *host);
void repairs_crash_at_step(struct sim *sim, struct sim_host *host);
void repairs_note_death(struct sim *sim, struct sim_host *host);

/* second_init.c: sends `init` to a wiped node at the end of a run, and checks that it refuses. */
void second_init_refused(struct sim *sim);

#endif /* TORC_TESTS_SIM_OPERATOR_H */

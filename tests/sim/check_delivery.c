/*
 * Checks that a receiver accepts each message at most once in a life, and none that was sent to an
 * earlier life (docs/understand/messages.md, "Messages"). A repeated vote or request would count
 * twice. lib/wire/dedup.c keeps this rule.
 *
 * HELLO, MAP_REQUEST and ACCESS_REQUEST are left out: they only ask, so receivers accept them again.
 */
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* Returns true if a node gets a message from one that is not in its map. It cannot recognise repeats
 * then. It takes only maps and changes of the map from such a node, which do no harm twice. */
static bool is_stranger(const struct sim *sim, const struct sim_head *head)
{
    if (head->to >= SIM_NODES_MAX)
        return false;
    const struct cluster_map *map = shard_node_map(sim->hosts[head->to].node);
    return map->version == 0 ||
           (head->from < SIM_NODES_MAX && cluster_map_find_node(map, head->from + 1) == NULL);
}

/* Returns true if a router gets a message whose sender now runs from an old copy. That copy uses incarnations again, so
 * the router cannot tell a late message of the original from one of the copy. */
static bool has_twin(const struct sim *sim, const struct sim_packet *packet,
                     const struct wire_envelope *envelope)
{
    if (packet->head.to < SIM_NODES_MAX || packet->head.from >= SIM_NODES_MAX)
        return false;
    const struct sim_host *sender = &sim->hosts[packet->head.from];
    return sender->has_run_on_copy &&
           packet->head.route != sim_route(packet->head.from, sender->life) &&
           envelope->incarnation == sender->superblock.incarnation;
}

void check_delivery(struct sim *sim, struct sim_packet *packet,
                    const struct wire_envelope *envelope, uint32_t life, uint32_t incarnation)
{
    const struct sim_head *head = &packet->head;
    if (head->from == SIM_TOOL || envelope->type == WIRE_TYPE_HELLO ||
        envelope->type == WIRE_TYPE_MAP_REQUEST || envelope->type == WIRE_TYPE_INIT ||
        envelope->type == WIRE_TYPE_ACCESS_REQUEST || is_stranger(sim, head))
        return;
    uint64_t taker = sim_route(head->to, life);
    if (packet->taken == taker && !has_twin(sim, packet, envelope))
        sim_fail(sim, "delivery", "place %u accepts a message from place %u, type %s, twice",
                 head->to, head->from, wire_type_name(envelope->type));
    if (envelope->to_incarnation != 0 && envelope->to_incarnation != incarnation)
        sim_fail(sim, "delivery",
                 "place %u, in its life %u, accepts a message from place %u to its life %u",
                 head->to, incarnation, head->from, envelope->to_incarnation);
    packet->taken = taker;
}

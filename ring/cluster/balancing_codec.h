/*
 * ring/cluster/balancing_codec -- converts between the message Balancing and what a map has of it: its `balancing`
 * and `decided_by`, and the weights and wanted leaders of its groups.
 */
#ifndef TORC_RING_CLUSTER_BALANCING_CODEC_H
#define TORC_RING_CLUSTER_BALANCING_CODEC_H

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/* The message, and all that it points to. */
struct cluster_balancing_message {
    Torc__Wire__Balancing balancing;
    Torc__Wire__BalanceChoice choice;
    Torc__Wire__AutoBalance automatic;
    Torc__Wire__WantedLeaders leaders;
    Torc__Wire__Decision decisions[CLUSTER_DECISIONS_MAX], *decision_list[CLUSTER_DECISIONS_MAX];
    uint32_t *numbers; /* Room for all lists of numbers. */
    size_t number_count;
};

/* Returns the message, which lies in `message`. NULL: the map has nothing for it. Call the next function in
 * both cases. */
Torc__Wire__Balancing *cluster_balancing_message_init(struct cluster_balancing_message *message,
                                                      const struct cluster_map *map,
                                                      const struct base_allocator *allocator);
void cluster_balancing_message_fini(struct cluster_balancing_message *message,
                                    const struct base_allocator *allocator);

/* Puts the message, which may be NULL, into a map that has its groups and ring. False: a list has a wrong size,
 * or names a group or decision that does not exist. cluster_map_flaw checks the other rules. */
bool cluster_balancing_read(const Torc__Wire__Balancing *message, struct cluster_map *map);

/* These replace the weights, or the wanted leaders, of all groups. `message` may be NULL, for none. They skip
 * groups that the map does not have, and return false if there was one. Both lists must have the same size. */
bool cluster_weights_read(const Torc__Wire__BalanceChoice *message, struct cluster_map *map);
bool cluster_wanted_leaders_read(const Torc__Wire__WantedLeaders *message, struct cluster_map *map);

Torc__Wire__AutoBalance cluster_auto_balance_message(const struct cluster_auto_balance *automatic);
struct cluster_auto_balance cluster_auto_balance_read(const Torc__Wire__AutoBalance *message);
Torc__Wire__Decision cluster_decision_message(const struct cluster_decision *decision);
struct cluster_decision cluster_decision_read(const Torc__Wire__Decision *message);

#endif /* TORC_RING_CLUSTER_BALANCING_CODEC_H */

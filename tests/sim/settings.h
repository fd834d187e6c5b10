/*
 * tests/sim/settings -- the operator changes settings of running nodes, as with `torc-admin config set`.
 *
 * In the product the map carries the settings, and each driver gives them to its core at its next look. Here they skip
 * the map. Each node still takes them at its own next look, so nodes have different values for a while.
 */
#ifndef TORC_TESTS_SIM_SETTINGS_H
#define TORC_TESTS_SIM_SETTINGS_H

#include "shard/node/node.h"

struct sim;

/* The settings of shard/settings/list.h that apply at once. */
struct sim_settings {
    uint32_t version; /* 0: nodes have the settings that the seed has drawn. */
    uint64_t replace_after_ms, rebuild_rate_max;
    bool leader_balance, slow_handover;
};

void settings_begin(struct sim *sim);
/* Changes settings or the access record. When the faults have ended, restores the settings of the seed. */
void settings_continue(struct sim *sim);
/* Puts the present values into a node's configuration. */
void settings_give(const struct sim *sim, struct shard_node_config *config);

#endif /* TORC_TESTS_SIM_SETTINGS_H */

/*
 * tests/sim/indexes -- the operator adds and removes indexes of names, as with `torc-admin index`.
 *
 * The checker `indexes` demands that an index has a row for exactly the keys that it covers and that its fill has
 * passed, and that the rows of dropped indexes are due for removal. Otherwise a scan misses keys, or rows stay for ever.
 * At rest, each shard must have filled the indexes of the map, and removed all others. shard/machine/state/names.c keeps
 * these rules. The checker `scan` and the jobs judge the replies.
 */
#ifndef TORC_TESTS_SIM_INDEXES_H
#define TORC_TESTS_SIM_INDEXES_H

#include <stdint.h>

#include "lib/base/prng.h"

struct sim;
struct sim_host;

struct sim_indexes {
    bool are_used;
    struct base_prng prng; /* So runs without indexes draw what they would without this file. */
};

void indexes_begin(struct sim *sim);
void indexes_continue(struct sim *sim);
/* Checks the stored rows of a replica that installs no snapshot. */
void indexes_check(struct sim *sim, const struct sim_host *host, uint32_t group);
bool indexes_are_at_rest(const struct sim *sim, const struct sim_host *leader, uint32_t group);

#endif /* TORC_TESTS_SIM_INDEXES_H */

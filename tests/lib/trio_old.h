/*
 * tests/lib/trio_old -- a trio whose disks an old version has written. This version proposes no entry of an old
 * feature level, so the logs are made up.
 */
#ifndef TORC_TESTS_LIB_TRIO_OLD_H
#define TORC_TESTS_LIB_TRIO_OLD_H

#include "tests/lib/trio_map.h"

/* Gives the nodes of trio_new_at this first map, and restarts them with replicas whose logs have decided the keys
 * key0000, key0001, ... with the value "value". */
void trio_old_init(struct trio *trio, const struct cluster_map *map, unsigned key_count);

struct trio_old_logs {
    const struct cluster_map *map; /* The logs have its groups, owners and epochs. */
    unsigned key_count;
    bool has_expiries; /* Each key is written twice, with different expiries. */
};

/* The same with other logs. */
void trio_old_init_with(struct trio *trio, const struct cluster_map *first,
                        struct trio_old_logs logs);
/* Has a node mark its data with the newest level. */
void trio_old_mark(struct trio *trio, uint32_t id);
/* Does what `torc-admin upgrade` does, with the nodes that run. Runs until all groups serve. */
void trio_old_upgrade(struct trio *trio);

#endif /* TORC_TESTS_LIB_TRIO_OLD_H */

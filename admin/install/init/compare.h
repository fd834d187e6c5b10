/*
 * admin/install/init/compare -- describes how two first maps differ, for an operator whose `init` was refused.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_COMPARE_H
#define TORC_ADMIN_INSTALL_INIT_COMPARE_H

#include "admin/cli/text.h"
#include "ring/cluster/map.h"

/*
 * Returns the differences, such as "it has 3 shards, given were 2; node 4 is not in it".
 *  The text is empty if the maps agree in everything that `init`
 * sets. `existing` may have changed since it was made.
 */
struct admin_text admin_map_compare(const struct cluster_map *existing,
                                    const struct cluster_map *given);

#endif /* TORC_ADMIN_INSTALL_INIT_COMPARE_H */

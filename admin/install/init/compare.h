/*
 * admin/install/init/compare -- describes how two first maps differ, for an operator whose `init` was refused.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_COMPARE_H
#define TORC_ADMIN_INSTALL_INIT_COMPARE_H

#include <stddef.h>

#include "lib/wire/torc.pb-c.h"
#include "ring/cluster/map.h"

/*
 * Writes the differences into `text`, such as "it has 3 shards, given were 2; node 4 is not in it".
 * Cuts the text if it is too long. The text is empty if the maps agree in everything that `init`
 * sets. `existing` may have changed since it was made.
 */
void admin_map_compare(const struct cluster_map *existing, const struct cluster_map *given,
                       char *text, size_t text_size);

#endif /* TORC_ADMIN_INSTALL_INIT_COMPARE_H */

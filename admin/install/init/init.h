/*
 * admin/install/init/init -- `init` sends a cluster its first map, and `format` runs `torc-shard format`.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_INIT_H
#define TORC_ADMIN_INSTALL_INIT_INIT_H

#include "admin/cli/text.h"
#include "admin/install/init/send.h"

/* Returns the warnings about the cluster that was made from `spec`, one per line, or "" if there are
 * none. */
struct admin_text admin_init_warnings(const struct admin_map_spec *spec);

/* The main functions of both commands. */
int admin_init_main(int argc, char **argv);
int admin_format_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSTALL_INIT_INIT_H */

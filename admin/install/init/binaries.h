/*
 * admin/install/init/binaries -- finds the programs that torc-admin runs: torc-shard and torc-router.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_BINARIES_H
#define TORC_ADMIN_INSTALL_INIT_BINARIES_H

#include <limits.h>

struct admin_binaries {
    char shard[PATH_MAX], router[PATH_MAX];
};

/* Finds the binaries in $TORC_BIN_DIR, beside this program, or where the build puts them relative
 * to it. Returns 0, or 2 after it has printed what is missing. */
int admin_dev_find_binaries(struct admin_binaries *ret_binaries);

#endif /* TORC_ADMIN_INSTALL_INIT_BINARIES_H */

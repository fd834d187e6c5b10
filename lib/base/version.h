/*
 * lib/base/version -- torc's version, as INFO and `status` show it, and the feature levels that it
 * supports.
 *
 * The feature level of a cluster limits what its nodes store and send to each other. A version that
 * stores something new gives it a new level, and stores it only after an operator has raised the
 * cluster to that level (`torc-admin upgrade`). Until then, every node can go back to the version
 * before.
 */
#ifndef TORC_LIB_BASE_VERSION_H
#define TORC_LIB_BASE_VERSION_H

#include "lib/base/levels.h"

/* 0.TORC_LEVEL_MAX.PATCH (docs/change/versions.md). Scripts read this line, so it stays one literal. */
#define TORC_VERSION "0.24.0"

enum {
    TORC_LEVEL_MIN = CLUSTER_LEVEL_FIRST, /* Also of released versions that report none. */
    TORC_LEVEL_MAX = CLUSTER_LEVEL_SAFE,
};

#endif /* TORC_LIB_BASE_VERSION_H */

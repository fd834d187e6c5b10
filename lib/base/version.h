/*
 * lib/base/version -- torc's version, as INFO and `status` show it, and the feature levels that it
 * supports.
 *
 * The feature level of a cluster limits what its nodes store and send to each other. A version that
 * stores something new gives it a new level, and stores it only after an operator has raised the
 * cluster to that level (`torc-admin upgrade`). Until then, every node can go back to the version
 * before.
 *
 * Programs serve clients at two levels: that of the previous release, and their own. Nodes still open and replay the
 * data of every older level, but serve nobody until the operator has raised it.
 */
#ifndef TORC_LIB_BASE_VERSION_H
#define TORC_LIB_BASE_VERSION_H

#include "lib/base/levels.h"

/* 0.TORC_LEVEL_MAX.PATCH (docs/change/versions.md). Scripts read this line, so it stays one literal. */
#define TORC_VERSION "0.24.0"

enum {
    TORC_LEVEL_MIN = CLUSTER_LEVEL_FIRST,    /* The lowest level whose data opens. */
    TORC_LEVEL_SERVED = CLUSTER_LEVEL_COSTS, /* The lowest level at which clients are served. */
    TORC_LEVEL_MAX = CLUSTER_LEVEL_SAFE,
};

static_assert(TORC_LEVEL_MAX - TORC_LEVEL_SERVED <= 1,
              "a new level ends the service at the oldest one: raise TORC_LEVEL_SERVED");

#endif /* TORC_LIB_BASE_VERSION_H */

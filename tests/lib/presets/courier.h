/*
 * tests/lib/presets/courier -- the configuration that torc-router gives its courier by default.
 */
#ifndef TORC_TESTS_LIB_PRESETS_COURIER_H
#define TORC_TESTS_LIB_PRESETS_COURIER_H

#include "router/courier/courier.h"

/* Sizes that follow the memory have their minimum. The caller adds the cluster, the client and the seeds. */
struct router_courier_config presets_courier(void);

#endif /* TORC_TESTS_LIB_PRESETS_COURIER_H */

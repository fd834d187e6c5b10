/*
 * tests/lib/presets/router -- the configuration that torc-router gives its core by default.
 */
#ifndef TORC_TESTS_LIB_PRESETS_ROUTER_H
#define TORC_TESTS_LIB_PRESETS_ROUTER_H

#include "router/router.h"

/* Sizes that follow the memory have their minimum. The caller completes the courier, as for presets_courier. */
struct router_config presets_router(void);

#endif /* TORC_TESTS_LIB_PRESETS_ROUTER_H */

/*
 * tests/sim/weeks/tenants -- the true size and load of each vnode at each time.
 */
#ifndef TORC_TESTS_SIM_WEEKS_TENANTS_H
#define TORC_TESTS_SIM_WEEKS_TENANTS_H

#include "lib/base/prng.h"
#include "ring/cluster/map.h"
#include "tests/sim/weeks/scenario.h"

struct vnode {
    /* The means over a day, without bursts. Loads are requests per minute. */
    double bytes, load;
    double present_bytes, present_load;
    /* The inputs of those amounts. */
    double growth, hot_load, weekend_load;
    double tenant_bytes, tenant_load; /* The part that follows the tenant's day. */
    uint32_t peak_hour;
};

struct tenants {
    const struct scenario *scenario;
    struct base_prng prng;
    struct vnode *vnodes;
    uint32_t count;
    uint32_t burst_shard;
    uint64_t burst_until_ms;
    uint64_t shifted_ms; /* When the hot spot last moved. */
};

void tenants_init(struct tenants *tenants, const struct scenario *scenario,
                  const struct cluster_map *map, uint64_t seed);
void tenants_fini(struct tenants *tenants);
/* Call it once for each step. */
void tenants_advance(struct tenants *tenants, const struct cluster_map *map, uint64_t now_ms);

#endif /* TORC_TESTS_SIM_WEEKS_TENANTS_H */

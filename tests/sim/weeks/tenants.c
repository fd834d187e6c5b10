#include "tests/sim/weeks/tenants.h"

#include <stdlib.h>

#include "lib/base/assert.h"

#define SHARD_BYTES (20 * GIB)
#define SHARD_LOAD  (5000.0 * 60)
enum {
    TENANTS_PER_SHARD = 10,
    HOT_VNODES = 12,
    HOT_DAYS = 4,
    SHIFT_DAY = 6 * 7 + 4,
    STEPS_PER_DAY = DAY_MS / STEP_MS
};

static uint32_t draw(struct tenants *tenants, uint32_t count)
{
    return (uint32_t)base_prng_range(&tenants->prng, 0, count - 1);
}

/* Each tenant has a hash tag, and so one vnode. Tenants have two thirds of all data and load, and the largest ones
 * are cut to half a shard's share: TWINS is the scenario for vnodes that are too large to share. */
static void add_tenants(struct tenants *tenants)
{
    const struct scenario *scenario = tenants->scenario;
    uint32_t count = TENANTS_PER_SHARD * scenario->shards;
    double sum = 0;
    for (uint32_t n = 1; n <= count; n++)
        sum += 1.0 / n;
    for (uint32_t n = 1; n <= count; n++) {
        struct vnode *vnode = &tenants->vnodes[draw(tenants, tenants->count)];
        double shares = 2.0 * scenario->shards / 3 / sum / n;
        shares = shares < 0.4 ? shares : 0.4;
        if (vnode->tenant_bytes > 0 && vnode->tenant_bytes / SHARD_BYTES + shares > 0.4)
            continue;
        vnode->tenant_bytes += shares * SHARD_BYTES;
        vnode->tenant_load += shares * SHARD_LOAD * (75 + draw(tenants, 51)) / 100;
        vnode->peak_hour = draw(tenants, 24);
        if ((scenario->traits & GROWING) && shares < 0.1 && draw(tenants, 8) == 0)
            vnode->growth += shares * SHARD_BYTES / 10 / STEPS_PER_DAY;
    }
    for (struct vnode *vnode = tenants->vnodes; vnode < tenants->vnodes + tenants->count; vnode++) {
        vnode->bytes = vnode->bytes / 3 + vnode->tenant_bytes;
        vnode->load = vnode->load / 3 + vnode->tenant_load;
    }
}

/* Adds load to at most `count` vnodes of a shard. Returns how many it has found. */
static uint32_t heat(struct tenants *tenants, const struct cluster_map *map, uint32_t count,
                     double load)
{
    uint32_t first = draw(tenants, tenants->count), shard = map->owners[first], found = 0;
    for (uint32_t i = 0; i < tenants->count; i++) {
        uint32_t v = (first + i) % tenants->count;
        struct vnode *vnode = &tenants->vnodes[v];
        vnode->load -= vnode->hot_load;
        vnode->hot_load = 0;
        if (map->owners[v] != shard || found == count || vnode->tenant_load > SHARD_LOAD / 10)
            continue;
        vnode->hot_load = load;
        vnode->load += load;
        found++;
    }
    return found;
}

void tenants_init(struct tenants *tenants, const struct scenario *scenario,
                  const struct cluster_map *map, uint64_t seed)
{
    *tenants = (struct tenants){.scenario = scenario,
                                .prng = base_prng_seeded(seed),
                                .count = UINT32_C(1) << map->vnode_bits};
    tenants->vnodes = calloc(tenants->count, sizeof(*tenants->vnodes));
    TORC_ASSERT(tenants->vnodes != NULL);
    double part = (scenario->traits & TINY) ? 0 : (double)scenario->shards / tenants->count;
    for (uint32_t v = 0; v < tenants->count; v++)
        tenants->vnodes[v] = (struct vnode){.bytes = part * SHARD_BYTES, .load = part * SHARD_LOAD};
    if (scenario->traits & SKEWED)
        add_tenants(tenants);
    if (scenario->traits & TWINS) {
        uint32_t found = heat(tenants, map, scenario->shards + 1, 30 * SHARD_LOAD);
        TORC_ASSERT(found == scenario->shards + 1);
    }
}

void tenants_fini(struct tenants *tenants)
{
    free(tenants->vnodes);
}

static void scatter_keys(struct tenants *tenants)
{
    for (uint32_t v = 0; v < tenants->count; v++)
        tenants->vnodes[v].bytes = tenants->vnodes[v].load = 0;
    for (int i = 0; i < 10; i++) {
        struct vnode *vnode = &tenants->vnodes[draw(tenants, tenants->count)];
        vnode->bytes += 50000;
        vnode->load += 300;
    }
}

/* A run begins on a Monday. */
static void follow_week(struct tenants *tenants, uint64_t now_ms)
{
    uint64_t week_ms = now_ms % (7 * DAY_MS);
    if (week_ms != 5 * DAY_MS && week_ms != 0)
        return;
    struct vnode *busiest = tenants->vnodes;
    for (struct vnode *vnode = busiest; vnode < tenants->vnodes + tenants->count; vnode++)
        busiest = vnode->tenant_load > busiest->tenant_load ? vnode : busiest;
    busiest->load -= busiest->weekend_load;
    busiest->weekend_load = week_ms == 0 ? 0 : 1.5 * SHARD_LOAD - busiest->load;
    busiest->load += busiest->weekend_load;
}

/* Returns by how much of its mean a tenant is above it, from -0.8 to 0.8. */
static double swing(uint32_t peak_hour, uint64_t now_ms)
{
    uint64_t since_ms = (now_ms + DAY_MS - peak_hour * HOUR_MS) % DAY_MS;
    uint64_t away_ms = since_ms < DAY_MS / 2 ? since_ms : DAY_MS - since_ms;
    return 0.8 - 3.2 * (double)away_ms / (double)DAY_MS;
}

void tenants_advance(struct tenants *tenants, const struct cluster_map *map, uint64_t now_ms)
{
    unsigned traits = tenants->scenario->traits;
    double swings[24];
    if ((traits & TINY) && now_ms % (6 * HOUR_MS) == 0)
        scatter_keys(tenants);
    if (traits & WEEKLY)
        follow_week(tenants, now_ms);
    if (((traits & WANDERING) && now_ms % (HOT_DAYS * DAY_MS) == DAY_MS) ||
        ((traits & SHIFT) && now_ms == SHIFT_DAY * DAY_MS)) {
        (void)heat(tenants, map, HOT_VNODES, SHARD_LOAD * 2 / HOT_VNODES);
        tenants->shifted_ms = now_ms;
    }
    /* Two bursts in a row would be an imbalance that lasts. */
    if ((traits & BURSTS) && now_ms >= tenants->burst_until_ms + HOUR_MS &&
        draw(tenants, 48) == 0) {
        tenants->burst_shard = map->owners[draw(tenants, tenants->count)];
        tenants->burst_until_ms = now_ms + (1 + draw(tenants, 4)) * STEP_MS;
    }
    for (uint32_t hour = 0; hour < 24; hour++)
        swings[hour] = swing(hour, now_ms);
    for (uint32_t v = 0; v < tenants->count; v++) {
        struct vnode *vnode = &tenants->vnodes[v];
        double above = swings[vnode->peak_hour];
        vnode->bytes += vnode->growth;
        vnode->present_bytes = vnode->bytes + ((traits & TIDES) ? above * vnode->tenant_bytes : 0);
        vnode->present_load = vnode->load + ((traits & DAILY) ? above * vnode->tenant_load : 0);
        if (now_ms < tenants->burst_until_ms && map->owners[v] == tenants->burst_shard)
            vnode->present_load *= 5;
    }
}

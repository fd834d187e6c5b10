#include "ring/order/tolerance.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/usage.h"

enum {
    SIZE_TOLERANCE_PERCENT = 4,
    SIZE_NOISE = 4096,
    LOAD_TOLERANCE_PERCENT = 10, /* Two measurements of a steady load differ by some percent. */
    LOAD_NOISE_MIN = 10 * 60,    /* Ten reads per second. */
};

/* Requests come by chance, so a count of N is off by about its root. Returns four such errors of a shard's load. */
static uint64_t load_noise(const struct ring_balance_request *request, uint64_t span_ms)
{
    uint64_t total = 0, root = 0;
    for (uint32_t v = 0; v < request->vnode_count; v++)
        total += base_min(request->vnodes[v].amount, RING_BALANCE_AMOUNT_MAX);
    uint64_t variance =
        base_min(total / request->shard_count, CLUSTER_AMOUNT_MAX) * 60000 / (span_ms + 1);
    for (uint64_t bit = UINT64_C(1) << 31; bit > 0; bit /= 2)
        root += (root + bit) * (root + bit) <= variance ? bit : 0;
    return LOAD_NOISE_MIN + 4 * root;
}

void order_tolerance_of_vnodes(struct ring_balance_request *request, uint32_t load_span_ms)
{
    TORC_ASSERT(request->shard_count > 0);
    request->tolerance_per_mille =
        10 * (request->by_load ? LOAD_TOLERANCE_PERCENT : SIZE_TOLERANCE_PERCENT);
    request->goal_per_mille = request->tolerance_per_mille / 2;
    request->noise = request->by_load ? load_noise(request, load_span_ms) : SIZE_NOISE;
}

struct cluster_plan_options order_tolerance_of_nodes(enum cluster_measure by)
{
    bool by_load = by == CLUSTER_BY_LOAD;
    return (struct cluster_plan_options){
        .by = by,
        .tolerance_percent = by_load ? LOAD_TOLERANCE_PERCENT : CLUSTER_TOLERANCE_PERCENT_DEFAULT,
        .slight = by_load ? RING_USAGE_IDLE_LOAD : CLUSTER_SLIGHT_BYTES};
}

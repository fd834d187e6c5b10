/* The planted bugs of router/cache/ that need code of their own. lib/base/mutant.h says what each does. */
#include "router/cache/cache.h"

#include "router/connection/connection.h"
#include "tests/sim/planted/narrow.h"
#include "tests/sim/planted/wrap.h"

static bool has_miss(const struct router *router)
{
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->miss_count > 0)
            return true;
    }
    return false;
}

WRAP(router_cache_take);
void wrapped_router_cache_take(struct router *router, const struct wire_change *change)
{
    TORC_ONLY_IF(MISS_OUTLIVES_CHANGE, has_miss(router));
    real_router_cache_take(router, change);
}

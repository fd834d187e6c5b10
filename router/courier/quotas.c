#include "router/courier/quotas.h"

#include <stdio.h>

#include "lib/base/units.h"
#include "router/courier/courier_int.h"

bool router_quotas_are_reached(const struct router_courier *courier)
{
    return courier->map != NULL && courier->map->quotas.is_reached &&
           !courier->config.ignores_quotas;
}

struct router_quota_text router_quota_refusal(const struct router_courier *courier,
                                              uint8_t database, enum cluster_quota_state state)
{
    struct router_quota_text refusal = {""};
    char size[BASE_UNITS_SIZE];
    if (router_quotas_are_reached(courier) && courier->map->quotas.states[database] >= state)
        snprintf(
            refusal.text, sizeof(refusal.text),
            "OOM database %u has reached its quota of %s; delete keys, or have the quota raised",
            database, base_format_bytes(courier->map->quotas.bytes[database], size));
    return refusal;
}

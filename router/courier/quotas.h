/*
 * router/courier/quotas -- tells by the map whether a database takes more data (docs/run/tenants.md#quotas).
 */
#ifndef TORC_ROUTER_COURIER_QUOTAS_H
#define TORC_ROUTER_COURIER_QUOTAS_H

#include "router/courier/courier.h"

enum { ROUTER_QUOTA_TEXT_SIZE = 128 };

struct router_quota_text {
    char text[ROUTER_QUOTA_TEXT_SIZE];
};

/* False: no write need be checked. */
bool router_quotas_are_reached(const struct router_courier *courier);
/* Returns the error for a write if the database is at least in this state, and else an empty text. */
struct router_quota_text router_quota_refusal(const struct router_courier *courier,
                                              uint8_t database, enum cluster_quota_state state);

#endif /* TORC_ROUTER_COURIER_QUOTAS_H */

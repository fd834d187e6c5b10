/*
 * router/courier/users_lease -- keeps a lease on the copy of the users, from a majority of the placement group's voters
 * (docs/understand/security.md#leases-on-the-users).
 */
#include "lib/access/lease.h"
#include "router/courier/courier_int.h"

enum {
    LEASE_US = ACCESS_LEASE_MS * 1000,
    RENEW_US = ACCESS_LEASE_RENEW_MS * 1000,
    /* Commands wait no longer for a lease. So they run while the placement group has no majority. */
    PATIENCE_US = 1000 * 1000,
    RETRY_US = 50 * 1000, /* While they wait. A request is lost if its connection is not up yet. */
};

uint64_t router_courier_users_leased_until_us(const struct router_courier *courier)
{
    return router_users_need_lease(courier) ? courier->users.lease_until_us : BASE_NEVER;
}

/* Whether the router has just started or was stalled, so that the silence of the nodes means nothing. A router whose
 * every turn is that long must still run commands, so a stall during the wait does not prolong it. */
static bool has_not_asked(const struct router_courier *courier)
{
    const struct router_users_copy *users = &courier->users;
    return users->asked_us == 0 || (courier->now_us >= users->asked_us + 2 * (uint64_t)RENEW_US &&
                                    users->asked_us >= users->patient_until_us);
}

bool router_courier_awaits_lease(const struct router_courier *courier)
{
    return router_users_lack_lease(courier) &&
           (courier->now_us < courier->users.patient_until_us || has_not_asked(courier));
}

void router_courier_obey_users(struct router_courier *courier, bool has_denied_calls)
{
    courier->users.has_denied_calls = has_denied_calls;
    if (!has_denied_calls)
        courier->users.obeyed_version = courier->users.record.version;
}

void router_users_lease_doubt(struct router_courier *courier)
{
    courier->users.patient_until_us = courier->now_us + PATIENCE_US;
}

static uint64_t ask_at_us(const struct router_courier *courier)
{
    const struct router_users_copy *users = &courier->users;
    if (users->asked_us == 0 || users->asked_version != users->record.version)
        return 0; /* The result of a change waits for this request. */
    return users->asked_us + (router_courier_awaits_lease(courier) ? RETRY_US : RENEW_US);
}

void router_users_lease_send(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    if (!router_users_need_lease(courier))
        return;
    if (courier->now_us >= ask_at_us(courier)) {
        const struct router_map_group *group = &courier->map->placement;
        Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
        if (has_not_asked(courier))
            router_users_lease_doubt(courier);
        request.known_version = users->asked_version = users->record.version;
        request.asked_us = users->asked_us = courier->now_us;
        for (uint32_t i = 0; i < group->voter_count; i++) {
            const struct cluster_map_node *node =
                router_map_node_find(courier->map, group->nodes[i]);
            router_courier_send(courier, router_courier_node_peer(courier, node), node->id,
                                WIRE_TYPE_ACCESS_REQUEST, &request.base);
        }
    }
    router_courier_wake(courier, ask_at_us(courier));
}

void router_users_lease_take(struct router_courier *courier, uint32_t node, uint64_t granted_us)
{
    struct router_users_copy *users = &courier->users;
    if (granted_us == 0 || granted_us > users->asked_us || !router_users_need_lease(courier))
        return;
    const struct router_map_group *group = &courier->map->placement;
    for (uint32_t i = 0; i < group->voter_count; i++) {
        if (group->nodes[i] == node)
            users->grants[i] = (struct router_grant){node, granted_us + LEASE_US};
        else if (group->nodes[i] != users->grants[i].node) /* The voters have changed. */
            users->grants[i] = (struct router_grant){0};
    }
    for (uint32_t i = 0; i < group->voter_count; i++) {
        uint32_t count = 0;
        for (uint32_t k = 0; k < group->voter_count; k++)
            count += users->grants[k].until_us >= users->grants[i].until_us;
        if (count > group->voter_count / 2 && users->grants[i].until_us > users->lease_until_us)
            users->lease_until_us = users->grants[i].until_us;
    }
    if (!router_users_lack_lease(courier))
        users->patient_until_us = 0;
}

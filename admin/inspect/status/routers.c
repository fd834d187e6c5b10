#include "admin/inspect/status/routers.h"

#include "admin/cli/report.h"
#include "admin/client/routers.h"
#include "admin/inspect/status/failures.h"
#include "ring/cluster/map.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    CERTIFICATE_DAYS = 14, /* As in problems.def, and in the alert TorcCertificateExpires. */
};

#define RENEWAL_HELP                                                                               \
    "`torc-admin cluster cert` issues a new one; your own goes into the router's tls-cert-file "   \
    "(docs/run/security.md#renewing-a-certificate)"

/* Such a node may serve routers of its own version, of which nobody else knows. */
static bool has_earlier_node(const struct admin_status *status)
{
    for (size_t i = 0; i < status->count; i++) {
        const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
        if (reply != NULL && reply->level_max < CLUSTER_LEVEL_CONFIG)
            return true;
    }
    return false;
}

/* A node that has just started knows no router yet, and that is no outage. */
static void absence_judge(const struct admin_routers *routers, struct admin_health *health)
{
    bool was_there = routers->is_expected || routers->counts[WIRE_ROUTER_REFUSED] > 0;
    if (!was_there || !routers->is_complete || routers->counts[WIRE_ROUTER_SERVING] > 0)
        return;
    const struct admin_about about = admin_about_outage(admin_about_cluster(ADMIN_NO_ROUTER));
    if (routers->refused_peer[0] != '\0')
        admin_health_add(health, about,
                         "no router serves, so Redis clients cannot use the cluster, and the nodes "
                         "refuse a key from %s: " ADMIN_ADVICE
                         "start a router with a key that `torc-admin access list` shows",
                         routers->refused_peer);
    else
        admin_health_add(health, about,
                         "no router serves, so Redis clients cannot use the cluster: " ADMIN_ADVICE
                         "start a router, and read its log if it exits. If the cluster needs no "
                         "router any more, run `torc-admin router forget`");
}

static void state_judge(const struct admin_router *router, struct admin_health *health)
{
    char time[ADMIN_NUMBER_SIZE];
    if (router->state == WIRE_ROUTER_REFUSED)
        admin_health_add(
            health, admin_about_cluster(ADMIN_ROUTER_REFUSED),
            "the router at %s serves no client, because its key '%s' was "
            "revoked: " ADMIN_ADVICE "stop the router, or restart it with a key from "
            "`torc-admin access add NAME --role router`. If the revocation was a mistake, "
            "give that command the old key with --file",
            router->address, router->key);
    if (router->state == WIRE_ROUTER_UNREACHABLE && router->silent_ms < WIRE_ROUTER_MISSED_MS)
        admin_health_add(
            health, admin_about_cluster(ADMIN_ROUTER_UNREACHABLE),
            "the router at %s has been unreachable for %s: " ADMIN_ADVICE
            "restart it, or check its network. If it is gone for good, run "
            "`torc-admin router forget`, or wait until it has been gone for 15 minutes",
            router->address, admin_duration(router->silent_ms, time));
}

/* Whether clients have no other way to this router than a port whose certificate has expired. */
static bool locks_out(const struct admin_router *router, uint64_t unix_ms)
{
    uint64_t expiry_ms = admin_router_expiry_ms(router);
    return expiry_ms != 0 && expiry_ms <= unix_ms && router->report->listen[0] == '\0';
}

static void certificates_judge(const struct admin_routers *routers, uint64_t unix_ms,
                               struct admin_health *health)
{
    struct admin_about expired = admin_about_cluster(ADMIN_CERTIFICATE_EXPIRING);
    size_t locking = 0;
    for (size_t i = 0; i < routers->count; i++)
        locking +=
            routers->list[i].state == WIRE_ROUTER_SERVING && locks_out(&routers->list[i], unix_ms);
    if (locking == routers->counts[WIRE_ROUTER_SERVING])
        expired = admin_about_outage(expired);
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        uint64_t expiry_ms = admin_router_expiry_ms(router);
        char date[ADMIN_NUMBER_SIZE];
        if (router->state != WIRE_ROUTER_SERVING || expiry_ms == 0)
            continue;
        if (expiry_ms <= unix_ms)
            admin_health_add(health, expired,
                             "the certificate of the router at %s expired at %s, so TLS clients "
                             "refuse to connect: " ADMIN_ADVICE RENEWAL_HELP,
                             router->address, admin_date(expiry_ms, "?", date));
        else if (expiry_ms - unix_ms < (uint64_t)CERTIFICATE_DAYS * DAY_MS)
            admin_health_add(health, admin_about_cluster(ADMIN_CERTIFICATE_EXPIRING),
                             "the certificate of the router at %s expires at %s, and TLS clients "
                             "then refuse to connect: " ADMIN_ADVICE RENEWAL_HELP,
                             router->address, admin_date(expiry_ms, "?", date));
    }
}

void admin_routers_judge(const struct admin_status *status, struct admin_health *health)
{
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    if (!has_earlier_node(status))
        absence_judge(&routers, health);
    for (size_t i = 0; i < routers.count; i++)
        state_judge(&routers.list[i], health);
    admin_failures_judge(status, &routers, health);
    certificates_judge(&routers, admin_unix_ms(), health);
    if (routers.is_full)
        admin_health_note(health, "more than %d routers serve, and the others are not listed",
                          WIRE_ROUTERS_MAX);
    admin_routers_free(&routers);
}

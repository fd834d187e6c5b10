#include "admin/inspect/status/routers.h"

#include "admin/cli/report.h"
#include "admin/client/machines.h"
#include "admin/inspect/status/advice.h"
#include "admin/inspect/status/failures.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    CERTIFICATE_DAYS = 14, /* As in problems.def, and in the alert TorcCertificateExpires. */
};

#define RENEWAL_HELP                                                                               \
    "%s. A certificate of your own goes into the router's tls-cert-file "                          \
    "(docs/run/security.md#renewing-a-certificate)"

/* A node that has just started knows no router yet, and that is no outage. */
static void absence_judge(const struct admin_machines *machines, struct admin_health *health)
{
    const struct admin_routers *routers = &machines->routers;
    bool was_there = routers->is_expected || routers->counts[WIRE_ROUTER_REFUSED] > 0;
    if (!was_there || !routers->is_complete || routers->counts[WIRE_ROUTER_SERVING] > 0)
        return;
    const struct admin_about about = admin_about_outage(admin_about_cluster(ADMIN_NO_ROUTER));
    if (routers->refused_peer[0] != '\0')
        ADMIN_HEALTH_ADVISE(health, about,
                            admin_text("no router serves, so Redis clients cannot use the cluster, "
                                       "and the nodes refuse a key from %s",
                                       routers->refused_peer),
                            ": ", "start a router with a key that %s shows",
                            ADMIN_COMMAND("access list"));
    else
        ADMIN_HEALTH_ADVISE(
            health, about, admin_text("no router serves, so Redis clients cannot use the cluster"),
            ": ",
            "%s, and read its log if it exits. If the cluster needs no router any more, run %s",
            admin_advice_start_router(machines).text, ADMIN_COMMAND("router forget"));
}

static struct admin_about about_router(enum admin_code code, const struct admin_machines *machines,
                                       size_t at)
{
    struct admin_about about = admin_about_cluster(code);
    const struct admin_machine *machine = machines->of_router[at];
    about.machine = machine == NULL ? NULL : machine->name;
    about.lacks_node = machine != NULL && machine->nodes > 0 && machine->nodes_up == 0 &&
                       machines->routers.list[at].state == WIRE_ROUTER_UNREACHABLE;
    return about;
}

static void state_judge(const struct admin_machines *machines, size_t at,
                        struct admin_health *health)
{
    const struct admin_router *router = &machines->routers.list[at];
    if (router->state == WIRE_ROUTER_REFUSED)
        ADMIN_HEALTH_ADVISE(
            health, about_router(ADMIN_ROUTER_REFUSED, machines, at),
            admin_text("the router at %s serves no client, because its key '%s' was revoked",
                       router->address, router->key),
            ": ",
            "stop the router, or restart it with a key from %s. If the revocation was a mistake, "
            "give that command the old key with --file",
            ADMIN_COMMAND("access add NAME --role router"));
    if (router->state == WIRE_ROUTER_UNREACHABLE && router->silent_ms < WIRE_ROUTER_MISSED_MS)
        ADMIN_HEALTH_ADVISE(health, about_router(ADMIN_ROUTER_UNREACHABLE, machines, at),
                            admin_text("the router at %s has been unreachable for %s",
                                       router->address, admin_duration(router->silent_ms).text),
                            ": ",
                            "%s, or check its network. If it is gone for good, %s, or wait until "
                            "it has been gone for 15 minutes",
                            admin_advice_start(router->address).text,
                            admin_advice_forget(router).text);
}

/* Whether clients have no other way to this router than a port whose certificate has expired. */
static bool locks_out(const struct admin_router *router, uint64_t unix_ms)
{
    uint64_t expiry_ms = admin_router_expiry_ms(router);
    return expiry_ms != 0 && expiry_ms <= unix_ms && router->report->listen[0] == '\0';
}

static void certificates_judge(const struct admin_machines *machines, uint64_t unix_ms,
                               struct admin_health *health)
{
    const struct admin_routers *routers = &machines->routers;
    const struct admin_text renew = admin_advice_renew(machines);
    size_t locking = 0;
    for (size_t i = 0; i < routers->count; i++)
        locking +=
            routers->list[i].state == WIRE_ROUTER_SERVING && locks_out(&routers->list[i], unix_ms);
    const bool locks_all = locking == routers->counts[WIRE_ROUTER_SERVING];
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        uint64_t expiry_ms = admin_router_expiry_ms(router);
        if (router->state != WIRE_ROUTER_SERVING || expiry_ms == 0)
            continue;
        const struct admin_about about = about_router(ADMIN_CERTIFICATE_EXPIRING, machines, i);
        if (expiry_ms <= unix_ms)
            ADMIN_HEALTH_ADVISE(health, locks_all ? admin_about_outage(about) : about,
                                admin_text("the certificate of the router at %s expired at %s, so "
                                           "TLS clients refuse to connect",
                                           router->address, admin_date(expiry_ms, "?").text),
                                ": ", RENEWAL_HELP, renew.text);
        else if (expiry_ms - unix_ms < (uint64_t)CERTIFICATE_DAYS * DAY_MS)
            ADMIN_HEALTH_ADVISE(health, about,
                                admin_text("the certificate of the router at %s expires at %s, and "
                                           "TLS clients then refuse to connect",
                                           router->address, admin_date(expiry_ms, "?").text),
                                ": ", RENEWAL_HELP, renew.text);
    }
}

/* certificates_judge tells of an expired certificate. */
static void refusals_judge(const struct admin_machines *machines, uint64_t unix_ms,
                           struct admin_health *health)
{
    const struct admin_routers *routers = &machines->routers;
    bool has_open = false;
    for (size_t i = 0; i < routers->count; i++)
        has_open |= admin_router_is_ready(&routers->list[i]) &&
                    routers->list[i].report->refusal == WIRE_REFUSAL_NONE;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        uint32_t refusal =
            router->state == WIRE_ROUTER_SERVING ? router->report->refusal : WIRE_REFUSAL_NONE;
        bool is_full = refusal == WIRE_REFUSAL_FULL || refusal == WIRE_REFUSAL_TLS_FULL;
        struct admin_about about =
            about_router(is_full ? ADMIN_ROUTER_FULL : ADMIN_ROUTER_LOCKS_OUT, machines, i);
        about.is_outage = !has_open;
        if (is_full)
            ADMIN_HEALTH_ADD(health, about,
                             "the router at %s refuses new clients, because its %s have reached %s",
                             router->address,
                             admin_counted(router->report->clients, "connection").text,
                             refusal == WIRE_REFUSAL_FULL
                                 ? "the limit clients_max"
                                 : "the limit for TLS, which is half of clients_size_max");
        else if (refusal == WIRE_REFUSAL_NO_PASSWORD)
            ADMIN_HEALTH_ADD(health, about,
                             "the router at %s refuses the clients of other machines, because the "
                             "user default has no password",
                             router->address);
        else if (refusal == WIRE_REFUSAL_CERTIFICATE && admin_router_expiry_ms(router) > unix_ms)
            ADMIN_HEALTH_ADD(health, about,
                             "TLS clients refuse the certificate of the router at %s, which is not "
                             "valid by that machine's clock",
                             router->address);
    }
}

void admin_routers_judge(const struct admin_status *status, struct admin_health *health)
{
    struct admin_machines machines;
    admin_machines_find(status, &machines);
    absence_judge(&machines, health);
    for (size_t i = 0; i < machines.routers.count; i++)
        state_judge(&machines, i, health);
    admin_failures_judge(status, &machines.routers, health);
    certificates_judge(&machines, admin_unix_ms(), health);
    refusals_judge(&machines, admin_unix_ms(), health);
    if (machines.routers.is_full)
        admin_health_note(health, "more than %d routers serve, and the others are not listed",
                          WIRE_ROUTERS_MAX);
    admin_machines_free(&machines);
}

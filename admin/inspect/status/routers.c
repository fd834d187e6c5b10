#include "admin/inspect/status/routers.h"

#include "admin/cli/report.h"
#include "admin/client/machines.h"
#include "admin/inspect/status/advice.h"
#include "admin/inspect/status/failures.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    CERTIFICATE_DAYS = 14, /* As in problems.def, and in the alert TorcCertificateExpires. */
};

/* A node that has just started knows no router yet, and that is no outage. */
static void absence_judge(const struct admin_machines *machines, struct admin_health *health)
{
    const struct admin_routers *routers = &machines->routers;
    bool was_there = routers->is_expected || routers->counts[WIRE_ROUTER_REFUSED] > 0;
    if (!was_there || !routers->is_complete || routers->counts[WIRE_ROUTER_SERVING] > 0)
        return;
    const struct admin_about about = admin_about_outage(admin_about_cluster());
    if (routers->refused_peer[0] != '\0')
        ADMIN_HEALTH_ADD(health, about, NO_ROUTER_ADMITTED, routers->refused_peer);
    else
        ADMIN_HEALTH_ADD(health, about, NO_ROUTER, admin_advice_start_router(machines).text);
}

static struct admin_about about_router(const struct admin_machines *machines, size_t at)
{
    struct admin_about about = admin_about_cluster();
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
        ADMIN_HEALTH_ADD(health, about_router(machines, at), ROUTER_REFUSED, router->address,
                         router->key);
    if (router->state == WIRE_ROUTER_UNREACHABLE && router->silent_ms < WIRE_ROUTER_MISSED_MS)
        ADMIN_HEALTH_ADD(health, about_router(machines, at), ROUTER_UNREACHABLE, router->address,
                         admin_duration(router->silent_ms).text,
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
        const struct admin_about about = about_router(machines, i);
        if (expiry_ms <= unix_ms)
            ADMIN_HEALTH_ADD(health, locks_all ? admin_about_outage(about) : about,
                             CERTIFICATE_EXPIRED, router->address, admin_date(expiry_ms, "?").text,
                             renew.text);
        else if (expiry_ms - unix_ms < (uint64_t)CERTIFICATE_DAYS * DAY_MS)
            ADMIN_HEALTH_ADD(health, about, CERTIFICATE_EXPIRES, router->address,
                             admin_date(expiry_ms, "?").text, renew.text);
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
        struct admin_about about = about_router(machines, i);
        about.is_outage = !has_open;
        if (refusal == WIRE_REFUSAL_FULL || refusal == WIRE_REFUSAL_TLS_FULL)
            ADMIN_HEALTH_ADD(health, about, ROUTER_FULL, router->address,
                             admin_counted(router->report->clients, "connection").text,
                             refusal == WIRE_REFUSAL_FULL
                                 ? "the limit clients_max"
                                 : "the limit for TLS, which is half of clients_size_max");
        else if (refusal == WIRE_REFUSAL_NO_PASSWORD)
            ADMIN_HEALTH_ADD(health, about, NO_PASSWORD, router->address);
        else if (refusal == WIRE_REFUSAL_CERTIFICATE && admin_router_expiry_ms(router) > unix_ms)
            ADMIN_HEALTH_ADD(health, about, CERTIFICATE_EARLY, router->address);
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
        ADMIN_HEALTH_NOTE(health, ROUTERS_UNLISTED, WIRE_ROUTERS_MAX);
    admin_machines_free(&machines);
}

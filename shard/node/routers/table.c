#include "shard/node/routers/table.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"

enum { MISSED_REPORTS_MS = 3000 }; /* Routers report every second. */

uint64_t node_router_silent_ms(const struct node_router *router, uint64_t now_ms)
{
    return now_ms - (router->is_refused ? router->refused_ms : router->heard_ms);
}

/* A refused router cannot say that it stops. Whoever has revoked its key wants it gone, so its silence counts as
 * a stop. */
enum wire_router_state node_router_state(const struct node_router *router, uint64_t now_ms)
{
    bool is_silent = node_router_silent_ms(router, now_ms) >= WIRE_ROUTER_SILENT_MS;
    if (router->is_refused)
        return is_silent ? WIRE_ROUTER_STOPPED : WIRE_ROUTER_REFUSED;
    if (router->is_stopping)
        return WIRE_ROUTER_STOPPED;
    return is_silent ? WIRE_ROUTER_UNREACHABLE : WIRE_ROUTER_SERVING;
}

/* ---- Removing ---- */

static void remove_at(struct node_router_table *table, size_t at)
{
    TORC_ASSERT(at < table->count);
    base_free(table->allocator, table->list[at].report, table->list[at].report_size);
    table->count--;
    memmove(&table->list[at], &table->list[at + 1], (table->count - at) * sizeof(*table->list));
}

/* Returns the count if the table lacks the router. */
static size_t position_of(const struct node_router_table *table, uint32_t instance)
{
    size_t at = 0;
    while (at < table->count && table->list[at].instance != instance)
        at++;
    return at;
}

void node_router_table_forget(struct node_router_table *table, uint32_t instance)
{
    size_t at = position_of(table, instance);
    if (at < table->count)
        remove_at(table, at);
}

void node_router_table_prune(struct node_router_table *table, uint64_t now_ms)
{
    for (size_t i = table->count; i-- > 0;) {
        if (node_router_silent_ms(&table->list[i], now_ms) >= NODE_ROUTER_KEPT_MS)
            remove_at(table, i);
    }
}

void node_router_table_fini(struct node_router_table *table)
{
    while (table->count > 0)
        remove_at(table, table->count - 1);
    base_array_free(table->allocator, table->list, &table->capacity, sizeof(*table->list));
    table->list = NULL;
}

/* Drops the router that has been silent longest among those that do not serve. False: all serve. */
static bool evict(struct node_router_table *table, uint64_t now_ms)
{
    size_t oldest = table->count;
    for (size_t i = 0; i < table->count; i++) {
        if (node_router_state(&table->list[i], now_ms) != WIRE_ROUTER_SERVING &&
            (oldest == table->count || node_router_silent_ms(&table->list[i], now_ms) >
                                           node_router_silent_ms(&table->list[oldest], now_ms)))
            oldest = i;
    }
    if (oldest == table->count)
        return false;
    remove_at(table, oldest);
    return true;
}

/* ---- Hearing ---- */

/* Finds or adds the sender, and notes that it was heard now. NULL: there is no room. */
static struct node_router *hear(struct node_router_table *table, struct node_router_origin origin,
                                uint64_t now_ms)
{
    size_t at = position_of(table, origin.instance);
    if (at == table->count) {
        if (table->count == WIRE_ROUTERS_MAX && !evict(table, now_ms))
            return NULL;
        table->list = base_array_reserve(table->allocator, table->list, &table->capacity,
                                         table->count + 1, sizeof(*table->list));
        at = table->count++;
        table->list[at] = (struct node_router){.instance = origin.instance};
    }
    struct node_router *router = &table->list[at];
    router->heard_ms = now_ms;
    router->is_refused = false;
    router->has_key = origin.key != NULL;
    router->key = router->has_key ? *origin.key : (struct access_key){0};
    snprintf(router->peer, sizeof(router->peer), "%s", origin.peer);
    return router;
}

/* Returns a text that is equal for two addresses if both are wildcards with the same port. Such listeners take the
 * same clients, and status shows them under the same address. */
static const char *without_wildcard(const char *address)
{
    static const char *const wildcards[] = {"0.0.0.0:", "[::]:", "*:"};
    for (size_t i = 0; i < sizeof(wildcards) / sizeof(wildcards[0]); i++) {
        if (strncmp(address, wildcards[i], strlen(wildcards[i])) == 0)
            return address + strlen(wildcards[i]);
    }
    return address;
}

/* Routers that share a port differ only in their ids, if at all. */
static uint64_t place_of(const Torc__Wire__RouterReport *report, const char *peer)
{
    const char *const texts[] = {peer, report->host, without_wildcard(report->listen),
                                 without_wildcard(report->tls_listen),
                                 report->shares_port ? report->id : ""};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        hash = base_hash_seeded(base_bytes_text(texts[i]), hash + i);
    return hash;
}

/* A pod keeps its name when it starts again at another IP address. Ids such as r1 are the default and torc-setup's
 * choice, so machines that were cloned with their host name have the same ones. */
static uint64_t name_of(const Torc__Wire__RouterReport *report)
{
    const char *id = report->id;
    const char *rest = id + (id[0] == 'r');
    while (*rest >= '0' && *rest <= '9')
        rest++;
    if (*rest == '\0' || report->host[0] == '\0')
        return 0;
    uint64_t ports = (uint64_t)wire_router_address_of(report->listen).port << 16 |
                     wire_router_address_of(report->tls_listen).port;
    return base_hash_seeded(base_bytes_text(id),
                            base_hash_seeded(base_bytes_text(report->host), ports));
}

/* Whether the sender of the report has taken over from another router at its place, or with its name. Unless the
 * sender has that router's port to itself, the other may still serve, or may have crashed while the sender ran. */
static bool replaces(const Torc__Wire__RouterReport *report, const struct node_router *other,
                     bool has_its_port, uint64_t now_ms)
{
    uint64_t silent_ms = now_ms - other->heard_ms;
    bool started_later = report->uptime_ms <= silent_ms;
    bool is_gone = other->is_stopping || silent_ms >= MISSED_REPORTS_MS;
    if (report->stopping)
        return false;
    return has_its_port ? started_later || is_gone : started_later && is_gone;
}

bool node_router_table_report(struct node_router_table *table, struct node_router_origin origin,
                              const Torc__Wire__RouterReport *report, uint64_t now_ms)
{
    uint64_t place = place_of(report, origin.peer), name = name_of(report);
    for (size_t i = table->count; i-- > 0;) {
        const struct node_router *other = &table->list[i];
        if ((other->place == place || (name != 0 && other->name == name)) &&
            other->instance != origin.instance &&
            replaces(report, other, other->place == place && !report->shares_port, now_ms))
            remove_at(table, i);
    }
    struct node_router *router = hear(table, origin, now_ms);
    if (router == NULL)
        return false;
    router->place = place;
    router->name = name;
    router->is_stopping = report->stopping;
    snprintf(router->id, sizeof(router->id), "%s", report->id);
    base_free(table->allocator, router->report, router->report_size);
    router->report_size = torc__wire__router_report__get_packed_size(report);
    TORC_ASSERT(router->report_size > 0 && router->report_size <= WIRE_ROUTER_REPORT_SIZE_MAX);
    router->report = base_alloc(table->allocator, router->report_size);
    torc__wire__router_report__pack(report, router->report);
    return true;
}

void node_router_table_refuse(struct node_router_table *table, const uint8_t key[ACCESS_KEY_SIZE],
                              const char *peer, uint64_t now_ms)
{
    for (size_t i = 0; i < table->count; i++) {
        struct node_router *router = &table->list[i];
        if (router->has_key && memcmp(router->key.key, key, ACCESS_KEY_SIZE) == 0 &&
            strcmp(router->peer, peer) == 0) {
            router->is_refused = true;
            router->refused_ms = now_ms;
        }
    }
}

#include "router/driver/reporter.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "lib/monitor/clients.h"
#include "lib/wire/routers.h"
#include "router/courier/health.h"

enum {
    /* Reports are counted, and not seconds, so that a pause of this process does not look like silence. */
    UNANSWERED_MAX = 5,
    RATE_MS_MIN = 500, /* Over a shorter time, one command would look like a high rate. */
};

struct router_reporter {
    const struct router_clients *clients;
    struct router *router;
    Torc__Wire__RouterReport report; /* It points to the arrays below. */
    char id[WIRE_ROUTER_TEXT_SIZE], zone[WIRE_ROUTER_TEXT_SIZE], advertise[WIRE_ROUTER_TEXT_SIZE];
    char listen[WIRE_ROUTER_TEXT_SIZE], tls_listen[WIRE_ROUTER_TEXT_SIZE];
    char host[WIRE_ROUTER_TEXT_SIZE], version[WIRE_ROUTER_TEXT_SIZE];
    char cluster_address[WIRE_ROUTER_TEXT_SIZE];
    uint8_t config[ROUTER_REPORTER_CONFIG_SIZE_MAX];
    uint64_t started_ms;
    uint64_t rated_ms, rated_commands;    /* The next rate counts from here. */
    uint64_t received;                    /* Messages of nodes up to the last report. */
    uint32_t unanswered;                  /* Reports since the last such message. */
    struct monitor_client_counts counted; /* The router's counts at the last report. */
    struct monitor_clients sums;
    struct monitor_clients_message client_report;
};

/* Packed, a listed shard and a listed node take at most 48 bytes, OldLogins 192, and the numbers and tags 256. */
static_assert(8 * WIRE_ROUTER_TEXT_SIZE + ROUTER_REPORTER_CONFIG_SIZE_MAX +
                      48 * ROUTER_HEALTH_LISTED_MAX + MONITOR_CLIENTS_REPORT_SIZE_MAX + 192 + 256 <=
                  WIRE_ROUTER_REPORT_SIZE_MAX,
              "nodes take the longest report");

struct router_reporter *router_reporter_new(const struct router_driver_config *config,
                                            const struct router_clients *clients,
                                            struct router *router, uint64_t now_ms)
{
    struct router_reporter *reporter = calloc(1, sizeof(*reporter));
    TORC_ASSERT(reporter != NULL);
    reporter->clients = clients;
    reporter->router = router;
    reporter->started_ms = reporter->rated_ms = now_ms;
    char host[WIRE_ROUTER_TEXT_SIZE] = "";
    (void)gethostname(host, sizeof(host) - 1); /* If it fails, the host is unknown. */
    Torc__Wire__RouterReport *report = &reporter->report;
    torc__wire__router_report__init(report);
    report->id = wire_router_text_copy(config->id, reporter->id);
    report->zone = wire_router_text_copy(config->zone, reporter->zone);
    report->advertise = wire_router_text_copy(config->resp_advertise, reporter->advertise);
    bool has_tcp = config->resp_listen[0] != '\0' || config->resp_tls_listen[0] != '\0';
    report->listen = wire_router_text_copy(
        router_clients_port(clients, has_tcp ? ROUTER_PORT_PLAIN : ROUTER_PORT_UNIX),
        reporter->listen);
    report->tls_listen =
        wire_router_text_copy(router_clients_port(clients, ROUTER_PORT_TLS), reporter->tls_listen);
    report->host = wire_router_text_copy(host, reporter->host);
    report->version = wire_router_text_copy(TORC_VERSION, reporter->version);
    const char *cluster_address = router_config_of(router)->cluster_address;
    if (cluster_address != NULL)
        report->cluster_address = wire_router_text_copy(cluster_address, reporter->cluster_address);
    report->shares_port = config->resp_reuse_port;
    return reporter;
}

void router_reporter_free(struct router_reporter *reporter)
{
    free(reporter);
}

void router_reporter_set_config(struct router_reporter *reporter, struct base_bytes config)
{
    TORC_ASSERT(config.size <= sizeof(reporter->config));
    if (config.size > 0)
        memcpy(reporter->config, config.data, config.size);
    reporter->report.config = (ProtobufCBinaryData){.len = config.size, .data = reporter->config};
}

void router_reporter_set_paced(struct router_reporter *reporter,
                               const struct monitor_pacing *pacing)
{
    reporter->report.paced_ms = pacing->for_ms;
    reporter->report.idle_cpus = pacing->room.idle_cpus;
    reporter->report.at_cpu_quota = pacing->room.at_cpu_quota;
}

static uint64_t received(const struct router_reporter *reporter)
{
    return router_courier_counters(router_courier(reporter->router))->messages_received;
}

static Torc__Wire__ClientReport *client_report(struct router_reporter *reporter, uint64_t now_ms)
{
    struct monitor_client_counts counts;
    router_client_counts(reporter->router, &counts);
    const struct monitor_client_counts more =
        monitor_client_counts_since(&counts, &reporter->counted);
    reporter->counted = counts;
    monitor_clients_add(&reporter->sums, &more, now_ms);
    return monitor_clients_report(&reporter->sums, now_ms, &reporter->client_report);
}

size_t router_reporter_send(struct router_reporter *reporter, bool is_stopping, uint64_t now_ms)
{
    Torc__Wire__RouterReport *report = &reporter->report;
    const struct router_load load = router_load(reporter->router);
    uint64_t span_ms = now_ms - reporter->rated_ms;
    if (span_ms >= RATE_MS_MIN) {
        /* CONFIG RESETSTAT sets the count back. */
        uint64_t commands = load.commands >= reporter->rated_commands
                                ? load.commands - reporter->rated_commands
                                : load.commands;
        report->commands_per_s = (commands * 1000 + span_ms / 2) / span_ms;
        reporter->rated_ms = now_ms;
        reporter->rated_commands = load.commands;
    }
    report->clients = load.clients;
    report->throttled_clients = load.throttled_clients;
    report->uptime_ms = now_ms - reporter->started_ms;
    report->certificate_expiry_s = router_clients_expiry_s(reporter->clients);
    report->stopping = is_stopping;
    report->refusal = router_clients_refusal(reporter->clients);
    report->client_report = client_report(reporter, now_ms);
    if (reporter->received != received(reporter))
        reporter->unanswered = 0;
    reporter->received = received(reporter);
    size_t count = router_report(reporter->router, report);
    if (count > 0 && reporter->unanswered <= UNANSWERED_MAX)
        reporter->unanswered++;
    return count;
}

const char *router_reporter_trouble(const struct router_reporter *reporter)
{
    /* Nodes send nothing to a revoked key, so the router cannot tell these causes apart. */
    if (reporter->unanswered > UNANSWERED_MAX && reporter->received == received(reporter))
        return "no node has answered for 5 seconds: the nodes are down or cut off, or they refuse "
               "this router's key";
    if (router_health_serves_nothing(router_courier(reporter->router)))
        return "no leader of any shard has answered for 5 seconds: most nodes are down or cut off, "
               "or they refuse this router or its key";
    return NULL;
}

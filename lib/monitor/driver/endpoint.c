#include "lib/monitor/driver/endpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/version.h"
#include "lib/http/server.h"
#include "lib/net/address.h"

enum {
    TIMEOUT_MS = 5000,
    ID_SIZE = 128,
    PORT_OFFSET = 2000,
    SHARED_PORTS = 16, /* Routers on port 7379 stay below the 9401 of a node. */
};

struct monitor_endpoint {
    struct monitor_endpoint_config config;
    uv_loop_t *loop;
    struct http_server *local, *published;    /* Either may be NULL. */
    char local_address[NET_TCP_ADDRESS_SIZE]; /* http.listen with its real port, or "". */
    char failure[NET_TCP_TEXT_SIZE], target[NET_ADDRESS_TEXT_SIZE];
    char id[ID_SIZE];
    int64_t started_us;
    struct base_builder metrics, text; /* The bodies of the last answers. */
    uint64_t metrics_round;
};

void monitor_endpoint_check(const struct base_settings *settings, const char *listen,
                            bool may_be_open, struct base_settings_error *flaws)
{
    if (listen[0] == '\0')
        return;
    if (net_address_flaw(listen, true /* insecure */) != NULL)
        base_settings_flaw(
            settings, flaws, "http.listen", NULL,
            "must be empty, or an address such as 127.0.0.1:9401 or [::1]:9401: an IP "
            "address of this machine and a port, without http://");
    else if (net_address_flaw(listen, may_be_open) != NULL)
        base_settings_flaw(settings, flaws, "http.listen", "http.remote",
                           "is refused: it can be reached from other machines, and has no login: "
                           "listen on 127.0.0.1 or [::1], or set http.remote: true");
}

/* ---- Metrics ---- */

static void write_process(const struct monitor_endpoint *endpoint, struct monitor_page *page)
{
    size_t resident;
    monitor_page_add(page, MONITOR_log_lines_dropped_total, base_log_dropped());
    monitor_page_add_time(page, MONITOR_process_cpu_seconds_total,
                          (int64_t)base_clock_us(CLOCK_PROCESS_CPUTIME_ID));
    monitor_page_add_time(page, MONITOR_process_start_time_seconds, endpoint->started_us);
    if (uv_resident_set_memory(&resident) == 0)
        monitor_page_add(page, MONITOR_process_resident_memory_bytes, resident);
}

static void write_net(const struct net_counters *net, struct monitor_page *page)
{
    monitor_page_add_by(page, MONITOR_net_bytes_total, "in", net->received_bytes);
    monitor_page_add_by(page, MONITOR_net_bytes_total, "out", net->sent_bytes);
    monitor_page_add_by(page, MONITOR_messages_dropped_total, "queue_full", net->dropped_full);
    monitor_page_add_by(page, MONITOR_messages_dropped_total, "requester_gone", net->dropped_route);
    monitor_page_add_by(page, MONITOR_messages_dropped_total, "key", net->dropped_key);
    monitor_page_add_by(page, MONITOR_messages_dropped_total, "framing", net->malformed);
}

static void write_metrics(struct monitor_endpoint *endpoint)
{
    const struct monitor_endpoint_config *config = &endpoint->config;
    const char *const build[] = {config->router == NULL ? "node" : "router", endpoint->id,
                                 TORC_VERSION};
    struct monitor_page page;
    monitor_page_init(&page, base_allocator_system());
    monitor_page_add_by_all(&page, MONITOR_build_info, build, 1);
    monitor_page_add(&page, MONITOR_ready, config->why_not_ready(config->context) == NULL);
    monitor_page_add(&page, MONITOR_memory_budget_bytes, config->memory_budget);
    write_process(endpoint, &page);
    write_net(net_counters(config->net), &page);
    config->write_metrics(config->context, &page);
    endpoint->metrics.size = 0;
    monitor_page_finish(&page, &endpoint->metrics);
}

/* ---- Paths ---- */

static struct http_response plain(struct monitor_endpoint *endpoint, enum http_status status,
                                  const char *first, const char *rest)
{
    endpoint->text.size = 0;
    base_builder_text(&endpoint->text, first);
    base_builder_format(&endpoint->text, "%.500s\n", rest);
    return (struct http_response){status, "text/plain; charset=utf-8",
                                  base_builder_bytes(&endpoint->text)};
}

static struct http_response answer(void *context, const struct http_request *request)
{
    struct monitor_endpoint *endpoint = context;
    if (strcmp(request->path, "/metrics") == 0) {
        if (endpoint->metrics_round != request->round)
            write_metrics(endpoint);
        endpoint->metrics_round = request->round;
        return (struct http_response){HTTP_OK, MONITOR_CONTENT_TYPE,
                                      base_builder_bytes(&endpoint->metrics)};
    }
    if (strcmp(request->path, "/healthz") == 0)
        return plain(endpoint, HTTP_OK, "ok", "");
    if (strcmp(request->path, "/readyz") != 0)
        return plain(endpoint, HTTP_NOT_FOUND,
                     "not found: ", "the paths are /metrics, /healthz and /readyz");
    const char *why = endpoint->config.why_not_ready(endpoint->config.context);
    return why == NULL ? plain(endpoint, HTTP_OK, "ok", "")
                       : plain(endpoint, HTTP_UNAVAILABLE, "not ready: ", why);
}

/* ---- Listening ---- */

/* False: `failure` says why. */
static bool listen_at(struct monitor_endpoint *endpoint, const char *address,
                      struct http_server **ret_server)
{
    const struct http_server_config server = {
        .address = address, .timeout_ms = TIMEOUT_MS, .answer = answer, .context = endpoint};
    return http_server_open(endpoint->loop, &server, endpoint->failure, ret_server) == TORC_OK;
}

static void close_server(struct http_server **server)
{
    if (*server != NULL)
        http_server_close(*server);
    *server = NULL;
}

static const char *who(const struct monitor_endpoint *endpoint, char text[3 * ID_SIZE])
{
    char id[2 * ID_SIZE];
    snprintf(text, 3 * (size_t)ID_SIZE, "%s=%s", endpoint->config.router == NULL ? "node" : "id",
             base_log_quote(id, sizeof(id), endpoint->id, strlen(endpoint->id)));
    return text;
}

static void log_start(const struct monitor_endpoint *endpoint)
{
    char text[3 * ID_SIZE];
    base_log(BASE_LOG_INFO, "http_started", "%s http=%s", who(endpoint, text),
             monitor_endpoint_address(endpoint));
}

/* Whether a listener on the wildcard also takes the connections to the other address. */
static bool includes(const char *wildcard, const char *other)
{
    struct net_address all, one;
    return net_address_is_wildcard(wildcard) && net_address_read(wildcard, &all) &&
           net_address_read(other, &one) &&
           (all.kind == NET_HOST_IPV6 || one.kind != NET_HOST_IPV6);
}

static void open_published(struct monitor_endpoint *endpoint)
{
    const struct monitor_endpoint_config *config = &endpoint->config;
    const char *local = endpoint->local_address;
    char host[NET_ADDRESS_HOST_SIZE], address[NET_ADDRESS_TEXT_SIZE];
    unsigned first = net_address_port(config->own_address) + (unsigned)PORT_OFFSET;
    unsigned count = config->shares_port ? SHARED_PORTS : 1;
    net_address_host(config->public_address, host);
    if (config->own_address[0] == '/') /* A router that has only a Unix socket. */
        return;
    if (local[0] != '\0') {
        if (net_address_is_wildcard(local) || net_address_has_host(local, host))
            return;
        first = net_address_port(local);
        count = 1;
    }
    if (includes(host, local)) /* The two cannot be bound side by side. */
        close_server(&endpoint->local);
    if (first > UINT16_MAX)
        snprintf(endpoint->failure, sizeof(endpoint->failure),
                 "%u is no port: choose one with http.listen", first);
    for (unsigned port = first; port < first + count && port <= UINT16_MAX; port++) {
        if (listen_at(endpoint, net_address_join(host, port, address), &endpoint->published)) {
            endpoint->failure[0] = '\0';
            log_start(endpoint);
            return;
        }
    }
}

const char *monitor_endpoint_publish(struct monitor_endpoint *endpoint, bool publishes)
{
    endpoint->failure[0] = '\0';
    if (!publishes)
        close_server(&endpoint->published);
    else if (endpoint->published == NULL)
        open_published(endpoint);
    if (endpoint->published == NULL && endpoint->local == NULL &&
        endpoint->local_address[0] != '\0')
        listen_at(endpoint, endpoint->local_address, &endpoint->local);
    return endpoint->failure;
}

const char *monitor_endpoint_address(const struct monitor_endpoint *endpoint)
{
    const struct http_server *server =
        endpoint->published != NULL ? endpoint->published : endpoint->local;
    return server != NULL ? http_server_address(server) : "";
}

const char *monitor_endpoint_target(struct monitor_endpoint *endpoint)
{
    const char *address = monitor_endpoint_address(endpoint), *host = endpoint->config.advertised;
    char machine[NET_ADDRESS_HOST_SIZE] = "";
    if (!net_address_is_wildcard(address))
        return address;
    if (host == NULL || host[0] == '\0')
        host = gethostname(machine, sizeof(machine) - 1) == 0 ? machine : address;
    return net_address_join(host, net_address_port(address), endpoint->target);
}

/* ---- Beginning and end ---- */

bool monitor_endpoint_open(uv_loop_t *loop, const struct monitor_endpoint_config *config,
                           struct monitor_endpoint **ret_endpoint)
{
    struct monitor_endpoint *endpoint = calloc(1, sizeof(*endpoint));
    TORC_ASSERT(endpoint != NULL);
    endpoint->config = *config;
    endpoint->loop = loop;
    endpoint->started_us = (int64_t)base_clock_us(CLOCK_REALTIME);
    endpoint->metrics = endpoint->text = base_builder_empty(base_allocator_system());
    if (config->router == NULL)
        snprintf(endpoint->id, sizeof(endpoint->id), "%" PRIu64, config->node);
    else
        snprintf(endpoint->id, sizeof(endpoint->id), "%s", config->router);
    bool listens = config->listen != NULL && config->listen[0] != '\0';
    if (listens && !listen_at(endpoint, config->listen, &endpoint->local)) {
        char text[3 * ID_SIZE];
        base_log(BASE_LOG_ERROR, "listen_failed",
                 "%s why=\"%s\" remedy=\"stop the process that has this port, or correct the "
                 "setting http.listen, then start again\"",
                 who(endpoint, text), endpoint->failure);
        free(endpoint);
        return false;
    }
    if (listens)
        log_start(endpoint);
    snprintf(endpoint->local_address, sizeof(endpoint->local_address), "%s",
             monitor_endpoint_address(endpoint));
    *ret_endpoint = endpoint;
    return true;
}

void monitor_endpoint_close(struct monitor_endpoint *endpoint)
{
    if (endpoint == NULL)
        return;
    close_server(&endpoint->local);
    close_server(&endpoint->published);
    base_builder_fini(&endpoint->metrics);
    base_builder_fini(&endpoint->text);
    free(endpoint);
}

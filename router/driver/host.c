#include "router/driver/host.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <uv.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/entropy.h"
#include "lib/base/hex.h"
#include "lib/base/log.h"
#include "lib/base/notify.h"
#include "lib/base/version.h"
#include "ring/cluster/addresses.h"
#include "lib/monitor/driver/endpoint.h"
#include "lib/monitor/driver/pacing_log.h"
#include "lib/net/address.h"
#include "lib/net/net.h"
#include "router/driver/announced.h"
#include "router/driver/audit.h"
#include "router/driver/clients.h"
#include "router/driver/events.h"
#include "router/driver/known_nodes.h"
#include "router/driver/reporter.h"
#include "router/driver/stored.h"
#include "router/router.h"
#include "lib/wire/dedup.h"

enum {
    PAYLOAD_SIZE_MAX = 1 << 20, /* Requests in one message; a larger request is sent alone. */
    ANSWERS_SIZE_MAX = 1 << 20, /* Answers that are read in one turn. Clients wait meanwhile. */
    QUEUE_MAX = 65536,          /* Messages that wait to be sent to one node. */
    /* The first pause between rounds in which the router searches for a leader. */
    PROBE_MS = 50,
    PROBE_MAX_MS = 1000, /* The longest such pause. */
    RESEND_MS = 500,
    FAREWELL_MS = 300, /* A router that stops waits so long for nodes to answer its last report. */
    LEAVE_MS =
        500, /* With a cluster port or receipts, it first serves on for so long (router_leave). */
    RUN_ID_SIZE = 41,
};

struct host_peer { /* A node. The core's peer number is the index. */
    struct net_peer *net;
    struct wire_address_window
        window; /* Which of its messages have arrived, to drop repeated ones. */
};

struct host {
    const struct router_driver_config *config;
    uv_loop_t loop;
    uv_timer_t wake, drain, look, farewell, leave;
    uv_prepare_t prepare;
    uv_signal_t terminate, interrupt;
    struct net *net;
    struct router_clients *clients;
    struct router *router;
    struct monitor_endpoint *endpoint;
    struct monitor_histogram turn_times;
    uint64_t turn_began_us;
    struct host_peer *peers;
    size_t peer_count;
    struct wire_id cluster;
    uint32_t incarnation; /* Random, since a router has no storage to count its starts. */
    uint64_t number;      /* The number of the last message that was sent. */
    struct router_platform platform;
    char run_id[RUN_ID_SIZE];
    char name[ROUTER_NAME_SIZE];
    struct router_announced announced;
    struct router_stored *stored;
    struct router_known_nodes known_nodes;
    uint64_t map_version;
    size_t map_nodes, map_groups; /* In the map that was logged last. */
    struct router_events events;
    struct monitor_pacing_log pacing_log;
    struct router_reporter *reporter;
    size_t farewells_awaited; /* Nodes that have not answered the report that the router stops. */
    bool turn_wanted, draining;
};

static uint64_t now_us(void)
{
    return base_clock_us(CLOCK_BOOTTIME); /* It also counts the time when the machine sleeps. */
}

/* The first event of a turn sets the time for the whole turn. */
static void on_event(void *context)
{
    struct host *host = context;
    if (host->turn_wanted)
        return;
    host->turn_wanted = true;
    host->turn_began_us = now_us();
    router_turn(host->router, host->turn_began_us, base_clock_us(CLOCK_REALTIME));
}

/* ---- Nodes ---- */

/* Connects to the new addresses in the core's list, which only grows. */
static void connect_peers(struct host *host)
{
    const struct router_courier *courier = router_courier(host->router);
    size_t count = router_courier_peer_count(courier);
    if (count == host->peer_count)
        return;
    host->peers = realloc(host->peers, count * sizeof(*host->peers));
    TORC_ASSERT(host->peers != NULL);
    for (; host->peer_count < count; host->peer_count++) {
        const char *address = router_courier_peer_address(courier, (uint32_t)host->peer_count);
        struct host_peer *peer = &host->peers[host->peer_count];
        *peer = (struct host_peer){.net = net_connect(host->net, address)};
        if (peer->net == NULL && !cluster_address_is_placeholder(address))
            base_log(BASE_LOG_ERROR, "peer_address",
                     "id=%s address=\"%s\" why=\"nothing can connect to this address of a node\" "
                     "remedy=\"correct the setting seeds, or the node's address\"",
                     host->config->id, address);
    }
}

static void make_message(void *envelope, uint8_t *at)
{
    wire_envelope_write(envelope, at);
}

static void send_message(struct host *host, const struct router_message *message)
{
    struct wire_envelope envelope = {
        .type = message->type,
        .cluster = host->cluster,
        .incarnation = host->incarnation,
        .to_node = message->node,
        .to_incarnation = message->incarnation,
        .number = ++host->number,
        .body = message->body,
        .payload = message->payload,
    };
    struct net_peer *peer = host->peers[message->peer].net;
    if (peer != NULL)
        net_peer_expect(peer, &host->cluster, message->node);
    if (peer != NULL) /* net counts what it drops, and the core sends it again. */
        (void)!net_send_made(host->net, peer, wire_envelope_size(&envelope), make_message,
                             &envelope);
}

static void on_answer(void *context, struct net_peer *net_peer, struct base_bytes message)
{
    struct host *host = context;
    struct wire_envelope envelope = {0};
    enum torc_status status = wire_envelope_read(message, &envelope);
    size_t i = 0;
    while (i < host->peer_count && host->peers[i].net != net_peer)
        i++;
    if (status == TORC_OK)
        net_peer_heard(net_peer, &envelope);
    if (status == TORC_OK && i == host->peer_count)
        status = TORC_NOT_FOUND;
    else if (status == TORC_OK &&
             !router_courier_admits(router_courier(host->router), (uint32_t)i, &envelope))
        status = TORC_FOREIGN;
    else if (status == TORC_OK && !wire_envelope_is_for(&envelope, 0, host->incarnation))
        status = TORC_STALE;
    else if (status == TORC_OK && !wire_address_window_take(&host->peers[i].window, &envelope))
        status = TORC_STALE;
    if (status != TORC_OK) {
        base_process_events_refused(&host->events.process, status, envelope.node);
        base_log(BASE_LOG_DEBUG, "message_refused", "id=%s size=%zu why=\"%s\"", host->config->id,
                 message.size, torc_status_text(status));
        return;
    }
    if (host->farewells_awaited > 0 && envelope.type == WIRE_TYPE_MAP)
        host->farewells_awaited--;
    on_event(host);
    router_receive(host->router, &envelope);
    router_stored_follow(host->stored, host->router);
}

static void on_trouble(void *context, const char *address, const char *why)
{
    const struct host *host = context;
    base_log(BASE_LOG_WARN, "peer_unreachable", "id=%s address=%s why=\"%s\"", host->config->id,
             address, why);
}

/* ---- The turn ---- */

static void stop(struct host *host)
{
    uv_stop(&host->loop);
}

static void on_wake(uv_timer_t *timer)
{
    on_event(timer->data);
}

/* Warns that two clusters have the same id. If the router has stopped because of that, it is an
 * error. */
static void log_second_cluster(const struct host *host, const char *warning)
{
    char quoted[2048];
    bool serves = router_courier_trouble(router_courier(host->router)) == NULL;
    base_log(serves ? BASE_LOG_WARN : BASE_LOG_ERROR, "second_cluster", "id=%s why=%s",
             host->config->id, base_log_quote(quoted, sizeof(quoted), warning, strlen(warning)));
}

static const char *why_out_of_service(const struct host *host)
{
    if (host->draining)
        return "the router is stopping";
    const char *trouble = router_courier_trouble(router_courier(host->router));
    return trouble != NULL ? trouble : router_reporter_trouble(host->reporter);
}

/* A load balancer in front of two sites must send clients only to the open cluster. A refusal of new clients
 * comes last, since a load balancer should keep the present connections only if that is the sole reason. */
static const char *why_not_ready(void *context)
{
    const struct host *host = context;
    const char *why = why_out_of_service(host);
    if (why == NULL)
        why = router_map_standby_text(router_courier_map(router_courier(host->router)));
    return why != NULL ? why : router_clients_trouble(host->clients);
}

static size_t report(struct host *host)
{
    on_event(host);
    router_reporter_set_config(host->reporter, router_stored_report(host->stored, host->router));
    size_t count = router_reporter_send(host->reporter, host->draining, now_us() / 1000);
    router_set_ready(host->router, why_out_of_service(host) == NULL);
    return count;
}

static void log_map(struct host *host)
{
    const struct router_map *map = router_courier_map(router_courier(host->router));
    if (map == NULL || map->version == host->map_version)
        return;
    host->map_version = map->version;
    /* Every vnode that moves makes a new map, which is not worth a line. */
    bool grown = map->node_count != host->map_nodes || map->group_count != host->map_groups;
    host->map_nodes = map->node_count;
    host->map_groups = map->group_count;
    base_log(grown ? BASE_LOG_INFO : BASE_LOG_DEBUG, "map",
             "id=%s version=%llu nodes=%zu groups=%zu vnodes=%u", host->config->id,
             (unsigned long long)map->version, map->node_count, map->group_count,
             map->ring->vnode_count);
}

static void take_turn(struct host *host)
{
    struct router_ready ready;
    do {
        router_ready(host->router, &ready);
        if (ready.warning != NULL)
            log_second_cluster(host, ready.warning);
        connect_peers(host);
        for (size_t i = 0; i < ready.message_count; i++)
            send_message(host, &ready.messages[i]);
        host->turn_wanted = router_clients_act(host->clients, ready.actions, ready.action_count);
        host->turn_wanted |= router_clients_report_unread(host->clients, ready.slow_readers,
                                                          ready.slow_reader_count);
        if (host->turn_wanted) /* Without it router_ready would return the same messages again. */
            router_turn(host->router, now_us(), base_clock_us(CLOCK_REALTIME));
        if (host->map_version == 0 && router_courier_map(router_courier(host->router)) != NULL) {
            log_map(host);
            report(host); /* So that `torc-admin status` shows the router as soon as it serves. */
        }
    } while (host->turn_wanted);
    log_map(host);
    uint64_t now = now_us();
    monitor_histogram_add(&host->turn_times, now - host->turn_began_us);
    router_was_busy(host->router, host->turn_began_us, now);
    uint64_t wait_us = ready.wake_at_us > now ? ready.wake_at_us - now : 0;
    uv_update_time(&host->loop);
    uv_timer_start(&host->wake, on_wake, (wait_us + 999) / 1000, 0);
    if (host->draining && host->farewells_awaited == 0 && router_drained(host->router))
        stop(host);
}

/* Runs right before the loop waits, so one turn handles all timers and messages of the last
 * poll. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct host *host = prepare->data;
    if (host->turn_wanted)
        take_turn(host);
}

static uint64_t silence_of(void *context, uint32_t peer)
{
    const struct host *host = context;
    return peer < host->peer_count && host->peers[peer].net != NULL
               ? net_peer_silence_ms(host->peers[peer].net)
               : 0;
}

static void on_look(uv_timer_t *timer)
{
    struct host *host = timer->data;
    router_events_look(&host->events, router_courier(host->router), silence_of, host,
                       now_us() / 1000);
    const struct monitor_pacing_facts facts = {.now_ms = now_us() / 1000,
                                               .loop = monitor_thread_times()};
    monitor_pacing_log_look(&host->pacing_log, host->events.process.name, &facts);
    router_reporter_set_paced(host->reporter, &host->pacing_log.pacing);
    report(host);
    router_known_nodes_follow(&host->known_nodes, &host->loop, router_courier(host->router));
}

static void on_farewell_timeout(uv_timer_t *timer)
{
    struct host *host = timer->data;
    host->farewells_awaited = 0;
    on_event(host);
}

static void on_drain_timeout(uv_timer_t *timer)
{
    struct host *host = timer->data;
    if (!router_drained(host->router))
        base_log(BASE_LOG_WARN, "stop",
                 "id=%s why=\"nodes did not answer all commands within drain_timeout_ms: their "
                 "clients do not learn the outcome\"",
                 host->config->id);
    stop(host);
}

static void on_left(uv_timer_t *timer)
{
    struct host *host = timer->data;
    on_event(host);
    /* The last commands that begin need the rest of the time. */
    router_drain(host->router, host->config->drain_timeout_ms / 5);
    uv_timer_start(&host->drain, on_drain_timeout, host->config->drain_timeout_ms, 0);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct host *host = handle->data;
    base_log(BASE_LOG_INFO, "stopping", "id=%s signal=%d", host->config->id, number);
    if (host->draining) {
        stop(host);
        return;
    }
    host->draining = true;
    router_clients_stop_accepting(host->clients);
    on_event(host);
    if (host->config->resp_cluster_listen[0] != '\0' ||
        router_config_of(host->router)->pop_receipts) {
        router_leave(host->router);
        uv_timer_start(&host->leave, on_left, LEAVE_MS, 0);
    } else {
        on_left(&host->leave);
    }
    /* Closing a socket drops its unsent messages, and the nodes would then take the stop for a crash. */
    host->farewells_awaited = report(host);
    uv_timer_start(&host->farewell, on_farewell_timeout, FAREWELL_MS, 0);
}

/* ---- Metrics and health ---- */

static void write_metrics(void *context, struct monitor_page *page)
{
    const struct host *host = context;
    router_metrics(host->router, page);
    router_clients_metrics(host->clients, page);
    monitor_pacing_metrics(&host->pacing_log.pacing, page);
    monitor_page_add(page, MONITOR_groups_unreachable, host->events.unreachable_count);
    monitor_page_add_histogram(page, MONITOR_loop_turn_seconds, NULL, &host->turn_times);
}

static bool open_endpoint(struct host *host)
{
    const char *own = router_clients_address(host->clients), *tls = host->config->resp_tls_listen;
    const struct monitor_endpoint_config config = {
        .listen = host->config->http_listen,
        .public_address = tls[0] != '\0' ? tls : own,
        .own_address = own,
        .advertised = host->config->resp_cluster_advertise[0] != '\0'
                          ? host->config->resp_cluster_advertise
                          : host->config->resp_advertise,
        .shares_port = host->config->resp_reuse_port,
        .router = host->config->id,
        .memory_budget = host->config->memory,
        .net = host->net,
        .why_not_ready = why_not_ready,
        .write_metrics = write_metrics,
        .context = host};
    return monitor_endpoint_open(&host->loop, &config, &host->endpoint);
}

/* ---- Beginning and end ---- */

static struct router_usage usage(void)
{
    uv_rusage_t used = {0};
    size_t resident_size = 0;
    (void)uv_getrusage(&used);
    (void)uv_resident_set_memory(&resident_size);
    return (struct router_usage){
        .resident_size = resident_size,
        .user_us = (uint64_t)used.ru_utime.tv_sec * 1000000 + (uint64_t)used.ru_utime.tv_usec,
        .system_us = (uint64_t)used.ru_stime.tv_sec * 1000000 + (uint64_t)used.ru_stime.tv_usec,
    };
}

static void platform_read(struct router_platform *platform)
{
    struct utsname name = {0};
    (void)uname(&name);
    (void)snprintf(platform->os, sizeof(platform->os), "%s %s %s", name.sysname, name.release,
                   name.machine);
    if (uv_exepath(platform->executable, &(size_t){sizeof(platform->executable)}) != 0)
        platform->executable[0] = '\0';
    platform->memory_size = uv_get_total_memory();
}

static bool open_net(struct host *host)
{
    struct net_config config = {.keys = host->config->keys,
                                .queue_max = QUEUE_MAX,
                                .message_size_max = WIRE_MESSAGE_SIZE_MAX,
                                .turn_size_max = ANSWERS_SIZE_MAX,
                                .keeps_early_messages = true};
    struct net_callbacks callbacks = {
        .on_answer = on_answer, .on_key_event = net_key_settings_log, .context = host};
    char text[NET_TEXT_SIZE];
    if (net_open(&host->loop, &config, &callbacks, text, &host->net) == TORC_OK) {
        net_report_troubles(host->net, on_trouble);
        return true;
    }
    base_log(BASE_LOG_ERROR, "net_failed", "id=%s why=\"%s\"", host->config->id, text);
    return false;
}

/* Without the setting `insecure` the address must be one that only this machine can reach. */
static bool listen_allowed(const struct host *host)
{
    if (host->config->resp_listen[0] == '\0')
        return true;
    const char *flaw = net_address_flaw(host->config->resp_listen, host->config->insecure);
    if (flaw != NULL)
        base_log(BASE_LOG_ERROR, "listen_failed", "id=%s resp=%s why=\"%s\"", host->config->id,
                 host->config->resp_listen, flaw);
    else if (host->config->insecure)
        base_log(BASE_LOG_WARN, "insecure",
                 "id=%s why=\"everyone who can connect to %s can read and write all data\" "
                 "remedy=\"let only trusted machines connect\"",
                 host->config->id, host->config->resp_listen);
    return flaw == NULL;
}

static bool announce(struct host *host, char text[ROUTER_CLIENTS_TEXT_SIZE])
{
    const struct router_driver_config *config = host->config;
    const char *tls = router_clients_port(host->clients, ROUTER_PORT_TLS);
    const struct router_announced_from from = {
        .ordinary = tls[0] != '\0' ? tls : router_clients_address(host->clients),
        .cluster = router_clients_port(host->clients, ROUTER_PORT_CLUSTER),
        .advertise = config->resp_advertise,
        .cluster_advertise = config->resp_cluster_advertise};
    if (from.cluster[0] == '\0' || router_announced_choose(&from, &host->announced))
        return true;
    (void)snprintf(text, ROUTER_CLIENTS_TEXT_SIZE, "the advertised host name is too long");
    return false;
}

static bool open_clients(struct host *host)
{
    struct router_clients_config config = {
        .listen = host->config->resp_listen,
        .tls_listen = host->config->resp_tls_listen,
        .cluster_listen = host->config->resp_cluster_listen,
        .unix_path = host->config->unix_socket,
        .unix_mode = (unsigned)strtoul(host->config->unix_socket_mode, NULL, 8),
        .reuse_port = host->config->resp_reuse_port,
        .tls = router_driver_tls(host->config),
        .insecure = host->config->insecure,
        .clients_max = host->config->clients_max,
        .clients_size_max = host->config->clients_size_max,
        .on_event = on_event,
        .context = host};
    char text[ROUTER_CLIENTS_TEXT_SIZE];
    if (!listen_allowed(host))
        return false;
    if (router_clients_new(&host->loop, &config, text, &host->clients) == TORC_OK &&
        announce(host, text))
        return true;
    base_log(BASE_LOG_ERROR, "listen_failed", "id=%s why=\"%s\"", host->config->id, text);
    return false;
}

static void make_router(struct host *host)
{
    const struct router_driver_config *config = host->config;
    struct router_config router = {
        .courier =
            {
                .cluster = host->cluster,
                .seeds = host->known_nodes.seeds,
                .seed_count = host->known_nodes.seed_count,
                .fetches_users = true,
                .sends_reports = true,
                .probe_ms = PROBE_MS,
                .probe_max_ms = PROBE_MAX_MS,
                .resend_ms = RESEND_MS,
                .message_size_max = PAYLOAD_SIZE_MAX,
            },
        .version = TORC_VERSION,
        .run_id = host->run_id,
        .resp_address = router_clients_address(host->clients),
        .process_id = (uint32_t)getpid(),
        .platform = &host->platform,
        .script_clock_us = now_us,
        .entropy = base_entropy_fill,
        .usage = usage,
        .audit = router_audit_log,
        .audit_context = config->id,
    };
    if (config->resp_cluster_listen[0] != '\0') {
        router.cluster_address = host->announced.cluster;
        router.master_address = host->announced.master;
        router.cluster_port_has_tls = config->resp_tls_listen[0] != '\0';
    }
    /* Many routers keep the default id, and listen on all addresses. */
    char machine[64] = "";
    (void)gethostname(machine, sizeof(machine) - 1);
    (void)snprintf(host->name, sizeof(host->name), "%.64s (%.112s on %s)", config->id,
                   router.resp_address, machine);
    router.name = host->name;
    platform_read(&host->platform);
    router_stored_give(host->stored, &router);
    router.courier.has_key = config->keys != NULL;
    if (router.courier.has_key)
        memcpy(router.courier.public_key, config->keys->own.public_half.bytes, NET_KEY_SIZE);
    base_entropy_fill(&router.courier.client, sizeof(router.courier.client));
    base_entropy_fill(&router.courier.seed, sizeof(router.courier.seed));
    /* The last tenth of the range is left for counting. */
    base_entropy_fill(&router.client_id_before, sizeof(router.client_id_before));
    router.client_id_before =
        ROUTER_CLIENT_ID_MIN + router.client_id_before % (ROUTER_CLIENT_ID_END / 10 * 9);
    host->router = router_new(base_allocator_system(), &router, now_us());
    router_clients_set_router(host->clients, host->router);
    host->reporter = router_reporter_new(config, host->clients, host->router, now_us() / 1000);
}

static void make_identity(struct host *host)
{
    uint8_t bytes[(RUN_ID_SIZE - 1) / 2];
    base_entropy_fill(bytes, sizeof(bytes));
    base_hex_write(bytes, sizeof(bytes), host->run_id);
    while (host->incarnation == 0)
        base_entropy_fill(&host->incarnation, sizeof(host->incarnation));
    memcpy(host->cluster.bytes, host->config->cluster, WIRE_ID_SIZE);
}

static void open_handles(struct host *host)
{
    uv_loop_t *loop = &host->loop;
    uv_timer_init(loop, &host->wake);
    uv_timer_init(loop, &host->drain);
    uv_timer_init(loop, &host->look);
    uv_timer_init(loop, &host->farewell);
    uv_timer_init(loop, &host->leave);
    uv_prepare_init(loop, &host->prepare);
    uv_signal_init(loop, &host->terminate);
    uv_signal_init(loop, &host->interrupt);
    host->wake.data = host->drain.data = host->look.data = host->prepare.data = host;
    host->farewell.data = host->leave.data = host->terminate.data = host->interrupt.data = host;
    /* libuv runs the newest prepare handle first, so net's, which is older, sends what a turn has
     * queued. */
    uv_prepare_start(&host->prepare, on_prepare);
    uv_timer_start(&host->wake, on_wake, 0, 0);
    uv_timer_start(&host->look, on_look, 0, BASE_LOOK_INTERVAL_MS);
    uv_signal_start(&host->terminate, on_signal, SIGTERM);
    uv_signal_start(&host->interrupt, on_signal, SIGINT);
}

static void on_net_closed(void *context)
{
    struct host *host = context;
    host->net = NULL;
}

static void close_handle(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

static void close_all(struct host *host)
{
    monitor_endpoint_close(host->endpoint);
    if (host->router !=
        NULL) { /* No turn may follow: it could connect to a node, and nothing would close that. */
        uv_prepare_stop(&host->prepare);
        uv_timer_stop(&host->wake);
        uv_timer_stop(&host->look);
        uv_timer_stop(&host->farewell);
        uv_timer_stop(&host->leave);
    }
    if (host->net != NULL) {
        net_close(host->net, on_net_closed, host);
        while (host->net != NULL)
            uv_run(&host->loop, UV_RUN_NOWAIT);
    }
    if (host->clients != NULL)
        router_clients_close(host->clients);
    uv_walk(&host->loop, close_handle, NULL);
    uv_run(&host->loop, UV_RUN_DEFAULT);
    uv_loop_close(&host->loop);
    router_reporter_free(host->reporter);
    router_clients_free(host->clients);
    router_free(host->router);
    monitor_pacing_log_fini(&host->pacing_log);
    router_events_fini(&host->events);
    router_stored_free(host->stored);
    router_known_nodes_fini(&host->known_nodes);
    free(host->peers);
}

int router_host_run(struct router_driver_config *config, struct base_settings *settings)
{
    struct host host = {.config = config};
    int code = 1;
    uv_loop_init(&host.loop);
    make_identity(&host);
    router_events_init(&host.events, config->id);
    router_known_nodes_init(&host.known_nodes, config);
    host.pacing_log.pacing.is_router = true;
    if (router_audit_open(config->id, config->audit_file) && open_clients(&host) &&
        open_net(&host) && open_endpoint(&host)) {
        host.stored = router_stored_new(config, settings, host.clients, host.endpoint);
        make_router(&host);
        open_handles(&host);
        base_log(BASE_LOG_INFO, "started", "id=%s resp=%s seeds=%zu", config->id,
                 router_clients_address(host.clients), config->seeds.count);
        base_notify_started();
        uv_run(&host.loop, UV_RUN_DEFAULT);
        base_log(BASE_LOG_INFO, "stopped", "id=%s", config->id);
        code = 0;
    }
    close_all(&host);
    return code;
}

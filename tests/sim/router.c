/* A router on simulated time: does what router/driver/host.c does. Or a courier alone, as a program
 * with the C library has it. */
#include "tests/sim/router.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/monitor/page.h"
#include "router/libtorc/client.h"
#include "tests/lib/presets/courier.h"
#include "tests/lib/presets/router.h"
#include "tests/sim/checks.h"
#include "tests/sim/forwarded.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/overload/load.h"
#include "tests/sim/partial/canaries.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"
#include "lib/wire/bundle.h"

/* A right wall clock of a router shows this at simulated time 0. */
static const uint64_t unix_us = UINT64_C(1000000000000000);

enum {
    ROUTER_TURN_US_MAX = 50, /* Events within this time belong to one turn. */
    ROUTER_COURIER_INFLIGHT_MAX = 1024,
    ROUTER_OVERLOAD_SIZE = 256 << 20,  /* The memory for requests and clients in production. */
    ROUTER_OVERLOAD_CHECK_TURNS = 500, /* A check visits each of the thousands of commands. */
    ROUTER_PARTIAL_CHECK_TURNS = 10,   /* A check visits each canary. */
    ROUTER_OPS_SIZE_MAX = 1 << 14,     /* More than the map's limit on requests. */
};

const struct router_courier *sim_router_courier(const struct sim_router *router)
{
    return router->is_whole ? router_courier(router->whole) : router->courier;
}

static uint64_t wall_us(const struct sim *sim, const struct sim_router *router)
{
    return (uint64_t)((int64_t)(unix_us + sim->now_us) + router->wall_error_us);
}

/* ---- Life ---- */

static struct router_courier_config courier_config(struct sim *sim, const struct sim_router *router)
{
    struct router_courier_config config = presets_courier();
    config.cluster = sim->cluster;
    config.client = (struct wire_client_id){.high = router->index + 1, .low = router->life};
    config.seed = sim->options.seed + router->index;
    config.seeds = sim->seeds;
    config.seed_count = sim->options.nodes;
    config.request_timeout_ms = sim->options.request_timeout_ms;
    config.silence_ms = sim->options.silence_ms;
    config.inflight_max =
        router->is_whole ? sim->options.inflight_max : ROUTER_COURIER_INFLIGHT_MAX;
    /* As in production, the share for locked keys holds more than the largest requests. */
    config.inflight_size_max = sim->options.narrowing.bandwidth ? 4 << 20 : 1 << 20;
    if (sim->options.narrowing.overload || sim->options.narrowing.partial) {
        config.inflight_max = sim->options.inflight_max;
        config.inflight_size_max = ROUTER_OVERLOAD_SIZE;
    }
    if (sim_has(sim, SIM_FAULT_backlog)) /* A few requests then fill a window. */
        config.op_work_extra = 4096u << sim->options.seed % 5;
    config.message_size_max = sim->options.router_message_max;
    config.confirm_reads = sim->options.confirm_reads;
    config.read_linger_us = sim->options.narrowing.confirm ? 5000 : 0;
    config.sends_reports = sim->options.narrowing.partial;
    config.witness = check_confirm_used;
    config.witness_context = sim;
    /* No simulated client logs in, but CONFIG SET takes the same way as a change of users. */
    config.fetches_users = messages_change_setting(sim) && router->index == 0;
    return config;
}

static struct router *whole_new(struct sim *sim, const struct sim_router *router)
{
    struct router_config config = presets_router();
    config.courier = courier_config(sim, router);
    config.clients_max = SIM_CLIENTS_MAX + (sim->options.narrowing.caches ? SIM_PROBES : 0);
    config.clients_max += sim->options.narrowing.messages ? 2 * MESSAGES_PROBES : 0;
    config.cache_size_max = sim->options.seed % 4 == 0 ? 4096 : 1 << 20;
    config.tracked_keys_max = sim->options.seed % 5 == 0 ? 10 : 0;
    config.client_inflight_max = router->commands_max;
    config.pipeline_order = sim_keeps_strict_order(sim) ? ROUTER_ORDER_STRICT : ROUTER_ORDER_KEYS;
    config.client_output_pause = sim->options.output_pause;
    config.client_output_max = 1 << 20;
    config.client_input_max = 1 << 20; /* More than a client ever has under way. */
    config.clients_size_max = 32 << 20;
    config.transaction_size_max = 256 << 20;
    config.script_memory_max = 256 << 20;
    config.page_size = sim->options.page_size;
    config.whole_size_max = sim->options.whole_size_max;
    config.long_timeout_ms = sim->options.long_timeout_ms;
    config.long_key_count = sim->options.long_key_counts[router->index];
    config.part_size = sim->options.part_size;
    config.crowd_count = sim->options.crowd_count;
    config.databases = JOBS_DATABASES;
    /* Without a clock for scripts, the time that one waits for shards counts as its own. */
    config.script_time_max_ms = UINT32_MAX;
    /* Then nodes explain slow requests, and router_check adds up the causes. */
    config.slowlog_entries_max = sim->options.seed % 4 == 1 ? 16 : 0;
    config.slowlog_slower_than_us = 4000;
    if (sim->options.narrowing.overload) {
        config.clients_max = SIM_CONNECTIONS_MAX;
        config.client_inflight_max = presets_router().client_inflight_max;
        config.client_input_max = config.clients_size_max = ROUTER_OVERLOAD_SIZE;
    }
    if (sim->options.narrowing.partial) {
        config.clients_max += CANARIES_MAX;
        config.tracked_keys_max = 0;
    }
    config.client_id_before = (uint64_t)(router->life * SIM_ROUTERS_MAX + router->index) << 32;
    /* A router with a name holds its first commands until it has a map, as in production. */
    if (sim->options.narrowing.messages)
        config.name = router->index == 0 ? "r1" : "r2";
    config.version = "0";
    config.run_id = "0000000000000000000000000000000000000000";
    config.resp_address = "127.0.0.1:7379";
    return router_new(sim->allocator, &config, sim->now_us);
}

/* The first router is a whole one, so that every run has transactions. So is a third of the others,
 * or most of them with --collections or --long. */
static bool is_whole(const struct sim *sim, uint32_t index)
{
    struct base_prng drawn = base_prng_seeded(sim->options.seed ^ UINT64_C(0x646F6F72));
    if (sim->options.narrowing.bandwidth)
        return index != SIM_BANDWIDTH_ROUTER;
    if (sim->options.narrowing.overload)
        return index == 0 || !sim->options.overload.has_library;
    if (sim->options.narrowing.messages)
        return index == 0 || !sim->options.has_library;
    bool is_likely = sim->options.narrowing.collections || sim->options.narrowing.long_transactions;
    return index == 0 || sim->options.narrowing.rounds || sim->options.narrowing.hot_keys ||
           sim->options.narrowing.caches || sim->options.narrowing.partial ||
           (is_likely ? base_prng_chance(&drawn, 5, 6) : base_prng_chance(&drawn, 1, 3));
}

/* Half of the programs have the C library. The rest use a courier directly, which also tells versions
 * and clocks. */
static bool is_library(const struct sim *sim, uint32_t index)
{
    struct base_prng drawn = base_prng_seeded(sim->options.seed ^ UINT64_C(0x6C6962) ^ index);
    if (sim->options.narrowing.overload || sim->options.narrowing.messages)
        return true;
    return !sim->options.narrowing.bandwidth && base_prng_chance(&drawn, 1, 2);
}

static void courier_start(struct sim *sim, struct sim_router *router,
                          const struct router_courier_config *config)
{
    struct router_courier_sink sink = {
        .done = sim->options.narrowing.bandwidth ? bandwidth_done : client_done, .context = sim};
    if (is_library(sim, router->index)) {
        router->library = libtorc_client_new(sim->allocator, config);
        router->courier = libtorc_client_courier(router->library);
    } else {
        router->courier = router_courier_new(sim->allocator, config, sink);
    }
}

void sim_router_start(struct sim *sim, uint32_t index)
{
    struct sim_router *router = &sim->routers[index];
    router->index = index;
    /* Nodes tell the reports of routers apart by the incarnation, which is random in production. */
    if (sim->options.narrowing.partial && router->life == 0)
        router->life = 100 * index;
    router->life++;
    router->message_number = 0;
    router->wake_us = BASE_NEVER;
    router->turn_wanted = false;
    router->stop = SIM_ROUTER_SERVES;
    router->busy_until_us = router->pause_us = 0;
    router->request_count = 0;
    memset(router->windows, 0, sizeof(router->windows));
    memset(router->credits, 0, sizeof(router->credits));
    memset(router->owners, 0, sizeof(router->owners));
    router->map_version = 0;
    router->questions = (struct sim_questions){0};
    router->is_whole = is_whole(sim, index);
    router->commands_max = 1 + (uint32_t)(sim->options.seed / 4 % SIM_TASKS_MAX);
    if (sim->options.narrowing.rounds && router->commands_max < SIM_TASKS_MAX / 2)
        router->commands_max += SIM_TASKS_MAX / 2;
    struct router_courier_config config = courier_config(sim, router);
    if (router->is_whole)
        router->whole = whole_new(sim, router);
    else
        courier_start(sim, router, &config);
    sim_trace(sim, "router starts", SIM_NODES_MAX + index, router->life, router->is_whole, 0);
    sim_router_turn(sim, router);
}

/* Only assertions and sanitizers judge the text. */
static void write_metrics(struct sim *sim, const struct sim_router *router)
{
    struct base_builder text = base_builder_empty(sim->allocator);
    struct monitor_page page;
    monitor_page_init(&page, sim->allocator);
    router_metrics(router->whole, &page);
    monitor_page_finish(&page, &text);
    base_builder_fini(&text);
}

static void free_cores(struct sim *sim, struct sim_router *router)
{
    if (router->is_whole)
        write_metrics(sim, router);
    counters_router(sim, router);
    router_free(router->whole);
    if (router->library != NULL)
        library_free(sim, router->library);
    else
        router_courier_free(router->courier);
    router->library = NULL;
    router->whole = NULL;
    router->courier = NULL;
}

void sim_router_free(struct sim *sim, struct sim_router *router)
{
    free_cores(sim, router);
    base_array_free(sim->allocator, router->kept, &router->kept_capacity, 1);
    base_array_free(sim->allocator, router->requests, &router->requests_capacity,
                    sizeof(*router->requests));
}

/* The programs that contain the courier die with it. */
static void abandon_tasks(struct sim *sim, const struct sim_router *router)
{
    for (uint32_t i = 0; i < sim->options.clients; i++) {
        struct sim_client *client = &sim->clients[i];
        if (client->in_flight == 0 || client->router != router->index)
            continue;
        for (uint32_t k = 0; k < SIM_TASKS_MAX; k++) {
            if (client->tasks[k].busy)
                client_abandon(sim, &client->tasks[k]);
        }
        client_rest(sim, client);
    }
}

void sim_router_kill(struct sim *sim, struct sim_router *router)
{
    sim_trace(sim, "router dies", SIM_NODES_MAX + router->index, router->life, 0, 0);
    if (router->is_whole)
        connections_router_died(sim, router);
    else
        abandon_tasks(sim, router);
    load_close(sim, router, ROUTER_UNKNOWN);
    free_cores(sim, router);
    sim_router_start(sim, router->index);
}

void sim_router_heal(struct sim *sim, struct sim_router *router)
{
    router->slow_until_us = router->pause_us = 0;
    if (router->stop != SIM_ROUTER_SERVES)
        sim_router_kill(sim, router);
}

/* ---- Turns ---- */

bool sim_router_defers(struct sim *sim, const struct sim_event *event)
{
    uint32_t index = SIM_ROUTERS_MAX;
    if (event->type == SIM_PACKET && event->place >= SIM_NODES_MAX)
        index = event->place - SIM_NODES_MAX;
    else if (event->type == SIM_TO_ROUTER || event->type == SIM_ROUTER_WRITES)
        index = sim->clients[event->place].stream->router;
    else if (event->type == SIM_ROUTER_STOPS)
        index = event->place;
    if (index >= SIM_ROUTERS_MAX || sim->now_us >= sim->routers[index].busy_until_us)
        return false;
    struct sim_event later = *event;
    later.at_us = sim->routers[index].busy_until_us;
    sim_push(sim, later);
    return true;
}

static uint32_t node_at(const struct sim *sim, const struct sim_router *router, uint32_t peer)
{
    const char *address = router_courier_peer_address(sim_router_courier(router), peer);
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (strcmp(address, sim->addresses[i]) == 0)
            return i;
    }
    sim_fail(sim, "setup", "a router knows the address %s", address);
}

/* Sometimes keeps a message, to repeat it much later. */
static void keep_sometimes(struct sim *sim, struct sim_router *router, uint32_t to, size_t size)
{
    if (!sim_has(sim, SIM_FAULT_late_copies) || !sim_chance(sim, 30))
        return;
    router->kept =
        base_array_reserve(sim->allocator, router->kept, &router->kept_capacity, size, 1);
    memcpy(router->kept, sim->message, size);
    router->kept_size = size;
    router->kept_to = to;
    router->kept_life = router->life;
    router->kept_us = sim->now_us;
}

bool sim_router_send_kept(struct sim *sim, struct sim_router *router)
{
    struct wire_envelope envelope;
    struct base_bytes bytes = base_bytes_of(router->kept, router->kept_size);
    if (bytes.size == 0 || router->kept_life != router->life ||
        sim->now_us < router->kept_us + 1000ull * sim->options.request_timeout_ms + 100000 ||
        wire_envelope_read(bytes, &envelope) != TORC_OK ||
        !check_requests_answered(sim, router, envelope.payload))
        return false;
    envelope.number = ++router->message_number;
    sim->message =
        base_array_reserve(sim->allocator, sim->message, &sim->message_capacity, bytes.size, 1);
    wire_envelope_write(&envelope, sim->message);
    uint32_t place = SIM_NODES_MAX + router->index;
    network_send(sim,
                 (struct sim_head){
                     .from = place, .to = router->kept_to, .route = sim_route(place, router->life)},
                 base_bytes_of(sim->message, bytes.size));
    router->kept_size = 0;
    return true;
}

static void send_message(struct sim *sim, struct sim_router *router,
                         const struct router_message *message)
{
    const char *address = router_courier_peer_address(sim_router_courier(router), message->peer);
    if (strncmp(address, CLUSTER_NO_ADDRESS, strlen(CLUSTER_NO_ADDRESS)) == 0)
        return; /* A recovery has left the node out. */
    struct wire_envelope envelope = {.type = message->type,
                                     .cluster = sim->cluster,
                                     .incarnation = router->life,
                                     .to_node = message->node,
                                     .to_incarnation = message->incarnation,
                                     .number = ++router->message_number,
                                     .body = message->body,
                                     .payload = message->payload};
    size_t size = wire_envelope_size(&envelope);
    sim->message =
        base_array_reserve(sim->allocator, sim->message, &sim->message_capacity, size, 1);
    wire_envelope_write(&envelope, sim->message);
    envelope = forwarded_original(sim, &envelope, NULL /* head */);
    if (wire_type_has_requests(envelope.type)) {
        check_confirm_asked(sim, router, &envelope);
        check_request_sent(sim, router, message);
        check_credit_used(sim, router, &envelope);
    }
    uint32_t place = SIM_NODES_MAX + router->index;
    if (wire_type_has_requests(message->type) && message->payload.size > 0 && !router->is_whole)
        keep_sometimes(sim, router, node_at(sim, router, message->peer), size);
    network_send(sim,
                 (struct sim_head){.from = place,
                                   .to = node_at(sim, router, message->peer),
                                   .route = sim_route(place, router->life)},
                 base_bytes_of(sim->message, size));
}

static void turn_at(struct sim *sim, struct sim_router *router, uint64_t at_us)
{
    /* After a long turn the loop first takes the events that have waited. */
    if (at_us <= router->busy_until_us && sim->now_us < router->busy_until_us)
        at_us = router->busy_until_us + 1;
    router->wake_us = at_us;
    sim_push(sim,
             (struct sim_event){
                 .at_us = at_us, .type = SIM_ROUTER, .place = router->index, .life = router->life});
}

/* The driver's timer counts whole milliseconds, rounded up. */
static void wake_at(struct sim *sim, struct sim_router *router, uint64_t at_us)
{
    if (at_us == BASE_NEVER)
        return;
    at_us = at_us > sim->now_us ? sim->now_us + (at_us - sim->now_us + 999) / 1000 * 1000
                                : sim->now_us + 1;
    turn_at(sim, router, at_us);
}

static void flush_courier(struct sim *sim, struct sim_router *router)
{
    const struct router_message *messages;
    bool library = router->library != NULL;
    size_t count = library ? libtorc_client_messages(router->library, &messages)
                           : router_courier_messages(router->courier, &messages);
    for (size_t i = 0; i < count; i++)
        send_message(sim, router, &messages[i]);
    if (library)
        library_hear(sim, router->library);
    wake_at(sim, router,
            library ? libtorc_client_wake_at_us(router->library)
                    : router_courier_wake_at_us(router->courier));
}

void sim_router_on_event(struct sim *sim, struct sim_router *router)
{
    if (router->turn_wanted)
        return;
    router->turn_wanted = true;
    router->turn_began_us = sim->now_us;
    router_turn(router->whole, sim->now_us, wall_us(sim, router));
    turn_at(sim, router, sim->now_us + sim_draw(sim, 0, ROUTER_TURN_US_MAX));
}

/* One run in four has reports, so that the others still meet routers as earlier versions are. */
static void report_sometimes(struct sim *sim, struct sim_router *router)
{
    /* A node takes a second router at one address for the successor of the first. */
    static char addresses[SIM_ROUTERS_MAX][16] = {"127.0.0.1:7379", "127.0.0.1:7380"};
    bool reports = sim->options.seed % 4 == 2 || sim->options.narrowing.partial;
    if (!reports || sim->now_us < router->report_at_us)
        return;
    Torc__Wire__RouterReport report = TORC__WIRE__ROUTER_REPORT__INIT;
    report.listen = addresses[sim->options.narrowing.partial ? router->index : 0];
    report.stopping = router->stop != SIM_ROUTER_SERVES;
    report.clients = router_load(router->whole).clients;
    router->report_at_us = sim->now_us + 1000000;
    router_report(router->whole, &report);
}

static void tell_busy(struct sim *sim, struct sim_router *router)
{
    uint64_t busy_us = 0;
    if (sim->now_us < router->slow_until_us) {
        busy_us = sim_driver_draw(sim, 1, router->slow_us);
        sim->coverage->long_router_turns++;
    }
    sim->coverage->routers_paused += router->pause_us != 0;
    router->busy_until_us = sim->now_us + busy_us + router->pause_us;
    router->pause_us = 0;
    if (router->busy_until_us > sim->now_us)
        router->stalled_until_us = router->busy_until_us;
    router_was_busy(router->whole, router->turn_began_us, router->busy_until_us);
}

static void turn_whole(struct sim *sim, struct sim_router *router)
{
    if (!router->turn_wanted) {
        router->turn_began_us = sim->now_us;
        router_turn(router->whole, sim->now_us, wall_us(sim, router));
    }
    report_sometimes(sim, router);
    struct router_ready ready;
    for (;;) {
        router_ready(router->whole, &ready);
        for (size_t i = 0; i < ready.message_count; i++)
            send_message(sim, router, &ready.messages[i]);
        bool again = connections_act(sim, router, ready.actions, ready.action_count);
        again |= connections_report_unread(router, ready.slow_readers, ready.slow_reader_count);
        if (!again)
            break;
        router_turn(router->whole, sim->now_us,
                    /* A new turn, so that the same messages are not returned again. */
                    wall_us(sim, router));
    }
    router->turn_wanted = false;
    tell_busy(sim, router);
    wake_at(sim, router, ready.wake_at_us);
}

static uint32_t turns_per_check(const struct sim *sim)
{
    if (sim->options.narrowing.overload)
        return ROUTER_OVERLOAD_CHECK_TURNS;
    return sim->options.narrowing.partial ? ROUTER_PARTIAL_CHECK_TURNS : 1;
}

void sim_router_turn(struct sim *sim, struct sim_router *router)
{
    bool checks = router->turns++ % turns_per_check(sim) == 0;
    if (router->is_whole) {
        turn_whole(sim, router);
        if (checks)
            router_check(router->whole);
        router_stop_exit_when_drained(sim, router);
        return;
    }
    router_courier_turn(router->courier, sim->now_us);
    if (checks)
        router_courier_check(router->courier);
    flush_courier(sim, router);
}

void sim_router_add(struct sim *sim, struct sim_router *router, struct sim_task *task)
{
    router_courier_turn(router->courier, sim->now_us);
    TORC_ASSERT(router_courier_has_room(router->courier, 1, SIM_VALUE_SIZE_MAX + 100));
    if (router->library != NULL) {
        library_ask(sim, router->library, task);
        flush_courier(sim, router);
        return;
    }
    /* Two clients share one caller, so the courier keeps the order of their operations on a key,
     * and often puts them into one request. */
    router_courier_add(router->courier, task->client / 2 + 1, &task->op, task, 0);
    flush_courier(sim, router);
}

void sim_router_add_call(struct sim *sim, struct sim_router *router, struct libtorc_call *call)
{
    libtorc_client_turn(router->library, sim->now_us, wall_us(sim, router));
    libtorc_client_add(router->library, call);
    if (router->wake_us != sim->now_us)
        turn_at(sim, router, sim->now_us);
}

void sim_router_add_whole(struct sim *sim, struct sim_router *router,
                          const struct router_courier_request *request)
{
    router_courier_turn(router->courier, sim->now_us);
    TORC_ASSERT(router_courier_has_room(router->courier, request->op_count, request->ops.size));
    router_courier_add_request(router->courier, request);
    flush_courier(sim, router);
}

void sim_router_add_request(struct sim *sim, struct sim_router *router, struct sim_task *tasks,
                            uint8_t flags)
{
    static uint8_t ops[ROUTER_OPS_SIZE_MAX];
    struct router_courier_request request = {
        .flags = flags,
        .op_count = (uint16_t)tasks->request_size,
        .staleness_ms = tasks->stale_ms,
        .deadline_us = sim->now_us + tasks->timeout_us,
        .call = tasks,
    };
    size_t size = 0;
    for (uint32_t i = 0; i < tasks->request_size; i++)
        size += wire_op_write(ops + size, sizeof(ops) - size, &tasks[i].op);
    request.ops = base_bytes_of(ops, size);
    sim_router_add_whole(sim, router, &request);
}

static void receive(struct sim *sim, struct sim_router *router,
                    const struct wire_envelope *envelope)
{
    struct wire_envelope inner;
    if (envelope->type == WIRE_TYPE_FORWARD) {
        struct router_courier *courier = (void *)(uintptr_t)sim_router_courier(router);
        if (router_courier_unwrap(courier, envelope, &inner))
            envelope = &inner;
    }
    check_confirm_heard(sim, router, envelope);
    if (router->is_whole) {
        sim_router_on_event(sim, router);
        check_credit_heard(sim, router, envelope);
        router_receive(router->whole, envelope);
        return;
    }
    router_courier_turn(router->courier, sim->now_us);
    check_credit_heard(sim, router, envelope);
    if (router->library != NULL)
        libtorc_client_receive(router->library, envelope);
    else
        router_courier_receive(router->courier, envelope);
}

/* Returns true if the router admits a message that comes on its connection to this node. */
static bool admits(const struct sim *sim, const struct sim_router *router, uint32_t node_index,
                   const struct wire_envelope *envelope)
{
    const struct router_courier *courier = sim_router_courier(router);
    for (uint32_t peer = 0; peer < router_courier_peer_count(courier); peer++) {
        if (strcmp(router_courier_peer_address(courier, peer), sim->addresses[node_index]) == 0)
            return router_courier_admits(courier, peer, envelope);
    }
    return false;
}

/* Sometimes another node sends a copy of the message, in the name of its true sender. If the router took it, whoever has
 * one node's address could answer for all nodes. Maps may come from anywhere, and so may nodes that the map lacks. */
static void impersonate_sometimes(struct sim *sim, const struct sim_router *router, uint32_t from,
                                  const struct wire_envelope *envelope)
{
    const struct router_map *map = router_courier_map(sim_router_courier(router));
    if (!sim_has(sim, SIM_FAULT_duplicates) || map == NULL || envelope->type == WIRE_TYPE_MAP ||
        router_map_node_find(map, envelope->node) == NULL || !sim_driver_chance(sim, 10))
        return;
    uint32_t other = (from + 1) % sim->options.nodes;
    if (other != from && admits(sim, router, other, envelope))
        sim_fail(sim, "routes", "router %u takes a message of node %u from the address of node %u",
                 router->index + 1, envelope->node, other + 1);
    sim->coverage->answers_not_admitted++;
}

bool sim_router_receive(struct sim *sim, struct sim_router *router, const struct sim_head *head,
                        const struct wire_envelope *envelope)
{
    struct wire_address_window *window = &router->windows[head->from];
    impersonate_sometimes(sim, router, head->from, envelope);
    if (!admits(sim, router, head->from, envelope) ||
        !wire_envelope_is_for(envelope, 0, router->life) ||
        !wire_address_window_take(window, envelope)) {
        sim->coverage->messages_refused++;
        return false;
    }
    sim_trace(sim, "receive", head->to, head->from, envelope->type, 0);
    receive(sim, router, envelope);
    check_router_map(sim, router);
    if (!router->is_whole)
        flush_courier(sim, router);
    return true;
}

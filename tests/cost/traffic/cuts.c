#include "tests/cost/traffic/cuts.h"

#include <stdio.h>

#include "admin/client/cut/budget.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "tests/cost/traffic/cluster.h"

enum {
    CLIENTS = 2040, /* At most; the routers share them. */
    SETS_PER_MS = 8,
    WARM_UP_MS = 500,
    LATENCY_MS_MAX = 1000,
    DELAYED_MAX = 64,
    ARENA_SIZE = 4 << 20,
};

struct delayed {
    uint64_t due_ms;
    struct base_builder message;
};

struct run {
    struct traffic_cuts_setup setup;
    struct traffic_cluster *cluster;
    struct traffic_cuts found;
    bool is_measuring;
    /* Clients take turns, so each has had its reply long before its next SET. */
    uint64_t sent, sent_ms[CLIENTS], latencies[LATENCY_MS_MAX];
    struct admin_instant *instant;
    struct admin_budget budget;
    bool is_taking;
    struct wire_arena *arena;
    uint32_t slow_node;
    struct delayed delayed[DELAYED_MAX];
    uint64_t delayed_first, delayed_end;
};

static uint64_t now_ms(const struct run *run)
{
    return traffic_cluster_now_ms(run->cluster);
}

/* ---- Clients ---- */

static void on_reply(void *context, uint32_t client, struct base_bytes bytes)
{
    struct run *run = context;
    uint64_t ms = now_ms(run) - run->sent_ms[client];
    TORC_ASSERT(base_bytes_equal(bytes, base_bytes_text("+OK\r\n")) && ms < LATENCY_MS_MAX);
    run->sent_ms[client] = 0;
    run->latencies[ms] += run->is_measuring;
    run->found.sets += run->is_measuring;
}

static void sets_send(struct run *run)
{
    char command[64];
    for (int i = 0; i < SETS_PER_MS; i++, run->sent++) {
        /* The factor is a prime, and spreads the SETs of one moment over the routers. */
        uint32_t client = (uint32_t)(run->sent * 4099 % traffic_cluster_client_count(run->cluster));
        if (run->sent_ms[client] != 0) {
            TORC_ASSERT(!run->is_measuring);
            continue;
        }
        int size = snprintf(command, sizeof(command), "SET key%u value\r\n", (unsigned)run->sent);
        run->sent_ms[client] = now_ms(run);
        traffic_cluster_send(run->cluster, client, base_bytes_of(command, (size_t)size));
    }
}

static uint64_t quantile_ms(const struct run *run, uint64_t percent)
{
    uint64_t ms = 0;
    for (uint64_t seen = run->latencies[0]; seen * 100 < run->found.sets * percent;)
        seen += run->latencies[++ms];
    return ms;
}

/* ---- The tool ---- */

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    struct run *run = context;
    if (message.type == WIRE_TYPE_BACKUP && run->slow_node == 0)
        run->slow_node = node->id;
    traffic_cluster_ask(run->cluster, node->id, message.type, message.body);
    return true;
}

static void answer_take(struct run *run, const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    enum torc_status status = wire_body_read(run->arena, envelope, &body);
    TORC_ASSERT(status == TORC_OK);
    admin_instant_receive(run->instant, envelope, body, now_ms(run) * 1000);
}

static void on_answer(void *context, const struct wire_envelope *envelope)
{
    struct run *run = context;
    if (run->instant == NULL)
        return;
    if (envelope->node != run->slow_node || run->setup.delay_ms == 0) {
        answer_take(run, envelope);
        return;
    }
    TORC_ASSERT(run->delayed_end - run->delayed_first < DELAYED_MAX);
    struct delayed *delayed = &run->delayed[run->delayed_end++ % DELAYED_MAX];
    delayed->due_ms = now_ms(run) + run->setup.delay_ms;
    wire_envelope_write(envelope,
                        base_builder_resize(&delayed->message, wire_envelope_size(envelope)));
}

static void delayed_deliver(struct run *run)
{
    for (; run->delayed_first < run->delayed_end; run->delayed_first++) {
        const struct delayed *delayed = &run->delayed[run->delayed_first % DELAYED_MAX];
        struct wire_envelope envelope;
        if (delayed->due_ms > now_ms(run))
            return;
        enum torc_status status =
            wire_envelope_read(base_builder_bytes(&delayed->message), &envelope);
        TORC_ASSERT(status == TORC_OK);
        answer_take(run, &envelope);
    }
}

static void tool_turn(struct run *run)
{
    uint64_t now_us = now_ms(run) * 1000;
    const struct admin_cut_result *result = admin_instant_result(run->instant);
    delayed_deliver(run);
    if (admin_instant_tick(run->instant, now_us) != BASE_NEVER)
        return;
    if (run->is_taking) {
        run->found.tries++;
        run->found.paused_ms += base_earlier(result->paused_us / 1000, run->budget.wish.hold_ms);
        if (result->failure.kind == ADMIN_CUT_TAKEN) {
            run->found.taken++;
            if (result->paused_us / 1000 > run->found.pause_ms_max)
                run->found.pause_ms_max = result->paused_us / 1000;
        }
        admin_budget_end(&run->budget, result->failure.kind, result->paused_us);
        admin_instant_end(run->instant, now_us);
        run->is_taking = false;
    } else if (now_us >= run->budget.due_us) {
        admin_instant_begin(run->instant, run->found.tries + 1,
                            admin_budget_begin(&run->budget, now_us), now_us);
        run->is_taking = true;
    }
}

/* ---- The run ---- */

static void measure(struct run *run)
{
    for (int ms = 0; ms < WARM_UP_MS; ms++) { /* Meanwhile the routers find the leaders. */
        sets_send(run);
        traffic_cluster_step(run->cluster);
    }
    (void)traffic_cluster_take_counts(run->cluster);
    run->is_measuring = true;
    if (run->setup.interval_ms != 0)
        admin_budget_init(&run->budget, run->setup.interval_ms, now_ms(run) * 1000);
    for (uint32_t ms = 0; ms < run->setup.seconds * 1000; ms++) {
        sets_send(run);
        if (run->setup.interval_ms != 0)
            tool_turn(run);
        traffic_cluster_step(run->cluster);
    }
    struct traffic_counts counts = traffic_cluster_take_counts(run->cluster);
    run->found.messages = counts.tool_messages;
    run->found.bytes = counts.tool_bytes;
    run->found.p50_ms = quantile_ms(run, 50);
    run->found.p99_ms = quantile_ms(run, 99);
    run->found.max_ms = quantile_ms(run, 100);
}

struct traffic_cuts traffic_cuts_measure(const struct traffic_cuts_setup *setup)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct run *run = base_alloc_zero(allocator, sizeof(*run));
    run->setup = *setup;
    run->arena = wire_arena_new(allocator, ARENA_SIZE);
    for (int i = 0; i < DELAYED_MAX; i++)
        run->delayed[i].message = base_builder_empty(allocator);
    run->cluster = traffic_cluster_new(&(struct traffic_setup){
        .node_count = setup->node_count,
        .shard_count = setup->node_count,
        .clients_per_router = CLIENTS / (setup->node_count / TRAFFIC_NODES_PER_ROUTER),
        .spreads_leaders = true,
        .sink = {on_reply, run},
        .tool = {on_answer, run}});
    run->instant = admin_instant_new(
        &(struct admin_instant_config){allocator, traffic_cluster_map(run->cluster), on_send, run});
    measure(run);
    struct traffic_cuts found = run->found;
    admin_instant_free(run->instant);
    traffic_cluster_free(run->cluster);
    for (int i = 0; i < DELAYED_MAX; i++)
        base_builder_fini(&run->delayed[i].message);
    wire_arena_free(run->arena);
    base_free(allocator, run, sizeof(*run));
    return found;
}

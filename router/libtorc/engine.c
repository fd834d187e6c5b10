#include "router/libtorc/engine.h"

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "router/dispatch/embedded.h"
#include "router/libtorc/reply.h"
#include "router/libtorc/value.h"

enum {
    SLOTS_FIRST = 16,
    IDLE_MAX = 256, /* Connections that are kept for later calls. */
    /* These are the presets of a router. */
    OPERATIONS_MAX = 65536,
    LONG_TIMEOUT_MS = 120000,
    /* The range of a router's transaction_size_max. */
    SIZE_LEAST = 16 << 20,
    SIZE_MOST = 1 << 30,
};

struct slot {                    /* One connection. */
    struct libtorc_call *call;   /* NULL: it is idle, or closed. */
    struct base_builder replies; /* The call's output, if it comes in several writes. */
};

struct libtorc_engine {
    const struct base_allocator *allocator;
    struct router *router;
    struct libtorc_list *done;
    struct slot *slots;
    size_t slot_count, slot_capacity;
    uint32_t idle[IDLE_MAX];
    size_t idle_count;
    size_t unblocked_count; /* Calls under way that block and are unblocked. */
};

void libtorc_unreachable(void)
{
    TORC_ASSERT(!"libtorc has neither scripts nor users");
}

/* ---- Beginning and end ---- */

/* A transaction's replies fit into client_output_max, so the router never drops the reply of a write. */
static struct router_config config_of(const struct router_courier_config *courier)
{
    size_t size = courier->inflight_size_max < SIZE_LEAST
                      ? SIZE_LEAST
                      : (size_t)base_earlier(courier->inflight_size_max, SIZE_MOST);
    struct router_config config = {
        .courier = *courier,
        .clients_max = SLOTS_FIRST,
        .client_inflight_max = 1,
        .client_output_pause = 2 * size,
        .client_output_max = 2 * size,
        .clients_size_max = 3 * size,
        .transaction_size_max = size,
        .long_timeout_ms = LONG_TIMEOUT_MS,
        .databases = BASE_DATABASES_MAX,
        .script_time_max_ms = courier->request_timeout_ms,
        .slowlog_slower_than_us = -1,
    };
    /* Only torc-admin has loaders, and it is linked with Lua. They load the functions of a Redis. */
    if (wire_client_is_loader(courier->client))
        config.script_memory_max = size;
    /* The handle's limit counts calls, and the courier's counts operations. */
    config.courier.inflight_max += OPERATIONS_MAX;
    if (config.courier.inflight_size_max < size)
        config.courier.inflight_size_max = size;
    return config;
}

static struct libtorc_engine *engine_make(const struct libtorc_engine_config *config,
                                          struct router_courier_sink *ret_sink)
{
    struct libtorc_engine *engine = base_alloc_zero(config->allocator, sizeof(*engine));
    const struct router_config router = config_of(config->courier_config);
    engine->allocator = config->allocator;
    engine->done = config->done;
    engine->router = router_embedded_new(config->allocator, &router, config->courier, config->relay,
                                         config->unix_us, ret_sink);
    return engine;
}

static void engine_free(struct libtorc_engine *engine)
{
    for (size_t i = 0; i < engine->slot_count; i++)
        TORC_ASSERT(engine->slots[i].call == NULL);
    router_embedded_free(engine->router);
    base_array_free(engine->allocator, engine->slots, &engine->slot_capacity,
                    sizeof(*engine->slots));
    base_free(engine->allocator, engine, sizeof(*engine));
}

/* ---- Connections ---- */

/* The handle's inflight_max bounds the connections, so the router's own limit just follows them. */
static uint32_t slot_take(struct libtorc_engine *engine)
{
    static const struct router_peer peer = {"", ""};
    uint32_t slot;
    if (engine->idle_count > 0)
        return engine->idle[--engine->idle_count];
    while (router_connection_opened(engine->router, &peer, &slot) != TORC_OK) {
        struct router_config config = *router_config_of(engine->router);
        config.clients_max *= 2;
        router_reconfigure(engine->router, &config);
    }
    engine->slots = base_array_reserve(engine->allocator, engine->slots, &engine->slot_capacity,
                                       (size_t)slot + 1, sizeof(*engine->slots));
    while (engine->slot_count <= slot)
        engine->slots[engine->slot_count++] =
            (struct slot){.replies = base_builder_empty(engine->allocator)};
    return slot;
}

/* ---- Calls ---- */

static bool is_unblocked(const struct libtorc_call *call)
{
    return call != NULL && call->commands->blocks && call->commands->is_unblocked;
}

static void call_end(struct libtorc_engine *engine, struct libtorc_call *call,
                     struct torc_reply *reply)
{
    call->reply = reply;
    libtorc_list_append(engine->done, call);
}

static void slot_end(struct libtorc_engine *engine, struct slot *slot, struct torc_reply *reply)
{
    engine->unblocked_count -= is_unblocked(slot->call);
    call_end(engine, slot->call, reply);
    slot->call = NULL;
    base_builder_fini(&slot->replies);
}

static void engine_add(struct libtorc_engine *engine, struct libtorc_call *call)
{
    const struct libtorc_commands *commands = call->commands;
    const struct router_embedded_session session = {
        commands->database, call->writes, base_bytes_of(call->ops, commands->watches_size)};
    uint32_t slot = slot_take(engine);
    engine->slots[slot].call = call;
    engine->unblocked_count += is_unblocked(call);
    router_embedded_begin(engine->router, slot, &session);
    router_connection_bytes(
        engine->router, slot,
        base_bytes_of(call->ops + commands->watches_size, call->ops_size - commands->watches_size));
}

static struct torc_reply *reply_make(const struct libtorc_engine *engine, uint32_t slot,
                                     struct base_bytes resp)
{
    const struct libtorc_call *call = engine->slots[slot].call;
    const struct libtorc_replied replied = {
        .resp = resp,
        .is_exec = call->commands->is_exec,
        .is_watch = call->commands->is_watch,
        .watches = router_embedded_watches(engine->router, slot),
        .writes = call->writes,
        .refusal = router_embedded_refusal(engine->router, slot),
        .size_max = router_config_of(engine->router)->transaction_size_max,
    };
    return libtorc_reply_of_resp(&replied);
}

/* True: the router has more to do. */
static bool write_take(struct libtorc_engine *engine, uint32_t number, struct base_bytes bytes)
{
    struct slot *slot = &engine->slots[number];
    bool is_last = router_embedded_is_idle(engine->router, number);
    TORC_ASSERT(slot->call != NULL);
    if (!is_last || slot->replies.size > 0) {
        base_builder_append(&slot->replies, bytes);
        bytes = base_builder_bytes(&slot->replies);
    }
    if (is_last)
        slot_end(engine, slot, reply_make(engine, number, bytes));
    bool has_more = router_connection_written(engine->router, number);
    if (is_last && engine->idle_count < IDLE_MAX)
        engine->idle[engine->idle_count++] = number;
    else if (is_last)
        router_connection_closed(engine->router, number);
    return has_more;
}

/* The router has closed a connection that held too much memory. */
static void close_take(struct libtorc_engine *engine, uint32_t number)
{
    struct slot *slot = &engine->slots[number];
    if (slot->call != NULL) {
        bool writes = slot->call->writes;
        slot_end(
            engine, slot,
            libtorc_reply_failed(writes ? TORC_OUTCOME_UNKNOWN : TORC_DID_NOT_HAPPEN,
                                 writes ? TORC_UNKNOWN : TORC_TOO_LARGE,
                                 "ERR replies take more memory than inflight_size_max allows"));
        return;
    }
    for (size_t i = 0; i < engine->idle_count; i++) {
        if (engine->idle[i] == number)
            engine->idle[i] = engine->idle[--engine->idle_count];
    }
}

static void engine_unblock(struct libtorc_engine *engine, const uint64_t *tag)
{
    for (size_t i = 0; i < engine->slot_count; i++) {
        struct libtorc_call *call = engine->slots[i].call;
        if (call == NULL || call->commands->is_unblocked ||
            (tag != NULL && *tag != call->commands->tag))
            continue;
        call->commands->is_unblocked = true;
        engine->unblocked_count += is_unblocked(call);
    }
}

/* A command can be released only once its first try has found nothing. True: one was released. */
static bool unblocked_release(struct libtorc_engine *engine)
{
    bool has_released = false;
    for (uint32_t i = 0; i < engine->slot_count && engine->unblocked_count > 0; i++) {
        if (is_unblocked(engine->slots[i].call))
            has_released |= router_embedded_unblock(engine->router, i);
    }
    return has_released;
}

/* ---- Turns ---- */

static void engine_turn(struct libtorc_engine *engine, uint64_t now_us, uint64_t unix_us)
{
    router_turn(engine->router, now_us, unix_us);
}

static size_t engine_messages(struct libtorc_engine *engine,
                              const struct router_message **ret_messages, uint64_t *ret_wake_at_us)
{
    struct router_ready ready;
    bool has_more = false;
    router_ready(engine->router, &ready);
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct router_action *action = &ready.actions[i];
        if (action->type == ROUTER_WRITE)
            has_more |= write_take(engine, action->connection, action->bytes);
        else if (action->type == ROUTER_CLOSE)
            close_take(engine, action->connection);
    }
    has_more |= unblocked_release(engine);
    *ret_wake_at_us = has_more ? 0 : ready.wake_at_us;
    *ret_messages = ready.messages;
    return ready.message_count;
}

const struct libtorc_engine_type libtorc_engine_type = {
    .make = engine_make,
    .free = engine_free,
    .turn = engine_turn,
    .add = engine_add,
    .unblock = engine_unblock,
    .messages = engine_messages,
};

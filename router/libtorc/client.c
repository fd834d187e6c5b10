#include "router/libtorc/client.h"

#include "lib/base/assert.h"
#include "lib/wire/scan.h"
#include "router/courier/lane.h"
#include "router/courier/quotas.h"
#include "router/libtorc/engine.h"
#include "router/libtorc/events.h"
#include "router/libtorc/reply.h"
#include "router/libtorc/reports.h"

enum { DRAIN_EVENTS_US = 1000000 }; /* Enough to find the sequencer. */

struct libtorc_client {
    const struct base_allocator *allocator;
    struct router_courier *courier;
    struct router_courier_config config;
    struct router_relay *relay;
    /* All three are unset until the first command begins. */
    struct libtorc_engine *engine;
    const struct libtorc_engine_type *engine_type;
    struct router_courier_sink engine_sink;
    uint64_t unix_us, wake_at_us;
    /* Calls that wait for the map. It names the groups for a walk, and the notifications for a write. */
    struct libtorc_list unbegun;
    uint64_t unbegun_at_us; /* Their first deadline; BASE_NEVER: there are none. */
    /* Requests with events. They wait for a ticket, or with their reply for the sequencer. */
    struct libtorc_list publishing;
    uint64_t publishing_at_us;
    struct libtorc_list done;
    size_t count;         /* Calls that libtorc_client_done has not returned yet. */
    size_t command_count; /* The part of `count` that has commands. */
    bool never_blocks;
    uint64_t
        drained_at_us; /* Notifications hold up the end until then. BASE_NEVER: it has not begun. */
    bool closing;
    struct libtorc_reports reports;
};

static void finish(struct libtorc_client *client, struct libtorc_call *call,
                   struct torc_reply *reply)
{
    TORC_ASSERT(call->reply == NULL);
    call->reply = reply;
    libtorc_list_append(&client->done, call);
}

/* The courier has the requests of the engine too. Its calls have even addresses, so the client's get odd ones. */
static void *tag_of(struct libtorc_call *call)
{
    return (char *)call + 1;
}

static bool is_own(const void *tag)
{
    return (uintptr_t)tag % 2 == 1;
}

/* ---- Walks ---- */

/* Asks a group for the first of its keys that no answer has covered, if there may be some. */
static void walk_ask(struct libtorc_client *client, struct libtorc_call *call, uint32_t group)
{
    struct libtorc_walk *walk = call->walk;
    struct wire_op op;
    if (!router_sweep_ask(&walk->sweep, router_courier_map(client->courier), group, &op))
        return;
    uint8_t encoded[WIRE_OP_HEADER_SIZE + WIRE_SCAN_HEAD_SIZE + WIRE_SCAN_PREFIX_MAX];
    size_t size = wire_op_write(encoded, sizeof(encoded), &op);
    struct router_courier_request request = {
        .ops = base_bytes_of(encoded, size),
        .op_count = 1,
        .flags = wire_op_writes(walk->type) ? 0 : WIRE_REQUEST_QUORUM,
        .deadline_us = router_courier_now_us(client->courier) + walk->timeout_us,
        .call = tag_of(call),
        .part = group};
    walk->pending++;
    router_courier_add_request(client->courier, &request);
}

static void walk_ask_all(struct libtorc_client *client, struct libtorc_call *call)
{
    const struct router_map *map = router_courier_map(client->courier);
    for (size_t i = 0; i < map->group_count; i++)
        walk_ask(client, call, map->groups[i].id);
    TORC_ASSERT(call->walk->pending > 0); /* Every vnode has an owner. */
}

static void walk_begin(struct libtorc_client *client, struct libtorc_call *call)
{
    struct libtorc_walk *walk = call->walk;
    walk->sweep.prefix = walk->prefix;
    router_sweep_begin(&walk->sweep, client->allocator, router_courier_map(client->courier),
                       walk->type, walk->first, walk->count, walk->count);
    walk_ask_all(client, call);
}

static void walk_finish(struct libtorc_client *client, struct libtorc_call *call, const char *text)
{
    struct libtorc_walk *walk = call->walk;
    enum torc_outcome outcome = walk->status == TORC_OK ? TORC_HAPPENED : TORC_DID_NOT_HAPPEN;
    router_sweep_fini(&walk->sweep);
    finish(client, call, libtorc_reply_failed(outcome, walk->status, text));
}

/* Takes the answer of a group. For COUNT the group is asked for more at once. */
static void walk_take(struct libtorc_client *client, struct libtorc_call *call, uint32_t group,
                      const struct wire_answer *answer)
{
    struct libtorc_walk *walk = call->walk;
    struct wire_result result;
    size_t cursor = 0;
    bool more = wire_result_next(answer, &cursor, &result);
    TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
    enum torc_status status = router_sweep_take(&walk->sweep, router_courier_map(client->courier),
                                                &result, &walk->rows, &walk->sum);
    if (status != TORC_OK)
        walk->status = status;
    else if (walk->type != WIRE_OP_SCAN)
        walk_ask(client, call, group);
}

/* Called when all groups have answered. False: the groups were asked again, because some vnodes have moved
 * meanwhile and were not covered, or because a scan has found few keys with its prefix. */
static bool walk_is_over(struct libtorc_client *client, struct libtorc_call *call)
{
    struct libtorc_walk *walk = call->walk;
    if (walk->status != TORC_OK)
        return true;
    walk->bounded =
        router_sweep_open(&walk->sweep, router_courier_map(client->courier), &walk->bound);
    if (!walk->bounded)
        return true;
    if (walk->type == WIRE_OP_SCAN &&
        (walk->prefix.size == 0 ||
         !router_sweep_go_on(&walk->sweep, walk->bound, walk->sweep.listed, walk->count)))
        return true;
    walk_ask_all(client, call);
    return false;
}

static enum torc_status failure(const struct libtorc_client *client,
                                const struct router_outcome *outcome)
{
    if (outcome->type == ROUTER_REFUSED)
        return outcome->status;
    if (client->closing)
        return TORC_CLOSED;
    return outcome->type == ROUTER_UNKNOWN ? TORC_UNKNOWN : TORC_TIMEOUT;
}

static void walk_done(struct libtorc_client *client, struct libtorc_call *call, uint32_t group,
                      const struct router_outcome *outcome)
{
    struct libtorc_walk *walk = call->walk;
    walk->pending--;
    if (outcome->type == ROUTER_ANSWERED)
        walk_take(client, call, group, outcome->answer);
    else if (walk->status == TORC_OK)
        walk->status = failure(client, outcome);
    if (walk->pending == 0 && walk_is_over(client, call))
        walk_finish(client, call, outcome->reason == NULL ? "" : outcome->reason);
}

/* ---- Requests and commands ---- */

static void request_send(struct libtorc_client *client, struct libtorc_call *call)
{
    struct base_builder probed = base_builder_empty(client->allocator);
    struct router_courier_request request = {
        .ops = base_bytes_of(call->ops, call->ops_size),
        .op_count = call->op_count,
        .flags = call->flags,
        .staleness_ms = call->staleness_ms,
        .deadline_us = call->deadline_us,
        .tag = wire_publisher_tag(router_relay_publisher(client->relay), call->ticket,
                                  false /* has_publish */),
        .call = tag_of(call),
    };
    if (libtorc_events_are_on(router_courier_map(client->courier), call))
        libtorc_events_probe(router_courier_map(client->courier), call, &probed, &request);
    /* A thread that waits has only this call, so it passes the asynchronous calls of others. */
    router_lanes_set_light(client->courier, call->waiter != NULL);
    router_courier_add_request(client->courier, &request);
    router_lanes_set_light(client->courier, false);
    base_builder_fini(&probed);
}

static void publishing_add(struct libtorc_client *client, struct libtorc_call *call)
{
    libtorc_list_append(&client->publishing, call);
    client->publishing_at_us = 0;
}

/* True: a quota has refused the call. */
static bool quota_refuse(struct libtorc_client *client, struct libtorc_call *call)
{
    const struct wire_request request = {.ops = base_bytes_of(call->ops, call->ops_size)};
    struct wire_op op;
    for (size_t cursor = 0;
         router_quotas_are_reached(client->courier) && wire_op_next(&request, &cursor, &op);) {
        const struct router_quota_text refusal = router_quota_refusal(
            client->courier, base_key_read(op.key).database, CLUSTER_QUOTA_REACHED);
        if (wire_op_growth(&op) != WIRE_GROWTH_NONE && refusal.text[0] != '\0') {
            finish(client, call,
                   libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_FULL, refusal.text));
            return true;
        }
    }
    return false;
}

static void request_begin(struct libtorc_client *client, struct libtorc_call *call)
{
    if (quota_refuse(client, call))
        return;
    if (!libtorc_events_are_on(router_courier_map(client->courier), call) ||
        !router_relay_is_sequenced(client->relay)) {
        request_send(client, call);
        return;
    }
    call->ticket =
        libtorc_events_ask(client->allocator, call, router_relay_publisher(client->relay));
    publishing_add(client, call);
}

static void request_done(struct libtorc_client *client, struct libtorc_call *call,
                         const struct router_outcome *outcome)
{
    const struct router_map *map = router_courier_map(client->courier);
    struct wire_publisher *publisher = router_relay_publisher(client->relay);
    struct base_builder messages = base_builder_empty(client->allocator);
    call->reply =
        outcome->type == ROUTER_ANSWERED && (call->probes != 0 || libtorc_events_are_on(map, call))
            ? libtorc_events_reply(client->allocator, map, call, outcome, &messages)
            : libtorc_reply_of(base_bytes_of(call->ops, call->ops_size), call->op_count, outcome,
                               client->closing);
    struct base_bytes rest = base_builder_bytes(&messages);
    for (struct wire_published message; wire_published_next(&rest, &message);) {
        if (wire_publisher_has_lost(publisher, call->ticket))
            message.kind = WIRE_LOST_MESSAGE;
        if (router_relay_is_sequenced(client->relay))
            call->mark = wire_publisher_add(publisher, message);
        else
            router_relay_publish(client->relay, &message);
    }
    base_builder_fini(&messages);
    if (call->ticket != 0 && outcome->type == ROUTER_UNKNOWN)
        wire_publisher_lose_events(publisher);
    wire_publisher_give_back(publisher, call->ticket);
    if (call->mark != 0)
        publishing_add(client, call);
    else
        libtorc_list_append(&client->done, call);
}

/* A call cannot wait beyond its deadline. Later messages could then overtake its events, so it must not report success. */
static void publishing_turn(struct libtorc_client *client)
{
    struct wire_publisher *publisher = router_relay_publisher(client->relay);
    struct libtorc_list waiting = client->publishing;
    client->publishing = (struct libtorc_list){NULL, NULL};
    client->publishing_at_us = BASE_NEVER;
    for (struct libtorc_call *call; (call = libtorc_list_take(&waiting)) != NULL;) {
        bool is_late =
            client->closing || call->deadline_us <= router_courier_now_us(client->courier);
        if (call->reply != NULL && wire_publisher_has_ended(publisher, call->mark)) {
            libtorc_list_append(&client->done, call);
        } else if (call->reply != NULL && is_late) {
            torc_reply_free(call->reply);
            call->reply = NULL;
            finish(client, call,
                   libtorc_reply_failed(
                       TORC_OUTCOME_UNKNOWN, client->closing ? TORC_CLOSED : TORC_UNKNOWN,
                       "the leader of shard 0 has not confirmed its notifications"));
        } else if (is_late) {
            wire_publisher_give_back(publisher, call->ticket);
            finish(client, call,
                   libtorc_reply_failed(TORC_DID_NOT_HAPPEN,
                                        client->closing ? TORC_CLOSED : TORC_TIMEOUT,
                                        "its notifications have waited for those of other writes, "
                                        "or for the leader of shard 0"));
        } else if (call->reply == NULL && wire_publisher_may_commit(publisher, call->ticket)) {
            request_send(client, call);
        } else {
            libtorc_list_append(&client->publishing, call);
            client->publishing_at_us = base_earlier(client->publishing_at_us, call->deadline_us);
        }
    }
}

static void commands_begin(struct libtorc_client *client, struct libtorc_call *call)
{
    if (client->engine == NULL) {
        const struct libtorc_engine_config config = {.allocator = client->allocator,
                                                     .courier_config = &client->config,
                                                     .courier = client->courier,
                                                     .relay = client->relay,
                                                     .unix_us = client->unix_us,
                                                     .done = &client->done};
        client->engine_type = call->commands->engine_type;
        client->engine = client->engine_type->make(&config, &client->engine_sink);
    }
    call->commands->is_unblocked = client->never_blocks;
    client->engine_type->add(client->engine, call);
}

static void begin(struct libtorc_client *client, struct libtorc_call *call)
{
    if (call->walk != NULL)
        walk_begin(client, call);
    else if (call->commands != NULL)
        commands_begin(client, call);
    else
        request_begin(client, call);
}

/* ---- Calls that wait for the map ---- */

static void unbegun_add(struct libtorc_client *client, struct libtorc_call *call)
{
    libtorc_list_append(&client->unbegun, call);
    if (call->deadline_us < client->unbegun_at_us)
        client->unbegun_at_us = call->deadline_us;
}

static void unbegun_end(struct libtorc_client *client, struct libtorc_call *call,
                        enum torc_status status)
{
    const char *trouble = router_courier_trouble(client->courier);
    const char *text = trouble == NULL ? "the time was over" : trouble;
    if (call->walk == NULL) {
        finish(client, call, libtorc_reply_failed(TORC_DID_NOT_HAPPEN, status, text));
        return;
    }
    call->walk->status = status;
    walk_finish(client, call, text);
}

/* Begins the waiting calls if there is a map, and ends those that cannot wait for one. */
static void unbegun_turn(struct libtorc_client *client)
{
    struct libtorc_list waiting = client->unbegun;
    bool has_map = router_courier_map(client->courier) != NULL;
    uint64_t now_us = router_courier_now_us(client->courier);
    bool awaits_upgrade = router_courier_awaits_upgrade(client->courier);
    if (!has_map && !awaits_upgrade && !client->closing && now_us < client->unbegun_at_us)
        return;
    client->unbegun = (struct libtorc_list){NULL, NULL};
    client->unbegun_at_us = BASE_NEVER;
    for (struct libtorc_call *call; (call = libtorc_list_take(&waiting)) != NULL;) {
        if (client->closing || call->deadline_us <= now_us)
            unbegun_end(client, call, client->closing ? TORC_CLOSED : TORC_TIMEOUT);
        else if (awaits_upgrade)
            unbegun_end(client, call, TORC_UNSUPPORTED);
        else if (has_map)
            begin(client, call);
        else
            unbegun_add(client, call);
    }
}

/* Ends the waiting commands: all, or the blocking ones with the tag. `tag` NULL: any. */
static void unbegun_cancel(struct libtorc_client *client, bool only_blocking, const uint64_t *tag)
{
    struct libtorc_list waiting = client->unbegun;
    client->unbegun = (struct libtorc_list){NULL, NULL};
    client->unbegun_at_us = BASE_NEVER;
    for (struct libtorc_call *call; (call = libtorc_list_take(&waiting)) != NULL;) {
        const struct libtorc_commands *commands = call->commands;
        if (commands != NULL && (commands->blocks || !only_blocking) &&
            (tag == NULL || *tag == commands->tag))
            unbegun_end(client, call, TORC_CLOSED);
        else
            unbegun_add(client, call);
    }
}

/* ---- The courier's sink ---- */

static void on_outcome(void *context, void *tag, uint32_t part,
                       const struct router_outcome *outcome)
{
    struct libtorc_client *client = context;
    if (!is_own(tag)) {
        if (client->engine !=
            NULL) /* NULL: it has been freed, and the courier is ending the rest. */
            client->engine_sink.done(client->engine_sink.context, tag, part, outcome);
        return;
    }
    struct libtorc_call *call = (struct libtorc_call *)(void *)((char *)tag - 1);
    if (call->walk != NULL)
        walk_done(client, call, part, outcome);
    else
        request_done(client, call, outcome);
}

static void on_wake(void *context, uint64_t token, uint64_t waited_ms)
{
    const struct libtorc_client *client = context;
    if (client->engine != NULL)
        client->engine_sink.wake(client->engine_sink.context, token, waited_ms);
}

static bool on_is_unwanted(void *context, const void *tag, bool may_have_run)
{
    const struct libtorc_client *client = context;
    return client->engine != NULL && !is_own(tag) &&
           client->engine_sink.is_unwanted(client->engine_sink.context, tag, may_have_run);
}

static bool on_needs_outcome(void *context, const void *tag)
{
    const struct libtorc_client *client = context;
    return client->engine != NULL && !is_own(tag) &&
           client->engine_sink.needs_outcome(client->engine_sink.context, tag);
}

/* ---- Calls ---- */

/* `tag` NULL: all commands, and for good. */
static void unblock(struct libtorc_client *client, const uint64_t *tag)
{
    client->never_blocks |= tag == NULL;
    unbegun_cancel(client, true /* only_blocking */, tag);
    if (client->engine != NULL)
        client->engine_type->unblock(client->engine, tag);
}

void libtorc_client_add(struct libtorc_client *client, struct libtorc_call *call)
{
    TORC_ASSERT(!client->closing);
    if (call->order != LIBTORC_NO_ORDER) {
        unblock(client, call->order == LIBTORC_UNBLOCK ? &call->order_tag : NULL);
        libtorc_call_free(call);
        return;
    }
    bool needs_map = call->writes || call->commands != NULL;
    call->began_us = router_courier_now_us(client->courier);
    client->count++;
    client->command_count += call->commands != NULL;
    if (call->walk != NULL || (needs_map && router_courier_map(client->courier) == NULL))
        unbegun_add(client, call); /* libtorc_client_messages begins it. */
    else
        begin(client, call);
}

struct libtorc_call *libtorc_client_done(struct libtorc_client *client)
{
    struct libtorc_call *call = libtorc_list_take(&client->done);
    if (call != NULL) {
        client->count--;
        client->command_count -= call->commands != NULL;
        if (client->config.reports_calls)
            libtorc_reports_count(&client->reports, call, router_courier_now_us(client->courier));
    }
    return call;
}

/* ---- Turns ---- */

void libtorc_client_turn(struct libtorc_client *client, uint64_t now_us, uint64_t unix_us)
{
    client->unix_us = unix_us;
    if (client->engine != NULL)
        client->engine_type->turn(client->engine, now_us, unix_us);
    else
        router_courier_turn(client->courier, now_us);
}

void libtorc_client_receive(struct libtorc_client *client, const struct wire_envelope *envelope)
{
    struct wire_envelope inner;
    if (envelope->type == WIRE_TYPE_FORWARD) {
        if (!router_courier_unwrap(client->courier, envelope, &inner))
            return;
        envelope = &inner;
    }
    libtorc_reports_hear(&client->reports, envelope->node);
    if (envelope->type == WIRE_TYPE_RELAY) /* Only answers: the library never listens. */
        (void)router_relay_receive(client->relay, envelope);
    else
        router_courier_receive(client->courier, envelope);
}

size_t libtorc_client_messages(struct libtorc_client *client,
                               const struct router_message **ret_messages)
{
    unbegun_turn(client);
    publishing_turn(client);
    libtorc_reports_send(&client->reports, client->courier);
    if (client->engine != NULL)
        return client->engine_type->messages(client->engine, ret_messages, &client->wake_at_us);
    uint64_t relay_at_us = router_relay_send(client->relay);
    size_t count = router_courier_messages(client->courier, ret_messages);
    client->wake_at_us = base_earlier(relay_at_us, router_courier_wake_at_us(client->courier));
    return count;
}

uint64_t libtorc_client_wake_at_us(const struct libtorc_client *client)
{
    if (client->publishing.first != NULL &&
        (client->publishing_at_us == 0 ||
         wire_publisher_session(router_relay_publisher(client->relay))->is_down))
        return 0;
    return base_earlier(
        base_earlier(base_earlier(client->wake_at_us, client->unbegun_at_us),
                     client->publishing_at_us),
        base_earlier(client->drained_at_us, libtorc_reports_due_us(&client->reports)));
}

bool libtorc_client_drain(struct libtorc_client *client)
{
    uint64_t now_us = router_courier_now_us(client->courier);
    if (client->drained_at_us == BASE_NEVER) {
        unbegun_cancel(client, false /* only_blocking */, NULL /* tag */);
        unblock(client, NULL /* tag */);
    }
    if (client->drained_at_us == BASE_NEVER || client->command_count > 0)
        client->drained_at_us = now_us + DRAIN_EVENTS_US;
    return client->command_count == 0 &&
           ((client->publishing.first == NULL && router_relay_is_drained(client->relay)) ||
            now_us >= client->drained_at_us);
}

static void engine_free(struct libtorc_client *client)
{
    if (client->engine != NULL)
        client->engine_type->free(client->engine);
    client->engine = NULL;
}

void libtorc_client_close(struct libtorc_client *client)
{
    TORC_ASSERT(client->command_count == 0);
    client->closing = true;
    unbegun_turn(client);
    engine_free(client);
    router_courier_abandon(client->courier);
    publishing_turn(client);
}

/* ---- Beginning and end ---- */

struct libtorc_client *libtorc_client_new(const struct base_allocator *allocator,
                                          const struct router_courier_config *config)
{
    struct libtorc_client *client = base_alloc_zero(allocator, sizeof(*client));
    client->allocator = allocator;
    client->config = *config;
    client->unbegun_at_us = client->drained_at_us = client->publishing_at_us = BASE_NEVER;
    client->courier =
        router_courier_new(allocator, config,
                           (struct router_courier_sink){.done = on_outcome,
                                                        .context = client,
                                                        .wake = on_wake,
                                                        .is_unwanted = on_is_unwanted,
                                                        .needs_outcome = on_needs_outcome,
                                                        .has_hard_deadlines = true});
    client->relay = router_relay_new(client->courier);
    return client;
}

void libtorc_client_free(struct libtorc_client *client)
{
    if (client == NULL)
        return;
    TORC_ASSERT(client->count == 0);
    engine_free(client);
    router_relay_free(client->relay);
    router_courier_free(client->courier);
    base_free(client->allocator, client, sizeof(*client));
}

struct router_courier *libtorc_client_courier(struct libtorc_client *client)
{
    return client->courier;
}

#include "router/command/local/pubsub.h"

#include "lib/base/glob.h"
#include "router/cache/forwarding.h"
#include "router/command/handlers.h"
#include "router/command/keyspace.h"
#include "router/command/local/client_ids.h"
#include "router/command/local/local.h"
#include "router/command/share.h"
#include "router/resp/reply.h"

/* ---- Whether a command may begin ---- */

static bool subscribes(const struct router_command *command)
{
    return command->local == router_local_subscribe || command->local == router_local_psubscribe ||
           command->local == router_local_ssubscribe;
}

static bool changes_subscriptions(const struct router_command *command)
{
    router_local_function *function = command->local;
    return subscribes(command) || function == router_local_unsubscribe ||
           function == router_local_punsubscribe || function == router_local_sunsubscribe ||
           function == router_local_reset;
}

static bool is_for_subscribers(const struct router_command *command)
{
    return changes_subscriptions(command) || command->local == router_local_ping ||
           command->local == router_local_quit;
}

static enum router_wait wait_of(struct router *router, const struct router_connection *connection,
                                const struct router_command *command)
{
    /* PUBLISH must follow earlier writes. And messages overtake replies that wait for their turn, so
     * the replies to SUBSCRIBE and HELLO must not be among those. */
    if (command->local != NULL && connection->first_call != NULL)
        return ROUTER_WAIT_REPLIES;
    bool publishes =
        command->local == router_local_publish || command->local == router_local_spublish;
    bool counts = (command->flags & ROUTER_FLAG_PUBSUB) != 0 && !changes_subscriptions(command);
    if (publishes && router->pause != ROUTER_PAUSE_NOTHING)
        return ROUTER_WAIT_PAUSE;
    if ((publishes && !router_relay_has_room(router->relay)) ||
        (counts && router_relay_awaits_others(router->relay))) {
        router->publishers_wait = true;
        return ROUTER_WAIT_RELAY;
    }
    if (subscribes(command) && !router_relay_is_listening(router->relay)) {
        router->subscribers_wait = true;
        return ROUTER_WAIT_RELAY;
    }
    /* Otherwise a client that keeps subscribing would never get its output. */
    if (connection->held_version != 0 && connection->held_us != router->now_us &&
        changes_subscriptions(command))
        return ROUTER_WAIT_RELAY;
    return ROUTER_WAIT_NOTHING;
}

bool router_pubsub_intercepts(struct router *router, struct router_connection *connection,
                              const struct router_command *command, enum router_begun *ret_begun)
{
    if ((command->flags & ROUTER_FLAG_PUBSUB) == 0 &&
        router_subscriber_count(&connection->subscriber) == 0)
        return false;
    if (router_pubsub_is_restricted(connection) && !is_for_subscribers(command)) {
        router->scratch.size = 0;
        base_builder_format(&router->scratch,
                            "ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / "
                            "PING / QUIT / RESET are allowed in this context",
                            command->name);
        *ret_begun = router_fail(router, connection);
        return true;
    }
    connection->wait = wait_of(router, connection, command);
    if (connection->wait == ROUTER_WAIT_NOTHING)
        return false;
    *ret_begun = ROUTER_BEGUN_LATER;
    return true;
}

/* ---- Delivering ---- */

static bool is_for_port(const struct router *router, const struct router_connection *connection,
                        const struct wire_published *message)
{
    struct base_bytes key;
    if (router->tells_of_master)
        return connection->is_on_cluster_port;
    return !connection->is_on_cluster_port || !router_keyspace_key_of(message, &key) ||
           router_share_has(&router_layout_of(router->layout, router->roster)->share, key);
}

static void topic_deliver(struct router *router, const struct router_topic *topic,
                          enum router_topic_kind kind, const struct wire_published *message)
{
    bool by_pattern = kind == ROUTER_PATTERN;
    size_t size = wire_published_size(message) + (by_pattern ? topic->name.size : 0);
    for (const struct router_link *at = topic->subscribers.first; at != NULL; at = at->next) {
        const struct router_subscriber *subscriber = at->item;
        struct router_connection *connection = subscriber->connection;
        struct base_builder *out = &connection->output;
        if (router->cluster_port != NULL && !is_for_port(router, connection, message))
            continue;
        if (!router_push_fits(router, connection, size))
            continue;
        router_reply_push(out, connection->protocol, by_pattern ? 4 : 3);
        router_reply_bulk_text(out, by_pattern            ? "pmessage"
                                    : message->is_sharded ? "smessage"
                                                          : "message");
        if (by_pattern)
            router_reply_bulk(out, topic->name);
        router_reply_bulk(out, message->channel);
        router_reply_bulk(out, message->text);
        router_memory_count(router, connection);
    }
}

/* The next pattern from *cursor on that matches the channel. NULL: there is none. */
static const struct router_topic *pattern_next(const struct router_link **cursor,
                                               struct base_bytes channel)
{
    while (*cursor != NULL) {
        const struct router_topic *pattern = (*cursor)->item;
        *cursor = (*cursor)->next;
        if (base_glob_match(pattern->name, channel))
            return pattern;
    }
    return NULL;
}

static enum router_topic_kind kind_of(const struct wire_published *message)
{
    return message->is_sharded ? ROUTER_SHARD_CHANNEL : ROUTER_CHANNEL;
}

/* No pattern matches a shard channel. */
static const struct router_link *patterns_of(const struct router *router,
                                             const struct wire_published *message)
{
    return message->is_sharded ? NULL : router->subscriptions.topics[ROUTER_PATTERN].first;
}

static size_t remote_receivers(const struct router *router,
                               const struct router_connection *publisher,
                               const struct wire_published *message)
{
    const struct wire_topics *others = router_pubsub_others(router, publisher);
    return others != NULL ? (size_t)wire_topics_receivers(others, message) : 0;
}

size_t router_pubsub_receivers(const struct router *router,
                               const struct router_connection *publisher,
                               const struct wire_published *message)
{
    const struct router_link *cursor = patterns_of(router, message);
    const struct router_topic *topic =
        router_subscriptions_find(&router->subscriptions, kind_of(message), message->channel);
    size_t count = topic == NULL ? 0 : topic->subscribers.count;
    while ((topic = pattern_next(&cursor, message->channel)) != NULL)
        count += topic->subscribers.count;
    return count + remote_receivers(router, publisher, message);
}

size_t router_pubsub_deliver(struct router *router, const struct wire_published *message)
{
    const struct router_link *cursor = patterns_of(router, message);
    const struct router_topic *topic =
        router_subscriptions_find(&router->subscriptions, kind_of(message), message->channel);
    size_t count = 0;
    if (topic != NULL) {
        topic_deliver(router, topic, kind_of(message), message);
        count = topic->subscribers.count;
    }
    while ((topic = pattern_next(&cursor, message->channel)) != NULL) {
        topic_deliver(router, topic, ROUTER_PATTERN, message);
        count += topic->subscribers.count;
    }
    return count;
}

/* ---- Publishing ---- */

struct wire_published router_pubsub_message(const struct router_command *command,
                                            const struct base_bytes *args)
{
    return (struct wire_published){
        .channel = args[1], .text = args[2], .is_sharded = command->local == router_local_spublish};
}

const char *router_pubsub_refusal(const struct wire_published *message)
{
    if (message->channel.size + message->text.size > WIRE_PUBLISHED_SIZE_MAX)
        return "ERR channel and message are longer than 9 MiB together";
    return NULL;
}

void router_local_publish(struct router_local *local)
{
    const struct wire_published message = router_pubsub_message(local->command, local->args);
    const char *refusal = router_pubsub_refusal(&message);
    if (refusal != NULL) {
        router_local_fail(local, refusal);
        return;
    }
    router_relay_publish(local->router->relay, &message);
    size_t count = router_pubsub_deliver(local->router, &message) +
                   remote_receivers(local->router, local->connection, &message);
    router_reply_integer(local->out, (int64_t)count);
}

void router_local_spublish(struct router_local *local)
{
    router_local_publish(local);
}

/* ---- Other routers ---- */

static void question_answer(struct router *router, const struct router_remote *question)
{
    struct base_builder lines = base_builder_empty(router->allocator), words = lines;
    uint64_t count = question->type == ROUTER_REMOTE_COMMAND
                         ? router_client_run_remote(router, question->words, &lines)
                         : router_connection_find(router, question->to) != NULL;
    if (lines.size < ROUTER_REMOTE_SIZE_MAX / 2) /* The line of one client is always shorter. */
        router_remote_word_append(&words, base_builder_bytes(&lines));
    router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_ANSWER,
                                                      .to = question->from,
                                                      .number = question->number,
                                                      .value = count,
                                                      .words = base_builder_bytes(&words)});
    base_builder_fini(&lines);
    base_builder_fini(&words);
}

static void remote_take(struct router *router, const struct wire_published *published)
{
    struct router_remote message;
    if (!router_remote_read(router, published, &message))
        return;
    if (message.type >= ROUTER_REMOTE_HOME)
        router->dispatcher->take(router, &message);
    else if (message.type == ROUTER_REMOTE_ANSWER)
        router_client_ids_take(router, &message);
    else if (message.type != ROUTER_REMOTE_COMMAND)
        router_forwarding_take(router, &message);
    if (message.type == ROUTER_REMOTE_COMMAND || message.type == ROUTER_REMOTE_REDIRECT)
        question_answer(router, &message);
}

void router_pubsub_receive(struct router *router, const struct wire_envelope *envelope)
{
    struct wire_published message;
    struct base_bytes batch = router_relay_receive(router->relay, envelope);
    /* A router that drains waits until all output is written, which a busy channel would prevent. */
    while (!router->draining && wire_published_next(&batch, &message)) {
        if (message.is_for_clients)
            remote_take(router, &message);
        else
            router_pubsub_deliver(router, &message);
    }
}

/* Lets all connections that wait for the relays try their commands again in the next turn. */
static void waiting_resume(struct router *router)
{
    router->publishers_wait = router->subscribers_wait = false;
    router_connections_resume(router, ROUTER_WAIT_RELAY);
}

/* A subscriber sends no command that could get LOADING, so only a closed connection makes it move to the open site.
 * Returns whether it has found any. */
static bool subscribers_close(struct router *router)
{
    bool has_found = false;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->state != ROUTER_CONNECTION_OPEN || router_subscriber_count(&at->subscriber) == 0)
            continue;
        at->state = ROUTER_CONNECTION_KILLED;
        router_connection_touch(router, at);
        has_found = true;
    }
    return has_found;
}

/* Writes the output of the connections whose subscriptions the other routers know. Their next commands run in the
 * next turn, since those could hold the output again. Returns when the next turn is due. */
static uint64_t held_release(struct router *router)
{
    const uint64_t timeout_us = (uint64_t)router->config.courier.request_timeout_ms * 1000;
    const uint64_t settled = router_relay_settled(router->relay);
    uint64_t at_us = BASE_NEVER;
    while (router->held.first != NULL) {
        struct router_connection *connection = router->held.first->item;
        if (connection->held_version > settled && router->now_us < connection->held_us + timeout_us)
            return base_earlier(at_us, connection->held_us + timeout_us);
        bool waits = connection->wait == ROUTER_WAIT_RELAY;
        router_push_release(router, connection);
        router_connection_touch(router, connection);
        if (waits) /* That keeps it from being freed too. */
            router_input_resume_later(router, connection);
        router_connections_settle(router);
        if (waits)
            connection->wait = ROUTER_WAIT_NOTHING;
        at_us = router->now_us;
    }
    return at_us;
}

uint64_t router_pubsub_send(struct router *router)
{
    if (router->subscribers_wait || router->subscriptions.entries.count > 0) {
        if (router_is_standby(router) && subscribers_close(router))
            return router->now_us;
        router_relay_await(router->relay);
    }
    router_remote_claim_ids(router);
    uint64_t at_us = base_earlier(router_forwarding_turn(router), router_client_ids_turn(router));
    at_us = base_earlier(at_us, router_relay_send(router->relay));
    if (router->held.count > 0)
        at_us = base_earlier(at_us, held_release(router));
    if ((router->subscribers_wait && (router_relay_is_listening(router->relay) ||
                                      router_courier_awaits_upgrade(router->courier))) ||
        (router->publishers_wait && router_relay_has_room(router->relay) &&
         !router_relay_awaits_others(router->relay))) {
        waiting_resume(router);
        return router->now_us;
    }
    return at_us;
}

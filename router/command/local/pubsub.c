#include "router/command/local/pubsub.h"

#include "lib/base/glob.h"
#include "lib/base/mutant.h"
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

static const struct wire_session *session_of(const struct router *router)
{
    return wire_publisher_session(router_relay_publisher(router->relay));
}

/* Messages would pass a subscription unnoticed while its router has no session. */
static bool lacks_session(const struct router *router)
{
    return router_relay_is_sequenced(router->relay) && !session_of(router)->is_open;
}

/* A subscriber that came back right after a failure would be closed again, by each publisher's report of its losses. */
static bool subscribers_must_wait(const struct router *router)
{
    return !router_relay_is_listening(router->relay) ||
           router->now_us < session_of(router)->settled_us ||
           (lacks_session(router) && !session_of(router)->is_down);
}

/* Without a map, the router does not know which way messages take. */
static bool publishers_must_wait(const struct router *router)
{
    return !router_relay_has_room(router->relay) ||
           !wire_publisher_has_room(router_relay_publisher(router->relay)) ||
           (router_courier_map(router->courier) == NULL &&
            !router_relay_is_listening(router->relay));
}

static bool publishes(const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0;
}

/* A router that drains or has lost its session delivers no messages. So its subscribers must stay until it closes them. */
static bool has_caught_up(const struct router *router, enum wire_catch_up kind, uint64_t mark)
{
    return !router->draining && (session_of(router)->caught_up[kind] >= mark ||
                                 !router_relay_is_sequenced(router->relay));
}

static bool any_has_caught_up(const struct router *router)
{
    for (enum wire_catch_up kind = 0; kind < WIRE_CATCH_UPS; kind++) {
        if (router->catch_up_marks[kind] != 0 &&
            has_caught_up(router, kind, router->catch_up_marks[kind]))
            return true;
    }
    return false;
}

/* Messages that were published before an UNSUBSCRIBE may still be on their way. Commands of one turn share the wait. */
static bool must_catch_up(struct router *router, struct router_connection *connection)
{
    if (router_subscriber_count(&connection->subscriber) == 0 ||
        connection->caught_up_us == router->now_us)
        return false;
    const enum wire_catch_up kind =
        connection->subscriber.event_count > 0 ? WIRE_WITH_EVENTS : WIRE_WITHOUT_EVENTS;
    if (connection->catch_up_mark == 0)
        connection->catch_up_mark =
            wire_publisher_catch_up(router_relay_publisher(router->relay), kind);
    if (has_caught_up(router, kind, connection->catch_up_mark)) {
        connection->catch_up_mark = 0;
        connection->caught_up_us = router->now_us;
        return false;
    }
    uint64_t *lowest = &router->catch_up_marks[kind];
    if (*lowest == 0 || connection->catch_up_mark < *lowest)
        *lowest = connection->catch_up_mark;
    return true;
}

static enum router_wait wait_of(struct router *router, struct router_connection *connection,
                                const struct router_command *command)
{
    /* Messages overtake replies that wait for their turn, so the replies to SUBSCRIBE and HELLO must not be among those. */
    if (command->local != NULL && !publishes(command) && connection->first_call != NULL)
        return ROUTER_WAIT_REPLIES;
    bool counts = (command->flags & ROUTER_FLAG_PUBSUB) != 0 && !changes_subscriptions(command);
    if (publishes(command) && router->pause != ROUTER_PAUSE_NOTHING)
        return ROUTER_WAIT_PAUSE;
    if ((publishes(command) && publishers_must_wait(router)) ||
        (counts && router_relay_awaits_others(router->relay))) {
        router->publishers_wait = true;
        return ROUTER_WAIT_RELAY;
    }
    if (subscribes(command) && subscribers_must_wait(router)) {
        router->subscribers_wait = true;
        return ROUTER_WAIT_RELAY;
    }
    /* Otherwise a client that keeps subscribing would never get its output. */
    if (connection->held_version != 0 && connection->held_us != router->now_us &&
        changes_subscriptions(command))
        return ROUTER_WAIT_RELAY;
    if (changes_subscriptions(command) && !subscribes(command) && must_catch_up(router, connection))
        return ROUTER_WAIT_RELAY;
    return ROUTER_WAIT_NOTHING;
}

bool router_pubsub_intercepts(struct router *router, struct router_connection *connection,
                              const struct router_command *command, enum router_begun *ret_begun)
{
    if (command->local == NULL && (command->flags & ROUTER_FLAG_READONLY) == 0)
        router_relay_note_write(router->relay);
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
    bool fails =
        (publishes(command) || subscribes(command)) && router_relay_cannot_publish(router->relay);
    if (connection->wait == ROUTER_WAIT_NOTHING && !fails)
        return false;
    *ret_begun = connection->wait != ROUTER_WAIT_NOTHING
                     ? ROUTER_BEGUN_LATER
                     : router_fail_text(router, connection,
                                        "TIMEOUT nothing was done: messages need the leader of "
                                        "shard 0, which does not answer");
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

BASE_COUNTER(
    router_stats, subscribers_closed, "pubsub_subscribers_closed", TOTAL, "connections",
    "Subscribers whose connections the router has closed, because they may have missed a message.");

static void subscriber_close(struct router *router, struct router_connection *connection)
{
    if (connection->state != ROUTER_CONNECTION_OPEN)
        return;
    router->stats.subscribers_closed++;
    connection->state = ROUTER_CONNECTION_KILLED;
    router_connection_touch(router, connection);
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
        if (message->kind !=
            WIRE_MESSAGE) /* The notice of a loss has no text, and so may lack its key. */
            subscriber_close(router, connection);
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

void router_pubsub_tell(struct router *router, const struct wire_published *message)
{
    const struct router_link *cursor = patterns_of(router, message);
    const struct router_topic *topic =
        router_subscriptions_find(&router->subscriptions, kind_of(message), message->channel);
    if (topic != NULL)
        topic_deliver(router, topic, kind_of(message), message);
    while ((topic = pattern_next(&cursor, message->channel)) != NULL)
        topic_deliver(router, topic, ROUTER_PATTERN, message);
}

static void loss_deliver(struct router *router, struct base_bytes prefix)
{
    for (enum router_topic_kind kind = 0; kind < ROUTER_TOPIC_KINDS; kind++) {
        for (const struct router_link *link = router->subscriptions.topics[kind].first;
             link != NULL; link = link->next) {
            const struct router_topic *topic = link->item;
            for (const struct router_link *at = topic->subscribers.first;
                 at != NULL && router_topic_may_begin_with(kind, topic->name, prefix);
                 at = at->next)
                subscriber_close(router, ((const struct router_subscriber *)at->item)->connection);
        }
    }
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

static bool has_no_subscriber(const struct router *router, const struct wire_published *message)
{
    const struct router_link *cursor = patterns_of(router, message);
    return router_relay_knows_all(router->relay) &&
           !wire_topics_want(router_relay_others(router->relay), message, &(size_t){SIZE_MAX}) &&
           router_subscriptions_find(&router->subscriptions, kind_of(message), message->channel) ==
               NULL &&
           pattern_next(&cursor, message->channel) == NULL;
}

bool router_pubsub_replies_at_once(const struct router *router,
                                   const struct router_command *command,
                                   const struct base_bytes *args)
{
    const struct wire_published message = router_pubsub_message(command, args);
    return !router_relay_is_sequenced(router->relay) || router_pubsub_refusal(&message) != NULL ||
           has_no_subscriber(router, &message);
}

uint64_t router_pubsub_publish(struct router *router, const struct wire_published *message)
{
    if (router_relay_is_sequenced(router->relay))
        return has_no_subscriber(router, message)
                   ? 0
                   : wire_publisher_add(router_relay_publisher(router->relay), *message);
    router_relay_publish(router->relay, message);
    router_pubsub_tell(router, message);
    return 0;
}

/* Any PUBLISH that has to wait for the sequencer runs as a transaction. */
void router_local_publish(struct router_local *local)
{
    const struct wire_published message = router_pubsub_message(local->command, local->args);
    const char *refusal = router_pubsub_refusal(&message);
    if (refusal != NULL) {
        router_local_fail(local, refusal);
        return;
    }
    if (!router_relay_is_sequenced(local->router->relay))
        (void)router_pubsub_publish(local->router, &message);
    router_reply_integer(
        local->out, (int64_t)router_pubsub_receivers(local->router, local->connection, &message));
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

void router_pubsub_deliver(struct router *router, struct base_bytes messages)
{
    /* A router that drains waits until all output is written, which a busy channel would prevent. */
    for (struct wire_published message;
         !router->draining && wire_published_next(&messages, &message);) {
        if (message.is_for_clients)
            remote_take(router, &message);
        else if (message.kind == WIRE_LOST_ALL)
            loss_deliver(router, message.channel);
        else if (message.kind <= WIRE_LOST_MESSAGE)
            router_pubsub_tell(router, &message);
    }
}

/* The subscriber of a standby sends no command that could get LOADING, so only a closed connection makes it move to the
 * open site. Returns whether it has closed any. */
static bool subscribers_close(struct router *router)
{
    uint64_t closed = router->stats.subscribers_closed;
    if (router->subscriptions.entries.count > 0 &&
        (router_is_standby(router) ||
         (lacks_session(router) && !TORC_MUTANT(SUBSCRIBER_OUTLIVES_SESSION))))
        loss_deliver(router, base_bytes_of(NULL, 0));
    return router->stats.subscribers_closed != closed;
}

void router_pubsub_receive(struct router *router, const struct wire_envelope *envelope)
{
    router_pubsub_deliver(router, router_relay_receive(router->relay, envelope));
}

/* Lets all connections that wait for the relays try their commands again in the next turn. */
static void waiting_resume(struct router *router)
{
    router->publishers_wait = router->subscribers_wait = false;
    memset(router->catch_up_marks, 0, sizeof(router->catch_up_marks));
    router_connections_resume(router, ROUTER_WAIT_RELAY);
}

/* Writes the output of the connections whose subscriptions the other routers know. Their next commands run in the
 * next turn, since those could hold the output again. Returns when the next turn is due. */
static uint64_t held_release(struct router *router)
{
    /* The leases of other routers may outlast a short timeout of requests. */
    const uint64_t timeout_us = UINT64_C(1000) * (router_relay_is_sequenced(router->relay)
                                                      ? WIRE_SESSION_SILENT_MS
                                                      : router->config.courier.request_timeout_ms);
    const uint64_t settled = router_push_settled(router);
    uint64_t at_us = BASE_NEVER;
    while (router->held.first != NULL) {
        struct router_connection *connection = router->held.first->item;
        if (connection->held_version > settled && router->now_us < connection->held_us + timeout_us)
            return base_earlier(at_us, connection->held_us + timeout_us);
        if (router_relay_is_sequenced(router->relay) && !router->draining &&
            connection->held_version > session_of(router)->spread &&
            router_subscriber_count(&connection->subscriber) > 0) {
            subscriber_close(router, connection);
        }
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
    if (router->subscribers_wait || router->publishers_wait ||
        router->subscriptions.entries.count > 0)
        router_relay_await(router->relay);
    router_remote_claim_ids(router);
    uint64_t at_us = base_earlier(router_forwarding_turn(router), router_client_ids_turn(router));
    bool was_down = session_of(router)->is_down;
    at_us = base_earlier(at_us, router_relay_send(router->relay));
    if (subscribers_close(router) || session_of(router)->is_down != was_down)
        at_us = router->now_us;
    if (router->subscribers_wait && router->now_us < session_of(router)->settled_us)
        at_us = base_earlier(at_us, session_of(router)->settled_us);
    if (router->held.count > 0)
        at_us = base_earlier(at_us, held_release(router));
    if ((router->subscribers_wait &&
         (!subscribers_must_wait(router) || router_courier_awaits_upgrade(router->courier))) ||
        any_has_caught_up(router) ||
        (router->publishers_wait && !publishers_must_wait(router) &&
         !router_relay_awaits_others(router->relay))) {
        waiting_resume(router);
        return router->now_us;
    }
    return at_us;
}

/*
 * router/command/routers/broadcast -- the client's router runs the command first, so wrong words go no further. It then
 * sends the command to all routers, and replies when each has answered with its part.
 *
 * Only the client's router checks the user's rights. Nodes carry these messages only for keys that may change users.
 */
#include "lib/base/assert.h"
#include "router/command/handlers.h"
#include "router/command/local/client_ids.h"
#include "router/command/local/monitor.h"
#include "router/command/routers/routers_int.h"

enum {
    COMMAND_SIZE_MAX = 256 << 10,
    CHUNK_SIZE = 512 << 10,     /* A part travels in messages of this size. */
    QUEUED_SIZE_MAX = 32 << 20, /* Further parts would drive other messages out of the queue. */
    HELD_PARTS_MAX = 1024,
    NAMES_SHOWN_MAX = 8,
};

struct answer {
    uint64_t router;
    struct base_builder part;
    bool is_whole;
};

/* It is the work of its call. */
struct router_broadcast {
    struct router_call *call;
    struct router_link link;
    uint64_t number, deadline_us, limit;
    bool lacks_routers; /* It began although this router did not know all the others. */
    size_t size;        /* Bytes of all parts. */
    size_t count;
    struct answer answers[]; /* This router's is the first. */
};

bool router_broadcast_is_needed(const struct router_local *local)
{
    return (local->command->flags & ROUTER_FLAG_ALL_ROUTERS) != 0 &&
           !local->connection->is_on_cluster_port && router_routers_are_one(local->router) &&
           !router_client_ids_are_named(local->args, local->arg_count);
}

static bool knows_all_routers(const struct router_routers *routers)
{
    return routers->has_counted && !routers->has_strangers;
}

/* ---- CLIENT PAUSE answers only after the writes that had begun, since operators copy the data next ---- */

static bool earlier_writes_go_on(const struct router *router)
{
    const uint64_t paused_us = router_routers_of(router)->paused_us;
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        for (const struct router_call *call = at->first_call;
             call != NULL && at->blocking < ROUTER_BLOCKED; call = call->next) {
            if (!call->finished && call->command != NULL && call->started_us <= paused_us &&
                (call->command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_MAY_WRITE)) != 0)
                return true;
        }
    }
    return false;
}

/* Call it after the command has run. */
static bool waits_for_writes(struct router *router, const struct router_command *command)
{
    struct router_routers *routers = router_routers_of(router);
    if (command->local != router_local_client_pause || router->pause == ROUTER_PAUSE_NOTHING)
        return false;
    routers->paused_us = router->now_us;
    routers->look_at_us = 0;
    return earlier_writes_go_on(router);
}

/* ---- The other routers ---- */

static void part_send(struct router *router, const struct router_remote *question,
                      struct base_bytes part)
{
    struct base_builder words = base_builder_empty(router->allocator);
    for (size_t at = 0; at < part.size; at += CHUNK_SIZE) {
        words.size = 0;
        router_remote_word_append(
            &words, base_bytes_of(part.data + at, base_earlier(CHUNK_SIZE, part.size - at)));
        router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_PART,
                                                          .to = question->router,
                                                          .from = at,
                                                          .number = question->number,
                                                          .value = part.size,
                                                          .words = base_builder_bytes(&words)});
    }
    base_builder_fini(&words);
}

static void reply_send(struct router *router, const struct router_remote *question,
                       const char *reply)
{
    struct base_builder part = base_builder_empty(router->allocator);
    router_parts_write(base_bytes_text(reply), &part);
    part_send(router, question, base_builder_bytes(&part));
    base_builder_fini(&part);
}

static void command_answer(struct router *router, const struct router_remote *question,
                           struct router_shared_command *shared)
{
    struct router_routers *routers = router_routers_of(router);
    struct base_builder part = base_builder_empty(router->allocator);
    (void)router_lasting_run(router, shared, &part);
    if (router_remote_has_room(router))
        routers->queued_size = 0;
    if (waits_for_writes(router, shared->command)) {
        if (routers->held_parts.size < HELD_PARTS_MAX * sizeof(*question))
            base_builder_append(&routers->held_parts, base_bytes_of(question, sizeof(*question)));
    } else if (part.size > 1024 && routers->queued_size + part.size > QUEUED_SIZE_MAX) {
        reply_send(router, question, "-ERR it would have over 32 MiB of replies to send\r\n");
    } else {
        routers->queued_size += part.size;
        part_send(router, question, base_builder_bytes(&part));
    }
    base_builder_fini(&part);
}

static void question_take(struct router *router, const struct router_remote *question)
{
    struct base_builder memory = base_builder_empty(router->allocator);
    struct router_shared_command shared = {
        .protocol = question->from == ROUTER_PROTOCOL_3 ? ROUTER_PROTOCOL_3 : ROUTER_PROTOCOL_2,
        .stamp = question->value};
    if (!router_parts_read_command(router, question->words, &memory, &shared)) {
        reply_send(router, question, "-ERR it does not know this command\r\n");
    } else if (shared.command->local == router_local_monitor) {
        router_monitors_serve(router, question->router);
        reply_send(router, question, "+OK\r\n");
    } else {
        command_answer(router, question, &shared);
    }
    base_builder_fini(&memory);
}

/* ---- The client's router: beginning ---- */

static void broadcast_free(struct router *router, void *work)
{
    struct router_broadcast *broadcast = work;
    router_list_remove(&router_routers_of(router)->broadcasts, &broadcast->link);
    for (size_t i = 0; i < broadcast->count; i++)
        base_builder_fini(&broadcast->answers[i].part);
    base_free(router->allocator, broadcast,
              sizeof(*broadcast) + broadcast->count * sizeof(struct answer));
}

static size_t broadcast_size(const void *work)
{
    return ((const struct router_broadcast *)work)->size;
}

/* Takes the memory of `own`. */
static void call_begin(struct router *router, const struct router_shared_command *shared,
                       struct answer own, uint64_t limit)
{
    static const struct router_call_type type = {.work_free = broadcast_free,
                                                 .work_size = broadcast_size};
    struct router_routers *routers = router_routers_of(router);
    const size_t count = 1 + routers->peer_count;
    struct router_broadcast *broadcast =
        base_alloc(router->allocator, sizeof(*broadcast) + count * sizeof(struct answer));
    *broadcast = (struct router_broadcast){
        .call = router_command_call(router, shared->connection, shared->command, &type),
        .number = ++routers->last_number,
        .deadline_us = router_deadline_us(router),
        .limit = limit,
        .lacks_routers = !knows_all_routers(routers),
        .size = own.part.size,
        .count = count};
    broadcast->answers[0] = own;
    for (size_t i = 1; i < count; i++)
        broadcast->answers[i] = (struct answer){.router = routers->peers[i - 1].id,
                                                .part = base_builder_empty(router->allocator)};
    broadcast->call->work = broadcast;
    broadcast->call->pending = broadcast->call->part_count = 1;
    router_call_run_alone(broadcast->call);
    router_list_append(&routers->broadcasts, &broadcast->link, broadcast);
    if (count == 1 && !broadcast->lacks_routers)
        return;

    struct base_builder words = base_builder_empty(router->allocator);
    router_remote_words_append(&words, shared->args, shared->arg_count);
    router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_BROADCAST,
                                                      .to = ROUTER_REMOTE_ALL,
                                                      .from = shared->protocol,
                                                      .number = broadcast->number,
                                                      .value = shared->stamp,
                                                      .words = base_builder_bytes(&words)});
    base_builder_fini(&words);
}

static bool is_alone(const struct router *router)
{
    const struct router_routers *routers = router_routers_of(router);
    return routers->peer_count == 0 && knows_all_routers(routers);
}

/* Runs the command here. Returns false if it has begun a call, and has not written the reply. local->out NULL: the
 * command is in no transaction. */
static bool run_first(struct router_local *local)
{
    struct router *router = local->router;
    struct router_shared_command shared = {
        .command = local->command,
        .args = (struct base_bytes *)local->args, /* Only another router's words get changed. */
        .arg_count = local->arg_count,
        .protocol = local->connection->protocol,
        .stamp = router_lasting_stamp(router),
        .connection = local->connection};
    struct answer own = {.part = base_builder_empty(router->allocator)};
    uint64_t limit = 0;
    if (local->command->local == router_local_monitor && !is_alone(router))
        router_parts_write(base_bytes_text("+OK\r\n"), &own.part); /* No line may precede it. */
    else
        limit = router_lasting_run(router, &shared, &own.part);
    struct base_bytes part = base_builder_bytes(&own.part);
    if (local->out == NULL && router_parts_error(part).size == 0) {
        own.is_whole = !waits_for_writes(router, local->command);
        if (!own.is_whole || !is_alone(router)) {
            router_local_audit(local, false /* has_failed */);
            call_begin(router, &shared, own, limit);
            return false;
        }
    }
    if (local->out == NULL)
        router_local_begin_reply(local);
    size_t at = local->out->size;
    router_parts_merge(&part, 1, limit, shared.protocol, local->out);
    router_local_audit(local, router_error_count_at(router, local->out, at));
    base_builder_fini(&own.part);
    return true;
}

enum router_begun router_broadcast_begin(struct router *router,
                                         struct router_connection *connection,
                                         const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    const uint64_t waited_us =
        connection->waiting_us != 0 ? router->now_us - connection->waiting_us : 0;
    if (connection->first_call != NULL) {
        connection->wait = ROUTER_WAIT_REPLIES;
        return ROUTER_BEGUN_LATER;
    }
    if (!is_alone(router)) {
        if (router_remote_words_size(resp->args, resp->arg_count) > COMMAND_SIZE_MAX)
            return router_fail_text(router, connection,
                                    "ERR a command for all routers may have at most 256 KiB");
        if ((!knows_all_routers(router_routers_of(router)) || !router_remote_has_room(router)) &&
            waited_us < (uint64_t)router->config.courier.request_timeout_ms * 1000)
            return router_routers_wait(router, connection);
    }
    connection->last_command = command; /* Now, so that CLIENT LIST shows itself. */
    struct router_local local = {.router = router,
                                 .connection = connection,
                                 .command = command,
                                 .args = resp->args,
                                 .arg_count = resp->arg_count};
    return run_first(&local) ? ROUTER_BEGUN_REPLIED : ROUTER_BEGUN_CALL;
}

void router_broadcast_run_at_once(struct router_local *local)
{
    TORC_ASSERT(local->out != NULL);
    if (is_alone(local->router))
        (void)run_first(local);
    else
        router_local_fail(local, "ERR this command must reach all routers: send it outside of "
                                 "MULTI and of scripts");
}

/* ---- The client's router: ending ---- */

/* A part from which a message is missing never gets whole. */
static void chunk_take(struct router *router, struct router_broadcast *broadcast,
                       const struct router_remote *message)
{
    struct base_bytes words = message->words, chunk;
    for (size_t i = 1; i < broadcast->count; i++) {
        struct answer *answer = &broadcast->answers[i];
        if (answer->router != message->router || answer->part.size != message->from ||
            answer->is_whole || broadcast->size > router->config.client_output_max ||
            !router_remote_word_next(&words, &chunk))
            continue;
        base_builder_append(&answer->part, chunk);
        answer->is_whole = answer->part.size == message->value;
        broadcast->size += chunk.size;
        router_connection_touch(router, broadcast->call->connection);
    }
}

void router_broadcasts_take(struct router *router, const struct router_remote *message)
{
    if (message->type == ROUTER_REMOTE_BROADCAST) {
        question_take(router, message);
        return;
    }
    for (const struct router_link *at = router_routers_of(router)->broadcasts.first; at != NULL;
         at = at->next) {
        struct router_broadcast *broadcast = at->item;
        if (broadcast->number == message->number)
            chunk_take(router, broadcast, message);
    }
}

/* NULL: the router has left, so its part is not missing. */
static const char *name_of(const struct router *router, const struct router_broadcast *broadcast,
                           size_t index)
{
    if (index == 0)
        return router->config.name;
    const struct router_peer_router *peer =
        router_peers_find(router, broadcast->answers[index].router);
    return peer != NULL ? peer->name : NULL;
}

static bool waits(const struct router *router, const struct router_broadcast *broadcast)
{
    if (router->now_us >= broadcast->deadline_us || router->draining ||
        broadcast->size > router->config.client_output_max)
        return false;
    for (size_t i = 1; i < broadcast->count; i++) {
        const struct answer *answer = &broadcast->answers[i];
        const struct router_peer_router *peer =
            answer->is_whole ? NULL : router_peers_find(router, answer->router);
        if (peer != NULL && !router_peers_is_silent(router, peer))
            return true;
    }
    return !broadcast->answers[0].is_whole;
}

/* Writes nothing if the command has succeeded. */
static void error_write(const struct router *router, const struct router_broadcast *broadcast,
                        struct base_builder *text)
{
    size_t missing = 0;
    if (broadcast->size > router->config.client_output_max) {
        base_builder_text(text, "ERR the reply of all routers is larger than client_output_max");
        return;
    }
    for (size_t i = 0; i < broadcast->count; i++) {
        const struct answer *answer = &broadcast->answers[i];
        struct base_bytes error = answer->is_whole
                                      ? router_parts_error(base_builder_bytes(&answer->part))
                                      : base_bytes_text("");
        const char *name =
            answer->is_whole && error.size == 0 ? NULL : name_of(router, broadcast, i);
        if (name == NULL || ++missing > NAMES_SHOWN_MAX)
            continue;
        base_builder_format(text, "%s router %s %s", missing == 1 ? "ERR" : ",", name,
                            error.size > 0 ? "has replied: "
                            : i == 0       ? "still runs earlier writes"
                                           : "has not answered");
        base_builder_append(text, router_command_shown(error, 256));
    }
    if (missing > NAMES_SHOWN_MAX)
        base_builder_format(text, ", and %zu more", missing - NAMES_SHOWN_MAX);
    if (missing == 0 && broadcast->lacks_routers)
        base_builder_text(text, "ERR this router does not know all other routers yet");
    if (text->size > 0)
        base_builder_text(text, "; the routers that have answered have run the command");
}

static void reply_write(struct router *router, const struct router_broadcast *broadcast)
{
    struct router_call *call = broadcast->call;
    struct base_bytes *parts = base_alloc(router->allocator, broadcast->count * sizeof(*parts));
    size_t count = 0;
    for (size_t i = 0; i < broadcast->count; i++) {
        if (broadcast->answers[i].is_whole)
            parts[count++] = base_builder_bytes(&broadcast->answers[i].part);
    }
    router_parts_merge(parts, count, broadcast->limit, call->protocol, router_call_out(call));
    base_free(router->allocator, parts, broadcast->count * sizeof(*parts));
    if (call->command->local == router_local_monitor && !router_is_closed(call->connection))
        router_monitor_begin(router, call->connection);
}

/* Frees the broadcast. */
static void end(struct router *router, const struct router_broadcast *broadcast)
{
    struct router_call *call = broadcast->call;
    const size_t at = router_call_out(call)->size;
    router->scratch.size = 0;
    error_write(router, broadcast, &router->scratch);
    if (router->scratch.size > 0)
        router_reply_error_bytes(router_call_out(call), base_builder_bytes(&router->scratch));
    else
        reply_write(router, broadcast);
    call->has_failed = router_error_count_at(router, router_call_out(call), at);
    call->pending = 0;
    router_call_finish(router, call);
}

static void held_parts_send(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    struct router_remote question;
    for (size_t at = 0; at < routers->held_parts.size; at += sizeof(question)) {
        memcpy(&question, routers->held_parts.data + at, sizeof(question));
        reply_send(router, &question, "+OK\r\n");
    }
    base_builder_fini(&routers->held_parts);
    routers->paused_us = BASE_NEVER;
}

void router_broadcasts_look(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers->paused_us != BASE_NEVER &&
        (router->pause == ROUTER_PAUSE_NOTHING || !earlier_writes_go_on(router)))
        held_parts_send(router);
    for (const struct router_link *at = routers->broadcasts.first; at != NULL;) {
        struct router_broadcast *broadcast = at->item;
        at = at->next;
        broadcast->answers[0].is_whole |= routers->paused_us == BASE_NEVER;
        if (!waits(router, broadcast))
            end(router, broadcast);
    }
}

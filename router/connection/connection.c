#include "router/connection/connection.h"

#include <string.h>

#include "router/connection/account.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "router/connection/call.h"
#include "router/connection/remote.h"
#include "router/connection/throttle.h"
#include "router/resp/reply.h"

enum { REPLY_SIZE_FIRST = 2 << 20 }; /* The first value of reply_size_mean. */

void router_connection_touch(struct router *router, struct router_connection *connection)
{
    if (connection->touched)
        return;
    connection->touched = true;
    connection->touched_next = NULL;
    if (router->touched_last != NULL)
        router->touched_last->touched_next = connection;
    else
        router->touched_first = connection;
    router->touched_last = connection;
}

void router_connections_resume(struct router *router, enum router_wait wait)
{
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->wait != wait)
            continue;
        at->wait = ROUTER_WAIT_NOTHING;
        router_connection_touch(router, at);
    }
}

void router_blocking_set(struct router *router, struct router_connection *connection,
                         enum router_blocking blocking)
{
    if (!router_is_closed(connection))
        router->blocked_count = router->blocked_count - (connection->blocking >= ROUTER_BLOCKED) +
                                (blocking >= ROUTER_BLOCKED);
    /* A departure during a blocking command also holds for the later commands. */
    connection->has_departed = router_has_departed(router, connection);
    connection->blocking = blocking;
}

/* ---- Opening and closing ---- */

static uint64_t id_hash(uint64_t id)
{
    return base_hash(base_bytes_of(&id, sizeof(id)));
}

struct router_connection *router_connection_find(const struct router *router, uint64_t id)
{
    struct base_hash_search search = base_hash_table_search(&router->by_id, id_hash(id));
    while (base_hash_search_next(&search)) {
        struct router_connection *connection = search.item.pointer;
        if (connection->id == id)
            return connection;
    }
    return NULL;
}

struct base_bytes router_refusal(void)
{
    return base_bytes_text("-ERR max number of clients reached\r\n");
}

struct base_bytes router_refuse(struct router *router)
{
    router->stats.connections_refused++;
    return router_refusal();
}

static void address_copy(char to[ROUTER_PEER_ADDRESS_SIZE], const char *address)
{
    size_t size = strlen(address);
    if (size >= ROUTER_PEER_ADDRESS_SIZE)
        size = ROUTER_PEER_ADDRESS_SIZE - 1;
    memcpy(to, address, size);
    to[size] = '\0';
}

static struct router_connection *connection_new(struct router *router,
                                                const struct router_peer *peer)
{
    const struct base_allocator *allocator = router->allocator;
    struct router_connection *connection = base_alloc_zero(allocator, sizeof(*connection));
    connection->id = ++router->connection_last_id;
    connection->subscriber =
        (struct router_subscriber){.connection = connection, .id = connection->id};
    connection->tracker.keys = connection->subscriber;
    connection->state = ROUTER_CONNECTION_OPEN;
    connection->reading = true;
    connection->protocol = ROUTER_PROTOCOL_2;
    connection->reply_size_mean = REPLY_SIZE_FIRST;
    address_copy(connection->address, peer->address);
    address_copy(connection->local, peer->local);
    connection->opened_us = connection->heard_us = router->now_us;
    const struct router_resp_limits limits = router_login_limits(router->first_login);
    router_resp_init(&connection->resp, allocator, &limits);
    router_login_reset(router, connection);
    connection->input = base_builder_empty(allocator);
    connection->backlog.allocator = allocator;
    connection->output = base_builder_empty(allocator);
    connection->writing = base_builder_empty(allocator);
    connection->name = connection->lib_name = connection->lib_version =
        base_builder_empty(allocator);
    connection->queued = connection->watches = base_builder_empty(allocator);
    connection->next = router->connections;
    if (router->connections != NULL)
        router->connections->previous = connection;
    router->connections = connection;
    return connection;
}

struct router_connection *router_connection_without_client(struct router *router)
{
    struct router_connection *connection = connection_new(router, &(struct router_peer){"", ""});
    connection->state = ROUTER_CONNECTION_CLOSED;
    router_login_set(router, connection, ROUTER_LOGIN_DONE, NULL);
    return connection;
}

enum torc_status router_connection_opened(struct router *router, const struct router_peer *peer,
                                          uint32_t *ret_connection)
{
    if (router->slot_count - router->slots_free_count >= router->config.clients_max) {
        router->stats.connections_refused++;
        return TORC_FULL;
    }
    struct router_connection *connection = connection_new(router, peer);
    connection->slot = router->slots_free[--router->slots_free_count];
    router->slots[connection->slot] = connection;
    router->connection_count++;
    base_hash_table_add(&router->by_id, id_hash(connection->id), base_hash_pointer(connection));
    router->stats.connections++;
    *ret_connection = connection->slot;
    return TORC_OK;
}

void router_connection_free(struct router *router, struct router_connection *connection)
{
    while (connection->first_call != NULL) {
        struct router_call *call = connection->first_call;
        connection->first_call = call->next;
        router_call_free(router, call);
    }
    if (connection->previous != NULL)
        connection->previous->next = connection->next;
    else
        router->connections = connection->next;
    if (connection->next != NULL)
        connection->next->previous = connection->previous;
    router_subscriptions_end(&router->subscriptions, &connection->subscriber);
    router_tracker_end(router, connection);
    router_monitor_end(router, connection);
    router_push_release(router, connection);
    router_question_end(router, connection);
    router_connection_set_account(router, connection, NULL);
    acl_user_release(connection->user);
    router_resp_fini(&connection->resp);
    base_builder_fini(&connection->input);
    router_backlog_clear(&connection->backlog);
    base_builder_fini(&connection->output);
    base_builder_fini(&connection->writing);
    base_builder_fini(&connection->name);
    base_builder_fini(&connection->lib_name);
    base_builder_fini(&connection->lib_version);
    base_builder_fini(&connection->queued);
    base_builder_fini(&connection->watches);
    base_free(router->allocator, connection, sizeof(*connection));
}

struct router_connection *router_connection_at(const struct router *router, uint32_t slot)
{
    TORC_ASSERT(slot < router->slot_count);
    TORC_ASSERT(router->slots[slot] != NULL);
    return router->slots[slot];
}

/* Frees the connection's number and buffers. It stays in the list until its calls have ended. */
static void connection_close(struct router *router, struct router_connection *connection)
{
    connection->state = ROUTER_CONNECTION_CLOSED;
    connection->is_writing = false;
    router->slots[connection->slot] = NULL;
    router->slots_free[router->slots_free_count++] = connection->slot;
    router->connection_count--;
    router->blocked_count -= connection->blocking >= ROUTER_BLOCKED;
    bool was_known = base_hash_table_remove(&router->by_id, id_hash(connection->id),
                                            base_hash_pointer(connection));
    TORC_ASSERT(was_known);
    if (connection->wait == ROUTER_WAIT_THROTTLE)
        router_throttle_leave(router, connection);
    router_connection_set_account(router, connection, NULL);
    if (connection->wait == ROUTER_WAIT_PAUSE) {
        router_list_remove(&router->paused, &connection->in_paused);
        connection->wait = ROUTER_WAIT_NOTHING;
    }
    router_subscriptions_end(&router->subscriptions, &connection->subscriber);
    router_tracker_end(router, connection);
    router_monitor_end(router, connection);
    router_push_release(router, connection);
    base_builder_fini(&connection->input);
    router_backlog_clear(&connection->backlog);
    base_builder_fini(&connection->output);
    base_builder_fini(&connection->writing);
    router_unread_watch(router, connection);
    router_connection_touch(router, connection);
}

void router_connection_closed(struct router *router, uint32_t slot)
{
    connection_close(router, router_connection_at(router, slot));
}

void router_connection_ended(struct router *router, uint32_t slot)
{
    struct router_connection *connection = router_connection_at(router, slot);
    connection->input_ended = true;
    router_departure_note_end(router, connection);
    if (connection->first_call != NULL)
        router_call_note_departure(router, connection->first_call);
    router_connection_touch(router, connection);
}

void router_connection_gone(struct router *router, uint32_t slot)
{
    struct router_connection *connection = router_connection_at(router, slot);
    connection->is_gone = true;
    router_connection_touch(router, connection);
}

bool router_connection_written(struct router *router, uint32_t slot)
{
    struct router_connection *connection = router_connection_at(router, slot);
    TORC_ASSERT(connection->is_writing);
    connection->is_writing = false;
    connection->write_count += !connection->is_gone;
    connection->write_lingers = false;
    connection->served_us = router->now_us;
    router->stats.bytes_out += connection->writing.size;
    if (connection->account != NULL)
        router_account_count_output(router, connection, connection->writing.size);
    base_builder_clear(&connection->writing);
    connection->unread = SIZE_MAX; /* The client has read some since the last report. */
    if (connection->output.size == 0 && connection->state == ROUTER_CONNECTION_OPEN &&
        (connection->resumes || (connection->reading && !connection->watched)))
        return false;
    router_connection_touch(router, connection);
    return true;
}

/* ---- Actions ---- */

static void add_action(struct router *router, struct router_connection *connection,
                       enum router_action_type type)
{
    struct base_bytes bytes = base_bytes_of(NULL, 0);
    if (type == ROUTER_WRITE)
        bytes = base_builder_bytes(&connection->writing);
    else if (type == ROUTER_CLOSE && connection->close_reason != NULL)
        bytes = base_bytes_text(connection->close_reason);
    router->actions =
        base_array_reserve(router->allocator, router->actions, &router->action_capacity,
                           router->action_count + 1, sizeof(*router->actions));
    router->actions[router->action_count++] =
        (struct router_action){.type = type, .connection = connection->slot, .bytes = bytes};
}

static void write_begin(struct router *router, struct router_connection *connection)
{
    struct base_builder empty = connection->writing;
    TORC_ASSERT(empty.size == 0);
    connection->writing = connection->output;
    connection->output = empty;
    connection->is_writing = true;
    add_action(router, connection, ROUTER_WRITE);
}

/* Removes the actions of this turn for a killed connection. A write would point into buffers that
 * are freed now. */
static void actions_drop(struct router *router, uint32_t slot)
{
    size_t count = 0;
    for (size_t i = 0; i < router->action_count; i++) {
        if (router->actions[i].connection != slot)
            router->actions[count++] = router->actions[i];
    }
    router->action_count = count;
}

/* Whether the driver should read the socket. While commands wait for nodes or for room, reading
 * only fills memory. While they wait for the client to read its replies, the router goes on
 * reading: the client may first finish writing. */
static bool may_read(const struct router *router, const struct router_connection *connection)
{
    enum { BLOCKED_BACKLOG_MAX = 1 << 20 };
    if (connection->input_ended)
        return false;
    if (connection->wait == ROUTER_WAIT_THROTTLE)
        return router_input_has_room(connection) || router_unread_reads_on(router, connection);
    /* Only reading past its later commands shows that a blocked client has left. */
    if (connection->blocking != ROUTER_UNBLOCKED && connection->backlog.size < BLOCKED_BACKLOG_MAX)
        return true;
    /* A client that is held up may leave too, and its pops must not run then. */
    bool may_leave = connection->login == ROUTER_LOGIN_DONE &&
                     connection->state == ROUTER_CONNECTION_OPEN &&
                     router_is_held_up(router, connection);
    return (connection->backlog.size == 0 &&
            (may_leave || router_input_may_run(router, connection))) ||
           router_unread_reads_on(router, connection);
}

/* Drops the replies for a client that is gone. Commands that waited for the client to read go on in
 * the next turn, so that commands of other clients run in between. */
static void replies_drop(struct router *router, struct router_connection *connection)
{
    bool waited = !router_input_may_run(router, connection);
    base_builder_clear(&connection->output);
    if (waited && router_input_may_run(router, connection))
        router_input_resume_later(router, connection);
}

/* Whether the output waits for the reply of the first call, which saves a write. Among many throttled connections each
 * turn has few commands, and their shards answer one by one: a write for each answer takes a third of the router's CPU
 * time. A shard may never answer, so router_departures_look ends that wait. */
static bool output_waits(struct router *router, const struct router_connection *connection)
{
    enum { FEW_CONNECTIONS = 64, SMALL_OUTPUT_SIZE = 4096, WAIT_US_MAX = 100000 };
    if (connection->output.size == connection->first_call->delayed_size)
        return true;
    if (connection->wait != ROUTER_WAIT_THROTTLE || router->throttle.count <= FEW_CONNECTIONS ||
        connection->output.size > SMALL_OUTPUT_SIZE || router->looked_us == router->now_us)
        return false;
    router->departures_at_us = base_earlier(router->departures_at_us, router->now_us + WAIT_US_MAX);
    return true;
}

/* Makes the actions for an open connection: write, pause, resume or close. */
static void actions_make(struct router *router, struct router_connection *connection)
{
    if (connection->is_gone)
        replies_drop(router, connection);
    if (router_unread_size(connection) > router->config.client_output_max) {
        router->stats.connections_killed++;
        connection->state = ROUTER_CONNECTION_KILLED;
        connection->close_reason = "it left more than client_output_max bytes of replies unread";
    }
    bool killed = connection->state == ROUTER_CONNECTION_KILLED;
    if (killed)
        actions_drop(router, connection->slot);
    else if (!connection->is_writing && connection->output.size > 0 &&
             connection->held_version == 0 && !router->awaits_lease &&
             (connection->first_call == NULL || !output_waits(router, connection)))
        write_begin(router, connection);
    bool replied =
        connection->first_call == NULL && !connection->is_writing && !router->awaits_lease;
    if (killed || (connection->state == ROUTER_CONNECTION_CLOSING && replied &&
                   connection->held_version == 0)) {
        add_action(router, connection, ROUTER_CLOSE);
        connection_close(router, connection);
        return;
    }
    router_unread_watch(router, connection);
    bool reading = may_read(router, connection);
    if (reading != connection->reading) {
        connection->reading = reading;
        connection->toggled_us = router->now_us;
        add_action(router, connection, reading ? ROUTER_RESUME : ROUTER_PAUSE);
    }
    router_departure_watch(router, connection);
}

static void connection_settle(struct router *router, struct router_connection *connection)
{
    connection->touched = false;
    if (!router_is_closed(connection)) {
        router_input_run(router, connection);
        actions_make(router, connection);
    }
    if (connection->blocking > ROUTER_BLOCKED ||
        (connection->blocking == ROUTER_BLOCKED &&
         (router_has_left(connection) || router->is_leaving)))
        connection->first_call->type->release(router, connection->first_call);
    if (connection->receipts.count > 0)
        router->dispatcher->look(router, connection);
    router_memory_count(router, connection);
    if (router_is_closed(connection) && connection->first_call == NULL && !connection->touched &&
        connection->wait != ROUTER_WAIT_ROOM && !connection->resumes)
        router_connection_free(router, connection);
}

void router_connections_settle(struct router *router)
{
    while (router->touched_first != NULL) {
        struct router_connection *connection = router->touched_first;
        router->touched_first = connection->touched_next;
        if (router->touched_first == NULL)
            router->touched_last = NULL;
        connection_settle(router, connection);
    }
}

void router_departures_look(struct router *router)
{
    if (router->now_us < router->departures_at_us)
        return;
    router->departures_at_us = BASE_NEVER;
    router->looked_us = router->now_us;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->wait == ROUTER_WAIT_THROTTLE && at->output.size > 0)
            router_connection_touch(router, at);
        if (at->input_ended || router_is_closed(at))
            continue;
        if (!at->reading && router_is_held_up(router, at))
            router_connection_touch(router, at);
        router_departure_look(router, at);
    }
}

/* ---- Invariants ---- */

static void check_connection(const struct router *router,
                             const struct router_connection *connection)
{
    uint32_t count = 0;
    size_t held_size = 0, commands_size = 0;
    const struct router_call *last = NULL;
    for (const struct router_call *call = connection->first_call; call != NULL; call = call->next) {
        TORC_ASSERT(call->connection == connection);
        TORC_ASSERT(call->finished == (call->pending == 0));
        TORC_ASSERT(!call->alone || call == connection->first_call);
        last = call;
        count++;
        held_size += call->held_size;
        commands_size += call->finished ? 0 : call->command_size;
    }
    TORC_ASSERT(connection->last_call == last);
    TORC_ASSERT(connection->call_count == count);
    TORC_ASSERT(connection->held_size == held_size);
    TORC_ASSERT(connection->commands_size == commands_size);
    /* One more for the reply to a protocol error. A connection without a client may have a whole handover. */
    TORC_ASSERT(count <= router->inflight_highest + 1 || router_is_closed(connection));
    TORC_ASSERT(connection->first_call == NULL || !connection->first_call->finished);
    TORC_ASSERT(router_is_closed(connection) != (connection->slot < router->slot_count &&
                                                 router->slots[connection->slot] == connection));
    TORC_ASSERT(connection->is_writing || connection->writing.size == 0);
    TORC_ASSERT(connection->wait != ROUTER_WAIT_PAUSE || router->pause != ROUTER_PAUSE_NOTHING);
    TORC_ASSERT(connection->wait != ROUTER_WAIT_REPLIES || connection->first_call != NULL);
}

void router_connections_check(const struct router *router)
{
    size_t calls = 0, size = 0;
    uint32_t open = 0, blocked = 0, paused = 0, throttled = 0;
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        check_connection(router, at);
        calls += at->call_count;
        open += !router_is_closed(at);
        blocked += !router_is_closed(at) && at->blocking >= ROUTER_BLOCKED;
        paused += at->wait == ROUTER_WAIT_PAUSE;
        size += at->counted_size;
        throttled += at->wait == ROUTER_WAIT_THROTTLE;
    }
    TORC_ASSERT(size == router->clients_size);
    TORC_ASSERT(throttled == router->throttle.count);
    TORC_ASSERT(!router->room_missing || router->room_first != NULL);
    router_unread_check(router);
    TORC_ASSERT(calls == router->call_count);
    TORC_ASSERT(open == router->connection_count);
    TORC_ASSERT(open == router->by_id.count);
    TORC_ASSERT(blocked == router->blocked_count);
    TORC_ASSERT(paused == router->paused.count);
    TORC_ASSERT(open + router->slots_free_count == router->slot_count);
}

void router_connection_set_account(struct router *router, struct router_connection *connection,
                                   struct router_account *account)
{
    if (connection->account != account && connection->wait == ROUTER_WAIT_THROTTLE &&
        connection->throttled.is_limited) {
        router_throttle_leave(router, connection);
        router_connection_touch(router, connection);
    }
    router_account_join(router, connection, account);
}

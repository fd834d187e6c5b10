#include "router/connection/call.h"

#include "lib/base/assert.h"
#include "lib/base/prefetch.h"
#include "router/connection/waits.h"

enum {
    SPARE_MAX = 4096,       /* Ended calls that are kept, so that new ones allocate nothing. */
    SPARE_BYTES_MAX = 1024, /* A call with a larger buffer is freed instead. */
    EXPECTED_SIZE = 320,    /* So much of each buffer of a call is prefetched. */
    PATIENCE_US_MIN =
        750 * 1000, /* Longer than a failover, and shorter than the common timeout of 1 s. */
};

static void work_free(struct router *router, struct router_call *call)
{
    if (call->work != NULL)
        call->type->work_free(router, call->work);
    call->work = NULL;
}

void router_call_free(struct router *router, struct router_call *call)
{
    work_free(router, call);
    base_builder_fini(&call->out);
    base_builder_fini(&call->pushes);
    base_builder_fini(&call->words);
    base_builder_fini(&call->state);
    base_free(router->allocator, call->waits, sizeof(*call->waits));
    base_free(router->allocator, call, sizeof(*call));
}

static size_t expected_size(const struct base_builder *buffer)
{
    return buffer->capacity < EXPECTED_SIZE ? buffer->capacity : EXPECTED_SIZE;
}

/* Takes a spare call with its memory, or makes one. */
static struct router_call *call_take(struct router *router)
{
    struct router_call *call = router->spare_calls;
    if (call == NULL) {
        call = base_alloc_zero(router->allocator, sizeof(*call));
        call->out = base_builder_empty(router->allocator);
        call->words = base_builder_empty(router->allocator);
        call->state = base_builder_empty(router->allocator);
        return call;
    }
    router->spare_calls = call->next;
    router->spare_call_count--;
    if (call->next != NULL) { /* The call before this one has prefetched call->next itself. */
        base_prefetch(call->next->words.data, expected_size(&call->next->words));
        base_prefetch(call->next->state.data, expected_size(&call->next->state));
        base_prefetch(call->next->next, sizeof(*call));
    }
    struct base_builder out = call->out, words = call->words, state = call->state;
    struct router_call_waits *waits = call->waits;
    *call = (struct router_call){.out = out, .words = words, .state = state, .waits = waits};
    return call;
}

static void call_spare(struct router *router, struct router_call *call)
{
    work_free(router, call);
    if (router->spare_call_count >= SPARE_MAX || call->out.capacity > SPARE_BYTES_MAX ||
        call->pushes.capacity > 0 || call->words.capacity > SPARE_BYTES_MAX ||
        call->state.capacity > SPARE_BYTES_MAX) {
        router_call_free(router, call);
        return;
    }
    call->out.size = 0;
    call->words.size = 0;
    call->next = router->spare_calls;
    router->spare_calls = call;
    router->spare_call_count++;
}

/* Whether the command that is run now gets no reply. */
static bool drops_reply(const struct router_connection *connection)
{
    return connection->replies_off || connection->replies_skipped > 0;
}

struct router_call *router_call_new(struct router *router, struct router_connection *connection,
                                    const struct router_command *command,
                                    const struct router_call_type *type)
{
    struct router_call *call = call_take(router);
    call->connection = connection;
    call->command = command;
    call->type = type;
    call->protocol = connection->protocol;
    call->pushes = base_builder_empty(router->allocator);
    call->tracks = router_tracker_wants(&connection->tracker);
    call->wants_reply = !drops_reply(connection);
    call->drops_reply = !call->wants_reply || connection->is_gone;
    call->started_us = connection->waiting_us != 0 ? connection->waiting_us : router->now_us;
    if (connection->throttled.booking.lane != NULL) {
        call->booking = connection->throttled.booking;
        connection->throttled.booking.lane = NULL;
    }
    call->idle_cause = connection->throttled.cause;
    if (connection->last_call != NULL)
        connection->last_call->next = call;
    else
        connection->first_call = call;
    connection->last_call = call;
    connection->call_count++;
    router->call_count++;
    return call;
}

void router_call_run_alone(struct router_call *call)
{
    TORC_ASSERT(call->connection->first_call == call);
    call->alone = true;
}

struct base_builder *router_call_out(struct router_call *call)
{
    struct router_connection *connection = call->connection;
    return connection->first_call == call && !call->drops_reply ? &connection->output : &call->out;
}

void router_call_held(struct router_call *call)
{
    size_t size = call->out.size + call->pushes.size;
    call->connection->held_size += size - call->held_size;
    call->held_size = size;
}

/* ---- Replies in order ---- */

/* Moves a large reply instead of copying it, when nothing is before it. */
static void output_append(struct router_connection *connection, struct base_builder *out)
{
    if (connection->output.size > 0 || out->size <= BASE_BUILDER_KEEP_MAX) {
        base_builder_append(&connection->output, base_builder_bytes(out));
        return;
    }
    struct base_builder empty = connection->output;
    connection->output = *out;
    *out = empty;
}

/* Removes finished calls from the front of the queue, and appends their kept replies to the
 * output. */
static void calls_flush(struct router *router, struct router_connection *connection)
{
    while (connection->first_call != NULL && connection->first_call->finished) {
        struct router_call *call = connection->first_call;
        if (!router_is_closed(connection) && !call->drops_reply)
            output_append(connection, &call->out);
        if (call->pushes.size > 0)
            output_append(connection, &call->pushes);
        if (connection->tracked_call == call)
            connection->tracked_call = NULL;
        connection->first_call = call->next;
        if (connection->first_call == NULL)
            connection->last_call = NULL;
        connection->call_count--;
        connection->held_size -= call->held_size;
        router->call_count--;
        call_spare(router, call);
    }
    if (connection->first_call == NULL && connection->wait == ROUTER_WAIT_REPLIES)
        connection->wait = ROUTER_WAIT_NOTHING;
    if (router_is_closed(connection))
        base_builder_clear(&connection->output); /* The client does not read it. */
}

BASE_COUNTER(router_stats, call_us_total, NULL, TOTAL, "microseconds",
             "The time that the key_commands took together.");

void router_call_finish(struct router *router, struct router_call *call)
{
    struct router_connection *connection = call->connection;
    uint64_t took_us = router->now_us - call->started_us;
    router->stats.calls++;
    router->stats.call_us_total += took_us;
    if (took_us > router->stats.call_us_max)
        router->stats.call_us_max = took_us;
    router->dispatcher->ended(router, call, took_us);
    /* During an outage each further command would wait for its deadline too. Clients that have given
     * up would keep their places for hours, and their writes would take effect long afterwards. */
    bool timed_out = call->tally.nothing_done > 0 || call->tally.unknown > 0;
    if (timed_out && connection->is_gone && connection->state == ROUTER_CONNECTION_OPEN)
        connection->state = ROUTER_CONNECTION_CLOSING;
    call->finished = true;
    if (call->booking.lane != NULL)
        router_booking_end(&call->booking);
    connection->commands_size -= call->command_size;
    if (call->drops_reply)
        base_builder_clear(&call->out);
    router_call_held(call);
    if (connection->first_call == call) {
        router_departure_note_progress(router, connection);
        calls_flush(router, connection);
    }
    router_connection_touch(router, connection);
}

void router_call_discard(struct router *router, struct router_call *call)
{
    struct router_connection *connection = call->connection;
    work_free(router, call);
    router_booking_end(&call->booking);
    connection->commands_size -= call->finished ? 0 : call->command_size;
    call->pending = 0;
    call->finished = true;
    base_builder_clear(&call->out);
    router_call_held(call);
    calls_flush(router, connection);
    router_connection_touch(router, connection);
}

struct base_builder *router_reply_begin(struct router *router, struct router_connection *connection)
{
    router_connection_touch(router, connection);
    if (connection->first_call == NULL && drops_reply(connection)) {
        base_builder_clear(&router->discarded);
        return &router->discarded;
    }
    if (connection->first_call == NULL)
        return &connection->output;
    struct router_call *call = router_call_new(router, connection, NULL, NULL);
    call->finished = true;
    return &call->out;
}

void router_reply_end(struct router_connection *connection)
{
    struct router_call *call = connection->last_call;
    if (call == NULL)
        return;
    TORC_ASSERT(call->finished);
    if (call->drops_reply)
        base_builder_clear(&call->out);
    router_call_held(call);
}

/* ---- Outcomes ---- */

void router_call_tally(struct router_call *call, const struct router_outcome *outcome)
{
    struct router_tally *tally = &call->tally;
    bool worse = false;
    switch (outcome->type) {
    case ROUTER_ANSWERED:
        if (outcome->result->kind != WIRE_RESULT_ERROR) {
            tally->answered++;
        } else if (tally->failed++ == 0) {
            tally->error = outcome->result->error;
        }
        return;
    case ROUTER_NOTHING_DONE:
        worse = tally->nothing_done++ == 0 && tally->refused == 0 && tally->unknown == 0;
        break;
    case ROUTER_REFUSED:
        worse = tally->refused++ == 0 && tally->unknown == 0;
        break;
    case ROUTER_UNKNOWN:
        worse = tally->unknown++ == 0;
        break;
    }
    if (worse) {
        tally->worst = *outcome;
        tally->worst.result = NULL;
    }
}

bool router_call_needs_outcome(void *context, const void *call_of)
{
    const struct router_call *call = call_of;
    return call != NULL && call->type->needs_outcome != NULL &&
           call->type->needs_outcome(context, call);
}

bool router_call_is_unwanted(void *context, const void *call_of, bool may_have_run)
{
    const struct router_call *call = call_of;
    return call != NULL && call->type->is_unwanted != NULL &&
           call->type->is_unwanted(context, call, may_have_run);
}

void router_call_expect(const void *call_of)
{
    const struct router_call *call = call_of;
    base_prefetch(call, sizeof(*call));
    base_prefetch(call->state.data, expected_size(&call->state));
    base_prefetch(call->out.data, expected_size(&call->out));
}

/* A client that closes right after its last command has not waited. A command with many quick requests, such as
 * KEYS, takes long through no fault of a shard. */
void router_call_note_departure(const struct router *router, struct router_call *call)
{
    const struct router_connection *connection = call->connection;
    uint64_t since_us = connection->heard_us > connection->advanced_us ? connection->heard_us
                                                                       : connection->advanced_us;
    if (call->outcome_us > since_us)
        since_us = call->outcome_us;
    call->is_given_up = call->command != NULL && call->pending > 0 && call->wants_reply &&
                        connection->blocking < ROUTER_BLOCKED &&
                        router->now_us >= since_us + PATIENCE_US_MIN;
}

void router_call_done(void *context, void *call_of, uint32_t part,
                      const struct router_outcome *outcome)
{
    struct router *router = context;
    struct router_call *call = call_of;
    if (call == NULL) /* The sender of this request does not wait for its outcome. */
        return;
    TORC_ASSERT(call->pending > 0);
    call->pending--;
    call->outcome_us = router->now_us;
    if (call->is_given_up && outcome->type == ROUTER_ANSWERED) {
        call->is_given_up = false;
        router->dispatcher->late(router, call, outcome->group);
    }
    call->type->done(router, call, part, outcome);
}

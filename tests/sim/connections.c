/* The router's end of client connections: does with simulated streams what router/driver/clients.c
 * does with sockets. */
#include "lib/base/assert.h"
#include "tests/sim/overload/load.h"
#include "tests/sim/partial/canaries.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

enum { CONNECTIONS_NEXT_TURN_US = 100 };

static struct sim_router *router_of(struct sim *sim, const struct sim_stream *stream)
{
    return &sim->routers[stream->router];
}

/* The router forgets the connection. */
static void detach(struct sim *sim, struct sim_stream *stream)
{
    router_of(sim, stream)->streams[stream->connection] = NULL;
    stream->accepted = stream->paused = false;
    stream->writing = base_bytes_of(NULL, 0);
}

/* The router closes the socket. A client that has quit sees nothing of that. */
static void close_stream(struct sim *sim, struct sim_stream *stream, enum sim_piece_type how)
{
    detach(sim, stream);
    if (stream->is_gone)
        resp_client_closed(sim, stream);
    else
        stream_send(sim, stream, &stream->out, how, base_bytes_of(NULL, 0));
}

/* A read or a write has met the reset of a client whose commands are still in the socket. */
static void tell_gone(struct sim *sim, struct sim_stream *stream)
{
    struct sim_router *router = router_of(sim, stream);
    if (stream->is_gone)
        return;
    stream->is_gone = true;
    sim->coverage->clients_gone++;
    sim_router_on_event(sim, router);
    router_connection_gone(router->whole, stream->connection);
    if (stream->writing.size > 0)
        (void)router_connection_written(router->whole, stream->connection);
    stream->writing = base_bytes_of(NULL, 0);
}

static void accept_stream(struct sim *sim, struct sim_stream *stream)
{
    struct sim_router *router = router_of(sim, stream);
    static const struct router_peer peer = {"127.0.0.1:1024", "127.0.0.1:7379"};
    if (router->stop != SIM_ROUTER_SERVES) { /* It no longer listens. */
        stream->has_all_replies = true;
        stream_send(sim, stream, &stream->out, SIM_PIECE_END, base_bytes_of(NULL, 0));
        return;
    }
    if (router_connection_opened(router->whole, &peer, &stream->connection) != TORC_OK) {
        stream_send(sim, stream, &stream->out, SIM_PIECE_BYTES, router_refusal());
        stream_send(sim, stream, &stream->out, SIM_PIECE_END, base_bytes_of(NULL, 0));
        return;
    }
    TORC_ASSERT(router->streams[stream->connection] == NULL);
    router->streams[stream->connection] = stream;
    stream->accepted = true;
}

static void read_piece(struct sim *sim, struct sim_stream *stream, enum sim_piece_type type,
                       struct base_bytes bytes)
{
    struct sim_router *router = router_of(sim, stream);
    if (!stream->accepted && type != SIM_PIECE_OPEN) {
        if (type == SIM_PIECE_RESET)
            resp_client_closed(sim, stream);
        return; /* The router closed it before, or died. */
    }
    sim_router_on_event(sim, router);
    switch (type) {
    case SIM_PIECE_OPEN:
        accept_stream(sim, stream);
        return;
    case SIM_PIECE_BYTES:
        router_connection_bytes(router->whole, stream->connection, bytes);
        return;
    case SIM_PIECE_END:
        router_connection_ended(router->whole, stream->connection);
        return;
    case SIM_PIECE_RESET:
        if (stream->leaves_commands) {
            tell_gone(sim, stream);
            router_connection_ended(router->whole, stream->connection);
            return;
        }
        router_connection_closed(router->whole, stream->connection);
        detach(sim, stream);
        stream_closed(sim, stream);
        return;
    }
}

size_t connections_read_max(struct sim *sim, const struct sim_router *router, uint32_t connection)
{
    size_t size_max = router_connection_read_max(router->whole, connection);
    /* The driver's loop would wake again and again for the bytes in the socket. */
    if (size_max == 0 && !router->turn_wanted)
        sim_miss(sim, "idle", "router %u neither reads connection %u nor pauses it",
                 router->index + 1, connection);
    return size_max;
}

/* Reads what has arrived, as far as the router takes it in this turn. */
static void read_pieces(struct sim *sim, struct sim_stream *stream)
{
    enum sim_piece_type type;
    struct base_bytes bytes;
    while (!stream->paused && stream->in.arrived > 0) {
        size_t size_max = SIZE_MAX;
        if (stream->accepted)
            size_max = connections_read_max(sim, router_of(sim, stream), stream->connection);
        sim->coverage->reads_limited += size_max < stream_size(&stream->in);
        if (size_max == 0) {
            sim_push(sim, (struct sim_event){.at_us = sim->now_us + CONNECTIONS_NEXT_TURN_US,
                                             .type = SIM_ROUTER_WRITES,
                                             .place = stream->client,
                                             .life = stream->life});
            return;
        }
        if (stream_take(&stream->in, size_max, &type, &bytes))
            read_piece(sim, stream, type, bytes);
    }
}

void connections_read(struct sim *sim, struct sim_stream *stream)
{
    if (stream->paused && stream_is_reset(&stream->in)) {
        if (stream->leaves_commands)
            tell_gone(sim, stream);
        else /* Unread bytes before the reset are lost with it. */
            read_piece(sim, stream, SIM_PIECE_RESET, base_bytes_of(NULL, 0));
        return;
    }
    read_pieces(sim, stream);
    if (stream->writes_first && stream_size(&stream->in) == 0 && stream->out.arrived > 0)
        sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim->options.delay_us_min,
                                         .type = SIM_CLIENT_READS,
                                         .place = stream->client,
                                         .life = stream->life});
}

/* Sends as much as the socket takes. */
static void write_some(struct sim *sim, struct sim_stream *stream)
{
    size_t under_way = stream_size(&stream->out), size = stream->writing.size;
    size_t room = under_way < stream->window ? stream->window - under_way : 0;
    if (size > room)
        size = room;
    if (size == 0)
        return;
    stream_send(sim, stream, &stream->out, SIM_PIECE_BYTES,
                base_bytes_of(stream->writing.data, size));
    stream->writing = base_bytes_of(stream->writing.data + size, stream->writing.size - size);
}

void connections_write_more(struct sim *sim, struct sim_stream *stream)
{
    if (!stream->accepted || stream->writing.size == 0)
        return;
    write_some(sim, stream);
    if (stream->writing.size > 0)
        return;
    struct sim_router *router = router_of(sim, stream);
    sim_router_on_event(sim, router);
    /* Ignore the result: the caller calls router_ready anyway. */
    (void)router_connection_written(router->whole, stream->connection);
}

/* Returns true if router_ready is due again. */
static bool start_write(struct sim *sim, struct sim_stream *stream, struct base_bytes bytes)
{
    TORC_ASSERT(stream->writing.size == 0);
    stream->writing = stream->is_gone ? base_bytes_of(NULL, 0) : bytes;
    write_some(sim, stream);
    return stream->writing.size == 0 &&
           router_connection_written(router_of(sim, stream)->whole, stream->connection);
}

bool connections_act(struct sim *sim, struct sim_router *router,
                     const struct router_action *actions, size_t count)
{
    bool again = false;
    for (size_t i = 0; i < count; i++) {
        struct sim_stream *stream = router->streams[actions[i].connection];
        if (stream == NULL) {
            again |= sim->load != NULL       ? load_act(sim, router, &actions[i])
                     : sim->canaries != NULL ? canaries_act(sim, router, &actions[i])
                     : sim->messages != NULL ? messages_act(sim, router, &actions[i])
                                             : caches_act(sim, router, &actions[i]);
            continue;
        }
        switch (actions[i].type) {
        case ROUTER_WRITE:
            again |= start_write(sim, stream, actions[i].bytes);
            break;
        case ROUTER_PAUSE:
            stream->paused = true;
            sim->coverage->connections_paused++;
            break;
        case ROUTER_RESUME:
            stream->paused = false;
            sim_push(sim, (struct sim_event){.at_us = sim->now_us,
                                             .type = SIM_ROUTER_WRITES,
                                             .place = stream->client,
                                             .life = stream->life});
            break;
        case ROUTER_CLOSE:
            close_stream(sim, stream, SIM_PIECE_END);
            break;
        }
    }
    return again;
}

bool connections_report_unread(struct sim_router *router, const uint32_t *connections, size_t count)
{
    bool again = false;
    for (size_t i = 0; i < count; i++) {
        const struct sim_stream *stream = router->streams[connections[i]];
        if (stream != NULL)
            again |= router_connection_unread(router->whole, connections[i],
                                              stream->writing.size + stream_size(&stream->out));
    }
    return again;
}

void connections_router_drained(struct sim *sim, struct sim_router *router)
{
    for (uint32_t i = 0; i < SIM_CONNECTIONS_MAX; i++) {
        struct sim_stream *stream = router->streams[i];
        if (stream == NULL)
            continue;
        stream->has_all_replies = true;
        close_stream(sim, stream, SIM_PIECE_END);
    }
}

void connections_router_died(struct sim *sim, struct sim_router *router)
{
    for (uint32_t i = 0; i < SIM_CONNECTIONS_MAX; i++) {
        if (router->streams[i] != NULL)
            close_stream(sim, router->streams[i], SIM_PIECE_RESET);
    }
}

#include "router/driver/clients.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>

#include "base/assert.h"
#include "base/log.h"
#include "router/driver/listener.h"

enum {
    READ_SIZE = 64 * 1024,
    /* Limits for one turn, so that clients with large values do not make the others wait for long.
     * The router reads at most PIECE_SIZE bytes from a client, and writes about as much to it. Once
     * it has read TURN_SIZE bytes from all clients, it reads from each only once. */
    PIECE_SIZE = 256 * 1024,
    TURN_SIZE = 1024 * 1024,
    KEEPALIVE_S = 300,
    ADDRESS_SIZE = NET_TCP_ADDRESS_SIZE,
};

struct client {
    uv_tcp_t tcp;
    uv_write_t write;
    struct router_clients *owner;
    uint32_t connection;
    bool registered;             /* The core knows it by `connection`. */
    struct base_bytes unwritten; /* The rest of a reply, behind the piece in `write`. */
    uint64_t turn;               /* The turn in which it was last read. */
    size_t turn_read;            /* The bytes that were read in that turn. */
};

struct router_clients {
    struct router_clients_config config;
    uv_loop_t *loop;
    struct router_listener *listener; /* Valid until accepts_no_more. */
    bool accepts_no_more;
    struct router *router;
    struct client **by_connection; /* NULL: there is no such connection. */
    /* All clients share it, since the core takes the bytes at once. */
    uint8_t *read_buffer;
    char address[ADDRESS_SIZE]; /* The address on which it listens. */
    uint64_t turn;
    size_t turn_read; /* Bytes read from all clients in this turn. */
};

/* The router's end of a connection. Empty if the connection has ended already. */
static void local_address(const uv_tcp_t *tcp, char text[ADDRESS_SIZE])
{
    struct sockaddr_storage address;
    int size = sizeof(address);
    text[0] = '\0';
    if (uv_tcp_getsockname(tcp, (struct sockaddr *)&address, &size) == 0)
        net_tcp_address_write(&address, text);
}

static void peer_address(const uv_tcp_t *tcp, char text[ADDRESS_SIZE])
{
    struct sockaddr_storage address;
    int size = sizeof(address);
    text[0] = '\0';
    if (uv_tcp_getpeername(tcp, (struct sockaddr *)&address, &size) == 0)
        net_tcp_address_write(&address, text);
}

static void on_client_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void client_close(struct client *client)
{
    if (client->registered)
        client->owner->by_connection[client->connection] = NULL;
    client->registered = false;
    uv_close((uv_handle_t *)&client->tcp, on_client_closed);
}

/* Handles a failed read or write. False: the client was closed.
 *
 * A client that has closed its socket answers the first reply with a reset. The commands that it sent
 * before are still in the socket, and Linux lets the router read them. Other errors mean that the
 * client has been out of reach for minutes, and its commands are too old to be run. */
static bool client_failed(struct client *client, int error)
{
    if (error == UV_ECONNRESET || error == UV_EPIPE) {
        router_connection_gone(client->owner->router, client->connection);
        return true;
    }
    router_connection_closed(client->owner->router, client->connection);
    client_close(client);
    return false;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct client *client = handle->data;
    struct router_clients *clients = client->owner;
    (void)suggested;
    if (client->turn != clients->turn)
        client->turn_read = 0;
    client->turn = clients->turn;
    *buffer = uv_buf_init(NULL, 0); /* Reads nothing now. libuv calls again in the next turn. */
    if (client->turn_read >= PIECE_SIZE ||
        (client->turn_read > 0 && clients->turn_read >= TURN_SIZE))
        return;
    struct router_room room = router_connection_room(clients->router, client->connection);
    size_t most = PIECE_SIZE - client->turn_read;
    if (room.size > READ_SIZE)
        *buffer = uv_buf_init((char *)room.data, (unsigned)(room.size < most ? room.size : most));
    else
        *buffer = uv_buf_init((char *)clients->read_buffer, READ_SIZE);
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
    struct client *client = stream->data;
    struct router_clients *clients = client->owner;
    if (count == 0 || count == UV_ENOBUFS)
        return;
    clients->config.on_event(clients->config.context);
    if (count > 0) {
        client->turn_read += (size_t)count;
        clients->turn_read += (size_t)count;
        router_connection_bytes(clients->router, client->connection,
                                base_bytes_of(buffer->base, (size_t)count));
        return;
    }
    if (count != UV_EOF && !client_failed(client, (int)count))
        return;
    uv_read_stop(stream);
    router_connection_ended(clients->router, client->connection);
}

static void refuse(struct client *client)
{
    struct base_bytes text = router_refusal();
    uv_buf_t buffer = uv_buf_init((char *)text.data, (unsigned)text.size);
    uv_try_write((uv_stream_t *)&client->tcp, &buffer, 1);
    client_close(client);
}

static bool client_open(struct client *client)
{
    char address[ADDRESS_SIZE], local[ADDRESS_SIZE];
    struct router_peer peer = {address, local};
    peer_address(&client->tcp, address);
    local_address(&client->tcp, local);
    return router_connection_opened(client->owner->router, &peer, &client->connection) == TORC_OK;
}

static void on_client(void *context, int fd)
{
    struct router_clients *clients = context;
    struct client *client = calloc(1, sizeof(*client));
    TORC_ASSERT(client != NULL);
    client->owner = clients;
    uv_tcp_init(clients->loop, &client->tcp);
    client->tcp.data = client;
    int failed = uv_tcp_open(&client->tcp, fd);
    TORC_ASSERT(failed == 0);
    uv_tcp_nodelay(&client->tcp, 1);
    uv_tcp_keepalive(&client->tcp, 1, KEEPALIVE_S);
    clients->config.on_event(clients->config.context);
    if (!client_open(client)) {
        refuse(client);
        return;
    }
    client->registered = true;
    clients->by_connection[client->connection] = client;
    uv_read_start((uv_stream_t *)&client->tcp, on_alloc, on_read);
}

static struct base_bytes on_refusal(void *context)
{
    (void)context;
    return router_refusal();
}

/* ---- Actions ---- */

static void on_written(uv_write_t *write, int status);

/* Begins to write the next piece of client->unwritten. on_written runs at its end. */
static int write_piece(struct client *client)
{
    struct base_bytes left = client->unwritten;
    size_t size = left.size < PIECE_SIZE ? left.size : PIECE_SIZE;
    uv_buf_t buffer = uv_buf_init((char *)left.data, (unsigned)size);
    client->unwritten = base_bytes_of(left.data + size, left.size - size);
    client->write.data = client;
    return uv_write(&client->write, (uv_stream_t *)&client->tcp, &buffer, 1, on_written);
}

static void on_written(uv_write_t *write, int status)
{
    struct client *client = write->data;
    if (!client->registered)
        return; /* It was closed meanwhile. */
    struct router_clients *clients = client->owner;
    if (status == 0 && client->unwritten.size > 0) {
        status = write_piece(client);
        if (status == 0)
            return;
    }
    clients->config.on_event(clients->config.context);
    /* on_event has made sure that router_ready follows. */
    if (status == 0 || client_failed(client, status))
        (void)router_connection_written(clients->router, client->connection);
}

/* Writes what the socket accepts at once, and the rest in pieces later. True: call router_ready
 * again. */
static bool client_write(struct router_clients *clients, struct client *client,
                         struct base_bytes bytes)
{
    size_t size = bytes.size < PIECE_SIZE ? bytes.size : PIECE_SIZE;
    uv_buf_t buffer = uv_buf_init((char *)bytes.data, (unsigned)size);
    int written = uv_try_write((uv_stream_t *)&client->tcp, &buffer, 1);
    size_t done = written > 0 ? (size_t)written : 0;
    if (done == bytes.size)
        return router_connection_written(clients->router, client->connection);
    client->unwritten = base_bytes_of(bytes.data + done, bytes.size - done);
    int error = write_piece(client);
    if (error != 0 && client_failed(client, error))
        (void)router_connection_written(clients->router, client->connection);
    return error != 0;
}

/* Logs why the core closed a client. Each of these clients held at least 64 KiB, so nobody can fill
 * the log cheaply. */
static void log_closed(const struct client *client, struct base_bytes why)
{
    char address[ADDRESS_SIZE];
    peer_address(&client->tcp, address);
    base_log(BASE_LOG_WARN, "client_closed", "client=%s why=\"%.*s\"", address, (int)why.size,
             (const char *)why.data);
}

bool router_clients_act(struct router_clients *clients, const struct router_action *actions,
                        size_t count)
{
    bool again = false;
    clients->turn++;
    clients->turn_read = 0;
    for (size_t i = 0; i < count; i++) {
        struct client *client = clients->by_connection[actions[i].connection];
        if (client == NULL)
            continue; /* An earlier action has closed it. */
        switch (actions[i].type) {
        case ROUTER_WRITE:
            again |= client_write(clients, client, actions[i].bytes);
            break;
        case ROUTER_PAUSE:
            uv_read_stop((uv_stream_t *)&client->tcp);
            break;
        case ROUTER_RESUME:
            uv_read_start((uv_stream_t *)&client->tcp, on_alloc, on_read);
            break;
        case ROUTER_CLOSE:
            if (actions[i].bytes.size > 0)
                log_closed(client, actions[i].bytes);
            client_close(client);
            break;
        }
    }
    return again;
}

/* Bytes of replies that the client's system has not received. They are in memory or in the
 * socket. */
static size_t unread_size(const struct client *client)
{
    int in_socket = 0;
    uv_os_fd_t fd;
    if (uv_fileno((const uv_handle_t *)&client->tcp, &fd) == 0)
        (void)!ioctl(fd, SIOCOUTQ, &in_socket);
    return client->unwritten.size +
           uv_stream_get_write_queue_size((const uv_stream_t *)&client->tcp) + (size_t)in_socket;
}

bool router_clients_report_unread(struct router_clients *clients, const uint32_t *connections,
                                  size_t count)
{
    bool again = false;
    for (size_t i = 0; i < count; i++) {
        const struct client *client = clients->by_connection[connections[i]];
        if (client != NULL)
            again |= router_connection_unread(clients->router, connections[i], unread_size(client));
    }
    return again;
}

/* ---- Beginning and end ---- */

enum torc_status router_clients_new(uv_loop_t *loop, const struct router_clients_config *config,
                                    char text[ROUTER_CLIENTS_TEXT_SIZE],
                                    struct router_clients **ret_clients)
{
    struct router_clients *clients = calloc(1, sizeof(*clients));
    TORC_ASSERT(clients != NULL);
    clients->config = *config;
    clients->loop = loop;
    struct router_listener_config listener = {.address = config->listen,
                                              .on_client = on_client,
                                              .on_refusal = on_refusal,
                                              .context = clients};
    enum torc_status status = router_listener_new(loop, &listener, text, &clients->listener);
    if (status != TORC_OK) {
        free(clients);
        return status;
    }
    memcpy(clients->address, router_listener_address(clients->listener), sizeof(clients->address));
    clients->by_connection = calloc(config->clients_max, sizeof(struct client *));
    clients->read_buffer = malloc(READ_SIZE);
    TORC_ASSERT(clients->by_connection != NULL && clients->read_buffer != NULL);
    *ret_clients = clients;
    return TORC_OK;
}

const char *router_clients_address(const struct router_clients *clients)
{
    return clients->address;
}

void router_clients_set_router(struct router_clients *clients, struct router *router)
{
    clients->router = router;
}

void router_clients_stop_accepting(struct router_clients *clients)
{
    if (!clients->accepts_no_more)
        router_listener_close(clients->listener);
    clients->accepts_no_more = true;
}

void router_clients_close(struct router_clients *clients)
{
    router_clients_stop_accepting(clients);
    for (uint32_t i = 0; i < clients->config.clients_max; i++) {
        if (clients->by_connection[i] != NULL)
            client_close(clients->by_connection[i]);
    }
}

void router_clients_free(struct router_clients *clients)
{
    if (clients == NULL)
        return;
    free(clients->by_connection);
    free(clients->read_buffer);
    free(clients);
}

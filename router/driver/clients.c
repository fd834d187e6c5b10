#include "router/driver/clients.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/monitor/page.h"
#include "lib/net/address.h"
#include "router/driver/handshakes.h"
#include "router/driver/listener.h"

enum {
    READ_SIZE = 64 * 1024,
    /* Limits for one turn, so that clients with large values do not make the others wait for long.
     * The router reads at most PIECE_SIZE bytes from a client, and writes about as much to it. Once
     * it has read TURN_SIZE bytes from all clients, it reads from each only once. */
    PIECE_SIZE = 256 * 1024,
    TURN_SIZE = 1024 * 1024,
    KEEPALIVE_S = 300,
    ADDRESS_SIZE = ROUTER_PEER_ADDRESS_SIZE,
    PLAIN_SIZE = READ_SIZE + TLS_RECORD_SIZE_MAX, /* The most that one read decrypts to. */
    /* Handshakes beyond clients_max, so that a full router can send its error through TLS. */
    HANDSHAKES_SPARE = 8,
    KEPT_MAX = 8, /* Connections for the operator. A small limit keeps only a sixteenth. */
};

struct client {
    uv_tcp_t tcp; /* libuv reads and writes a Unix socket through it too. */
    bool is_unix;
    uv_write_t write;
    struct router_clients *owner;
    uint32_t connection;
    bool registered;             /* The core knows it by `connection`. */
    struct base_bytes unwritten; /* The rest of a reply, behind the piece in `write`. */
    uint64_t turn;               /* The turn in which it was last read. */
    size_t turn_read;            /* The bytes that were read in that turn. */
    struct tls_stream *tls;      /* NULL on the plain port. */
    struct base_builder records; /* With TLS: the piece that is being written, encrypted. */
};

struct router_clients {
    struct router_clients_config config;
    uv_loop_t *loop;
    struct router_listener
        *listeners[ROUTER_PORT_COUNT];      /* NULL: the port is not open, or no longer. */
    struct router_certificate *certificate; /* NULL without TLS. */
    struct router_handshakes *handshakes;   /* NULL unless the TLS port is open. */
    struct router_handshakes_counts handshake_counts; /* The last ones, once it is closed. */
    uint32_t count, tls_count;                        /* Clients that the core knows. */
    struct router *router;
    struct client **by_connection; /* NULL: there is no such connection. */
    uint32_t connections_max;      /* Its length: the highest clients_max so far. */
    /* All clients share it, since the core takes the bytes at once. */
    uint8_t *read_buffer;
    uint8_t *plain_buffer;           /* The same for decrypted bytes. */
    char address[ADDRESS_SIZE];      /* The address on which it listens. */
    char unix_address[ADDRESS_SIZE]; /* "PATH:0", as Redis shows both ends of such a connection. */
    uint64_t turn;
    size_t turn_read; /* Bytes read from all clients in this turn. */
    char trouble[TLS_TEXT_SIZE + 32];
};

/* `get` chooses the end of the connection. Empty if the connection has ended already. */
static void end_address(const struct client *client,
                        int (*get)(const uv_tcp_t *tcp, struct sockaddr *address, int *size),
                        char text[ADDRESS_SIZE])
{
    struct sockaddr_storage address;
    int size = sizeof(address);
    text[0] = '\0';
    if (client->is_unix)
        memcpy(text, client->owner->unix_address, ADDRESS_SIZE);
    else if (get(&client->tcp, (struct sockaddr *)&address, &size) == 0)
        net_tcp_address_write(&address, text);
}

static void on_client_closed(uv_handle_t *handle)
{
    struct client *client = handle->data;
    tls_stream_free(client->tls);
    base_builder_fini(&client->records);
    free(client);
}

/* Writes the last bytes for a client, as far as its socket takes them at once. */
static void write_last(struct client *client, struct base_bytes bytes)
{
    uv_buf_t buffer = uv_buf_init((char *)bytes.data, (unsigned)bytes.size);
    if (bytes.size > 0)
        uv_try_write((uv_stream_t *)&client->tcp, &buffer, 1);
}

static void client_close(struct client *client)
{
    struct router_clients *clients = client->owner;
    if (client->registered) {
        clients->by_connection[client->connection] = NULL;
        clients->count--;
        clients->tls_count -= client->tls != NULL;
    }
    /* Behind half a record the client could not read the notice. */
    if (client->tls != NULL && client->records.size == 0) {
        tls_stream_end(client->tls, &client->records);
        write_last(client, base_builder_bytes(&client->records));
    }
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
    size_t read_max = router_connection_read_max(clients->router, client->connection);
    if (read_max == 0 || client->turn_read >= PIECE_SIZE ||
        (client->turn_read > 0 && clients->turn_read >= TURN_SIZE))
        return;
    struct router_room room = router_connection_room(clients->router, client->connection);
    size_t most = PIECE_SIZE - client->turn_read;
    if (room.size > READ_SIZE && client->tls == NULL)
        *buffer = uv_buf_init((char *)room.data, (unsigned)(room.size < most ? room.size : most));
    else
        *buffer = uv_buf_init((char *)clients->read_buffer,
                              read_max < READ_SIZE ? (unsigned)read_max : READ_SIZE);
}

static void log_tls_failure(const struct client *client)
{
    char address[ADDRESS_SIZE];
    end_address(client, uv_tcp_getpeername, address);
    base_log(BASE_LOG_WARN, "tls_failed", "client=%s why=\"%s\"", address,
             tls_stream_failure(client->tls));
}

/* Hands all commands in `records` to the core, also if the core is about to pause the client. */
static void read_records(struct client *client, struct base_bytes records)
{
    struct router_clients *clients = client->owner;
    struct router_room room = router_connection_room(clients->router, client->connection);
    uint8_t *plain = room.size >= PLAIN_SIZE ? room.data : clients->plain_buffer;
    size_t size;
    enum tls_step step = tls_stream_decrypt(client->tls, records, plain, &size);
    if (size > 0)
        router_connection_bytes(clients->router, client->connection, base_bytes_of(plain, size));
    if (step == TLS_ENDED) {
        uv_read_stop((uv_stream_t *)&client->tcp);
        router_connection_ended(clients->router, client->connection);
    } else if (step == TLS_FAILED) {
        log_tls_failure(client);
        client_failed(client, UV_EPROTO);
    }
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
        struct base_bytes bytes = base_bytes_of(buffer->base, (size_t)count);
        if (client->tls != NULL)
            read_records(client, bytes);
        else
            router_connection_bytes(clients->router, client->connection, bytes);
        return;
    }
    if (count != UV_EOF && !client_failed(client, (int)count))
        return;
    uv_read_stop(stream);
    router_connection_ended(clients->router, client->connection);
}

/* ---- New clients ---- */

static void refuse(struct client *client, struct base_bytes error)
{
    if (client->tls == NULL)
        write_last(client, error);
    else if (tls_stream_encrypt(client->tls, error, &client->records) == TLS_DONE)
        write_last(client, base_builder_bytes(&client->records));
    client->records.size = 0;
    client_close(client);
}

/* Tells the core what a TLS client holds in the driver. */
static void count_memory(const struct client *client)
{
    router_connection_holds(client->owner->router, client->connection,
                            TLS_STREAM_MEMORY + client->records.capacity);
}

/* Handshakes have descriptors too, and must leave those that the router needs for nodes. */
static void limit_handshakes(struct router_clients *clients)
{
    uint32_t most = clients->config.clients_max; /* It may have been lowered below the count. */
    if (clients->handshakes != NULL)
        router_handshakes_limit(clients->handshakes,
                                (most > clients->count ? most - clients->count : 0) +
                                    HANDSHAKES_SPARE);
}

/* The last places are for the router's own machine, so that the operator can find a leak and end it. */
static bool is_full(size_t count, size_t most, bool is_near)
{
    return count + (is_near ? 0 : base_earlier(most / 16, KEPT_MAX)) >= most;
}

/* The core frees memory only by closing large clients. So idle TLS clients may take only half. */
static bool is_full_for_tls(const struct router_clients *clients, bool is_near)
{
    return is_full(clients->tls_count, clients->config.clients_size_max / 2 / TLS_STREAM_MEMORY,
                   is_near);
}

static bool is_local(const char *address)
{
    return net_address_has_host(address, "127.0.0.1") || net_address_has_host(address, "::1");
}

/* Returns the error for a TLS client of another machine that would get in without proving anything.
 * Size 0: it may come in. */
static struct base_bytes protection_error(const struct client *client, const char *address)
{
    if (client->tls == NULL || is_local(address) || client->owner->config.insecure ||
        tls_stream_has_client_certificate(client->tls))
        return base_bytes_of(NULL, 0);
    struct base_bytes error = router_refusal_while_open(client->owner->router);
    if (error.size > 0)
        base_log(
            BASE_LOG_WARN, "tls_failed",
            "client=%s why=\"it is on another machine, and the router knows no password to ask "
            "it for\"",
            address);
    return error;
}

/* Returns the error for a client that must stay out. refusal_find must know each of these causes. */
static struct base_bytes client_open(struct client *client)
{
    struct router_clients *clients = client->owner;
    char address[ADDRESS_SIZE], local[ADDRESS_SIZE], host[NET_ADDRESS_HOST_SIZE];
    struct router_peer peer = {address, local};
    end_address(client, uv_tcp_getpeername, address);
    end_address(client, uv_tcp_getsockname, local);
    const bool is_near = client->is_unix || is_local(address) ||
                         net_address_has_host(local, net_address_host(address, host));
    const struct base_bytes error = protection_error(client, address);
    if (error.size > 0)
        return error;
    if (client->tls != NULL && is_full_for_tls(clients, is_near))
        base_log(BASE_LOG_WARN, "tls_full",
                 "clients=%u why=\"TLS clients may take half of clients_size_max\" remedy=\"raise "
                 "memory or clients_size_max, or add a router\"",
                 clients->tls_count);
    else if (!is_full(clients->count, clients->config.clients_max, is_near))
        return router_connection_opened(clients->router, &peer, &client->connection) == TORC_OK
                   ? error
                   : router_refusal();
    return router_refuse(clients->router);
}

/* Takes over the socket, and the stream if it is not NULL. */
static void client_add(void *context, int fd, struct tls_stream *tls, unsigned port)
{
    struct router_clients *clients = context;
    struct client *client = calloc(1, sizeof(*client));
    TORC_ASSERT(client != NULL);
    client->owner = clients;
    client->tls = tls;
    client->records = base_builder_empty(base_allocator_system());
    uv_tcp_init(clients->loop, &client->tcp);
    client->tcp.data = client;
    int failed = uv_tcp_open(&client->tcp, fd);
    TORC_ASSERT(failed == 0);
    client->is_unix = port == ROUTER_PORT_UNIX;
    if (!client->is_unix) {
        uv_tcp_nodelay(&client->tcp, 1);
        uv_tcp_keepalive(&client->tcp, 1, KEEPALIVE_S);
    }
    clients->config.on_event(clients->config.context);
    const struct base_bytes error = client_open(client);
    if (error.size > 0) {
        refuse(client, error);
        return;
    }
    client->registered = true;
    clients->by_connection[client->connection] = client;
    clients->count++;
    clients->tls_count += tls != NULL;
    if (tls != NULL)
        count_memory(client);
    if (port == ROUTER_PORT_CLUSTER)
        router_connection_use_cluster_port(clients->router, client->connection);
    uv_read_start((uv_stream_t *)&client->tcp, on_alloc, on_read);
}

static void accepted(struct router_clients *clients, int fd, enum router_port port)
{
    if ((port == ROUTER_PORT_TLS || port == ROUTER_PORT_CLUSTER) && clients->handshakes != NULL)
        router_handshakes_add(clients->handshakes, fd, port);
    else
        client_add(clients, fd, NULL /* tls */, port);
    limit_handshakes(clients);
}

static void on_plain_client(void *context, int fd)
{
    accepted(context, fd, ROUTER_PORT_PLAIN);
}

static void on_tls_client(void *context, int fd)
{
    accepted(context, fd, ROUTER_PORT_TLS);
}

static void on_cluster_client(void *context, int fd)
{
    accepted(context, fd, ROUTER_PORT_CLUSTER);
}

static void on_unix_client(void *context, int fd)
{
    accepted(context, fd, ROUTER_PORT_UNIX);
}

static struct base_bytes on_refusal(void *context)
{
    const struct router_clients *clients = context;
    return router_refuse(clients->router);
}

/* `text` gets the flaw of a certificate. */
static enum wire_router_refusal refusal_find(const struct router_clients *clients,
                                             char text[TLS_TEXT_SIZE])
{
    const struct router_clients_config *config = &clients->config;
    const char *plain = router_clients_port(clients, ROUTER_PORT_PLAIN);
    if (is_full(clients->count, config->clients_max, false /* is_near */))
        return WIRE_REFUSAL_FULL;
    /* If other machines can use a plain port, the load balancer may stand in front of that one. */
    if (clients->handshakes == NULL || (plain[0] != '\0' && !net_address_is_loopback(plain)))
        return WIRE_REFUSAL_NONE;
    if (!tls_context_is_usable(router_certificate_context(clients->certificate),
                               (int64_t)base_clock_read(CLOCK_REALTIME, 1), text))
        return WIRE_REFUSAL_CERTIFICATE;
    if (is_full_for_tls(clients, false /* is_near */))
        return WIRE_REFUSAL_TLS_FULL;
    return !config->insecure && config->tls.auth_clients == TLS_AUTH_CLIENTS_NO &&
                   !net_address_is_loopback(router_clients_port(clients, ROUTER_PORT_TLS)) &&
                   router_refusal_while_open(clients->router).size > 0
               ? WIRE_REFUSAL_NO_PASSWORD
               : WIRE_REFUSAL_NONE;
}

enum wire_router_refusal router_clients_refusal(const struct router_clients *clients)
{
    return refusal_find(clients, (char[TLS_TEXT_SIZE]){""});
}

const char *router_clients_trouble(struct router_clients *clients)
{
    static const char *const causes[WIRE_REFUSAL_COUNT] = {
        [WIRE_REFUSAL_FULL] = "its connections have reached clients_max",
        [WIRE_REFUSAL_TLS_FULL] = "TLS clients have taken half of clients_size_max",
        [WIRE_REFUSAL_NO_PASSWORD] =
            "it knows no password to ask the clients of other machines for"};
    char text[TLS_TEXT_SIZE];
    enum wire_router_refusal refusal = refusal_find(clients, text);
    if (refusal == WIRE_REFUSAL_NONE)
        return NULL;
    (void)snprintf(clients->trouble, sizeof(clients->trouble), "it refuses new clients: %s",
                   refusal == WIRE_REFUSAL_CERTIFICATE ? text : causes[refusal]);
    return clients->trouble;
}

/* ---- Actions ---- */

static void on_written(uv_write_t *write, int status);

/* Takes the next piece from client->unwritten, as the socket is to get it. Returns 0 or an error. */
static int piece_take(struct client *client, uv_buf_t *ret_piece)
{
    struct base_bytes left = client->unwritten;
    struct base_bytes piece =
        base_bytes_of(left.data, left.size < PIECE_SIZE ? left.size : PIECE_SIZE);
    client->unwritten = base_bytes_of(left.data + piece.size, left.size - piece.size);
    if (client->tls != NULL) {
        client->records.size = 0;
        if (tls_stream_encrypt(client->tls, piece, &client->records) != TLS_DONE) {
            log_tls_failure(client);
            return UV_EPROTO;
        }
        piece = base_builder_bytes(&client->records);
    }
    *ret_piece = uv_buf_init((char *)piece.data, (unsigned)piece.size);
    return 0;
}

/* Begins to write a piece. on_written runs at its end. */
static int piece_write(struct client *client, uv_buf_t piece)
{
    if (client->tls != NULL)
        count_memory(client);
    client->write.data = client;
    return uv_write(&client->write, (uv_stream_t *)&client->tcp, &piece, 1, on_written);
}

/* Ends a ROUTER_WRITE that took more than one attempt, or that has failed. */
static void write_end(struct client *client, int error)
{
    if (client->tls != NULL) {
        base_builder_fini(&client->records);
        count_memory(client);
    }
    if (error == 0 || client_failed(client, error))
        (void)router_connection_written(client->owner->router, client->connection);
}

static void on_written(uv_write_t *write, int status)
{
    struct client *client = write->data;
    if (!client->registered)
        return; /* It was closed meanwhile. */
    struct router_clients *clients = client->owner;
    if (status == 0 && client->unwritten.size > 0) {
        uv_buf_t piece;
        status = piece_take(client, &piece);
        if (status == 0)
            status = piece_write(client, piece);
        if (status == 0)
            return;
    }
    clients->config.on_event(clients->config.context);
    write_end(client, status); /* on_event has made sure that router_ready follows. */
}

/* Writes what the socket accepts at once, and the rest in pieces later. True: call router_ready
 * again. */
static bool client_write(struct router_clients *clients, struct client *client,
                         struct base_bytes bytes)
{
    uv_buf_t piece;
    client->unwritten = bytes;
    int error = piece_take(client, &piece);
    if (error == 0) {
        int written = uv_try_write((uv_stream_t *)&client->tcp, &piece, 1);
        size_t done = written > 0 ? (size_t)written : 0;
        if (done == piece.len && client->unwritten.size == 0) {
            if (client->tls != NULL)
                base_builder_fini(&client->records);
            return router_connection_written(clients->router, client->connection);
        }
        /* If nothing of this piece is left, the next one follows in the next turn. */
        error = piece_write(client, uv_buf_init(piece.base + done, (unsigned)(piece.len - done)));
    }
    if (error != 0)
        write_end(client, error);
    return error != 0;
}

/* Logs why the core closed a client. Each of these clients held at least 64 KiB, so nobody can fill
 * the log cheaply. */
static void log_closed(const struct client *client, struct base_bytes why)
{
    char address[ADDRESS_SIZE];
    end_address(client, uv_tcp_getpeername, address);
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

static bool is_set(const char *address)
{
    return address != NULL && address[0] != '\0';
}

/* Handshakes get an eighth of the clients' memory. */
static size_t handshakes_size_max(const struct router_clients *clients)
{
    return clients->certificate != NULL ? clients->config.clients_size_max / 8 : 0;
}

static enum torc_status open_port(struct router_clients *clients, enum router_port port,
                                  const char *address, char text[ROUTER_CLIENTS_TEXT_SIZE])
{
    static void (*const on_client[ROUTER_PORT_COUNT])(void *context, int fd) = {
        [ROUTER_PORT_PLAIN] = on_plain_client,
        [ROUTER_PORT_TLS] = on_tls_client,
        [ROUTER_PORT_CLUSTER] = on_cluster_client,
        [ROUTER_PORT_UNIX] = on_unix_client};
    /* Cluster clients must reach the very router that an address names. */
    bool is_shared = clients->config.reuse_port && port != ROUTER_PORT_CLUSTER;
    struct router_listener_config listener = {.address = address,
                                              .reuse_port = is_shared,
                                              .is_unix = port == ROUTER_PORT_UNIX,
                                              .mode = clients->config.unix_mode,
                                              .on_client = on_client[port],
                                              .on_refusal = on_refusal,
                                              .context = clients};
    return router_listener_new(clients->loop, &listener, text, &clients->listeners[port]);
}

static enum torc_status open_tls(struct router_clients *clients,
                                 char text[ROUTER_CLIENTS_TEXT_SIZE])
{
    enum torc_status status =
        router_certificate_new(clients->loop, &clients->config.tls, text, &clients->certificate);
    if (status == TORC_OK)
        status = open_port(clients, ROUTER_PORT_TLS, clients->config.tls_listen, text);
    if (status != TORC_OK)
        return status;
    size_t running_max = handshakes_size_max(clients) / TLS_HANDSHAKE_MEMORY;
    struct router_handshakes_config handshakes = {.certificate = clients->certificate,
                                                  .running_max = running_max > 0 ? running_max : 1,
                                                  .timeout_ms = ROUTER_HANDSHAKE_TIMEOUT_MS,
                                                  .patience_ms = ROUTER_HANDSHAKE_PATIENCE_MS,
                                                  .on_done = client_add,
                                                  .context = clients};
    clients->handshakes = router_handshakes_new(clients->loop, &handshakes);
    clients->plain_buffer = malloc(PLAIN_SIZE);
    TORC_ASSERT(clients->plain_buffer != NULL);
    base_log(BASE_LOG_INFO, "tls_started", "tls=%s",
             router_listener_address(clients->listeners[ROUTER_PORT_TLS]));
    return TORC_OK;
}

static void close_ports(struct router_clients *clients)
{
    router_clients_stop_accepting(clients);
    if (clients->certificate != NULL)
        router_certificate_close(clients->certificate);
    clients->certificate = NULL;
}

enum torc_status router_clients_new(uv_loop_t *loop, const struct router_clients_config *config,
                                    char text[ROUTER_CLIENTS_TEXT_SIZE],
                                    struct router_clients **ret_clients)
{
    struct router_clients *clients = calloc(1, sizeof(*clients));
    TORC_ASSERT(clients != NULL);
    clients->config = *config;
    clients->loop = loop;
    bool has_plain =
        is_set(config->listen) || (!is_set(config->tls_listen) && !is_set(config->unix_path));
    enum torc_status status = TORC_OK;
    if (has_plain)
        status = open_port(clients, ROUTER_PORT_PLAIN, config->listen, text);
    if (status == TORC_OK && is_set(config->tls_listen))
        status = open_tls(clients, text);
    if (status == TORC_OK && is_set(config->cluster_listen))
        status = open_port(clients, ROUTER_PORT_CLUSTER, config->cluster_listen, text);
    if (status == TORC_OK && is_set(config->unix_path))
        status = open_port(clients, ROUTER_PORT_UNIX, config->unix_path, text);
    if (status != TORC_OK) {
        close_ports(clients);
        free(clients);
        return status;
    }
    const char *tcp = router_clients_port(clients, has_plain ? ROUTER_PORT_PLAIN : ROUTER_PORT_TLS);
    snprintf(clients->unix_address, ADDRESS_SIZE, "%s:0",
             router_clients_port(clients, ROUTER_PORT_UNIX));
    snprintf(clients->address, ADDRESS_SIZE, "%s", is_set(tcp) ? tcp : clients->unix_address);
    clients->by_connection = calloc(config->clients_max, sizeof(struct client *));
    clients->connections_max = config->clients_max;
    clients->read_buffer = malloc(READ_SIZE);
    TORC_ASSERT(clients->by_connection != NULL && clients->read_buffer != NULL);
    *ret_clients = clients;
    return TORC_OK;
}

const char *router_clients_address(const struct router_clients *clients)
{
    return clients->address;
}

const char *router_clients_port(const struct router_clients *clients, enum router_port port)
{
    const struct router_listener *listener = clients->listeners[port];
    return listener != NULL ? router_listener_address(listener) : "";
}

uint64_t router_clients_expiry_s(const struct router_clients *clients)
{
    const struct router_certificate *certificate = clients->certificate;
    int64_t expiry_s =
        certificate != NULL ? tls_context_expiry_s(router_certificate_context(certificate)) : 0;
    return expiry_s > 0 ? (uint64_t)expiry_s : 0;
}

size_t router_clients_core_size_max(const struct router_clients *clients)
{
    return clients->config.clients_size_max - handshakes_size_max(clients);
}

void router_clients_metrics(const struct router_clients *clients, struct monitor_page *page)
{
    const struct router_certificate *certificate = clients->certificate;
    struct router_handshakes_counts counts = clients->handshakes != NULL
                                                 ? router_handshakes_counts(clients->handshakes)
                                                 : clients->handshake_counts;
    monitor_page_add(page, MONITOR_refuses_clients,
                     router_clients_refusal(clients) != WIRE_REFUSAL_NONE);
    monitor_page_add(page, MONITOR_tls_expiry_timestamp_seconds, router_clients_expiry_s(clients));
    monitor_page_add(page, MONITOR_tls_reload_ok,
                     certificate == NULL || router_certificate_is_fresh(certificate));
    monitor_page_add_by(page, MONITOR_tls_handshakes_total, "done", counts.done);
    monitor_page_add_by(page, MONITOR_tls_handshakes_total, "failed", counts.failed);
}

void router_clients_set_router(struct router_clients *clients, struct router *router)
{
    clients->router = router;
}

void router_clients_set_max(struct router_clients *clients, uint32_t clients_max)
{
    if (clients_max > clients->connections_max) {
        clients->by_connection =
            realloc(clients->by_connection, clients_max * sizeof(struct client *));
        TORC_ASSERT(clients->by_connection != NULL);
        while (clients->connections_max < clients_max)
            clients->by_connection[clients->connections_max++] = NULL;
    }
    clients->config.clients_max = clients_max;
    limit_handshakes(clients);
}

void router_clients_stop_accepting(struct router_clients *clients)
{
    for (size_t port = 0; port < ROUTER_PORT_COUNT; port++) {
        if (clients->listeners[port] != NULL)
            router_listener_close(clients->listeners[port]);
        clients->listeners[port] = NULL;
    }
    if (clients->handshakes != NULL) {
        clients->handshake_counts = router_handshakes_counts(clients->handshakes);
        router_handshakes_close(clients->handshakes);
    }
    clients->handshakes = NULL;
}

void router_clients_close(struct router_clients *clients)
{
    close_ports(clients);
    for (uint32_t i = 0; i < clients->connections_max; i++) {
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
    free(clients->plain_buffer);
    free(clients);
}

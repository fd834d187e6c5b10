/*
 * Back end for etcd's KV service: gRPC over HTTP/2 without TLS, only as much as loopback needs.
 * Clients share connections, and each request is a stream. Sends headers without compression and
 * ignores those of replies. A call succeeded exactly when its reply contains a message.
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/alloc.h"
#include "benchmarks/load/etcd_call.h"
#include "benchmarks/load/load.h"

enum {
    FRAME_HEAD_SIZE = 9,
    FRAME_DATA = 0,
    FRAME_HEADERS = 1,
    FRAME_RST_STREAM = 3,
    FRAME_SETTINGS = 4,
    FRAME_PING = 6,
    FRAME_GOAWAY = 7,
    FRAME_WINDOW_UPDATE = 8,
    FLAG_END_STREAM = 1, /* For DATA and HEADERS. In SETTINGS and PING the same bit means ACK. */
    FLAG_END_HEADERS = 4,
    GRPC_HEAD_SIZE = 5,
    STREAMS_MAX = 16384, /* Limit of open streams per connection. Must be a power of two. */
    WINDOW_SIZE = 1 << 30,
    WINDOW_RENEW = 1 << 24,
};

struct etcd_connection {
    /* The request of stream 2 i + 1 is at i modulo STREAMS_MAX. */
    struct load_request *streams[STREAMS_MAX];
    enum etcd_outcome outcomes[STREAMS_MAX];
    uint64_t stream_count;
    int64_t send_window; /* Bytes that the server still allows us to send. */
    uint64_t received;   /* Bytes received since our last WINDOW_UPDATE. */
};

/* ---- Sending ---- */

static void put_frame(struct load_connection *connection, unsigned type, unsigned flags,
                      uint32_t stream, struct base_bytes body)
{
    uint32_t size = (uint32_t)body.size;
    uint8_t head[FRAME_HEAD_SIZE] = {
        (uint8_t)(size >> 16),   (uint8_t)(size >> 8),   (uint8_t)size,
        (uint8_t)type,           (uint8_t)flags,         (uint8_t)(stream >> 24),
        (uint8_t)(stream >> 16), (uint8_t)(stream >> 8), (uint8_t)stream,
    };
    load_append(connection, head, sizeof(head));
    load_append(connection, body.data, body.size);
}

static void put_window_update(struct load_connection *connection, uint32_t more)
{
    uint8_t body[4] = {(uint8_t)(more >> 24), (uint8_t)(more >> 16), (uint8_t)(more >> 8),
                       (uint8_t)more};
    put_frame(connection, FRAME_WINDOW_UPDATE, 0, 0, base_bytes_of(body, sizeof(body)));
}

/* Writes the headers. Uses HPACK's static table where it has an entry, otherwise literals that the
 * server does not add to its table. */
static size_t write_headers(uint8_t *at, const char *path)
{
    static const uint8_t first[] = {0x83 /* POST */, 0x86 /* http */};
    static const uint8_t others[] = "\x01\x09localhost" /* :authority */
                                    "\x0f\x10\x10"      /* content-type */
                                    "application/grpc"  /* ... */
                                    "\x00\x02te\x08trailers";
    size_t path_size = strlen(path), size = sizeof(first);
    memcpy(at, first, sizeof(first));
    at[size++] = 0x04; /* :path */
    at[size++] = (uint8_t)path_size;
    memcpy(at + size, path, path_size);
    size += path_size;
    memcpy(at + size, others, sizeof(others) - 1);
    return size + sizeof(others) - 1;
}

/* Sends the next call of a request. */
static void put_call(struct load *load, struct load_request *request)
{
    static uint8_t message[GRPC_HEAD_SIZE + ETCD_CALL_SIZE_MAX];
    struct load_connection *connection = request->client->connection;
    struct etcd_connection *own = connection->own;
    struct etcd_call call = etcd_call_write(load, request, message + GRPC_HEAD_SIZE);
    const uint8_t head[GRPC_HEAD_SIZE] = {0, (uint8_t)(call.size >> 24), (uint8_t)(call.size >> 16),
                                          (uint8_t)(call.size >> 8), (uint8_t)call.size};
    memcpy(message, head, sizeof(head));
    uint8_t headers[128];
    size_t headers_size = write_headers(headers, call.path), size = GRPC_HEAD_SIZE + call.size;
    size_t at = own->stream_count % STREAMS_MAX;
    uint32_t stream = (uint32_t)(2 * own->stream_count++ + 1);
    if (own->streams[at] != NULL)
        load_fail("more than %d open requests on a connection", STREAMS_MAX);
    own->streams[at] = request;
    own->outcomes[at] = ETCD_FAILED;
    own->send_window -= (int64_t)size;
    if (own->send_window < 0)
        load_fail("the server's window is too small: use more --connections");
    put_frame(connection, FRAME_HEADERS, FLAG_END_HEADERS, stream,
              base_bytes_of(headers, headers_size));
    put_frame(connection, FRAME_DATA, FLAG_END_STREAM, stream, base_bytes_of(message, size));
}

static void etcd_send(struct load *load, struct load_client *client)
{
    for (unsigned i = 0; i < client->request_count; i++)
        put_call(load, &client->requests[i]);
    load_flush(client->connection);
}

/* ---- Receiving ---- */

static enum etcd_outcome read_message(const struct load *load, struct load_request *request,
                                      struct base_bytes data)
{
    if (data.size < GRPC_HEAD_SIZE || data.data[0] != 0)
        return ETCD_FAILED;
    uint32_t size = (uint32_t)data.data[1] << 24 | (uint32_t)data.data[2] << 16 |
                    (uint32_t)data.data[3] << 8 | data.data[4];
    if (size != data.size - GRPC_HEAD_SIZE)
        return ETCD_FAILED;
    return etcd_call_read(load, request, base_bytes_of(data.data + GRPC_HEAD_SIZE, size));
}

static void end_stream(struct load *load, struct etcd_connection *own, uint32_t stream)
{
    size_t at = stream / 2 % STREAMS_MAX;
    struct load_request *request = own->streams[at];
    if (request == NULL)
        load_fail("the server sent a reply that matches no request");
    own->streams[at] = NULL;
    if (own->outcomes[at] == ETCD_CONTINUES) {
        put_call(load, request);
        load_flush(request->client->connection);
    } else {
        load_answered(load, request, own->outcomes[at] == ETCD_DONE);
    }
}

static void take_control(struct load_connection *connection, unsigned type, unsigned flags,
                         uint32_t stream, struct base_bytes body)
{
    struct etcd_connection *own = connection->own;
    bool ack = (flags & FLAG_END_STREAM) != 0;
    if (type == FRAME_GOAWAY)
        load_fail("the server closed the connection (GOAWAY)");
    if (type == FRAME_WINDOW_UPDATE && stream == 0 && body.size == 4)
        own->send_window += (int64_t)body.data[0] << 24 | (int64_t)body.data[1] << 16 |
                            (int64_t)body.data[2] << 8 | body.data[3];
    if (type == FRAME_SETTINGS && !ack)
        put_frame(connection, FRAME_SETTINGS, FLAG_END_STREAM, 0, base_bytes_of("", 0));
    if (type == FRAME_PING && !ack)
        put_frame(connection, FRAME_PING, FLAG_END_STREAM, 0, body);
    load_flush(connection);
}

static void take_frame(struct load *load, struct load_connection *connection, const uint8_t *head,
                       struct base_bytes body)
{
    struct etcd_connection *own = connection->own;
    unsigned type = head[3], flags = head[4];
    uint32_t stream = (uint32_t)(head[5] & 127) << 24 | (uint32_t)head[6] << 16 |
                      (uint32_t)head[7] << 8 | head[8];
    if (type != FRAME_DATA && type != FRAME_HEADERS && type != FRAME_RST_STREAM) {
        take_control(connection, type, flags, stream, body);
        return;
    }
    size_t at = stream / 2 % STREAMS_MAX;
    if (type == FRAME_DATA && own->streams[at] != NULL)
        own->outcomes[at] = read_message(load, own->streams[at], body);
    own->received += type == FRAME_DATA ? body.size : 0;
    if (own->received > WINDOW_RENEW) {
        put_window_update(connection, (uint32_t)own->received);
        own->received = 0;
        load_flush(connection);
    }
    if (type == FRAME_RST_STREAM)
        own->outcomes[at] = ETCD_FAILED;
    if (type == FRAME_RST_STREAM || (flags & FLAG_END_STREAM) != 0)
        end_stream(load, own, stream);
}

static void etcd_receive(struct load *load, struct load_connection *connection)
{
    load_receive(connection);
    size_t used = 0;
    while (connection->in_size - used >= FRAME_HEAD_SIZE) {
        const uint8_t *head = connection->in + used;
        size_t size = (size_t)head[0] << 16 | (size_t)head[1] << 8 | head[2];
        if (connection->in_size - used - FRAME_HEAD_SIZE < size)
            break;
        used += FRAME_HEAD_SIZE + size;
        take_frame(load, connection, head, base_bytes_of(head + FRAME_HEAD_SIZE, size));
    }
    load_consume(connection, used);
}

/* ---- Opening and closing ---- */

static void etcd_open(struct load *load)
{
    /* Window of each stream. */
    static const uint8_t settings[] = {0, 4, WINDOW_SIZE >> 24, 0, 0, 0};
    unsigned first = 0;
    load_connect_all(load, &first, 1);
    for (unsigned i = 0; i < load->options.connections; i++) {
        struct load_connection *connection = &load->connections[i];
        struct etcd_connection *own = base_alloc(base_allocator_system(), sizeof(*own));
        memset(own, 0, sizeof(*own));
        own->send_window = 65535;
        connection->own = own;
        load_append(connection, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 24);
        put_frame(connection, FRAME_SETTINGS, 0, 0, base_bytes_of(settings, sizeof(settings)));
        put_window_update(connection, WINDOW_SIZE);
        load_flush(connection);
    }
}

static void etcd_close(struct load *load)
{
    for (unsigned i = 0; i < load->options.connections; i++)
        base_free(base_allocator_system(), load->connections[i].own,
                  sizeof(struct etcd_connection));
    load_disconnect_all(load);
}

const struct load_backend load_etcd = {
    .name = "etcd",
    .open = etcd_open,
    .send = etcd_send,
    .receive = etcd_receive,
    .close = etcd_close,
};

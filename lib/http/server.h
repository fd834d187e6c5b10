/*
 * lib/http/server -- answers GET requests in a libuv loop, with libmicrohttpd.
 *
 * The loop may have more urgent work, so the server limits what its clients can take:
 *
 *   - A connection gets one answer, and is closed after timeout_ms, however slowly its client reads or
 *     writes. A request's line and headers must fit into HTTP_REQUEST_SIZE_MAX. A body is never read.
 *   - There are at most HTTP_CONNECTIONS_MAX connections. If a further client waits, the oldest one is
 *     closed early. So idle connections cannot lock a health check out.
 *   - The server works in rounds, and pauses after each, so that it takes a tenth of the loop's time.
 */
#ifndef TORC_LIB_HTTP_SERVER_H
#define TORC_LIB_HTTP_SERVER_H

#include <stdint.h>

#include <uv.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "lib/net/tcp.h"

struct http_server; /* Opaque. */
struct MHD_Connection;

enum { HTTP_CONNECTIONS_MAX = 16, HTTP_REQUEST_SIZE_MAX = 16 << 10 };

enum http_status {
    HTTP_OK = 200,
    HTTP_FORBIDDEN = 403,
    HTTP_NOT_FOUND = 404,
    HTTP_UNAVAILABLE = 503
};

/* Valid during the call of `answer`. */
struct http_request {
    const char *path; /* Decoded, and without the query. It may have any bytes. */
    /* Counts from 1. The loop does nothing else between requests of one round, so they may share an
     * answer that takes long to make. */
    uint64_t round;
    struct MHD_Connection *connection; /* For http_request_header. */
};

struct http_response {
    enum http_status status;
    const char *content_type;
    struct base_bytes body; /* The server copies it when `answer` has returned. */
};

struct http_server_config {
    const char *address; /* See net_tcp_listen. Borrowed for the call. */
    uint32_t timeout_ms;
    const char *security_policy; /* Content-Security-Policy, in static memory. NULL: none. */
    struct http_response (*answer)(void *context, const struct http_request *request);
    void *context;
};

/* Listens, and answers while the loop runs. Statuses and `text` are those of net_tcp_listen. */
enum torc_status http_server_open(uv_loop_t *loop, const struct http_server_config *config,
                                  char text[NET_TCP_TEXT_SIZE],
                                  struct http_server **ret_server) TORC_MUST_CHECK;
/* Closes all sockets. The loop frees the server when it runs next. Must not be called by `answer`. */
void http_server_close(struct http_server *server);
/* "127.0.0.1:9401", with the real port. Valid until http_server_close. */
const char *http_server_address(const struct http_server *server);

/* The value of a header, whose name may have any case. NULL: the request has none. */
const char *http_request_header(const struct http_request *request, const char *name);

#endif /* TORC_LIB_HTTP_SERVER_H */

/*
 * router/driver/listener -- the socket that Redis clients connect to.
 *
 * It does not use uv_listen. When the process has no free descriptor, libuv closes new connections
 * without an error. This listener keeps a spare descriptor for that case, so that the client gets
 * an error, and the log has a line.
 */
#ifndef TORC_ROUTER_DRIVER_LISTENER_H
#define TORC_ROUTER_DRIVER_LISTENER_H

#include <stddef.h>

#include <uv.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "lib/net/tcp.h"

struct router_listener; /* Opaque. */

enum { ROUTER_LISTENER_TEXT_SIZE = NET_TCP_TEXT_SIZE };

struct router_listener_config {
    const char *address; /* "127.0.0.1:7379", "[::1]:7379". Port *: the system chooses one. */
    bool is_unix;        /* The address is the path of a Unix socket, which gets `mode`. */
    unsigned mode;
    bool reuse_port; /* See net_tcp_listen_shared. */
    /* A client has connected. `fd` is its non-blocking socket, which on_client has to close. */
    void (*on_client)(void *context, int fd);
    /* Returns the error for a client for which there is no free descriptor. The listener sends it,
     * and closes the connection. */
    struct base_bytes (*on_refusal)(void *context);
    void *context;
};

/* Listens, and accepts clients while the loop runs. The address in `config` is borrowed until the
 * call returns. TORC_INVALID: it is no address. TORC_LOCKED: it is in use. TORC_IO: the system
 * refused it. `text` then says what is wrong. */
enum torc_status router_listener_new(uv_loop_t *loop, const struct router_listener_config *config,
                                     char text[ROUTER_LISTENER_TEXT_SIZE],
                                     struct router_listener **ret_listener) TORC_MUST_CHECK;
/* "127.0.0.1:7379", with the real port, or the path. Valid until router_listener_close. */
const char *router_listener_address(const struct router_listener *listener);
/* Closes the socket. The loop frees the listener when it runs next. */
void router_listener_close(struct router_listener *listener);

#endif /* TORC_ROUTER_DRIVER_LISTENER_H */

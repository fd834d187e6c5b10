/*
 * router/driver/handshakes -- the clients of the TLS port, from their connection to the end of their
 * handshake. The core does not know them yet.
 *
 * Anybody can begin a handshake, and it takes milliseconds and up to TLS_HANDSHAKE_MEMORY. So
 * handshakes get 2 ms of each turn of the loop, only `running_max` have memory at a time, and the
 * others wait in the order of their arrival.
 */
#ifndef TORC_ROUTER_DRIVER_HANDSHAKES_H
#define TORC_ROUTER_DRIVER_HANDSHAKES_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "router/driver/certificate.h"
#include "router/tls/stream.h"

struct router_handshakes; /* Opaque. */

enum { ROUTER_HANDSHAKE_TIMEOUT_MS = 10000, ROUTER_HANDSHAKE_PATIENCE_MS = 2000 };

struct router_handshakes_config {
    const struct router_certificate *certificate; /* Borrowed until router_handshakes_close. */
    size_t running_max;
    uint64_t timeout_ms; /* From the connection to the end of the handshake. */
    /* While other handshakes wait for memory, one that has had it for so long is closed. */
    uint64_t patience_ms;
    /* A handshake has succeeded. on_done has to free the stream and close the socket. */
    void (*on_done)(void *context, int fd, struct tls_stream *stream, unsigned port);
    void *context;
};

struct router_handshakes_counts {
    uint64_t done, failed; /* Clients that have closed without sending a byte are in neither. */
    size_t running;
};

struct router_handshakes *router_handshakes_new(uv_loop_t *loop,
                                                const struct router_handshakes_config *config);
/* Takes over the socket of a new client, which does not block. `port` is only handed to on_done. */
void router_handshakes_add(struct router_handshakes *handshakes, int fd, unsigned port);
/* Closes the oldest clients until at most `count` are left. */
void router_handshakes_limit(struct router_handshakes *handshakes, size_t count);
struct router_handshakes_counts
router_handshakes_counts(const struct router_handshakes *handshakes);
/* Closes all sockets. The loop frees `handshakes` when it runs next. */
void router_handshakes_close(struct router_handshakes *handshakes);

#endif /* TORC_ROUTER_DRIVER_HANDSHAKES_H */

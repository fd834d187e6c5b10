/*
 * router/libtorc/driver/io -- the loop of the library's thread: sockets to the nodes, the clock,
 * and the client core (router/libtorc/client.h).
 */
#ifndef TORC_ROUTER_LIBTORC_DRIVER_IO_H
#define TORC_ROUTER_LIBTORC_DRIVER_IO_H

#include <stdint.h>

#include "lib/net/keys.h"
#include "router/libtorc/call.h"
#include "lib/wire/envelope.h"

struct libtorc_io; /* Opaque. */

enum libtorc_opener {
    LIBTORC_PROGRAM,
    LIBTORC_TOOL,   /* torc-admin. router/libtorc/events knows only the operations of programs. */
    LIBTORC_LOADER, /* A tool too. See wire_client_is_loader. */
};

struct libtorc_io_config {
    struct wire_id cluster;
    const char *const *seeds; /* The io borrows them for its life. */
    size_t seed_count;
    uint32_t timeout_ms, inflight_max;
    size_t inflight_size_max;
    const struct net_keys *keys; /* NULL: none. Borrowed only for libtorc_io_new. */
    enum libtorc_opener opener;
    uint64_t settings_version; /* Not 0: a loader's id names it. */
    /* All three functions run on the loop's thread. `take` returns the new calls, in every turn.
     * False ends the loop, once the client is drained; it must then stay false. */
    bool (*take)(void *context, struct libtorc_list *ret_calls);
    /* Gets each call that has ended, and frees it. */
    void (*done)(void *context, struct libtorc_call *call);
    /* Called at the end of each turn, with counters. */
    void (*turned)(void *context, uint64_t copies, uint64_t leader_changes);
    void *context;
};

/* The library's clock, in microseconds. */
uint64_t libtorc_io_now_us(void);

/* TORC_IO: the system refused something. `text` (TORC_TEXT_SIZE bytes) says what. */
enum torc_status libtorc_io_new(const struct libtorc_io_config *config, char *text,
                                struct libtorc_io **ret_io) TORC_MUST_CHECK;
/* The loop must not run. NULL is a no-op. */
void libtorc_io_free(struct libtorc_io *io);

/* Runs the loop until `take` returns false. Before it returns, `done` has got every call. */
void libtorc_io_run(struct libtorc_io *io);
/* Wakes the loop, because there are new calls. Any thread may call this. */
void libtorc_io_wake(struct libtorc_io *io);

#endif /* TORC_ROUTER_LIBTORC_DRIVER_IO_H */

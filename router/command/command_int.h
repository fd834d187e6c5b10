/*
 * router/command/command_int -- state and functions that commands of all kinds share, also those in
 * router/transaction and router/dispatch.
 */
#ifndef TORC_ROUTER_COMMAND_COMMAND_INT_H
#define TORC_ROUTER_COMMAND_COMMAND_INT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/key.h"
#include "lib/base/prng.h"
#include "lib/monitor/histogram.h"
#include "router/command/activity.h"
#include "router/command/command.h"
#include "router/command/latency.h"
#include "router/command/slowest.h"
#include "router/command/slowlog.h"
#include "router/connection/call.h"
#include "router/connection/connection.h"

/* The classes of commands in the metric command_seconds. */
enum router_class {
    ROUTER_CLASS_READ,
    ROUTER_CLASS_WRITE,
    ROUTER_CLASS_TRANSACTION,
    ROUTER_CLASS_OTHER,
    ROUTER_CLASS_COUNT,
};

/* State of a router that outlives a command. */
struct router_command_state {
    const struct base_allocator *allocator;
    const struct router_command_table *table;
    struct router_slowlog slowlog;
    struct router_slowest slowest;
    struct router_latency latency;
    struct router_activity activity;
    struct monitor_histogram call_times[ROUTER_CLASS_COUNT];
    struct router_scripts *scripts;
    struct router_transactions *transactions; /* Only router/transaction looks into it. */
    struct router_users *users;               /* router/command/users/users.h */
    struct router_routers *routers;           /* routers/routers.h. NULL: the router has no name. */
    struct base_builder key;                  /* For router_key_in. */
    struct base_prng prng;                    /* For RANDOMKEY. */
    bool scan_is_dense;                       /* One group had all of the last page of SCAN. */
    struct {
        struct router_call read;
        uint64_t asked_us,
            ask_at_us; /* When the last read that has ended began, and when the next may. */
    } time;            /* local/time.c */
    /* The keys as INFO counts them: */
    struct router_key_count *key_counts[BASE_DATABASES_MAX]; /* NULL: no key of it was seen. */
    bool counting;                                           /* An INFO counts now. */
    uint64_t counted_us;      /* When the last count began; 0: never. */
    uint64_t count_failed_us; /* When nodes did not answer one; 0: they did. */
};

static inline const struct router_command_table *router_table(const struct router *router)
{
    return router->command_state->table;
}

/* `command` must be a row of the table. */
static inline struct router_command_counts *router_counts_of(const struct router *router,
                                                             const struct router_command *command)
{
    struct router_command_state *state = router->command_state;
    return &state->activity.commands[router_command_place(state->table, command)];
}

#define ROUTER_COLLECTION_DAMAGED                                                                  \
    "ERR the collection is damaged: delete the key, or restore it from a backup"

/* Replies with the error in router->scratch, or with `text`. */
enum router_begun router_fail(struct router *router, struct router_connection *connection);
enum router_begun router_fail_text(struct router *router, struct router_connection *connection,
                                   const char *text);

/* Like router_call_new. Also keeps the words while SLOWLOG is on. */
struct router_call *router_command_call(struct router *router, struct router_connection *connection,
                                        const struct router_command *command,
                                        const struct router_call_type *type);
/* Gives SLOWLOG its settings, and has the courier explain the requests that matter for it. Call it when they have
 * changed. */
void router_timing_follow_slowlog(struct router *router);
/* Both record for SLOWLOG and LATENCY how long a command took. */
void router_call_ended(struct router *router, struct router_call *call, uint64_t took_us);
void router_replied_at_once(struct router *router, struct router_connection *connection,
                            const struct router_command *command);
/* Appends Redis's text for an operation's error to `out`: "ERR ..." without line end. */
void router_key_error(const struct router_command *command, enum wire_error error,
                      struct base_builder *out);
/* The dispatcher's `late`. */
void router_command_note_late(struct router *router, const struct router_call *call,
                              uint32_t group);
/* Writes the error reply of a call in which a part has failed. */
void router_command_error(struct router *router, struct router_call *call,
                          struct base_builder *out);

/* Whether a tracking client hears of the keys that the command names. Those of a script are tracked as it reads them. */
bool router_command_is_tracked(const struct router_command *command);
/* Tracks them, for a call that `tracks` and has not sent its reads yet. Both are in local/caching.c. */
void router_track_keys(struct router *router, struct router_call *call,
                       const struct router_command *command, const struct base_bytes *args,
                       size_t arg_count);

/* The cluster's limits. Without a map they are the limits that most clusters have, and
 * request_size_max is 0. */
static inline const struct wire_limits *router_limits(const struct router *router)
{
    static const struct wire_limits guess = {4096, 8 << 20, 0};
    const struct router_map *map = router_courier_map(router->courier);
    return map == NULL ? &guess : &map->limits;
}
/* Whether the router's map has a loading mark that keeps all clients out. */
static inline bool router_is_loading(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->is_loading && map->mark != WIRE_MARK_PAUSED;
}
/* Whether the cluster is a standby that is not paused, so that its clients belong to another cluster. */
static inline bool router_is_standby(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->mark == WIRE_MARK_STANDBY;
}
/* The deadline of a command that begins now. */
static inline uint64_t router_deadline_us(const struct router *router)
{
    return router->now_us + (uint64_t)router->config.courier.request_timeout_ms * 1000;
}
/* Whether nodes refused an operation because something in it is longer than a limit allows. */
static inline bool router_is_too_large(const struct router_outcome *outcome)
{
    return outcome->type == ROUTER_REFUSED && outcome->status == TORC_TOO_LARGE;
}

/* ---- describe.c ---- */

/* Appends a line of CLIENT LIST. */
void router_client_describe(const struct router *router, const struct router_connection *connection,
                            struct base_builder *text);

/* Appends the letters of its field `flags`. */
void router_client_describe_flags(const struct router_connection *connection,
                                  struct base_builder *text);

/* ---- database.c ---- */

/* A client's key as nodes know it. Valid as long as `name`, and until the next call. */
struct base_bytes router_key_in(struct router *router, uint8_t database, struct base_bytes name);
/* The error of router_database_read for an integer that is no database. */
extern const char router_database_out_of_range[];
/* Reads the number of a database. Returns NULL, or Redis's error. */
const char *router_database_read(const struct router *router, struct base_bytes word,
                                 uint8_t *ret_database);

#endif /* TORC_ROUTER_COMMAND_COMMAND_INT_H */

/*
 * router -- the whole router as a deterministic machine. Bytes of Redis clients and messages of
 * nodes go in; messages to nodes and bytes for clients come out. The same configuration and the
 * same calls give the same actions, to the byte. The router has no socket, clock or entropy: each
 * turn tells it the time, and the configuration has its random ids. No key depends on its wall clock,
 * which only dates entries of logs, and orders the CONFIG SETs and pauses of different routers.
 *
 * The driver's loop, once per turn:
 *
 *     router_turn(now, unix)               tells the time, at ready.wake_at_us at the latest
 *     router_connection_*, router_receive  hand over everything that has arrived
 *     router_ready()                       once, for all of that together:
 *       1. send ready.messages             one for each group, however many commands are in it
 *       2. carry out ready.actions in order; each connection has one write at most
 *       3. call router_connection_unread for ready.slow_readers
 *
 * Ownership:
 *   IN   The router borrows what arguments point to until the call returns.
 *   OUT  What `ready` points to belongs to the router, and is valid until the next call. The
 *        bytes of a ROUTER_WRITE stay until router_connection_written for that connection, or its
 *        ROUTER_CLOSE.
 *
 * docs/reference/commands.md says what replies promise.
 */
#ifndef TORC_ROUTER_ROUTER_H
#define TORC_ROUTER_ROUTER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "router/courier/courier.h"
#include "router/settings/list.h"
#include "lib/wire/envelope.h"

struct router; /* Opaque. */
struct monitor_client_counts;
struct monitor_page;

struct router_setting { /* For CONFIG GET. */
    const char *name, *value;
};

enum router_audit_type {
    ROUTER_AUDIT_COMMAND, /* An administrative command has ended. */
    ROUTER_AUDIT_DELETION, /* A command that deletes or replaces whole databases or code has begun. */
    ROUTER_AUDIT_LOGIN,
    ROUTER_AUDIT_DENIED, /* A login or a command is denied, or a client is closed for its user's sake. */
};

/* A record says who did what, from where, and with what outcome. It never has a value or a password. */
struct router_audit {
    enum router_audit_type type;
    uint64_t client; /* CLIENT ID. */
    const char *address;
    struct base_bytes user;
    const char *action;       /* "login", "close", or the name of a command. */
    struct base_bytes object; /* The key, channel, user or parameter. It may be empty. */
    const char *outcome;      /* One word. */
};

/* The memory and CPU time of the router's process. */
struct router_usage {
    uint64_t resident_size;
    uint64_t user_us, system_us;
};

/* The machine and the program of the router's process. */
struct router_platform {
    char os[256], executable[1024];
    uint64_t memory_size;
};

enum { ROUTER_REPLIES_SIZE_MAX = 32 << 20, ROUTER_NAME_SIZE = 256 };

/* The range of client ids (docs/understand/routers.md). No id is left of one that a client has cut to 32 bits, and Lua prints numbers
 * with 14 digits exactly. */
#define ROUTER_CLIENT_ID_MIN (UINT64_C(1) << 32)
#define ROUTER_CLIENT_ID_END UINT64_C(100000000000000)

/* Which commands of a connection take effect in their order. The first three are the setting pipeline_order. */
enum router_order {
    ROUTER_ORDER_AUTO,   /* For the setting: as STRICT. For a connection: the setting decides. */
    ROUTER_ORDER_STRICT, /* All. */
    ROUTER_ORDER_KEYS,   /* Commands on a common key. */
    ROUTER_ORDER_SLOTS,  /* Commands in a common slot. */
};

struct router_config {
    struct router_courier_config courier;
    /* A slowlog_slower_than_us of -1 switches SLOWLOG off. */
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_FIELD, BASE_SETTING_SKIP)
    /* Expected bytes of replies past which a client's next command waits. 0: ROUTER_REPLIES_SIZE_MAX. */
    size_t replies_size_max;
    /* The first client gets the next id. It is random, so that routers differ. Tests begin at 0. */
    uint64_t client_id_before;
    uint32_t page_size; /* Tests give new collections small pages. 0: COLLECTION_PAGE_SIZE. */
    /* Tests have smaller strings fetched by ranges: those of more bytes than this. 0: as in the product. */
    uint32_t whole_size_max;
    /* Tests make transactions long from so many keys on, and give parts this size. 0: as in the product. */
    uint32_t long_key_count, part_size;
    uint32_t crowd_count; /* Tests let so many connections form rounds. 0: as in the product. */
    const char *version;  /* The version of torc. The router borrows all texts for its life. */
    const char *redis_version; /* NULL or empty: ROUTER_REDIS_VERSION. */
    const char *run_id;        /* For INFO on the cluster port: 40 hexadecimal digits. */
    const char *resp_address;  /* Where clients connect, for INFO. */
    /* Errors of other routers call it so, in fewer than ROUTER_NAME_SIZE bytes. NULL: its commands reach no other router. */
    const char *name;
    /* The cluster port and the ordinary port, as clients reach them: "host:port". NULL: there is no cluster port. */
    const char *cluster_address, *master_address;
    bool cluster_port_has_tls;
    const char *master_name;                /* For Sentinel clients. NULL: ROUTER_MASTER_NAME. */
    uint32_t process_id;                    /* For INFO. */
    const struct router_platform *platform; /* For INFO. NULL: it leaves these fields out. */
    /* The clock of router_turn, to read within a turn. It ends slices of scripts, and tells the age of cached
     * results. NULL: counted work and the time of the turn do, which is repeatable. */
    uint64_t (*script_clock_us)(void);
    /* Fills up to 256 bytes for ACL GENPASS, whose reply is not repeatable. NULL: it is refused. */
    void (*entropy)(void *at, size_t size);
    /* For INFO. NULL: it leaves these fields out. */
    struct router_usage (*usage)(void);
    /* Gets each record for the audit log, and must not call the router. NULL: there is no such log. */
    void (*audit)(const void *context, const struct router_audit *record);
    const void *audit_context;
    const struct router_setting *settings;
    size_t setting_count;
};

enum { ROUTER_PEER_ADDRESS_SIZE = 112 }; /* For the longest path of a Unix socket. */

/* The two ends of a client's connection, for CLIENT LIST and KILL: "127.0.0.1:7379",
 * "[::1]:7379", or "/run/torc.sock:0" for a Unix socket. */
struct router_peer {
    const char *address, *local; /* The client's end, and the router's. */
};

enum router_action_type {
    ROUTER_WRITE = 1, /* Send `bytes`, then call router_connection_written. */
    ROUTER_PAUSE,     /* Read nothing from the socket until RESUME. */
    ROUTER_RESUME,
    /* Close the socket. The number of the connection is free again. If the client broke a limit,
     * `bytes` is a text for the log that names it. Else it is empty. */
    ROUTER_CLOSE,
};

struct router_action {
    enum router_action_type type;
    uint32_t connection;
    struct base_bytes bytes;
};

struct router_ready {
    const struct router_message *messages;
    size_t message_count;
    const struct router_action *actions;
    size_t action_count;
    const uint32_t *slow_readers; /* Call router_connection_unread for each of these connections. */
    size_t slow_reader_count;
    uint64_t wake_at_us; /* Call router_turn at this time or earlier. BASE_NEVER: no time is due. */
    /* For the log: a second cluster has the same id. NULL: nothing new. Valid until the next
     * call. */
    const char *warning;
};

/* The router borrows `allocator`, and the texts of `config`, for its life. */
struct router *router_new(const struct base_allocator *allocator,
                          const struct router_config *config, uint64_t now_us);
void router_free(struct router *router); /* NULL is a no-op. */

/* The present configuration, with what CONFIG SET has changed. */
const struct router_config *router_config_of(const struct router *router);
/* Replaces it. Only settings that apply at once (router/settings/list.h) and what follows from them may
 * differ. A lower clients_max closes no connection. */
void router_reconfigure(struct router *router, const struct router_config *config);

/* Begins a turn. `now_us` must never go back. `unix_us` is the wall clock, which may: microseconds
 * since 1970. */
void router_turn(struct router *router, uint64_t now_us, uint64_t unix_us);
void router_ready(struct router *router, struct router_ready *ret_ready);
/* Tells that the loop has not waited for events during this time. Call it after each turn, or never. It explains
 * slow commands, and after long turns the router begins fewer commands in each. */
void router_was_busy(struct router *router, uint64_t from_us, uint64_t until_us);

/* ---- Clients ---- */

/* Adds a client that has connected. Copies the texts of `peer`. TORC_FULL: there are clients_max
 * clients. Then write router_refusal() to the client, and close it. */
enum torc_status router_connection_opened(struct router *router, const struct router_peer *peer,
                                          uint32_t *ret_connection) TORC_MUST_CHECK;
/* Tells that the client that was just added has come to the cluster port. */
void router_connection_use_cluster_port(struct router *router, uint32_t slot);
/* While the router is not ready, it closes the clients of the cluster port. A starting one lets them wait. */
void router_set_ready(struct router *router, bool is_ready);
struct base_bytes router_refusal(void);
/* Counts a client for which the driver has no room, and returns router_refusal(). */
struct base_bytes router_refuse(struct router *router);
/* Returns the error for a new client that may come in only with a password, if the router would ask it
 * for none. Size 0: it would have to log in. */
struct base_bytes router_refusal_while_open(const struct router *router);
/* Returns memory for the rest of a large argument. If the driver reads the socket into it, and
 * passes these bytes to router_connection_bytes in the next call, they are not copied. Valid until
 * the next call. Size 0: no argument is large, so read to any memory. */
struct router_room {
    uint8_t *data;
    size_t size;
};
struct router_room router_connection_room(struct router *router, uint32_t slot);
/* The most that the driver should read from the client at once. The commands of clients that are held back
 * should stay in their sockets. 0: a ROUTER_PAUSE follows in this turn. */
size_t router_connection_read_max(const struct router *router, uint32_t slot);
void router_connection_bytes(struct router *router, uint32_t slot, struct base_bytes bytes);
/* Tells that the operating system has taken all bytes of the last ROUTER_WRITE. True: there is more
 * to do for the connection, so call router_ready again in this turn. */
bool router_connection_written(struct router *router, uint32_t connection);
/* Tells how many written bytes the client has not received yet, whether the driver or the operating
 * system has them. True: as above. */
bool router_connection_unread(struct router *router, uint32_t connection, size_t size);
/* Tells how many bytes the driver holds for the connection, such as the state of TLS. They count
 * toward clients_size_max. */
void router_connection_holds(struct router *router, uint32_t slot, size_t size);
/* Tells that the client has closed its sending side. Its commands are still run and answered. Then
 * the connection is closed. */
void router_connection_ended(struct router *router, uint32_t slot);
/* Tells that the client has closed or reset its socket, so that no reply reaches it. The router
 * drops all replies from now on, and still runs the commands that have arrived. So read the socket
 * on, up to router_connection_ended. A write that fails ends with router_connection_written too. */
void router_connection_gone(struct router *router, uint32_t slot);
/* Tells that the driver has closed the socket. Commands that have begun are still carried out. The number
 * is free again, and the bytes of a ROUTER_WRITE are freed. */
void router_connection_closed(struct router *router, uint32_t slot);
/* May precede router_drain. The router leaves the list of live routers. Blocked clients get null, and no further
 * blocking command begins. All other commands still run, so a worker can record the job that it has just popped. */
void router_leave(struct router *router);
/* Prepares for the end of the process. Commands under way are answered. For `finish_ms`, the router also runs
 * the commands that it has already read. No other command begins. */
void router_drain(struct router *router, uint64_t finish_ms);
/* Whether, after router_drain, all replies are written, all published messages sent, and no receipt is held. */
bool router_drained(const struct router *router);

/* ---- Nodes ---- */

void router_receive(struct router *router, const struct wire_envelope *envelope);
/* See router_courier_report. */
size_t router_report(struct router *router, Torc__Wire__RouterReport *report);

/* ---- Looking ---- */

const struct router_courier *router_courier(const struct router *router);
struct router_load {
    uint32_t clients;
    uint32_t throttled_clients; /* The router holds their next commands back. */
    uint64_t commands;          /* So far. */
};
struct router_load router_load(const struct router *router);
/* Gives what clients have got so far, without a span. CONFIG RESETSTAT sets some of the counts back. */
void router_client_counts(const struct router *router, struct monitor_client_counts *ret_counts);
/* Adds the core's metrics. Takes time for each group, but not for each connection. */
void router_metrics(const struct router *router, struct monitor_page *page);
/* Aborts on the first broken invariant. Takes time for each connection, command, row and cached result. */
void router_check(const struct router *router);

#endif /* TORC_ROUTER_ROUTER_H */

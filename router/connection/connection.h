/*
 * router/connection/connection -- the state of a router: the connections of its clients, and what
 * they share.
 *
 * This folder does not know the commands. A connection reads the words of the next command and
 * hands them to router->dispatcher (router/dispatch/dispatch.h). The dispatcher replies at once,
 * begins a call that nodes have to answer (router/connection/call.h), or makes the connection wait.
 */
#ifndef TORC_ROUTER_CONNECTION_CONNECTION_H
#define TORC_ROUTER_CONNECTION_CONNECTION_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "router/connection/backlog.h"
#include "router/connection/counters.h"
#include "router/connection/errors.h"
#include "router/connection/subscriptions.h"
#include "router/courier/courier.h"
#include "router/courier/lane.h"
#include "router/courier/relay.h"
#include "router/resp/resp.h"
#include "router/router.h"

struct acl_user;
struct router_account;
struct router_call;
struct router_command;
struct router_command_state;
struct router_remote;

/* From opening to freeing. */
enum router_connection_state {
    ROUTER_CONNECTION_OPEN,    /* Its commands are run. */
    ROUTER_CONNECTION_CLOSING, /* No further command is run. Closed when all replies are written. */
    ROUTER_CONNECTION_KILLED,  /* Closed in this turn. Replies that are not written are dropped. */
    ROUTER_CONNECTION_CLOSED,  /* Unknown to the driver. Freed when its calls have ended. */
};

/* Why the next command of a connection has to wait. */
enum router_wait {
    ROUTER_WAIT_NOTHING,
    ROUTER_WAIT_ROOM,     /* Too much is under way. The connection is in the queue for room. */
    ROUTER_WAIT_THROTTLE, /* Its shard, the loop or its user has enough work: throttle.h. */
    ROUTER_WAIT_PAUSE,    /* CLIENT PAUSE holds it back. */
    ROUTER_WAIT_RELAY,    /* It waits for the nodes that relay messages, or for other routers. */
    ROUTER_WAIT_REPORTS,  /* CLIENT TRACKING waits until the shards report changed keys. */
    ROUTER_WAIT_TIME,     /* TIME waits for a read that brings the nodes' time. */
    ROUTER_WAIT_REPLIES,  /* It runs alone, so all earlier calls must end first. */
    ROUTER_WAIT_LOGIN,    /* A login has just failed, or the router is not sure of the users. */
    ROUTER_WAIT_ROUTERS,  /* The router has not met all other routers yet. */
    ROUTER_WAIT_ROSTER, /* It needs the list of live routers, or would block a router that leaves. */
};

/* A connection in a blocking command (router/transaction/blocking/waiters.h). */
enum router_blocking {
    ROUTER_UNBLOCKED,
    ROUTER_TRIES, /* The command's first try is under way. */
    ROUTER_BLOCKED,
    ROUTER_RELEASED, /* By CLIENT UNBLOCK. */
    ROUTER_RELEASED_WITH_ERROR,
};

enum router_login {
    ROUTER_LOGIN_DONE,      /* The client has logged in, or came while `default` was open. */
    ROUTER_LOGIN_MISSING,   /* It is a stranger, and may only log in. */
    ROUTER_LOGIN_UNDECIDED, /* The router does not know the users yet. */
};

/* The state between MULTI and EXEC. */
struct router_multi {
    bool open;
    bool failed; /* A command could not be queued, so EXEC does nothing. */
    bool writes;
    bool runs_alone;  /* A command may change the connection's settings. */
    uint8_t database; /* After the queued commands. */
    uint32_t count;
};

/* The keys that calls of a connection may have: router/dispatch/order.c. */
struct router_key_set {
    bool has_some, has_all;
    uint8_t bits[128];
};

/* The state of CLIENT TRACKING: router/cache/tracking.h. */
struct router_tracker {
    bool is_on;
    bool is_broadcast, opts_in, opts_out, skips_own; /* BCAST, OPTIN, OPTOUT, NOLOOP. */
    bool has_opted;                                  /* CLIENT CACHING, for the next command. */
    bool is_broken;                                  /* The connection of REDIRECT has gone. */
    bool is_remote;                                  /* It is a client of another router. */
    uint32_t redirect_slot;
    uint64_t redirect_id; /* 0: there is no REDIRECT. */
    struct router_subscriber keys;
};

/* A connection's state in throttle.h. */
struct router_throttled {
    /* With ROUTER_WAIT_THROTTLE: its place, and the size and work of its command. `queue` NULL: it waits for the loop. */
    struct router_lane_queue *queue;
    struct router_link link;
    size_t command_size;
    bool is_limited; /* It waits for its user's rates instead. */
    uint32_t work;
    uint32_t turn_work; /* The rest of a turn that it continues in this queue. */
    uint64_t rank_us;   /* Its place is that of a connection that has waited since then. */
    /* These three are about its next command, and all zero once that has begun. */
    uint8_t cause;     /* enum wire_cause: what the command has waited for. */
    uint64_t since_us; /* When it began to wait for a lane. */
    struct router_booking booking;
    /* The shard of its last transaction's first key, and the shard that last answered one. 0: none. */
    uint32_t group, answered_group;
    uint32_t answered_count; /* That shard has answered so many requests in a row. */
    uint32_t passed_work;    /* Smaller commands with so much work have overtaken its command. */
};

/* The connections that wait for room in a lane. */
struct router_lane_queue {
    struct router_lane *lane;
    struct router_list connections;
    struct router_link *inserted; /* The last one that went between two others, or NULL. */
    struct router_link in_all;
};

/* The router's state in throttle.h. */
struct router_throttle {
    bool is_on;     /* False: no connection waits, or has its turn. */
    uint32_t count; /* Connections that wait. */
    struct router_list
        queues; /* Items: struct router_lane_queue, for each lane that has such connections. */
    struct base_hash_table by_lane;
    struct router_list accounts;      /* Items: the accounts whose connections wait. */
    struct router_list for_loop;      /* Items: connections. */
    struct router_connection *served; /* It has its turn now, and may begin `served_work` more. */
    size_t served_work;
    bool prefers_loop; /* The lanes and `for_loop` are served alternately. */
    size_t command_size,
        input_size; /* The present command's bytes, without and with later input. */

    /* A turn of the driver. */
    uint64_t turn_commands_max; /* 0: there is no limit. */
    uint64_t commands_before_turn;
    bool has_served;
    uint64_t last_turn_us; /* The length of the turn before. */
};

/* A connection's state in router/command/cluster/redirect.h. */
struct router_routing {
    uint64_t host;        /* The hash of the client's address, without the port. */
    uint16_t served_slot; /* That of the last served command of the present pipeline. */
    uint64_t known_us;    /* The client knows the routers that were listed by then. */
    uint64_t warned_us;   /* An error of KEYS or DBSIZE has told it of those listed by then. */
    struct {
        uint64_t slots; /* Each slot sets one of the bits. */
        uint32_t slot_count, length;
    } run; /* Its last commands, as far as all had keys of this router. */
};

struct router_connection {
    uint32_t slot; /* Its number for the driver, until it is CLOSED. */
    uint64_t id;   /* CLIENT ID. Never used again. */
    enum router_connection_state state;
    enum router_wait wait;
    uint64_t waiting_us;      /* Since when its next command has waited; 0: it does not wait. */
    const char *close_reason; /* For the log: which limit the client broke. NULL: none. */
    char address[ROUTER_PEER_ADDRESS_SIZE], local[ROUTER_PEER_ADDRESS_SIZE];
    uint64_t opened_us, heard_us; /* When the client came, and when it last sent something. */
    bool is_on_cluster_port;

    /* Its user: login.c. */
    enum router_login login;
    struct acl_user *user; /* The connection holds a reference. NULL: no users are stored. */
    struct router_account
        *account;      /* It is counted there. NULL: not before its first command as that user. */
    bool is_expelled;  /* A change of users has closed it. */
    uint64_t login_us; /* When it logged in, or came. */
    uint64_t password_tag;    /* See router_logins_note. 0: it has given no password. */
    uint64_t login_by_us;     /* A stranger is closed then. */
    uint64_t paused_until_us; /* After a failed login. */
    uint64_t waits_until_us;  /* The end of ROUTER_WAIT_LOGIN. */

    /* Input. */
    bool reading;     /* The driver reads its socket. */
    bool finishes;    /* The router drains, but still runs the commands that it has read. */
    bool input_ended; /* The client has closed its sending side, and may still read. */
    /* For departure.c: the answer of router_has_departed at advanced_us, when the client's oldest command last
     * ended or stopped waiting. */
    bool has_departed;
    bool has_lingered; /* The end of the input did not follow the last bytes at once. */
    uint64_t advanced_us;
    /* When a look found the socket read and open, and when a later one found the client held up too. Both
     * count only if they are after heard_us. */
    uint64_t listened_us, seen_waiting_us;
    uint64_t delayed_us; /* When a long wait for a turn ended. It too counts only after heard_us. */
    uint64_t toggled_us; /* When `reading` last changed. */
    struct router_resp resp;
    struct base_builder input;     /* Begins with the next command. */
    struct router_backlog backlog; /* Later input, while commands wait. */

    /* Output. */
    struct base_builder output;  /* Replies for the next write. */
    struct base_builder writing; /* Replies that the driver is writing, while is_writing. */
    bool is_writing;
    uint64_t write_count; /* Writes that have succeeded. */
    bool
        is_gone; /* The client has closed its socket. Its commands are run, their replies dropped. */
    size_t held_size;       /* Bytes of replies that wait in calls for an earlier call to end. */
    size_t reply_size_mean; /* Running mean size of replied values. The newest counts half. */

    /* Settings and state that commands have changed. */
    unsigned protocol;
    struct base_builder name;
    struct base_builder lib_name, lib_version; /* CLIENT SETINFO. */
    bool replies_off;                          /* CLIENT REPLY OFF. */
    /* The number of next commands without a reply: CLIENT REPLY SKIP. */
    uint8_t replies_skipped;
    bool no_evict;      /* CLIENT NO-EVICT. */
    bool asks_sentinel; /* It has sent SENTINEL, and no CLUSTER since. */
    bool no_touch,
        takes_redirects; /* CLIENT NO-TOUCH and CAPA. Only CLIENT LIST and KILL look at them. */
    uint8_t database;
    enum router_order order;                   /* CLIENT ORDER. */
    const struct router_command *last_command; /* The last well-formed one; NULL: none yet. */

    /* Transactions: router/transaction. */
    struct router_multi multi;
    struct base_builder queued, watches;
    bool watch_failed;
    bool
        has_large_ranges; /* A round has refused one of its ranges, so the later ones stay out of rounds. */
    size_t
        batched_reply_size; /* The running mean for its pipelined commands, and EXECs with ranges. */
    uint64_t progress_us;   /* When one last succeeded, or failed for a group without a leader. */
    size_t transactions_size;          /* Bytes that its transactions hold. 0: none is under way. */
    struct router_key_set key_sets[2]; /* 0: single operations. 1: transactions. */
    enum router_order noted_order;     /* They were noted for this order. */

    enum router_blocking blocking; /* Only router_blocking_set changes it. */
    /* Its last blocking command has found an element at once. So until then, further ones try in their pipeline's batch. */
    uint64_t finds_until_us;
    uint32_t may_block_count;    /* So many do that now, and may be taken back. */
    struct router_list receipts; /* Its pops have them: router/transaction/receipts/keeper.h. */
    /* router/dispatch/order.c: the hash of the one key that its calls write, and whether its writes go as
     * transactions to keep their order. */
    uint64_t written_hash;
    bool orders_writes;

    struct router_call *first_call, *last_call; /* In the order of their commands. */
    uint32_t call_count;
    size_t commands_size; /* The sum of command_size over its calls that have not finished. */
    size_t counted_size;  /* Its part of router->clients_size. */
    size_t driver_size;   /* router_connection_holds. */

    struct router_throttled throttled;

    /* The idle timeout: idle.c. */
    uint64_t served_us; /* When the client last read replies, or was seen waiting for some. */
    bool write_lingers; /* A sweep has met the write that is under way. */

    struct router_subscriber subscriber;
    /* Not 0: its output waits until the other routers have this version of the router's topics. */
    uint64_t held_version, held_us;
    /* Its UNSUBSCRIBE waits for this mark of wire_publisher_catch_up (0: none does), and when the last such wait ended. */
    uint64_t catch_up_mark, caught_up_us;
    struct router_link in_held;
    struct router_question *question; /* remote.h */
    bool is_monitor;                  /* MONITOR. */
    struct router_link in_monitors;

    /* Caches: router/cache. */
    uint32_t staleness_ms; /* CLIENT READCACHE. 0: its reads are linearizable. */
    uint32_t miss_count;   /* Its calls that wait for a read of the cache. */
    struct router_tracker tracker;
    /* No later call reads a tracked key. NULL: no call does. Each such key has set one of the bits. */
    struct router_call *tracked_call;
    uint64_t tracked_bits;

    /* Whether the client reads its replies: unread_replies.c. */
    bool watched; /* The driver reports at intervals how much the client has not received. */
    uint32_t reports_unchanged; /* The number of reports in a row with the same size. */
    size_t unread;              /* The last report; SIZE_MAX: there is none yet. */
    uint64_t report_at_us;
    struct router_connection *watched_next, *watched_previous;

    struct router_routing routing;

    /* Lists of the router; the flags say whether the connection is in them. */
    struct router_connection *previous, *next;
    bool touched, resumes;
    struct router_connection *touched_next, *room_next, *resumes_next;
    struct router_link in_paused; /* While it has ROUTER_WAIT_PAUSE. */
};

/* The commands that CLIENT PAUSE holds back. Each value includes the earlier ones. */
enum router_pause { ROUTER_PAUSE_NOTHING, ROUTER_PAUSE_WRITES, ROUTER_PAUSE_EVERYTHING };

/* The interface through which connections run commands. */
struct router_dispatcher {
    /* Runs the command whose words connection->resp holds. False: it has to wait. The connection
     * reads its words again later. */
    bool (*run)(struct router *router, struct router_connection *connection);
    /* Called when a call has ended, with the time that it took. */
    void (*ended)(struct router *router, struct router_call *call, uint64_t took_us);
    /* Called for a touched connection that has receipts. If it is closed, it has none afterwards. */
    void (*look)(struct router *router, struct router_connection *connection);
    /* Called when the answer of a shard has come only after the call's client gave up. */
    void (*late)(struct router *router, const struct router_call *call, uint32_t group);
    /* Takes another router's message of level 24 (remote.h). */
    void (*take)(struct router *router, const struct router_remote *message);
};

struct router {
    const struct base_allocator *allocator;
    struct router_config config;
    struct router_courier *courier;
    const struct router_dispatcher *dispatcher;
    struct router_command_state *command_state; /* router/command/command_int.h */
    uint64_t now_us, started_us;
    uint64_t unix_us; /* The wall clock of this turn; 0 before the first. */
    bool is_leaving;  /* No command blocks any more. */
    bool draining;    /* No further pipeline begins. */
    uint64_t
        finish_until_us; /* Until then, a draining router finishes the pipelines that have begun. */
    enum router_pause pause;
    uint64_t pause_until_us;   /* BASE_NEVER: until CLIENT UNPAUSE. */
    struct router_list paused; /* Items: the connections that it holds back. */

    /* Other routers: router/command/routers/routers.h. */
    bool catches_up; /* It may have missed a CLIENT PAUSE or KILL, so no command runs. */
    bool is_watched; /* Another router has monitors. They get watched_lines after the turn. */
    struct base_builder watched_lines;

    /* Users: router/command/users/users.h. */
    bool is_guarded;     /* Users are stored, or may be. So commands are checked. */
    bool awaits_lease;   /* On the users. No command runs, and nothing is written to a client. */
    bool has_share_news; /* An account may have news (account.h). */
    enum router_login first_login; /* A new connection gets it. */
    struct acl_user *default_user; /* NULL: no users are stored, or they are unknown. */
    uint64_t logins_at_us;         /* When router_logins_look has something to do. */

    struct router_connection **slots; /* By number; NULL: free. */
    uint32_t *slots_free;             /* A stack. */
    uint32_t slots_free_count;
    /* The highest clients_max and client_inflight_max so far. Connections may still use them. */
    uint32_t slot_count, inflight_highest;
    struct router_connection *connections; /* CLOSED ones too, until they are freed. */
    uint32_t connection_count;             /* Without CLOSED ones. */
    uint32_t blocked_count;       /* Open connections that are ROUTER_BLOCKED or released. */
    struct base_hash_table by_id; /* The same connections as connection_count counts. */
    uint64_t first_id, connection_last_id;
    uint64_t unclaimed_id, last_question, questions_at_us; /* remote.h */
    size_t clients_size; /* Bytes that all connections held when each was counted last. */
    /* To be looked at before the turn ends. */
    struct router_connection *touched_first, *touched_last;
    struct router_connection *resumes_first; /* They have more input to run in the next turn. */
    struct router_connection *watched_first, *watched_last; /* In the order of report_at_us. */
    uint32_t *slow_readers;
    size_t slow_reader_capacity;
    uint64_t idle_swept_us;
    uint64_t departures_at_us; /* When router_departures_look has something to do, */
    uint64_t looked_us;        /* and when it last had. */

    struct router_throttle throttle;

    /* The queue for room: admission.c. */
    struct router_connection *room_first, *room_last;
    const struct router_connection *room_served; /* The one whose turn it is now. */
    /* There was no room for the first in the queue. No other command may overtake it. */
    bool room_missing;
    size_t pipelined_count,
        pipelined_size;      /* Pipelined commands that are transactions, and their bytes. */
    size_t turn_large;       /* Bytes of the large commands that began in this turn. */
    bool turn_large_delayed; /* Another large command waits for the next turn. */

    /* Publish and subscribe: router/command/local/pubsub.h. */
    struct router_subscriptions subscriptions;
    struct router_relay *relay;
    bool subscribers_wait, publishers_wait;  /* Such connections may have ROUTER_WAIT_RELAY. */
    uint64_t catch_up_marks[WIRE_CATCH_UPS]; /* The lowest ones of all connections, or 0. */
    struct router_list held;                 /* Items: the connections that have a held_version. */
    struct router_list monitors;             /* Items: the connections that have sent MONITOR. */

    /* Caches: router/cache. */
    struct router_feed *feed;
    struct router_cache *cache;
    struct router_tracking *tracking;
    struct router_forwarding *forwarding;
    struct router_subscriptions tracked;
    uint32_t tracker_count; /* Connections that have tracking on. */
    bool trackers_wait;     /* Connections may have ROUTER_WAIT_REPORTS. */

    /* router/command/cluster/port.h. NULL: the router has no such port. */
    struct router_cluster_port *cluster_port;
    struct router_roster *roster;
    struct router_layout *layout; /* Read it through router_layout_of. */
    bool tells_of_master;         /* The message that is being delivered is +switch-master. */

    struct router_call *spare_calls;
    size_t spare_call_count, call_count;
    struct base_builder scratch;   /* Texts of errors. */
    struct base_builder discarded; /* Replies that are dropped. */
    struct router_action *actions;
    size_t action_count, action_capacity;
    struct router_stats stats;
    struct router_errors errors;
};

/* Counts an error reply with this text. */
static inline void router_error_count(struct router *router, struct base_bytes text)
{
    router->stats.errors++;
    router_errors_add(&router->errors, text);
}

/* Counts the reply that begins at `at` if it is an error, and says whether it is. */
static inline bool router_error_count_at(struct router *router, const struct base_builder *replies,
                                         size_t at)
{
    bool is_error = at < replies->size && replies->data[at] == '-';
    if (is_error)
        router_error_count(router, base_bytes_of(replies->data + at, replies->size - at));
    return is_error;
}

static inline bool router_is_closed(const struct router_connection *connection)
{
    return connection->state == ROUTER_CONNECTION_CLOSED;
}

/* Whether no further command of the client will come. */
static inline bool router_has_left(const struct router_connection *connection)
{
    return connection->input_ended || connection->is_gone ||
           connection->state != ROUTER_CONNECTION_OPEN;
}

/* ---- connection.c ---- */

/* Returns the connection with this number. There must be one. */
struct router_connection *router_connection_at(const struct router *router, uint32_t slot);
/* NULL: no connection has this id, or it is closed. */
struct router_connection *router_connection_find(const struct router *router, uint64_t id);
void router_blocking_set(struct router *router, struct router_connection *connection,
                         enum router_blocking blocking);
/* Ends the connection's wait for the limits of its present account, and moves it to this one. Both may be NULL. */
void router_connection_set_account(struct router *router, struct router_connection *connection,
                                   struct router_account *account);
/* Has router_connections_settle look at the connection before the turn ends. */
void router_connection_touch(struct router *router, struct router_connection *connection);
/* Lets all connections with this wait try their command again. It must be a wait without a list. */
void router_connections_resume(struct router *router, enum router_wait wait);
/* Runs waiting commands of the touched connections, and then makes the driver's actions for
 * them. */
void router_connections_settle(struct router *router);
/* Looks at the open connections when router_departure_watch has asked for it, or replies are held back. */
void router_departures_look(struct router *router);
/* Makes a CLOSED connection for calls of the router's own. It is freed once it is touched and has no call. */
struct router_connection *router_connection_without_client(struct router *router);
/* Frees a connection and its calls. */
void router_connection_free(struct router *router, struct router_connection *connection);
/* Aborts on the first broken invariant. */
void router_connections_check(const struct router *router);

/* ---- input.c ---- */

enum { ROUTER_THROTTLED_INPUT_SIZE = 16 << 10 };

/* Whether the next command of the connection may be run now. */
bool router_input_may_run(const struct router *router, const struct router_connection *connection);
/* Whether a connection that is held back may be read. A client with little input behind its waiting
 * command is, so that its end shows. */
static inline bool router_input_has_room(const struct router_connection *connection)
{
    size_t size = connection->input.size + connection->backlog.size;
    return size < ROUTER_THROTTLED_INPUT_SIZE ||
           (connection->wait == ROUTER_WAIT_THROTTLE &&
            size < connection->throttled.command_size + ROUTER_THROTTLED_INPUT_SIZE / 2);
}
/* Runs the commands in the connection's input until one has to wait. */
void router_input_run(struct router *router, struct router_connection *connection);
/* Ends a call that counts in may_block_count, and all later ones, without replies. Their commands go back to the
 * beginning of the input. None of them may have had an effect, or have a request under way. */
void router_input_take_back(struct router *router, struct router_call *first);
/* Has the connection go on with its commands in the next turn. */
void router_input_resume_later(struct router *router, struct router_connection *connection);
/* Called when a turn begins. Those connections go on. */
void router_input_resume(struct router *router);

/* ---- departure.c ---- */

/* Whether the client has waited for its next reply for so long that it may have given up. */
bool router_is_held_up(const struct router *router, const struct router_connection *connection);
/* Whether a reply would probably reach nobody. Once true, it stays true. */
bool router_has_departed(const struct router *router, const struct router_connection *connection);
/* Whether the client has departed only after it had waited for a reply. A client that wants no replies closes at once. */
bool router_has_given_up(const struct router *router, const struct router_connection *connection);
/* Call it before the connection's oldest call ends, and before a command stops waiting to begin. */
void router_departure_note_progress(const struct router *router,
                                    struct router_connection *connection);
/* Call it when the input ends. */
void router_departure_note_end(const struct router *router, struct router_connection *connection);
/* Call it before ROUTER_WAIT_THROTTLE ends. */
void router_departure_note_turn(const struct router *router, struct router_connection *connection);
/* A socket that is not read does not show its end. Has the connection touched once it is held up. */
void router_departure_watch(struct router *router, const struct router_connection *connection);
void router_departure_look(struct router *router, struct router_connection *connection);

/* ---- login.c ---- */

struct base_bytes router_user_name(const struct router_connection *connection);
struct router_resp_limits router_login_limits(enum router_login login);
void router_login_set(struct router *router, struct router_connection *connection,
                      enum router_login login, struct acl_user *user);
/* Gives the connection the user and the login of a new one. */
void router_login_reset(struct router *router, struct router_connection *connection);
/* Has its next command wait, at most until then. */
void router_login_wait(struct router *router, struct router_connection *connection,
                       uint64_t until_us);
/* Ends such waits, and closes the strangers whose time is over. */
void router_logins_look(struct router *router);

/* ---- push.c ---- */

/* Whether the client can take a message of this size that is no reply. One that has no room for it is closed. */
bool router_push_fits(struct router *router, struct router_connection *connection, size_t size);
/* Appends all of an invalidation for the receiver but its keys. False: it cannot take one. */
bool router_push_begin_invalidation(const struct router_connection *receiver, bool is_redirected,
                                    struct base_builder *out);
/* Call it after a command has changed the connection's subscriptions. Its reply, and all later output, then waits
 * until the other routers know (docs/use/pubsub.md#promises). */
void router_push_hold(struct router *router, struct router_connection *connection);
/* The version of the router's topics that needs no such wait. */
uint64_t router_push_settled(const struct router *router);
/* Ends that wait, if there is one. */
void router_push_release(struct router *router, struct router_connection *connection);
/* Ends MONITOR, if the client has sent it. */
void router_monitor_end(struct router *router, struct router_connection *connection);
/* Switches tracking off. */
void router_tracker_end(struct router *router, struct router_connection *connection);

/* Whether the keys that the connection's next command reads are tracked. */
static inline bool router_tracker_wants(const struct router_tracker *tracker)
{
    return tracker->is_on && tracker->has_opted == tracker->opts_in;
}

/* The reply of CLIENT GETREDIR. */
static inline int64_t router_tracker_redirect(const struct router_tracker *tracker)
{
    return tracker->is_on ? (int64_t)tracker->redirect_id : -1;
}

/* ---- pause.c ---- */

/* Holds commands back until `until_us`. Never shortens or weakens an earlier pause. */
void router_pause(struct router *router, enum router_pause pause, uint64_t until_us);
void router_pause_end(struct router *router);

/* ---- idle.c ---- */

/* Closes the idle clients, if router_idle_wake_at_us has come. */
void router_idle_sweep(struct router *router);
uint64_t router_idle_wake_at_us(const struct router *router);

/* ---- admission.c ---- */

/*
 * Whether a command with so many operations and bytes may begin now. False: the connection was put
 * into the queue for room. With 0 operations only the bytes matter.
 *
 * A large command holds up the loop while it is copied. So only one of them begins in each turn,
 * and commands of other clients run in between. A large command never overtakes the queue.
 */
bool router_admit(struct router *router, struct router_connection *connection, size_t op_count,
                  size_t size);
/* Runs the waiting commands for which there is room, in the order of the queue. */
void router_admit_waiting(struct router *router);

/* ---- memory.c ---- */

enum { ROUTER_EVICT_MIN = 64 * 1024 }; /* Bytes. Closing a smaller client would free too little. */

/* Updates the counted memory of a connection. O(1). */
void router_memory_count(struct router *router, struct router_connection *connection);
/* While the connections hold more than clients_size_max together, closes the one that holds
 * most. */
void router_memory_evict(struct router *router);
/* Bytes of all connections with their buffers and calls, as they were counted last. O(1). */
size_t router_memory_clients(const struct router *router);

/* ---- unread_replies.c ---- */

/* Bytes of replies that the client has not read, as far as the router knows. */
static inline size_t router_unread_size(const struct router_connection *connection)
{
    return connection->output.size + connection->writing.size + connection->held_size;
}
/* Whether one more command may begin although more than client_output_pause bytes are unread. A
 * command that waits needs memory too, often more than its reply: a SET is longer than "OK". So
 * unread replies may take as much as the waiting commands. */
bool router_unread_has_room(const struct router *router,
                            const struct router_connection *connection);
/* Whether to read the socket although no command of the client may begin. The client takes no
 * replies, perhaps because it first writes all its commands. Without reading both would wait for
 * ever. */
bool router_unread_reads_on(const struct router *router,
                            const struct router_connection *connection);
/* Starts or stops watching a connection. Called when its output or state has changed. */
void router_unread_watch(struct router *router, struct router_connection *connection);
/* Lists the connections whose unread bytes the driver has to report now, and lowers the wake-up
 * time to the next report. */
void router_unread_ask(struct router *router, struct router_ready *ready);
void router_unread_check(const struct router *router);

#endif /* TORC_ROUTER_CONNECTION_CONNECTION_H */

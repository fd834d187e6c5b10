/*
 * router/connection/call -- commands that wait for answers of nodes, and the order of replies.
 *
 * The calls of a connection form a queue in the order of its commands, since replies must leave in
 * that order. The first call writes its reply to the connection's output. A later one keeps its
 * reply until all before it have ended. If a command has its reply at once while others are under
 * way, it gets a call too, which has ended already.
 */
#ifndef TORC_ROUTER_CONNECTION_CALL_H
#define TORC_ROUTER_CONNECTION_CALL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "router/connection/connection.h"
#include "router/courier/courier.h"
#include "lib/wire/op.h"

/* Counts the outcomes of a call's parts. */
struct router_tally {
    uint32_t answered, nothing_done, unknown, refused;
    uint32_t failed;             /* The node's answer is an error. */
    enum wire_error error;       /* The first error of a node. */
    struct router_outcome worst; /* The first outcome of the worst type, without its result. */
};

/* How a kind of command handles its answers (router/command). */
struct router_call_type {
    /* Called with the outcome of a part, after call->pending was lowered. */
    void (*done)(struct router *router, struct router_call *call, uint32_t part,
                 const struct router_outcome *outcome);
    /* Both NULL: calls of this type have no `work`. */
    void (*work_free)(struct router *router, void *work);
    size_t (*work_size)(const void *work); /* Bytes that it holds. */
    /* As the courier's sink.is_unwanted. NULL: all its writes are sent. */
    bool (*is_unwanted)(const struct router *router, const struct router_call *call,
                        bool may_have_run);
    /* As the courier's sink.needs_outcome. NULL: its writes end at their deadline. */
    bool (*needs_outcome)(const struct router *router, const struct router_call *call);
    /* Ends the wait of a blocking command: its client has left or was released, or the router stops. */
    void (*release)(struct router *router, const struct router_call *call);
    /* Hands the waits of a request to all calls that it has served (waits.h). NULL: only to this one. */
    void (*waited)(struct router *router, struct router_call *call, uint64_t began_us,
                   const struct wire_waits *waits);
};

struct router_call {
    struct router_connection *connection;
    const struct router_command *command; /* NULL: a reply that waits for its turn. */
    const struct router_call_type *type;
    unsigned protocol;
    bool finished;                /* `out` is its reply. */
    bool has_failed;              /* Its reply is an error. */
    bool drops_reply;             /* After CLIENT REPLY OFF or SKIP, or the client is gone. */
    bool wants_reply;             /* The client has not switched it off with CLIENT REPLY. */
    bool alone;                   /* No command behind it begins before it has ended. */
    bool tracks;                  /* The client wants to hear when the keys change that it reads. */
    bool is_shared;               /* Its requests have writes of other connections too. */
    bool is_given_up;             /* Its client has left during a long wait for the next outcome. */
    bool has_advice;              /* `words` end with advice for the operator. */
    bool is_notable;              /* SLOWLOG records it, however quick it was. */
    uint32_t pending, part_count; /* Parts without an outcome, and all parts. */
    uint64_t started_us;          /* When the command was read first. */
    uint64_t outcome_us;          /* When a part last got its outcome. */
    size_t command_size;          /* The bytes of the command, as the client has sent it. */
    struct router_booking booking;
    struct router_tally tally;
    struct base_builder out;    /* Values that have come, and then the reply. */
    struct base_builder pushes; /* Invalidations that follow the reply. */
    size_t held_size;           /* The part of both that connection->held_size counts. */
    uint64_t tracked_filter;   /* A Bloom filter of the keys that it reads for a tracking client. */
    struct base_builder words; /* For SLOWLOG, while that is on. */
    void *work;                /* Data of its type. Freed with work_free. */
    /* Memory for a type whose calls must allocate nothing: a spare call keeps it. A call that may be taken back has no
     * such type, and keeps the bytes of its command here. */
    struct base_builder state;
    struct router_call *next; /* The next command of the connection; or the next spare call. */
    struct router_call *next_waiting; /* Among those that wait for one read of the cache. */

    /* For EXEC: the size of the replies to MULTI and its commands. If the output has nothing else, it
     * waits for this reply, which saves a write. */
    size_t delayed_size;
    uint8_t swapped[2]; /* For SWAPDB. */

    /* waits.h. A spare call keeps the memory of `waits`. With has_waits it has the time up to explained_us. */
    bool has_waits;
    uint8_t idle_cause; /* enum wire_cause: what the call waits for until its next request. */
    struct router_call_waits *waits;
    uint64_t explained_us;
};

/* Adds a call behind all others of the connection. */
struct router_call *router_call_new(struct router *router, struct router_connection *connection,
                                    const struct router_command *command,
                                    const struct router_call_type *type);
/* Holds back all later commands of the connection until this call has ended. No earlier call may be
 * under way. */
void router_call_run_alone(struct router_call *call);
/* The buffer for the reply of a call that ends now. */
struct base_builder *router_call_out(struct router_call *call);
/* Ends a call whose reply is in router_call_out. The caller must not use the call afterwards. */
void router_call_finish(struct router *router, struct router_call *call);
/* Call it for a connection's oldest call when the client's input ends. */
void router_call_note_departure(const struct router *router, struct router_call *call);
/* Ends a call without a reply, or drops the reply of one that has ended. No statistic of commands counts it. */
void router_call_discard(struct router *router, struct router_call *call);
/* Updates connection->held_size after call->out or call->pushes has changed. */
void router_call_held(struct router_call *call);
void router_call_free(struct router *router, struct router_call *call);
/* Counts an outcome in call->tally. */
void router_call_tally(struct router_call *call, const struct router_outcome *outcome);
/* The courier's sink: `context` is the router, `call` a call. */
void router_call_done(void *context, void *call, uint32_t part,
                      const struct router_outcome *outcome);
bool router_call_is_unwanted(void *context, const void *call, bool may_have_run);
bool router_call_needs_outcome(void *context, const void *call);
/* The sink's hint that router_call_done will get the call soon. */
void router_call_expect(const void *call);

/* The buffer for the reply to a command that needs no node. The caller writes one reply, and then
 * calls router_reply_end. */
struct base_builder *router_reply_begin(struct router *router,
                                        struct router_connection *connection);
/* Ends such a reply. If it has to wait for earlier calls, it counts as unread from now on. */
void router_reply_end(struct router_connection *connection);

/* Whether the client has asked for the call's reply, and has departed without it. */
static inline bool router_call_is_abandoned(const struct router *router,
                                            const struct router_call *call)
{
    return call->wants_reply && router_has_departed(router, call->connection);
}

/* Whether the client has asked for the call's reply, and is still there. */
static inline bool router_call_is_awaited(const struct router *router,
                                          const struct router_call *call)
{
    return call->wants_reply && !router_has_departed(router, call->connection);
}

/* Whether the connection's first call keeps all later commands from beginning. */
static inline bool router_runs_alone(const struct router_connection *connection)
{
    return connection->first_call != NULL && connection->first_call->alone;
}

#endif /* TORC_ROUTER_CONNECTION_CALL_H */

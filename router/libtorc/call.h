/*
 * router/libtorc/call -- a call on its way through the library:
 *
 *     a thread of the program puts it into the queue (queue.h)
 *       ──▶ the library's thread sends it, with the courier (client.h)
 *             ──▶ its completion function runs, or the thread that waits for it goes on
 *
 * Only one thread uses a call at a time. The handle's lock protects the queue through which it
 * changes threads.
 */
#ifndef TORC_ROUTER_LIBTORC_CALL_H
#define TORC_ROUTER_LIBTORC_CALL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "lib/base/builder.h"
#include "router/courier/sweep.h"
#include "router/torc.h"
#include "lib/wire/op.h"

/* A walk over the keys of all groups, for scans, counts and clears. It belongs to the thread that
 * waits for the call. */
struct libtorc_walk {
    enum wire_op_type type;   /* SCAN or COUNT. */
    uint64_t first;           /* The token at which it begins. */
    uint64_t count;           /* Keys that each group is asked for at a time. */
    uint64_t timeout_us;      /* For each step. */
    struct base_bytes prefix; /* SCAN: borrowed. `rows` may have other keys too. */

    struct router_sweep sweep;
    uint32_t pending;         /* Groups that have not answered yet. */
    bool bounded;             /* SCAN: the step did not come to the end of the ring. */
    uint64_t bound;           /* If so, it is complete below this token. */
    struct base_builder rows; /* SCAN: the keys, for wire_key_next. */
    uint64_t sum;             /* COUNT: the number of keys. */
    enum torc_status status;  /* The first one that was not TORC_OK. */
};

struct libtorc_engine_type;

/* The options and the state of a call with commands. */
struct libtorc_commands {
    /* The client makes its engine of this (engine.h). So a program without commands links no router. */
    const struct libtorc_engine_type *engine_type;
    size_t watches_size; /* The call's `ops` begin with what a WATCH has noted. The rest is RESP. */
    uint8_t database;
    bool is_exec, is_watch, blocks;
    uint64_t tag;
    bool is_unblocked; /* It ends as soon as it would wait. */
};

/* A call that only carries an order to the library's thread, behind the earlier calls. It has no reply. */
enum libtorc_order { LIBTORC_NO_ORDER, LIBTORC_UNBLOCK, LIBTORC_UNBLOCK_ALL };

struct libtorc_call {
    uint8_t *ops; /* Encoded operations or commands. libtorc_call_free frees them. */
    size_t ops_size;
    uint16_t op_count;
    uint8_t flags; /* WIRE_REQUEST_*. */
    bool writes;
    uint8_t probes;        /* enum libtorc_probes (events.h). */
    uint64_t ticket, mark; /* For its events (lib/wire/publisher.h). 0: it has none. */
    uint32_t staleness_ms;
    uint64_t deadline_us;
    uint64_t began_us; /* When the library's thread took the call. */
    /* For scans, counts and clears, which have no operations. Else NULL. */
    struct libtorc_walk *walk;
    struct libtorc_commands *commands; /* NULL: it has none. libtorc_call_free frees this. */
    enum libtorc_order order;
    uint64_t order_tag;

    torc_done done; /* NULL: there is no completion function. */
    void *context;
    void *waiter;             /* For a synchronous call: struct waiter in driver/handle.c. */
    struct torc_reply *reply; /* NULL until the call has ended. libtorc_call_free frees it. */
    struct libtorc_call *next;
};

struct libtorc_list { /* First in, first out. */
    struct libtorc_call *first, *last;
};

/* Makes a call with a copy of the operations, if there are some. */
struct libtorc_call *libtorc_call_new(struct base_bytes ops, uint16_t op_count);
/* Frees the call and its reply. */
void libtorc_call_free(struct libtorc_call *call);

void libtorc_list_append(struct libtorc_list *list, struct libtorc_call *call);
/* Removes the first call. NULL: the list is empty. */
struct libtorc_call *libtorc_list_take(struct libtorc_list *list);

#endif /* TORC_ROUTER_LIBTORC_CALL_H */

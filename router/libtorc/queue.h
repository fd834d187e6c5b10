/*
 * router/libtorc/queue -- what the threads of a handle share: calls for the library's thread, calls
 * for torc_dispatch, and the bounds on all of them.
 *
 * The queue has no lock and wakes no thread. The handle does both (driver/handle.c).
 */
#ifndef TORC_ROUTER_LIBTORC_QUEUE_H
#define TORC_ROUTER_LIBTORC_QUEUE_H

#include "router/libtorc/call.h"

/* Open, so that it can be embedded. When all but the bounds is zero, the queue is empty. */
struct libtorc_queue {
    size_t count_max, size_max;
    size_t count, size; /* Calls under way, and the bytes of their operations. */
    bool closed;
    struct libtorc_list calls;   /* Calls for the library's thread. */
    struct libtorc_list replies; /* Ended calls for torc_dispatch. */
    struct torc_counters counters;
};

/*
 * Adds a call. *ret_wake: the queue was empty, so the library's thread may be asleep. TORC_BUSY:
 * too many calls are under way, or too large ones. TORC_TOO_LARGE: the call is larger than the
 * bound. After an error, as with TORC_CLOSED, the caller still has the call.
 */
enum torc_status libtorc_queue_push(struct libtorc_queue *queue, struct libtorc_call *call,
                                    bool *ret_wake) TORC_MUST_CHECK;
/* Adds an order, which no bound refuses. The library's thread frees it in its next turn. True: as *ret_wake. */
bool libtorc_queue_order(struct libtorc_queue *queue, enum libtorc_order order, uint64_t tag);
/* Removes all calls for the library's thread, and returns them in their order. */
struct libtorc_list libtorc_queue_take(struct libtorc_queue *queue);
/* Refuses all calls from now on. */
void libtorc_queue_close(struct libtorc_queue *queue);

/* Notes that a call has ended. To be called before its completion function, so that this can submit
 * the next call even if the queue was full. */
void libtorc_queue_release(struct libtorc_queue *queue, const struct libtorc_call *call);
/* Adds an ended call for torc_dispatch. It counts as under way until libtorc_queue_reply. True: it
 * is the only one, so the handle has to make its descriptor readable. */
bool libtorc_queue_keep(struct libtorc_queue *queue, struct libtorc_call *call);
/* Removes and releases the next call for torc_dispatch. NULL: there is none. *ret_last: it was the
 * last one, so the handle has to make its descriptor unreadable. */
struct libtorc_call *libtorc_queue_reply(struct libtorc_queue *queue, bool *ret_last);

void libtorc_queue_check(const struct libtorc_queue *queue);

#endif /* TORC_ROUTER_LIBTORC_QUEUE_H */

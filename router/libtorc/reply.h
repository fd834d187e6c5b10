/*
 * router/libtorc/reply -- makes a struct torc_reply of an outcome of the courier. A reply is one
 * piece of memory, and any thread may free it.
 */
#ifndef TORC_ROUTER_LIBTORC_REPLY_H
#define TORC_ROUTER_LIBTORC_REPLY_H

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "router/courier/courier.h"
#include "router/torc.h"

/* Programs do not see the fields. A reply has results or values, never both. */
struct torc_reply {
    enum torc_outcome outcome;
    enum torc_status status;
    const char *text; /* A constant of the library, or within the reply. */
    bool own_text;    /* It is within the reply. */
    bool is_watch;
    struct base_bytes watches; /* The versions that a WATCH has noted, within the reply. */
    size_t failed_check;
    uint64_t swaps; /* The shard had had so many SWAPDBs when the request ran. */
    size_t count;
    size_t value_count;           /* They are in the place of the results. The first is the root. */
    size_t size;                  /* Bytes of the whole reply. */
    struct torc_result results[]; /* Behind them are the bytes to which they point. */
};

static_assert(alignof(struct torc_value) <= alignof(struct torc_result), "they share a place");

static inline struct torc_value *libtorc_reply_values(struct torc_reply *reply)
{
    return (struct torc_value *)(void *)reply->results;
}

/* Makes an empty reply with room for `count` results, and for so many bytes behind them. */
struct torc_reply *libtorc_reply_new(size_t count, size_t bytes_size);
/* Replaces a status that no refusal can have. It comes from a node, so it may be any number. */
enum torc_status libtorc_refusal_status(enum torc_status status);
/* Makes a reply without results. Copies the text. */
struct torc_reply *libtorc_reply_failed(enum torc_outcome outcome, enum torc_status status,
                                        const char *text);
/* Makes the reply to a request with these encoded operations. `closing`: the handle is being
 * closed, so a missing answer is TORC_CLOSED and not a timeout. */
struct torc_reply *libtorc_reply_of(struct base_bytes ops, uint16_t op_count,
                                    const struct router_outcome *outcome, bool closing);

#endif /* TORC_ROUTER_LIBTORC_REPLY_H */

/*
 * router/connection/backlog -- commands that a client has sent and the router has not run yet, as a
 * queue of pieces.
 *
 * A backlog may have many megabytes. In one buffer all of it would be copied whenever the buffer
 * grows, and moved whenever a command is taken from the front. Here each piece is written once and
 * freed once. unread_replies.c limits the size.
 */
#ifndef TORC_ROUTER_CONNECTION_BACKLOG_H
#define TORC_ROUTER_CONNECTION_BACKLOG_H

#include <stddef.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/builder.h"

enum { ROUTER_BACKLOG_PIECE_SIZE = 64 * 1024 };

struct router_piece;

/* Open, so that it can be embedded. When all but the allocator is zero, the backlog is empty. */
struct router_backlog {
    const struct base_allocator *allocator;
    struct router_piece *first, *last;
    size_t size; /* Bytes in all pieces. */
};

void router_backlog_append(struct router_backlog *backlog, struct base_bytes bytes);
/* Moves the first piece to the end of `to`. The backlog must not be empty. */
void router_backlog_take(struct router_backlog *backlog, struct base_builder *to);
/* Frees all pieces. The backlog may be used again. */
void router_backlog_clear(struct router_backlog *backlog);

#endif /* TORC_ROUTER_CONNECTION_BACKLOG_H */

#include "router/connection/backlog.h"

#include <string.h>

#include "lib/base/assert.h"

struct router_piece {
    struct router_piece *next;
    size_t size;
    uint8_t bytes[ROUTER_BACKLOG_PIECE_SIZE];
};

static struct router_piece *piece_add(struct router_backlog *backlog)
{
    struct router_piece *piece = base_alloc(backlog->allocator, sizeof(*piece));
    piece->next = NULL;
    piece->size = 0;
    if (backlog->last != NULL)
        backlog->last->next = piece;
    else
        backlog->first = piece;
    backlog->last = piece;
    return piece;
}

void router_backlog_append(struct router_backlog *backlog, struct base_bytes bytes)
{
    backlog->size += bytes.size;
    while (bytes.size > 0) {
        struct router_piece *last = backlog->last;
        if (last == NULL || last->size == ROUTER_BACKLOG_PIECE_SIZE)
            last = piece_add(backlog);
        size_t room = ROUTER_BACKLOG_PIECE_SIZE - last->size;
        size_t size = bytes.size < room ? bytes.size : room;
        memcpy(last->bytes + last->size, bytes.data, size);
        last->size += size;
        bytes = base_bytes_of(bytes.data + size, bytes.size - size);
    }
}

static void free_first(struct router_backlog *backlog)
{
    struct router_piece *piece = backlog->first;
    backlog->size -= piece->size;
    backlog->first = piece->next;
    if (backlog->first == NULL)
        backlog->last = NULL;
    base_free(backlog->allocator, piece, sizeof(*piece));
}

void router_backlog_take(struct router_backlog *backlog, struct base_builder *to)
{
    TORC_ASSERT(backlog->first != NULL);
    base_builder_append(to, base_bytes_of(backlog->first->bytes, backlog->first->size));
    free_first(backlog);
}

void router_backlog_clear(struct router_backlog *backlog)
{
    while (backlog->first != NULL)
        free_first(backlog);
    TORC_ASSERT(backlog->size == 0);
}

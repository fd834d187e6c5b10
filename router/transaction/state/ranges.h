/*
 * router/transaction/state/ranges -- the bytes of one large string that a batch has read, changed, or waits for
 * (docs/understand/scripts.md#ranges-of-large-strings).
 *
 * Memory and time grow with the number of these bytes, and not with the size of the string. Bytes behind the stored
 * ones are zeros until they are written, so they are never read.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_RANGES_H
#define TORC_ROUTER_TRANSACTION_STATE_RANGES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/value/range.h"
#include "lib/wire/ranges.h"

struct router_ranges {
    const struct base_allocator *allocator;
    void *root;                /* A radix tree of blocks. NULL: it is empty. */
    struct base_builder asked; /* The positions for the next FETCH_RANGES. */
    size_t size;               /* About its memory. The changes take no more in a commit. */
    size_t *total_size;        /* Borrowed. It grows and shrinks with `size`. */
    uint64_t stored_size;      /* 0: no read has found a large string yet. */
    uint64_t
        rewritten_size;  /* For workspace.c: about the bytes that the commit makes a shard write. */
    uint64_t stop_count; /* For ranges_ahead.c: the rounds that commands have waited. */
    bool has_bytes;      /* A read has brought some. */
    bool is_written;     /* A command has written bytes, even if all were as before. */
};

struct router_ranges *router_ranges_new(const struct base_allocator *allocator, size_t *total_size);
void router_ranges_free(struct router_ranges *ranges); /* NULL is a no-op. */

/* ---- Reading ---- */

/* Adds positions to the next read. For this the size of the string need not be known. */
void router_ranges_ask(struct router_ranges *ranges, struct wire_positions positions);
/* Forgets the positions, after they were sent. */
void router_ranges_clear_asked(struct router_ranges *ranges);
/* Whether no byte of the range is missing. */
bool router_ranges_have(const struct router_ranges *ranges, struct value_range range);
/* Notes that a command needs the range. False: some bytes are missing, and the next read will bring them. */
bool router_ranges_need(struct router_ranges *ranges, struct value_range range);
/* Takes the contents of an answer. Bytes that were written here stay. False: the list is invalid. */
bool router_ranges_fill(struct router_ranges *ranges, struct base_bytes contents);
/* Takes `byte` for all missing bytes that were asked for. Such a batch must never commit. */
void router_ranges_guess(struct router_ranges *ranges, uint8_t byte);
/* Copies a range. False: some of its bytes are missing. */
bool router_ranges_read(const struct router_ranges *ranges, struct value_range range, uint8_t *at);
/* Appends the positions of all stored bytes that were needed, read or asked for. */
void router_ranges_recall(const struct router_ranges *ranges, struct base_builder *positions);

/* ---- Writing ---- */

/* The old bytes need not have been read. */
void router_ranges_write(struct router_ranges *ranges, uint64_t offset, struct base_bytes bytes);
/* Appends the changed bytes as ascending contents. Bytes that a write has left as they were are no change. */
void router_ranges_changes(const struct router_ranges *ranges, struct base_builder *contents);

#endif /* TORC_ROUTER_TRANSACTION_STATE_RANGES_H */

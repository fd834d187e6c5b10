/*
 * router/transaction/state/pages -- the pages of one collection that a batch has read, changed, or waits for.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_PAGES_H
#define TORC_ROUTER_TRANSACTION_STATE_PAGES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/hash_table.h"
#include "lib/base/status.h"
#include "lib/collection/bundle.h"

struct router_page;

struct router_pages {
    const struct base_allocator *allocator;
    struct router_page **list;
    size_t count, capacity;
    struct base_hash_table by_number;
    size_t wanted_from; /* No page before this one in `list` is wanted. */
    size_t wanted_count;
    struct base_builder garbage;
    size_t size; /* About its memory. */

    /* The command that the next FETCH has the shard try. 0: none. */
    uint64_t trial_id, trial_seed;
    struct base_builder trial_words;

    /* For pages_ahead.c: the commands that have stopped for pages, those of them that did not walk, and the
     * batch's command_count at the last one. */
    uint64_t stop_count, jump_count, stopped_at;

    /* Not NULL: the collection has moved in this batch, and is stored under the key of this row. */
    struct router_row *origin;
    bool replaces; /* The collection has begun in this batch, and has no stored pages. */
    bool adds;     /* A command that adds data has changed it. */
};

struct router_pages *router_pages_new(const struct base_allocator *allocator);
void router_pages_free(struct router_pages *pages); /* NULL is a no-op. */
/* Frees one page. Afterwards the others may only be freed. False: none was left. */
bool router_pages_free_one(struct router_pages *pages);

/* Gets a page of about `size` bytes. TORC_IO: it is wanted now. TORC_DAMAGED: there is no such page. */
enum torc_status router_pages_get(struct router_pages *pages, uint64_t number, uint64_t size,
                                  struct base_bytes *ret_page) TORC_MUST_CHECK;

enum router_page_state { ROUTER_PAGE_UNKNOWN, ROUTER_PAGE_WANTED, ROUTER_PAGE_HELD };

/* Wants nothing. Gets the bytes of a HELD page, which are empty if it does not exist. `ret_page` may be NULL. */
enum router_page_state router_pages_peek(const struct router_pages *pages, uint64_t number,
                                         struct base_bytes *ret_page);

/* Appends the value of a FETCH for the trial, and for as many wanted pages as an answer has room for. */
void router_pages_ask(struct router_pages *pages, struct base_builder *value);

/* Takes the pages of an answer, unless the batch has them already. */
void router_pages_fill(struct router_pages *pages, const struct collection_bundle *bundle);

/* Takes the changes of a command. */
void router_pages_change(struct router_pages *pages, const struct collection_bundle *bundle);

/* How many of the pages, and bytes of the garbage, are written. */
struct router_pages_cursor {
    size_t pages, garbage;
};

/* Appends the value of a STORE or STORE_MORE with the next changes: at least one, and otherwise at most
 * `size_max` bytes. Returns true if none is left. */
bool router_pages_write(const struct router_pages *pages, struct base_bytes head, size_t size_max,
                        struct router_pages_cursor *cursor, struct base_builder *value);

#endif /* TORC_ROUTER_TRANSACTION_STATE_PAGES_H */

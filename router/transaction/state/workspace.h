/*
 * router/transaction/state/workspace -- the keys that transactions have read, and what they have
 * written to them so far. Nodes know nothing of these writes until the commit.
 *
 * Keys are as nodes know them (lib/base/key.h), and are copied. A row stays where it is until the end.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_WORKSPACE_H
#define TORC_ROUTER_TRANSACTION_STATE_WORKSPACE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/hash_table.h"
#include "lib/base/status.h"
#include "lib/value/op.h"
#include "router/transaction/state/ranges.h"

/* How much of a key is read. Each value includes the earlier ones. */
enum router_depth {
    ROUTER_DEPTH_NONE,
    ROUTER_DEPTH_STAT,
    /* Only wanted, and never read: as VALUE, but of a large string only the size and the asked ranges. Such a row
     * then counts as read to STAT, and is *partial*. */
    ROUTER_DEPTH_RANGES,
    ROUTER_DEPTH_VALUE, /* The string, or the head of the collection. */
    ROUTER_DEPTH_PAGES, /* Only wanted, and never read: a collection lacks some pages. */
};

/* The time of a key's fields (lib/collection/fields.h), by the clock of its shard. */
struct router_fields {
    uint64_t ahead_ms; /* How far that clock was ahead of the row's `clock`. */
    /* Not 0: the stored value has expiring fields. The first of their expiries, and the time by which they count. */
    uint64_t first_ms, judged_ms;
    uint64_t until_ms; /* Commands have seen a field that expires then. 0: none. */
};

/* Few rows need these members. A row gets this part when one of them is first set. */
struct router_row_extra {
    struct router_fields fields;
    /* The encoded CHECK of a WATCH, borrowed. If there is one, it is the row's check. */
    struct base_bytes watch;
    struct router_ranges *ranges; /* NULL: none. Its bytes count only while the row is partial. */
    struct router_row
        *heir;    /* The stored collection has last moved to this row. NULL: it has not moved. */
    bool has_gap; /* A write behind the end has added many zeros to `value`. */
};

/* The small members come first, so that no padding lies between them. */
struct router_row {
    uint32_t index;
    uint8_t wanted, read; /* Each is an enum router_depth. */
    uint8_t guessed;      /* So much was wanted when predictor.c guessed that the key is absent. */
    bool observed;        /* A command depends on what was read, so the commit checks it. */
    bool written;
    /* Only its expiry and its ranges were written. The other bytes are the stored ones, and may not have been read. */
    bool keeps_value;
    bool was_put;         /* It got a value here, whether it still has one or not. */
    bool has_timed_field; /* A command has given a field an expiry. */
    /* For the list `noted`: whether the row is in it, and whether its key existed before. */
    bool is_noted, lived;
    bool
        spares_string; /* Only commands on collections want the value, so of a large string they need no bytes. */
    bool was_live; /* These four are from the first read. */
    uint64_t version, clock, stored_expiry_ms;
    struct value_row now; /* If only STAT was read, the value has a size and no bytes. */
    struct base_builder value;
    struct router_row_extra *extra; /* NULL: all its members are zero. */
    struct router_pages *pages;     /* NULL: none. They count only while `now` is a collection. */
    struct router_opened *opened;   /* For collections.c. */
    struct router_habits
        *predicted_for; /* Not NULL: a pattern of predictor.c has named the row first. */
    struct base_bytes key;
    struct router_row *next_wanted, *next_staged, *next_noted;
    struct router_workspace *space;
};

/* Each row counts against transaction_size_max, even that of an absent key. So with larger rows the router would
 * refuse transactions that fit today. docs/use/limits.md gives this size. */
static_assert(sizeof(struct router_row) <= 208, "put new members into struct router_row_extra");

struct router_workspace {
    const struct base_allocator *allocator;
    struct router_row **rows;
    size_t count, capacity;
    struct base_hash_table by_key;
    struct router_row *wanted, *wanted_last; /* The rows that must be read before commands go on. */
    /* The rows that were written since router_workspace_forget_writes, in that order. */
    struct router_row *noted, *noted_last;
    size_t size;           /* Bytes of all rows. */
    size_t rewritten_size; /* About the bytes of pieces that shards will write for partial rows. */
    size_t copied;         /* Bytes that operations have touched. The caller may reset it. */
    struct base_builder spare; /* Takes the new value of a write, and then keeps the old one. */
    struct value_run run;
    /* Commands on ranges fetch a string whole only up to this size. */
    uint32_t whole_size_max;
    bool keeps_expired; /* As in `run`, for keys and fields. */
};

struct router_workspace router_workspace_empty(const struct base_allocator *allocator);
void router_workspace_fini(struct router_workspace *space);
/* Frees most of the memory. Afterwards only router_workspace_fini may use the rows. */
void router_workspace_free_values(struct router_workspace *space);

/* Returns true if commands see a value that was written here, or no key, whatever is stored. */
static inline bool router_row_is_replaced(const struct router_row *row)
{
    return row->written && !row->keeps_value;
}

static inline const struct router_row_extra *router_row_extra(const struct router_row *row)
{
    static const struct router_row_extra none = {0};
    return row->extra != NULL ? row->extra : &none;
}

/* Returns true if commands see a large string, of which only `ranges` has bytes. */
static inline bool router_row_is_partial(const struct router_row *row)
{
    return row->extra != NULL && row->extra->ranges != NULL &&
           row->extra->ranges->stored_size != 0 && row->read == ROUTER_DEPTH_STAT &&
           !router_row_is_replaced(row);
}

/* Returns the row under whose key this row's collection is stored, if it has moved here. Otherwise NULL. */
struct router_row *router_row_origin(const struct router_row *row);
/* Returns the row whose key and version a read must name, to bring what this row wants. */
const struct router_row *router_row_to_read(const struct router_row *row);
/* Whether the stored collection of this row lives on under another key, or again under its own. */
bool router_row_has_heir(const struct router_row *row);

/* Returns the row's extra part for a change. Adds the part if the row has none. */
struct router_row_extra *router_row_edit_extra(struct router_row *row);
/* Sets fields.ahead_ms. The usual value, 0, takes no memory. */
void router_row_set_ahead(struct router_row *row, uint64_t ahead_ms);

/* NULL: no command has named the key. */
struct router_row *router_workspace_find(const struct router_workspace *space,
                                         struct base_bytes key);
/* Adds the row if there is none. */
struct router_row *router_workspace_row(struct router_workspace *space, struct base_bytes key);

/* Adds the row to space->wanted, unless so much of it was read. */
void router_workspace_want(struct router_workspace *space, struct router_row *row,
                           enum router_depth depth);
/* The same for a command on collections. Afterwards the row is whole, or partial. */
void router_workspace_want_head(struct router_workspace *space, struct router_row *row);
/* The same for as much as an operation needs, which may be nothing. */
void router_workspace_want_for(struct router_workspace *space, const struct wire_op *op);
/* The same for a command that reads one range of a string, which may be empty, and writes so many bytes. Afterwards
 * the row is whole, or partial with that range. */
void router_workspace_want_range(struct router_workspace *space, struct router_row *row,
                                 struct wire_positions positions, size_t written_size);
/* Appends a read that brings a later workspace so much of the row, or the bytes that commands have needed of it. */
void router_row_recall(const struct router_row *row, enum router_depth depth,
                       struct base_builder *ops);
/* Wants what such a read brings. Any other operation wants the key's version, and a PUT its value too. */
void router_workspace_want_again(struct router_workspace *space, const struct wire_op *op);
/* Call it before router_workspace_fill. If the result is of another version, and nothing depends on the first read of a
 * partial row, the result takes the place of that read. So a script that only reads a string meets no conflict. */
void router_row_renew(struct router_row *row, const struct wire_result *result);
/* Takes the result of the GET, FETCH or STAT that row->wanted asks for, and the clock of its answer. False:
 * an earlier read found another version, so the workspace must not be used any more. */
bool router_workspace_fill(struct router_workspace *space, struct router_row *row,
                           const struct wire_result *result, uint64_t clock);
/* Returns true if the row is as the encoded CHECK of a WATCH wants it. Only the commit can tell whether
 * it always was. */
bool router_workspace_is_as_watched(const struct router_workspace *space, struct base_bytes watch);
/* Has the commit check that CHECK, unless it has one for the key that goes further back. */
void router_workspace_watch(struct router_workspace *space, struct base_bytes watch);

/* Runs an operation through the row interface (lib/value/rows.h), at the time at which its row was read.
 * The result is valid until the next operation. NULL: too little of the row was read. Then nothing has
 * changed, and the row is in space->wanted. An expiry needs router_workspace_want_for before, since
 * only a read brings the time. */
const struct wire_result *router_workspace_run(struct router_workspace *space,
                                               const struct wire_op *op, uint32_t value_size_max);
/* Whether the condition of a CHECK holds now. Its row must have been read or written. */
bool router_workspace_holds(struct router_workspace *space, const struct wire_op *check);
/* Lends the value of a row that was read, so that a command can change it in place. */
struct base_builder router_workspace_lend(struct router_workspace *space, struct router_row *row);
/* Takes the lent value back. If it has changed, the key is written, and keeps its expiry. */
void router_workspace_take_back(struct router_workspace *space, struct router_row *row,
                                struct base_builder value, bool changed);
/* Writes bytes of a partial row. The key keeps its expiry. */
void router_workspace_write_range(struct router_workspace *space, struct router_row *row,
                                  uint64_t offset, struct base_bytes bytes);
/* Deletes `from`, and gives its value to `to` without a copy. `to` must just have been written. */
void router_workspace_move(struct router_row *from, struct router_row *to);
/* Deletes `from`, and gives its collection and its expiry to `to`, whose key must be in the same vnode. The stored pages
 * stay where they are. The collection must not have begun in this workspace. */
void router_workspace_move_collection(struct router_row *from, struct router_row *to);
/* Returns the row's pages, which may be none yet. */
struct router_pages *router_workspace_pages(struct router_workspace *space, struct router_row *row);

/* Gets a page of the row's collection, as router_pages_get does, and wants the row if it is missing. */
enum torc_status router_workspace_page(struct router_workspace *space, struct router_row *row,
                                       uint64_t number, uint64_t size,
                                       struct base_bytes *ret_page) TORC_MUST_CHECK;

/* Takes the changes of a command on a collection, as a bundle. */
void router_workspace_change(struct router_workspace *space, struct router_row *row,
                             struct base_bytes changes, bool replaces, bool adds);

/* Empties the list `noted`. */
void router_workspace_forget_writes(struct router_workspace *space);

/* Deletes a key, whatever it has. */
void router_workspace_erase(struct router_row *row);

/* Asserts the invariants of the rows. `has_all_answers`: router_workspace_fill has taken the answer to each read. */
void router_workspace_check(const struct router_workspace *space, bool has_all_answers);

#endif /* TORC_ROUTER_TRANSACTION_STATE_WORKSPACE_H */

/*
 * lib/collection/collection -- the value of one key while one command works on it.
 *
 * A collection gets each page that it needs from its source, and changes only copies. Afterwards
 * the caller takes the changes or drops them. So a command that fails, or lacks a page, leaves no trace.
 *
 * No function here or in tree.h returns an error. A failure is noted in `trouble`, and the function acts
 * as if the item were not there. After a missing page the command goes on, so that the source hears of
 * as many missing pages as possible in one run.
 */
#ifndef TORC_LIB_COLLECTION_COLLECTION_H
#define TORC_LIB_COLLECTION_COLLECTION_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/hash_table.h"
#include "lib/base/status.h"
#include "lib/collection/head.h"
#include "lib/collection/pace.h"
#include "lib/collection/page.h"

/* The time of a hash's fields while commands work on it (fields.h), by the clock of its shard. */
struct collection_clock {
    uint64_t now_ms;    /* Times to live count from here. */
    uint64_t judged_ms; /* A field has expired if its expiry is not later. At most now_ms. */
    uint64_t ahead_ms;  /* How far the shard's clock is ahead of Unix time. */
    bool
        keeps_expired; /* An expiry that has passed is stored like any other, and deletes nothing. */
    /* A time after COLLECTION_EXPIRY_MS_MAX becomes that time, and is no error. Only routers may set this: the
     * replicas of all versions must apply a command alike. */
    bool caps_expiry;

    /* Set by commands. */
    uint64_t until_ms;      /* Their results hold only before this time. 0: for ever. */
    uint64_t dropped_count; /* They have removed or overwritten so many expired fields. */
    bool has_set_expiry;
};

struct collection_config {
    const struct base_allocator *allocator;
    /* Gets a stored page, which is borrowed until the next call, and has about `size` bytes. TORC_IO: it
     * is not at hand. Any other failure counts as damage. NULL: the collection has no stored pages. */
    enum torc_status (*get)(void *context, uint64_t number, uint64_t size,
                            struct base_bytes *ret_page);
    void *context;
    uint64_t read_size_max;  /* Bytes of the pages that may be asked for. */
    uint64_t item_count_max; /* Items that may be got by their ranks. 0: any number. */
    uint32_t value_size_max; /* A page may be only a little larger. */
    uint32_t page_size;      /* For a collection that begins now. */
    uint64_t now_ms;
    struct collection_clock *clock; /* NULL: no field has expired. */
    struct collection_pace *pace;   /* May be NULL. */
    /* The source keeps all pages in memory until the command ends, so they are not copied for reading. With this, or
     * with item_count_max, a range that must pass a limit is refused before its first page is asked for. */
    bool keeps_pages;
    /* A removal goes through its range from left to right, as shards must below feature level 14. The first
     * page may then merge with each page of the range in turn, and so read them all. */
    bool cuts_in_order;
};

enum collection_node_state {
    COLLECTION_CLEAN,
    COLLECTION_DIRTY,
    COLLECTION_GONE,
    COLLECTION_MISSING
};

struct collection_node {
    struct collection_page page;
    uint64_t number; /* 0: a root. */
    enum collection_node_state state;
    int tree; /* 1 + the index of its tree. 0: no search has reached it yet. */
    /* The reference by which a search by rank came to it last, and the collection's `shape` then. */
    struct {
        uint64_t parent, index, shape;
    } reached;
};

enum collection_change {
    COLLECTION_UNCHANGED,
    COLLECTION_PATCHED,  /* The stored pages stay, as far as the changes do not name them. */
    COLLECTION_REPLACED, /* The stored value goes, with its expiry. */
    COLLECTION_DELETED,
};

/* Open, so that it can be embedded. It may be moved. */
struct collection {
    struct collection_config config;
    struct collection_head head; /* Without `size` and `roots`. The type may be STRING or NONE. */
    struct base_bytes string;    /* The value of a STRING. Borrowed. */
    /* TORC_IO: a page is missing. TORC_TOO_LARGE: a limit is passed. TORC_DAMAGED. */
    enum torc_status trouble;
    enum collection_change change;

    /* The rest is for this folder. */
    struct collection_node roots[COLLECTION_TREES];
    struct collection_node **nodes; /* In the order of their first use. */
    size_t node_count, node_capacity;
    struct base_hash_table by_number;
    uint64_t first_new_page, read_size, item_count;
    uint64_t shape; /* From 1 on. Each change counts it up, since references may move then. */
    struct base_builder garbage;
    struct base_builder
        keys[COLLECTION_TREES]; /* For the key that is being looked up in each tree. */
    /* The leaf of the last item that was got by its rank, and the rank of its first item. */
    struct {
        const struct collection_node *leaf;
        uint64_t rank;
    } last[COLLECTION_TREES];
};

/* Makes the value of a key that does not exist. */
void collection_init(struct collection *collection, const struct collection_config *config);
void collection_fini(struct collection *collection);

/* Give the key its stored value, right after collection_init. The head is copied. */
void collection_load(struct collection *collection, struct base_bytes head);
void collection_load_string(struct collection *collection, struct base_bytes value);
/* As collection_load, for a head that stays where it is until collection_fini. */
void collection_borrow(struct collection *collection, struct base_bytes head);

/* Drops the value, and begins an empty collection. Items that were borrowed are gone. */
void collection_start(struct collection *collection, enum base_type type);

/* Replaces the value by that of `from`, which was started and has no source. Finishes `from`. */
void collection_take(struct collection *collection, struct collection *from);

/* Notes a failure. Damage and limits outweigh a missing page. */
void collection_trouble(struct collection *collection, enum torc_status trouble);

/* Counts work (pace.h), and may pause. All searches of a stopped command fail, so its loops end. */
static inline void collection_spend(struct collection *collection, uint64_t work)
{
    if (!collection_pace_spend(collection->config.pace, work))
        collection_trouble(collection, TORC_TOO_LARGE);
}

/* The bytes of all items. */
static inline uint64_t collection_size(const struct collection *collection)
{
    return collection->roots[0].page.total_size + collection->roots[1].page.total_size;
}

/* Says what the command has done to the key. A collection without elements is deleted, unless it is a
 * stream or a long string. May set `trouble`; then the result means nothing. */
enum collection_change collection_end(struct collection *collection);

/* Appends a bundle (bundle.h) with the changes of a PATCHED or REPLACED collection. */
void collection_changes_write(const struct collection *collection, struct base_builder *out);

/* The same in several bundles, from *cursor = 0 on. It frees the pages that it has passed, so the trees
 * must not be used any more. False: this bundle was the last. */
bool collection_changes_take(struct collection *collection, size_t *cursor,
                             struct base_builder *out);

/* ---- For tree.c ---- */

/* Gets a child of an inner page. NULL: there is trouble. */
struct collection_node *collection_node_child(struct collection *collection,
                                              const struct collection_node *parent, size_t index);

/* NULL: the command has not used the page. */
struct collection_node *collection_node_find(const struct collection *collection, uint64_t number);
struct collection_node *collection_node_new(struct collection *collection, uint8_t level);

#endif /* TORC_LIB_COLLECTION_COLLECTION_H */

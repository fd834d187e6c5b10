/*
 * admin/data/history/extract/merge -- finds the rows that a cluster had at a complete point, in bounded memory.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_EXTRACT_MERGE_H
#define TORC_ADMIN_DATA_HISTORY_EXTRACT_MERGE_H

#include "admin/data/history/extract/salvage.h"
#include "admin/data/redis/sorter.h"

enum { ADMIN_HISTORY_SORT_MEMORY = 64 << 20 };

/* Takes one row, which is borrowed. False ends the walk. */
typedef bool (*admin_history_row_taker)(void *context, uint32_t vnode, const struct move_row *row);

/*
 * Gives `take` each key, page, table and row of code once, ascending by token. So a vnode's pages and its table come
 * before its keys. It shows its progress, and checks each vnode's number of rows.
 *
 * TORC_CLOSED: `take` has failed, or the function has printed what is wrong. Any other status is the reader's, and
 * no row was given.
 */
enum torc_status admin_history_merge(struct admin_history_reader *reader,
                                     const struct admin_history_state *state,
                                     const struct admin_workspace *space,
                                     admin_history_row_taker take, void *context) TORC_MUST_CHECK;

struct admin_history_merging {
    const struct admin_workspace *space;
    admin_history_row_taker take;
    void *context;
    /* Not NULL: it has given the state. The merge goes on after damage, and gives `doubt` the rows that may be outdated.
     * `take` then gets only one table, for vnode 0. */
    struct admin_history_salvage *salvage;
    admin_history_row_taker doubt;
    bool *is_inconsistent; /* May be NULL. It is set if a vnode has the wrong number of rows. */
    bool drops_strings;    /* Strings come without their values, which saves room. */
};

/* The same with more options. */
enum torc_status admin_history_merge_with(struct admin_history_reader *reader,
                                          const struct admin_history_state *state,
                                          const struct admin_history_merging *how) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_HISTORY_EXTRACT_MERGE_H */

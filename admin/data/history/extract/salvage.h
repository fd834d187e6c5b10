/*
 * admin/data/history/extract/salvage -- reads a point past damaged and missing objects, and finds the rows that are
 * still certain. ../README.md says why they are.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_EXTRACT_SALVAGE_H
#define TORC_ADMIN_DATA_HISTORY_EXTRACT_SALVAGE_H

#include "admin/data/history/read/reader.h"

/* The losses of the copy of a point. Set the first two fields, and the others to zero. */
struct admin_history_losses {
    void (*tell)(void *context, const char *text); /* Takes a sentence without a full stop. */
    void *context;
    uint64_t objects; /* Damaged or missing. */
    uint64_t vnodes;  /* They may lack keys whose names are not known. */
    uint64_t keys;    /* Left out, and named. */
    bool has_old_users;
    bool
        is_inconsistent; /* The copy has failed, because sound objects give a wrong number of rows. */
};

/* Names a row that is left out, unless it is a page or a table. `reason` continues the sentence. */
void admin_history_losses_add_key(struct admin_history_losses *losses, struct base_bytes key,
                                  const char *reason);

struct admin_salvaged_vnode {
    bool lacks_rows;
    uint64_t image; /* The point of the image that its changes go on top of. */
    uint64_t
        certain_from; /* Not 0: a row is certain only if this point or a later one has changed it. */
};

struct admin_history_salvage { /* Set the first three fields, and the others to zero. */
    struct admin_history_reader *reader;
    struct admin_history_span span;
    struct admin_history_losses *losses;
    struct admin_salvaged_vnode *vnodes;
    size_t vnode_count;
    uint64_t
        state_number; /* The point that the images, the users and the numbers of rows are from. */
};

/* Gets the state of a complete point. If that is lost, it gets the last earlier one, with the point's head. */
enum torc_status admin_history_salvage_state(struct admin_history_salvage *salvage,
                                             const struct admin_history_head *head,
                                             struct admin_history_state *state) TORC_MUST_CHECK;
/* Does what admin_history_read_rows does for that state, but goes on after damage. It uses `begin` and `row`. Only
 * afterwards does `vnodes` tell which rows are certain. */
enum torc_status
admin_history_salvage_rows(struct admin_history_salvage *salvage,
                           const struct admin_history_state *state,
                           const struct admin_history_visitor *visitor) TORC_MUST_CHECK;
void admin_history_salvage_fini(struct admin_history_salvage *salvage);

#endif /* TORC_ADMIN_DATA_HISTORY_EXTRACT_SALVAGE_H */

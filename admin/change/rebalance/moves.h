/*
 * admin/change/rebalance/moves -- finds the vnodes that are not where the cluster map wants them, how far each move
 * is, and why nothing moves. Pure: it uses only a map and the status of the groups' leaders.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_MOVES_H
#define TORC_ADMIN_CHANGE_REBALANCE_MOVES_H

#include <stddef.h>
#include <stdint.h>

#include "admin/cli/command.h"
#include "admin/cli/text.h"
#include "admin/client/status.h"

enum admin_move_step {
    ADMIN_MOVE_NONE,    /* The vnode is where it should be. */
    ADMIN_MOVE_WAITS,   /* The copy has not begun. */
    ADMIN_MOVE_COPIED,  /* The copy is running. Clients still use the vnode at its owner. */
    ADMIN_MOVE_SEALED,  /* Requests wait until the new owner has the last changes. */
    ADMIN_MOVE_CLEANED, /* The new owner has the vnode. The former owner deletes its copy. */
};

struct admin_move {
    uint32_t vnode, from, to;
    enum admin_move_step step;
    uint64_t sent_bytes, sent_rows, since_ms; /* Progress of the copy. 0: not begun, or unknown. */
    const char *obstacle; /* Why the move does not go on, borrowed from the status, or NULL. */
    bool differs;         /* The new copy differs from the old one, which is kept. */
};

/* Describes the step of a move: "waits for its turn" and so on, or "" for ADMIN_MOVE_NONE. */
const char *admin_move_step_text(const struct admin_move *move);

struct admin_moves {
    uint64_t map_version;
    struct admin_move *items; /* One per vnode. */
    uint32_t count;
    uint32_t left;           /* Vnodes that the map does not yet give to their target. */
    uint32_t copied, sealed; /* Vnodes in these steps. */
    uint32_t differing;
    uint64_t sent_bytes; /* Total of the running copies. */
    bool paused;
    bool may_be_missing;     /* As admin_moves_may_be_missing. */
    uint64_t bytes_max;      /* The throttle in force: bytes per second and source group. */
    bool balancer_throttles; /* That throttle is a setting of automatic balancing. */
    bool has_window;         /* The moves are automatic, and have a daily window. */
    uint64_t window_wait_ms; /* That window opens so much later. */
};

/* Reads the moves of all vnodes. The status must have a map, and must outlive the result. The caller
 * frees the result. */
void admin_moves_read(const struct admin_status *status, struct admin_moves *ret_moves);
void admin_moves_free(struct admin_moves *moves);

/* Whether vnodes move under the throttle or the window of automatic balancing. An open window counts too: it may
 * close before they have arrived. */
bool admin_moves_are_restrained(const struct admin_status *status);

/* True if the placement group has no leader. Then its newest orders may be on no node that answers, and a
 * map without moves proves nothing. */
bool admin_moves_may_be_missing(const struct admin_status *status);
#define ADMIN_MOVES_MISSING_TEXT                                                                   \
    admin_text("shard 0 (which keeps the cluster map) has no leader, so newer orders may be "      \
               "missing from the map; %s says what is wrong",                                      \
               ADMIN_COMMAND("status"))                                                            \
        .text

enum { ADMIN_REASONS_MAX = 8 };

struct admin_reasons {
    struct admin_text items[ADMIN_REASONS_MAX];
    size_t count;
};
/* Finds the faults of the cluster that hold moves up: groups without a leader, and full disks. Leaders
 * cannot report these for each vnode. With `only`, finds just those that concern this move. */
void admin_moves_faults(const struct admin_status *status, const struct admin_moves *moves,
                        const struct admin_move *only, struct admin_reasons *ret_reasons);
/* Explains why nothing moves although vnodes should: at least one reason, each with a remedy. */
void admin_moves_explain(const struct admin_status *status, const struct admin_moves *moves,
                         struct admin_reasons *ret_reasons);
/* Explains why one of the moves does not go on. There is no reason if it does, or if it waits for other
 * vnodes that move. */
void admin_moves_explain_one(const struct admin_status *status, const struct admin_moves *moves,
                             const struct admin_move *move, struct admin_reasons *ret_reasons);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_MOVES_H */

/*
 * admin/status/health -- judges the health of a cluster by the answers of its nodes, and says what an
 * operator can do.
 */
#ifndef TORC_ADMIN_STATUS_HEALTH_H
#define TORC_ADMIN_STATUS_HEALTH_H

#include <stddef.h>

#include "admin/client/status.h"
#include "admin/status/problems.h"

/* A note for each node, and two for the cluster. */
enum { ADMIN_NOTES_MAX = ADMIN_TARGET_NODES_MAX + 2, ADMIN_NOTE_SIZE = 320 };

struct admin_health {
    enum admin_health_state state;
    /* Problems of groups come before problems of single nodes. */
    struct admin_problem problems[ADMIN_PROBLEMS_MAX];
    size_t count, left_out; /* left_out: problems for which there was no room. */
    /* Notes remind the operator of commands that may be forgotten, such as the end of a pause of moves. They
     * are no faults, so they do not change `state`. */
    char notes[ADMIN_NOTES_MAX][ADMIN_NOTE_SIZE];
    size_t note_count;
};

void admin_health_judge(const struct admin_status *status, struct admin_health *ret_health);
/* Returns true if any node answered. Otherwise the cluster is judged unavailable, because programs
 * have to assume that. */
bool admin_health_is_known(const struct admin_status *status);
/* Describes the loading mark of the map, and returns `text`. NULL: there is no map or no mark. */
enum { ADMIN_LOADING_TEXT_SIZE = 512 };
const char *admin_loading_text(const Torc__Wire__Map *map, char text[ADMIN_LOADING_TEXT_SIZE]);
/* Returns "healthy", "degraded" or "unavailable". */
const char *admin_health_name(enum admin_health_state state);

#endif /* TORC_ADMIN_STATUS_HEALTH_H */

/*
 * admin/status/health -- judges the health of a cluster by the answers of its nodes, and says what an
 * operator can do.
 */
#ifndef TORC_ADMIN_STATUS_HEALTH_H
#define TORC_ADMIN_STATUS_HEALTH_H

#include <stddef.h>

#include "admin/client/status.h"

/* The values are exit statuses of `status --check`. 2 is left out: it means a wrong command
 * line. */
enum admin_health_state {
    ADMIN_HEALTHY = 0,
    ADMIN_UNAVAILABLE = 1, /* Some keys cannot be read or written. */
    ADMIN_DEGRADED = 3,    /* All keys can be used, but one more failure may change that. */
};

enum { ADMIN_PROBLEMS_MAX = 64, ADMIN_PROBLEM_SIZE = 2048, ADMIN_NOTE_SIZE = 256 };

struct admin_health {
    enum admin_health_state state;
    /* Problems of groups come before problems of single nodes. */
    char problems[ADMIN_PROBLEMS_MAX][ADMIN_PROBLEM_SIZE];
    size_t count, left_out; /* left_out: problems for which there was no room. */
    /* Reminds the operator of a command that may be forgotten, such as a pause of moves. "":
     * nothing. It is not a fault, so it does not change `state`. */
    char note[ADMIN_NOTE_SIZE];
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

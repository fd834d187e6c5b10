/*
 * admin/services/console/timeline -- tells what has happened in a cluster, by comparing its states
 * (admin/services/console/state.h): problems, pacing and errors of clients that began and ended, orders,
 * decisions, and changes of leaders, members and moves.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_TIMELINE_H
#define TORC_ADMIN_SERVICES_CONSOLE_TIMELINE_H

#include <jansson.h>
#include <stdint.h>

enum { ADMIN_TIMELINE_EVENTS_MAX = 1000 };

struct admin_timeline {
    /* The events of the last hour, the oldest first: at_ms, kind, tone, text. If there are too many,
     * routine ones go first, so that a thousand changes of leaders do not push their cause out. */
    json_t *events;
    json_t *problems;     /* Problems that have not ended, by code, node and shard. */
    json_t *leaderless;   /* Since when a shard has had no leader, by its number. */
    json_t *order;        /* The newest one that a state has had, or NULL. */
    json_int_t began_ms;  /* The time of the first look. */
    json_int_t lost_ms;   /* Since when no node has answered. 0: one does. */
    json_int_t unwell_ms; /* Since when the cluster is not healthy. 0: it is. */
    json_int_t moving_ms; /* Since when vnodes are to move. 0: none is. */
    uint64_t moved;       /* Vnodes that have moved since then. */
    /* When clients last got an error for which the cluster is to blame, and how many they have got. */
    json_int_t failed_ms;
    uint64_t failed; /* 0: they get none now. */
};

void admin_timeline_init(struct admin_timeline *timeline);
void admin_timeline_fini(struct admin_timeline *timeline);

/* Adds the events between two states, and sets `since_ms` in the problems of `state`. `before` is the
 * last state in which a node has answered, or NULL. `state` is NULL if none has answered now. */
void admin_timeline_add(struct admin_timeline *timeline, uint64_t at_ms, const json_t *before,
                        json_t *state);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_TIMELINE_H */

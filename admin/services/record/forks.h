/*
 * admin/services/record/forks -- notices that the cluster has gone back in time, and closes it if its standby was promoted.
 * admin/data/points/lineage.h says how the archive stores both.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_FORKS_H
#define TORC_ADMIN_SERVICES_RECORD_FORKS_H

#include "admin/data/points/lineage.h"
#include "admin/services/record/gaps.h"

struct recorder_forks { /* All zero at first. */
    /* The recorder sets these for the newest point. 0: unknown. */
    uint64_t settings_version, cut_us;
    struct recorder_job *job; /* It gets the notice, or stores it again. */
    uint64_t look_at_us;
    struct admin_history_notice notice; /* As the archive has it, if it is for this history. */
    uint64_t question,
        asked_version; /* The last request to close, and the settings that it would make. */
    uint64_t
        closed_version; /* Not 0: the cluster has closed, and the notice does not say so yet. */
};

/* Returns the field `recovery` of the point with these gaps, which follows the point `last`. */
uint64_t recorder_forks_lineage(const struct recorder_forks *forks,
                                const struct recorder_context *context,
                                const struct admin_history_head *last,
                                const struct recorder_gaps *gaps);
/* Heeds the notice of a promotion, and keeps `is_superseded` of the status up to date. Call it in each tick. */
void recorder_forks_watch(struct recorder_forks *forks, struct recorder_context *context,
                          uint64_t history);
/* Takes a RESULT. */
void recorder_forks_receive(struct recorder_forks *forks, const struct admin_answer *result);

#endif /* TORC_ADMIN_SERVICES_RECORD_FORKS_H */

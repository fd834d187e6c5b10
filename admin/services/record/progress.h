/*
 * admin/services/record/progress -- tells the nodes and the operator how far the recorder has come. A try that fails
 * now and then is normal, so only lasting trouble is told.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_PROGRESS_H
#define TORC_ADMIN_SERVICES_RECORD_PROGRESS_H

#include "admin/data/points/settings.h"
#include "admin/services/record/delays.h"
#include "admin/services/record/gaps.h"
#include "admin/services/record/images.h"

struct recorder_progress { /* Set `context`, `damage` and `failing_us`, and all else to zero. */
    struct recorder_context *context;
    const struct recorder_damage *damage;
    uint64_t failing_us; /* All tries have failed since then. BASE_NEVER: the last one has not. */
    bool is_of_archive;
    struct recorder_delays delays;
    /* That of the gap before the last point that was made, cut to what a point stores. */
    char cause[ADMIN_HISTORY_CAUSE_SIZE];
    uint64_t warned_us; /* When the operator was last told of that. 0: not yet. */
    struct admin_error warned;
    uint64_t report_at_us;
    uint64_t oldest_ms, keep_ms;
    /* Set by the recorder: what a try does that takes long. NULL: none does. */
    const char *slow_phase;
    enum wire_trouble gap_reason; /* That of the last point. NONE: it has no gap. */
    bool has_lasting_gaps;
    uint64_t tell_gap_at_us;
    bool is_known_complete; /* The operator knows that points are complete. */
};

/* The try has begun at `began_us`. A store may take long to give up, and that time counts as trouble too. */
void recorder_progress_failed(struct recorder_progress *progress, const struct admin_error *failure,
                              uint64_t began_us);
/* Call it when a point is made. Returns why a gap lies between `before` and that point, or "" if none does. */
const char *recorder_progress_cause(struct recorder_progress *progress,
                                    const struct admin_history_head *before,
                                    const struct admin_history_head *head);
/* The point has become durable. */
void recorder_progress_recorded(struct recorder_progress *progress,
                                const struct admin_history_head *head,
                                const struct recorder_gaps *gaps);
/* Sends a ToolReport to all nodes if one is due. Call it in each tick. */
void recorder_progress_report(struct recorder_progress *progress,
                              const struct admin_history_head *head,
                              const struct recorder_images *images);

#endif /* TORC_ADMIN_SERVICES_RECORD_PROGRESS_H */

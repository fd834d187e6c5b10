#include "admin/services/record/progress.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    TROUBLE_US = 3000000, /* Longer than an election. */
    WARN_US_MIN = 10000000,
    WARN_US_MAX = 300000000,
    GAP_WARN_US = 60000000,
    REPORT_US = 2000000,
};

static bool is_in_trouble(const struct recorder_progress *progress)
{
    return progress->failing_us != BASE_NEVER &&
           progress->context->client.now_us - progress->failing_us >= TROUBLE_US;
}

void recorder_progress_failed(struct recorder_progress *progress, const struct admin_error *failure,
                              uint64_t began_us)
{
    struct recorder_context *context = progress->context;
    context->status.failure = *failure;
    context->status.failed_tries++;
    progress->is_of_archive = failure->kind == RECORDER_OF_ARCHIVE;
    context->status.archive_failures += progress->is_of_archive;
    progress->failing_us = base_earlier(progress->failing_us, began_us);
    uint64_t pause_us =
        strcmp(progress->warned.text, failure->text) == 0 ? WARN_US_MAX : WARN_US_MIN;
    if (!is_in_trouble(progress) || context->status.end != ADMIN_RECORDER_RUNS ||
        (progress->warned_us != 0 && context->client.now_us - progress->warned_us < pause_us))
        return;
    progress->warned_us = context->client.now_us;
    progress->report_at_us = 0;
    progress->warned = *failure;
    recorder_note(context, "history_waits", true, "no point for %" PRIu64 " s: %s",
                  (context->client.now_us - progress->failing_us) / 1000000, failure->text);
}

/* Journals that are too small for the load make a gap in each point, and the log must not get a line for each. */
static void gaps_tell(struct recorder_progress *progress, const struct admin_history_head *head,
                      const struct recorder_gaps *gaps)
{
    struct recorder_context *context = progress->context;
    bool is_repeated = progress->gap_reason == gaps->reason;
    progress->gap_reason = gaps->count > 0 && !gaps->is_first ? gaps->reason : WIRE_TROUBLE_NONE;
    progress->has_lasting_gaps = is_repeated && progress->gap_reason != WIRE_TROUBLE_NONE;
    if (gaps->is_first)
        recorder_note(context, "history_begun", false, "point %" PRIu64 " begins the history%s",
                      head->number,
                      head->vnodes_missing > 0 ? "; the recorder now reads all keys" : "");
    if (progress->gap_reason == WIRE_TROUBLE_NONE)
        return;
    context->status.gaps += gaps->count;
    context->status.mismatches += gaps->mismatch_count;
    if (!progress->is_known_complete && context->client.now_us < progress->tell_gap_at_us)
        return;
    progress->tell_gap_at_us = context->client.now_us + GAP_WARN_US;
    progress->is_known_complete = false;
    recorder_note(context, "history_gap", true,
                  "at point %" PRIu64 ", %u vnodes need a new image: %s", head->number, gaps->count,
                  admin_trouble(gaps->reason).text);
}

const char *recorder_progress_cause(struct recorder_progress *progress,
                                    const struct admin_history_head *before,
                                    const struct admin_history_head *head)
{
    static const char *const causes[RECORDER_DELAYS] = {
        [RECORDER_ABSENT] = "no recorder was running",
        [RECORDER_RESTS] = "slow or distant nodes had used up the time for pauses",
        [RECORDER_READS] = "the recorder was copying a backlog of changes",
        [RECORDER_STORES] = "the recorder was waiting for the archive"};
    uint64_t step_ms = before->number == 0 ? 0 : head->time_ms - before->time_ms;
    enum recorder_delay delay = recorder_delays_longest(&progress->delays, step_ms);
    ADMIN_STORE(progress->cause, "%s",
                !admin_history_is_pause(step_ms, before->interval_ms) ? ""
                : delay == RECORDER_FAILS ? progress->context->status.failure.text
                                          : causes[delay]);
    return progress->cause;
}

/* Each gap that `history list` shows gets a line with its cause, and so does each trouble that the log has named. */
static void pause_tell(struct recorder_progress *progress, const struct admin_history_head *before,
                       const struct admin_history_head *head)
{
    struct recorder_context *context = progress->context;
    bool is_gap = progress->cause[0] != '\0';
    recorder_delays_recorded(&progress->delays);
    if (is_gap || progress->warned_us != 0)
        recorder_note(context, "history_resumed", false,
                      "point %" PRIu64 " is recorded, after %" PRIu64 " s without one: %s",
                      head->number,
                      is_gap ? (head->time_ms - before->time_ms) / 1000
                             : (context->client.now_us - progress->failing_us) / 1000000,
                      is_gap ? progress->cause : context->status.failure.text);
}

void recorder_progress_recorded(struct recorder_progress *progress,
                                const struct admin_history_head *head,
                                const struct recorder_gaps *gaps)
{
    struct recorder_context *context = progress->context;
    pause_tell(progress, &gaps->before->head, head);
    gaps_tell(progress, head, gaps);
    bool is_restorable = head->vnodes_missing == 0 && !progress->damage->is_healing;
    if (is_restorable && !progress->is_known_complete)
        recorder_note(context, "history_complete", false,
                      "point %" PRIu64 " and the following ones can be restored", head->number);
    progress->is_known_complete |= is_restorable;
    if (progress->oldest_ms == 0 && head->last_complete == head->number &&
        gaps->before->head.last_complete == 0)
        progress->oldest_ms = head->time_ms;
    context->status.points++;
    context->status.failure.text[0] = '\0';
    progress->failing_us = BASE_NEVER;
    progress->warned_us = progress->report_at_us = 0;
}

static const char *phase_of(const struct recorder_progress *progress,
                            const struct recorder_images *images)
{
    if (is_in_trouble(progress))
        return progress->is_of_archive ? "waiting for the archive" : "waiting for the cluster";
    if (progress->slow_phase != NULL)
        return progress->slow_phase;
    return images->burst != NULL ? "recording, and reading images" : "recording";
}

/* Only the failures of the archive have no code. */
static struct wire_reason reason_of(const struct recorder_progress *progress,
                                    const struct admin_history_head *head,
                                    const struct recorder_images *images)
{
    if (is_in_trouble(progress))
        return ADMIN_REASON_OR(&progress->context->status.failure, ARCHIVE_FAILS);
    if (progress->has_lasting_gaps)
        return wire_reason_of(progress->gap_reason, "");
    if (head->vnodes_missing > 0 || progress->damage->is_healing)
        return ADMIN_REASON_OR(&images->failure, ARCHIVE_FAILS);
    return (struct wire_reason){};
}

void recorder_progress_report(struct recorder_progress *progress,
                              const struct admin_history_head *head,
                              const struct recorder_images *images)
{
    struct recorder_context *context = progress->context;
    const struct cluster_map *map = context->client.map;
    /* A recorder that the cluster will refuse must not replace the report of the right one. */
    if (context->config.is_for_switch || !context->status.has_history)
        return;
    if (context->client.now_us >= progress->report_at_us) {
        struct admin_tool_report report = {.kind = ADMIN_TOOL_RECORDER,
                                           .phase = phase_of(progress, images),
                                           .reason = reason_of(progress, head, images),
                                           .interval_ms = context->config.interval_ms,
                                           .point = head->last_complete,
                                           .point_ms = head->last_complete_ms,
                                           .oldest_ms = progress->oldest_ms,
                                           .vnodes_missing = head->number == 0
                                                                 ? UINT32_C(1) << map->vnode_bits
                                                                 : head->vnodes_missing,
                                           .keep_ms = progress->keep_ms,
                                           .is_superseded = context->status.is_superseded};
        recorder_damage_report(progress->damage, &report);
        cut_tell_report(&context->client, &report);
        progress->report_at_us = context->client.now_us + REPORT_US;
    }
    cut_wake_at(&context->client, progress->report_at_us);
}

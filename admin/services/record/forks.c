#include "admin/services/record/forks.h"

#include <inttypes.h>

#include "admin/data/points/lineage.h"
#include "lib/base/assert.h"

enum {
    LOOK_US = 5000000,
    RESTART_US_MIN = 1500000, /* No shard starts from other disks and takes writes in less time. */
};

/* Returns the evidence that the cluster has lost writes of the last point, or NULL. */
static const char *rewind_find(const struct recorder_forks *forks, const struct cluster_map *map,
                               const struct admin_history_head *last,
                               const struct recorder_gaps *gaps)
{
    /* Stopping a history and beginning the next one each raise the version. */
    if (last->history != map->settings.history.id && forks->settings_version != 0 &&
        map->settings.version < forks->settings_version + 2)
        return "it has forgotten its history";
    if (gaps->has_shorter_journal)
        return "a journal ends earlier than it did";
    /* New writes may have filled the journal up to its old end. Damage has the same signs, but needs no restart. */
    bool differs = gaps->mismatch_count > 0;
    for (size_t i = 0; i < gaps->survey->shard_count; i++)
        differs |= gaps->survey->shards[i].is_unreadable;
    bool may_have_restarted =
        forks->cut_us == 0 || gaps->survey->views.taken_us - forks->cut_us >= RESTART_US_MIN;
    return differs && may_have_restarted ? "its journals do not lead from that point to its keys"
                                         : NULL;
}

uint64_t recorder_forks_lineage(const struct recorder_forks *forks,
                                const struct recorder_context *context,
                                const struct admin_history_head *last,
                                const struct recorder_gaps *gaps)
{
    const struct cluster_map *map = context->map;
    bool has_recovered = admin_history_recoveries(last->recovery) != map->recovery.ended;
    const char *evidence = has_recovered ? NULL : rewind_find(forks, map, last, gaps);
    if (evidence != NULL)
        recorder_note(context, "history_forked", true,
                      "the cluster may have lost writes of point %" PRIu64
                      ", as after a start from old disks: %s. Standbys stop at that point",
                      last->number, evidence);
    return admin_history_lineage(map->recovery.ended,
                                 admin_history_rewinds(last->recovery) + (evidence != NULL));
}

static void notice_take(struct recorder_context *context, const struct admin_record_job *job,
                        uint64_t history)
{
    const struct admin_history_notice notice = admin_history_notice_of(history);
    size_t size = strlen(notice.text);
    TORC_ASSERT(job->kind == ADMIN_RECORD_GET);
    if (job->status != ADMIN_OBJECTS_OK && job->status != ADMIN_OBJECTS_NOT_FOUND)
        return;
    bool is_superseded = job->bytes.size >= size && memcmp(job->bytes.data, notice.text, size) == 0;
    if (is_superseded && !context->status.is_superseded)
        recorder_note(context, "history_forked", true,
                      "a standby of this cluster was promoted, so two clusters may take writes. "
                      "Keep clients away from this one");
    context->status.is_superseded = is_superseded;
}

void recorder_forks_watch(struct recorder_forks *forks, struct recorder_context *context,
                          uint64_t history)
{
    if (!context->config.watches_promotion || !context->status.has_history)
        return;
    if (forks->job == NULL && context->now_us >= forks->look_at_us)
        forks->job = recorder_job_begin(context, ADMIN_RECORD_GET,
                                        (struct admin_history_name){ADMIN_HISTORY_PROMOTED},
                                        base_bytes_of(NULL, 0));
    if (forks->job != NULL && forks->job->is_done) {
        notice_take(context, &forks->job->job, history);
        recorder_job_drop(context, forks->job);
        forks->job = NULL;
        forks->look_at_us = context->now_us + LOOK_US;
    }
    if (forks->job == NULL)
        recorder_wake_at(context, forks->look_at_us);
}

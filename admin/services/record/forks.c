#include "admin/services/record/forks.h"

#include <inttypes.h>

#include "admin/cli/command.h"
#include "ring/cluster/settings.h"

enum {
    LOOK_US = 1000000,        /* Two sites may take writes for so long. */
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
    for (size_t i = 0; i < gaps->snapshot->shard_count; i++)
        differs |= gaps->snapshot->shards[i].is_unreadable;
    bool may_have_restarted =
        forks->cut_us == 0 || gaps->snapshot->views.taken_us - forks->cut_us >= RESTART_US_MIN;
    return differs && may_have_restarted ? "its journals do not lead from that point to its keys"
                                         : NULL;
}

uint64_t recorder_forks_lineage(const struct recorder_forks *forks,
                                const struct recorder_context *context,
                                const struct admin_history_head *last,
                                const struct recorder_gaps *gaps)
{
    const struct cluster_map *map = context->client.map;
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

/* ---- The notice of a promotion ---- */

static void job_begin(struct recorder_forks *forks, struct recorder_context *context,
                      enum admin_record_job_kind kind, struct base_bytes bytes)
{
    forks->job = recorder_job_begin(context, kind,
                                    (struct admin_history_name){ADMIN_HISTORY_PROMOTED}, bytes);
}

/* Without this, the notice would close the cluster again after an operator has opened it. */
static void closure_store(struct recorder_forks *forks, struct recorder_context *context)
{
    struct base_builder bytes = base_builder_empty(context->allocator);
    struct admin_history_notice notice = forks->notice;
    notice.closed_version = forks->closed_version;
    admin_history_notice_write(&notice, &bytes);
    job_begin(forks, context, ADMIN_RECORD_PUT, base_builder_bytes(&bytes));
    base_builder_fini(&bytes);
}

/* An operator may open the cluster before the recorder has seen the map with the mark. */
void recorder_forks_receive(struct recorder_forks *forks, const struct admin_answer *result)
{
    if (forks->question == 0 || result->id != forks->question || result->status != TORC_OK)
        return;
    forks->question = forks->look_at_us = 0;
    forks->closed_version = forks->asked_version;
}

/* A notice closes the cluster once. It counts again if old disks have taken the cluster back behind that moment. */
static void notice_heed(struct recorder_forks *forks, struct recorder_context *context)
{
    const struct cluster_map *map = context->client.map;
    const struct admin_history_notice *notice = &forks->notice;
    bool is_closed = cluster_map_is_superseded(map);
    bool can_close = notice->standby != 0 && map->feature_level >= CLUSTER_LEVEL_SAFE;
    if (notice->standby == 0)
        forks->closed_version = 0;
    else if (is_closed &&
             (notice->closed_version == 0 || notice->closed_version > map->settings.version))
        forks->closed_version = map->settings.version;
    uint64_t closed_version =
        forks->closed_version != 0 ? forks->closed_version : notice->closed_version;
    bool counts =
        notice->history != 0 && (closed_version == 0 || map->settings.version < closed_version);
    if (counts && !context->status.is_superseded)
        recorder_note(context, "history_forked", true,
                      "a standby of this cluster was promoted, so %s",
                      can_close ? admin_text("this cluster closes. %s says what to do",
                                             ADMIN_COMMAND("status"))
                                      .text
                                : "two clusters may take writes. Keep clients away from this one");
    context->status.is_superseded = counts || is_closed;
    /* Another mark keeps clients out too, until its command ends it. */
    if (counts && can_close && !cluster_map_is_loading(map)) {
        forks->question = cut_place_superseded(&context->client);
        forks->asked_version = map->settings.version + 1;
    }
}

static void job_end(struct recorder_forks *forks, struct recorder_context *context,
                    uint64_t history)
{
    const struct admin_record_job *job = &forks->job->job;
    if (job->status == ADMIN_OBJECTS_OK || job->status == ADMIN_OBJECTS_NOT_FOUND) {
        const struct admin_history_notice notice =
            admin_history_notice_read(base_builder_bytes(&job->bytes));
        forks->notice = notice.history == history ? notice : (struct admin_history_notice){0};
        if (notice.closed_version == forks->closed_version)
            forks->closed_version = 0;
    }
    recorder_job_drop(context, forks->job);
    forks->job = NULL;
    notice_heed(forks, context);
}

void recorder_forks_watch(struct recorder_forks *forks, struct recorder_context *context,
                          uint64_t history)
{
    if (!context->config.watches_promotion || !context->status.has_history)
        return;
    if (forks->job != NULL && forks->job->is_done)
        job_end(forks, context, history);
    if (forks->job == NULL && context->client.now_us >= forks->look_at_us) {
        forks->look_at_us = context->client.now_us + LOOK_US;
        if (forks->closed_version != 0 && forks->notice.standby != 0)
            closure_store(forks, context);
        else
            job_begin(forks, context, ADMIN_RECORD_GET, base_bytes_of(NULL, 0));
    }
    if (forks->job == NULL)
        cut_wake_at(&context->client, forks->look_at_us);
}

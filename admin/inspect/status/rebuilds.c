#include "admin/inspect/status/rebuilds.h"

#include <inttypes.h>

#include "lib/base/minmax.h"
#include "ring/plan/nodes/repair.h"

enum { STALLED_MS_MIN = 3000 }; /* A shorter pause may be that of a slow disk, or of a low rate. */

void admin_rebuilds_add(struct admin_rebuilds *rebuilds, const struct admin_node_report *report)
{
    double shards_left = 0, shards_per_ms = 0; /* Shards are about equal in size. */
    uint64_t after_copy_ms = 0, catch_up_ms = 0;
    for (size_t i = 0; report != NULL && i < report->replica_count; i++) {
        const struct admin_rebuild *rebuild = report->replicas[i].rebuild;
        if (rebuild == NULL)
            continue;
        rebuilds->count++;
        rebuilds->bytes += rebuild->bytes;
        if (rebuild->stalled_ms >= STALLED_MS_MIN && rebuild->stalled_ms > rebuilds->stalled_ms)
            rebuilds->stalled_ms = rebuild->stalled_ms;
        if (rebuild->copies > rebuilds->copies) {
            rebuilds->copies = rebuild->copies;
            rebuilds->copies_group = report->replicas[i].group;
        }
        if (rebuild->catches_up) {
            rebuilds->catching_up++;
            rebuilds->behind_bytes += rebuild->behind_bytes;
            catch_up_ms = base_max(catch_up_ms, rebuild->catch_up_ms + 1);
            continue;
        }
        after_copy_ms = base_max(after_copy_ms, rebuild->catch_up_ms);
        if (report->replicas[i].group == 0 || rebuild->per_mille > 1000)
            continue;
        shards_left += 1 - rebuild->per_mille / 1000.0;
        if (rebuild->running_ms == 0)
            continue;
        shards_per_ms += rebuild->per_mille / 1000.0 / (double)rebuild->running_ms;
        rebuilds->bytes_per_second += rebuild->bytes * 1000 / rebuild->running_ms;
    }
    if (report != NULL)
        rebuilds->missing_bytes += report->rebuilds_missing_bytes;
    /* A replica catches up while the next one is copied, so only the last catch-up adds to the time. */
    uint64_t left_ms = shards_left > 0 ? 0 : catch_up_ms;
    if (shards_per_ms > 0)
        left_ms =
            base_max((uint64_t)(shards_left / shards_per_ms) + 1 + after_copy_ms, catch_up_ms);
    rebuilds->left_ms = base_max(rebuilds->left_ms, left_ms); /* Nodes receive side by side. */
    if (rebuilds->stalled_ms != 0 || rebuilds->missing_bytes != 0)
        rebuilds->left_ms = 0;
}

static struct admin_text catch_up_text(const struct admin_rebuilds *rebuilds, const char *noun)
{
    struct admin_text text =
        admin_text("replaying %s of log for %" PRIu64 " copied %s",
                   admin_bytes(rebuilds->behind_bytes).text, rebuilds->count, noun);
    if (rebuilds->stalled_ms != 0)
        admin_text_add(&text, ", but has not advanced for %s",
                       admin_duration(rebuilds->stalled_ms).text);
    else
        admin_text_add(&text, ", about %s left", admin_duration(rebuilds->left_ms).text);
    return text;
}

struct admin_text admin_rebuilds_text(const struct admin_rebuilds *rebuilds)
{
    struct admin_text text = {""};
    const char *noun = rebuilds->count == 1 ? "replica" : "replicas";
    if (rebuilds->count == 0)
        return text;
    if (rebuilds->missing_bytes != 0)
        text = admin_text("waiting to copy %" PRIu64 " %s: %s of room are missing on disk",
                          rebuilds->count, noun, admin_bytes(rebuilds->missing_bytes).text);
    else if (rebuilds->catching_up == rebuilds->count)
        text = catch_up_text(rebuilds, noun);
    else if (rebuilds->stalled_ms != 0)
        text = admin_text("copying %" PRIu64 " %s, but a snapshot has not advanced for %s",
                          rebuilds->count, noun, admin_duration(rebuilds->stalled_ms).text);
    else if (rebuilds->left_ms == 0)
        text = admin_text("about to copy %" PRIu64 " %s", rebuilds->count, noun);
    else
        text = admin_text("copying %" PRIu64 " %s at %s/s, about %s left", rebuilds->count, noun,
                          admin_bytes(rebuilds->bytes_per_second).text,
                          admin_duration(rebuilds->left_ms).text);
    if (rebuilds->copies > 1)
        admin_text_add(&text, "; the copy of shard %u began again (attempt %u)",
                       rebuilds->copies_group, rebuilds->copies);
    return text;
}

void admin_rebuilds_note_large(const struct admin_status *status, struct admin_health *health)
{
    const struct admin_replica_report *largest = NULL;
    uint32_t count = 0;
    for (struct admin_shard shard = {0};
         status->map != NULL && admin_status_visit_shard(status, &shard);) {
        const struct admin_replica_report *size = shard.size;
        if (!size->knows_bytes || size->bytes <= CLUSTER_REPAIR_SHARD_BYTES_MAX)
            continue;
        count++;
        if (largest == NULL || size->bytes > largest->bytes)
            largest = size;
    }
    if (largest != NULL)
        ADMIN_HEALTH_NOTE(health, SHARDS_LARGE, count, count == 1 ? "shard is" : "shards are",
                          largest->group, admin_bytes(largest->bytes).text);
}

#include "admin/inspect/status/rebuilds.h"

#include <inttypes.h>

#include "admin/cli/report.h"
#include "admin/client/status.h"

enum { STALLED_MS_MIN = 3000 }; /* A shorter pause may be that of a slow disk, or of a low rate. */

void admin_rebuilds_add(struct admin_rebuilds *rebuilds, const Torc__Wire__StatusReply *reply)
{
    double shards_left = 0, shards_per_ms = 0; /* Shards are about equal in size. */
    for (size_t i = 0; reply != NULL && i < reply->n_replicas; i++) {
        const Torc__Wire__Rebuild *rebuild = reply->replicas[i]->rebuild;
        if (rebuild == NULL)
            continue;
        rebuilds->count++;
        rebuilds->bytes += rebuild->bytes;
        if (rebuild->stalled_ms >= STALLED_MS_MIN && rebuild->stalled_ms > rebuilds->stalled_ms)
            rebuilds->stalled_ms = rebuild->stalled_ms;
        if (reply->replicas[i]->group == 0 || rebuild->per_mille > 1000)
            continue;
        shards_left += 1 - rebuild->per_mille / 1000.0;
        if (rebuild->running_ms == 0)
            continue;
        shards_per_ms += rebuild->per_mille / 1000.0 / (double)rebuild->running_ms;
        rebuilds->bytes_per_second += rebuild->bytes * 1000 / rebuild->running_ms;
    }
    if (reply != NULL)
        rebuilds->missing_bytes += admin_status_counter(reply, "rebuilds_missing_bytes");
    /* Nodes receive side by side. */
    uint64_t left_ms = shards_per_ms > 0 ? (uint64_t)(shards_left / shards_per_ms) + 1 : 0;
    if (left_ms > rebuilds->left_ms)
        rebuilds->left_ms = left_ms;
    if (rebuilds->stalled_ms != 0 || rebuilds->missing_bytes != 0)
        rebuilds->left_ms = 0;
}

const char *admin_rebuilds_text(const struct admin_rebuilds *rebuilds,
                                char text[ADMIN_REBUILDS_TEXT_SIZE])
{
    char rate[ADMIN_NUMBER_SIZE], left[ADMIN_NUMBER_SIZE];
    const char *noun = rebuilds->count == 1 ? "replica" : "replicas";
    if (rebuilds->count == 0)
        text[0] = '\0';
    else if (rebuilds->missing_bytes != 0)
        (void)snprintf(text, ADMIN_REBUILDS_TEXT_SIZE,
                       "waiting to copy %" PRIu64 " %s: %s of room are missing on disk",
                       rebuilds->count, noun, admin_bytes(rebuilds->missing_bytes, left));
    else if (rebuilds->stalled_ms != 0)
        snprintf(text, ADMIN_REBUILDS_TEXT_SIZE,
                 "copying %" PRIu64 " %s, but a snapshot has not advanced for %s", rebuilds->count,
                 noun, admin_duration(rebuilds->stalled_ms, left));
    else if (rebuilds->left_ms == 0)
        snprintf(text, ADMIN_REBUILDS_TEXT_SIZE, "about to copy %" PRIu64 " %s", rebuilds->count,
                 noun);
    else
        snprintf(text, ADMIN_REBUILDS_TEXT_SIZE, "copying %" PRIu64 " %s at %s/s, about %s left",
                 rebuilds->count, noun, admin_bytes(rebuilds->bytes_per_second, rate),
                 admin_duration(rebuilds->left_ms, left));
    return text;
}

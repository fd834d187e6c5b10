#include "admin/change/rebalance/past_moves.h"

#include <string.h>

#include "admin/cli/json.h"

/* ---- Summing ---- */

static void outage_add(struct admin_past_moves *past, uint32_t ms, uint64_t vnodes)
{
    size_t at = 0;
    while (at < past->outage_count && past->outages[at].ms < ms)
        at++;
    if (at == past->outage_count || past->outages[at].ms != ms) {
        if (past->outage_count == ADMIN_OUTAGES_MAX) /* No node has so many buckets. */
            return;
        memmove(&past->outages[at + 1], &past->outages[at],
                (past->outage_count - at) * sizeof(past->outages[0]));
        past->outages[at] = (struct admin_outage){.ms = ms};
        past->outage_count++;
    }
    past->outages[at].vnodes += vnodes;
    past->vnodes += vnodes;
}

/* Finds the replica in an earlier status of the same process, which has counted on since then. */
static const struct admin_replica_report *replica_before(const struct admin_status *before,
                                                         const struct admin_visit *now)
{
    for (struct admin_visit at = {0}; before != NULL && admin_status_visit_replica(before, &at);) {
        if (at.report->node == now->report->node &&
            at.report->incarnation == now->report->incarnation &&
            at.replica->group == now->replica->group &&
            at.replica->replica == now->replica->replica)
            return at.replica;
    }
    return &admin_unreported;
}

static uint64_t vnodes_before(const struct admin_replica_report *before, uint32_t ms)
{
    for (size_t i = 0; i < before->outage_count; i++) {
        if (before->outages[i].ms == ms)
            return before->outages[i].vnodes;
    }
    return 0;
}

static uint64_t rise(uint64_t before, uint64_t now)
{
    return now > before ? now - before : 0;
}

static void replica_take(struct admin_past_moves *past, const struct admin_replica_report *replica,
                         const struct admin_replica_report *before)
{
    past->uncompared += rise(before->uncompared, replica->uncompared);
    past->counted_vnodes += rise(before->moved_vnodes, replica->moved_vnodes);
    past->keys += rise(before->moved_keys, replica->moved_keys);
    past->bytes += rise(before->moved_bytes, replica->moved_bytes);
    for (size_t i = 0; i < replica->outage_count; i++) {
        const struct admin_outage *outage = &replica->outages[i];
        uint64_t vnodes = vnodes_before(before, outage->ms);
        if (outage->vnodes > vnodes)
            outage_add(past, outage->ms, outage->vnodes - vnodes);
    }
}

void admin_past_moves_read(const struct admin_status *status, const struct admin_status *before,
                           uint32_t shard, struct admin_past_moves *ret_past)
{
    *ret_past = (struct admin_past_moves){.vnodes = 0};
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (shard == 0 || at.replica->group == shard)
            replica_take(ret_past, at.replica, replica_before(before, &at));
    }
}

/* ---- Telling ---- */

uint32_t admin_past_moves_median_ms(const struct admin_past_moves *past)
{
    uint64_t vnodes = 0;
    for (size_t i = 0; i < past->outage_count; i++) {
        vnodes += past->outages[i].vnodes;
        if (vnodes >= past->vnodes - vnodes)
            return past->outages[i].ms;
    }
    return 0;
}

uint32_t admin_past_moves_worst_ms(const struct admin_past_moves *past)
{
    return past->outage_count == 0 ? 0 : past->outages[past->outage_count - 1].ms;
}

json_t *admin_past_moves_json(const struct admin_past_moves *past)
{
    json_t *times = json_array();
    for (size_t i = 0; i < past->outage_count; i++)
        ADMIN_JSON_APPEND(times, "ms", past->outages[i].ms, "vnodes", past->outages[i].vnodes);
    return ADMIN_JSON("vnodes", past->vnodes, "median_ms", admin_past_moves_median_ms(past),
                      "worst_ms", admin_past_moves_worst_ms(past), "times", times);
}

#include "shard/leader/gap.h"

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "shard/leader/stuck_locks.h"
#include "shard/machine/locks/stages.h"

/* Behind a stage that is open for so long, short requests time out anyway. Other long transactions may have
 * other keys, and need not wait for it. */
enum { OPEN_AGE_MAX_MS = 5000 };

/* The shards of a long transaction do not finish at the same time. So a waiter that finds its keys free here
 * may still fail in another shard, and the gap must last until its next try. A place stays with the older of two
 * waiters, or many new ones would hide that it starves. */
void shard_gap_note(struct shard_gap *gap, struct shard_machine *machine,
                    const struct wire_request *request, uint64_t stamp)
{
    struct shard_gap_waiter *known = &gap->waiters[request->last_time % SHARD_GAP_WAITERS];
    uint64_t now_ms = base_hlc_to_ms(stamp);
    bool meets_lock = shard_meets_staged_lock(machine, request);
    bool is_stuck = meets_lock && shard_meets_stuck_lock(machine, request, NULL, stamp);
    if (meets_lock && request->last_time != known->last_time &&
        (is_stuck || request->last_time < known->last_time ||
         now_ms >= known->last_ms + SHARD_GAP_MS))
        *known = (struct shard_gap_waiter){request->last_time,
                                           .starves_at_ms = now_ms + SHARD_GAP_PATIENCE_MS};
    gap->has_waiter |= is_stuck;
    if (request->last_time == 0 || request->last_time != known->last_time ||
        wire_request_is_staged(request))
        return;
    known->last_ms = now_ms;
    known->starves_at_ms = is_stuck ? now_ms : known->starves_at_ms;
    gap->has_waiter |= now_ms >= known->starves_at_ms;
}

static bool has_committed(const struct shard_machine *machine, uint64_t began_us)
{
    for (const struct shard_stage *at = shard_stages_first(machine); at != NULL; at = at->next) {
        if (at->state == SHARD_STAGE_COMMITTED &&
            base_key_stage_id(base_bytes_of(at->key, sizeof(at->key))).time == began_us)
            return true;
    }
    return false;
}

void shard_gap_turn(struct shard_gap *gap, const struct shard_machine *machine, uint64_t now_ms)
{
    gap->has_begun &= now_ms < gap->until_ms;
    if (gap->has_waiter)
        gap->until_ms = now_ms + SHARD_GAP_MS;
    gap->has_waiter = false;
    if (now_ms < gap->until_ms)
        gap->has_begun |= shard_stages_are_committing(machine);
    /* Otherwise the next oldest would wait for a transaction that is over, and could not take its place. */
    if (now_ms < gap->next_until_ms && has_committed(machine, gap->next_unix_us))
        gap->next_until_ms = 0;
}

static bool has_old_open_stage(const struct shard_machine *machine, uint64_t stamp)
{
    const struct shard_stage *stage = shard_stages_first(machine);
    while (stage != NULL &&
           (stage->state != SHARD_STAGE_OPEN ||
            base_hlc_to_ms(stage->opened) + OPEN_AGE_MAX_MS > base_hlc_to_ms(stamp)))
        stage = stage->next;
    return stage != NULL;
}

/* Only a commit begins a gap, so gaps cannot stop all long transactions. But an old one pauses longer than a
 * new one, and would lose each race after a gap. So it comes first as long as it keeps trying. */
bool shard_gap_refuses(struct shard_gap *gap, const struct shard_machine *machine,
                       const struct wire_request *request, uint64_t stamp, uint64_t now_ms)
{
    bool is_in_gap = gap->has_begun && now_ms < gap->until_ms;
    bool has_next = now_ms < gap->next_until_ms;
    struct wire_op op;
    if ((!is_in_gap && !has_next) || !wire_request_is_staged(request) ||
        !wire_op_next(request, &(size_t){0}, &op) || op.a != 0 ||
        has_old_open_stage(machine, stamp))
        return false;
    uint64_t began_us = base_key_stage_id(op.key).time;
    if (has_next && began_us > gap->next_unix_us)
        return true;
    gap->next_unix_us = began_us;
    gap->next_until_ms = now_ms + SHARD_GAP_NEXT_MS;
    return is_in_gap;
}

#include "admin/services/record/damage.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/cli/command.h"
#include "lib/base/assert.h"

void recorder_damage_fini(struct recorder_damage *damage)
{
    base_free(damage->context->allocator, damage->useless, damage->vnode_count * sizeof(uint64_t));
}

bool recorder_damage_harms(const struct recorder_damage *damage,
                           const struct admin_history_state *state, uint32_t vnode)
{
    TORC_ASSERT(vnode < state->vnode_count);
    return damage->useless != NULL && admin_history_vnode_is_complete(&state->vnodes[vnode]) &&
           state->vnodes[vnode].image.point <= damage->useless[vnode];
}

bool recorder_damage_breaks(const struct recorder_damage *damage,
                            const struct admin_history_head *head)
{
    TORC_ASSERT(damage->lost_point <= head->number);
    return damage->lost_point != 0 && head->last_whole <= damage->lost_point;
}

/* Returns whether the point needs a bad object. */
static bool harm_count(struct recorder_damage *damage, const struct admin_history_state *state)
{
    damage->harmed_count = 0;
    for (uint32_t vnode = 0; vnode < damage->vnode_count; vnode++)
        damage->harmed_count += recorder_damage_harms(damage, state, vnode);
    return damage->harmed_count > 0 || recorder_damage_breaks(damage, &state->head);
}

void recorder_damage_inherit(struct recorder_damage *damage)
{
    TORC_ASSERT(!damage->is_healing);
    damage->is_healing = true;
    damage->cause = WIRE_REASON(POINT_UNREADABLE);
}

static void healing_begin(struct recorder_damage *damage, struct wire_reason cause)
{
    if (damage->is_healing)
        return;
    damage->is_healing = true;
    damage->cause = cause;
    recorder_note(damage->context, "history_archive_damaged", true,
                  "%s. The recorder takes new images of the vnodes that need this object",
                  cause.text);
}

/* A restore reads all points from the oldest image on. So a bad point, or a bad object of its changes, makes the earlier
 * images of all vnodes useless. */
static void culprit_take(struct recorder_damage *damage, const struct admin_history_state *state,
                         const struct admin_history_object *culprit)
{
    TORC_ASSERT(culprit->point <= state->head.number);
    if (damage->useless == NULL) {
        damage->vnode_count = state->vnode_count;
        damage->useless =
            base_alloc_zero(damage->context->allocator, damage->vnode_count * sizeof(uint64_t));
    }
    TORC_ASSERT(damage->vnode_count == state->vnode_count);
    if (culprit->size == 0 && culprit->point > damage->lost_point)
        damage->lost_point = culprit->point;
    for (size_t vnode = 0; vnode < damage->vnode_count; vnode++) {
        if (culprit->point > damage->useless[vnode] &&
            (culprit->stream == ADMIN_HISTORY_CHANGES ||
             admin_history_image_needs(&state->vnodes[vnode].image, culprit)))
            damage->useless[vnode] = culprit->point;
    }
}

static void round_take(struct recorder_damage *damage, const struct admin_history_head *head,
                       const struct admin_history_finding *round)
{
    /* A healing that has ended since the round began knows of later damage than the round. */
    if (damage->verdict.healed_point <= round->newest) {
        if (round->has_lost_points && round->sound_from_ms == 0)
            healing_begin(damage, WIRE_REASON(QUOTED, round->text));
        else if (round->kind == ADMIN_FOUND_ALL)
            damage->verdict.sound_from_ms = round->has_lost_points ? round->sound_from_ms : 0;
    }
    if (round->kind != ADMIN_FOUND_ALL)
        return;
    if (round->damaged_count > damage->damaged_count && !damage->is_healing)
        recorder_note(damage->context, "history_archive_damaged", true,
                      "%s. Damaged or missing objects of earlier points: %" PRIu64
                      ". %s lists the times that can be restored",
                      round->text, round->damaged_count, ADMIN_COMMAND("history check"));
    damage->is_verified = true;
    damage->verified_us = damage->context->client.now_us;
    damage->inherited_age_ms = 0;
    damage->verdict.verified_ms = head->time_ms;
    damage->damaged_count = round->damaged_count;
}

void recorder_damage_take(struct recorder_damage *damage, const struct admin_history_state *state,
                          const struct admin_history_finding *finding)
{
    TORC_ASSERT(state->head.number > 0);
    TORC_ASSERT(finding->newest <= state->head.number);
    switch (finding->kind) {
    case ADMIN_FOUND_BOOKMARK:
        if (damage->verdict.healed_point == 0) /* A healing of this recorder is later news. */
            damage->verdict = finding->verdict;
        break;
    case ADMIN_FOUND_DAMAGE:
        culprit_take(damage, state, &finding->culprit);
        if (harm_count(damage, state))
            healing_begin(damage, WIRE_REASON(QUOTED, finding->text));
        break;
    case ADMIN_FOUND_UNREADABLE:
        damage->refusal = WIRE_REASON(QUOTED, finding->text);
        recorder_note(damage->context, "history_not_verified", true,
                      "the archive cannot be read back: %s", finding->text);
        break;
    case ADMIN_FOUND_READABLE:
        damage->refusal = (struct wire_reason){};
        break;
    case ADMIN_FOUND_NEWEST:
    case ADMIN_FOUND_ALL:
        round_take(damage, &state->head, finding);
        break;
    }
}

void recorder_damage_recorded(struct recorder_damage *damage,
                              const struct admin_history_state *state)
{
    TORC_ASSERT(damage->verdict.healed_point < state->head.number);
    /* Only a new point shows how much time has passed since the round of an earlier recorder. */
    if (!damage->is_verified && damage->verdict.verified_ms != 0 &&
        damage->verdict.verified_ms <= state->head.time_ms) {
        damage->is_verified = true;
        damage->verified_us = damage->context->client.now_us;
        damage->inherited_age_ms = state->head.time_ms - damage->verdict.verified_ms;
    }
    /* A burst that began before a lost point may list its images after the loss was found. */
    if (harm_count(damage, state)) {
        healing_begin(damage, WIRE_REASON(POINT_DAMAGED));
    } else if (damage->is_healing && state->head.vnodes_missing == 0) {
        damage->is_healing = false;
        damage->verdict.healed_point = state->head.number;
        damage->verdict.sound_from_ms = state->head.time_ms;
    }
}

void recorder_damage_report(const struct recorder_damage *damage, struct admin_tool_report *report)
{
    TORC_ASSERT(damage->is_healing || damage->harmed_count == 0);
    report->is_damaged = damage->is_healing;
    report->is_unreadable = damage->refusal.text[0] != '\0';
    report->vnodes_missing += damage->harmed_count;
    /* The round over the newest point may have found damage that the last round over all has not counted. */
    report->damaged_objects =
        damage->damaged_count > 0
            ? damage->damaged_count
            : damage->is_healing || damage->verdict.sound_from_ms > report->oldest_ms;
    if (damage->is_verified)
        report->verified_age_ms = damage->inherited_age_ms +
                                  (damage->context->client.now_us - damage->verified_us) / 1000 + 1;
    if (report->oldest_ms < damage->verdict.sound_from_ms)
        report->oldest_ms = damage->verdict.sound_from_ms;
    if (damage->is_healing)
        report->point = report->point_ms = report->oldest_ms = 0;
    if (report->reason.code == WIRE_TROUBLE_NONE)
        report->reason = damage->is_healing ? damage->cause : damage->refusal;
}

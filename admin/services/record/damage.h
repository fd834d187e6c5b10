/*
 * admin/services/record/damage -- what the scrubber has found in the archive: which vnodes need a new image because of
 * that, and which points the recorder may still call restorable. README.md has the states.
 *
 * Damage makes no gap. The changes of new points are whole, so a standby or a feed that is past the damage goes on.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_DAMAGE_H
#define TORC_ADMIN_SERVICES_RECORD_DAMAGE_H

#include "admin/services/record/context.h"

struct recorder_damage { /* Set `context`, and all else to zero. */
    struct recorder_context *context;
    /* For each vnode: its images up to this point are of no use. NULL: nothing was found yet. */
    uint64_t *useless;
    size_t vnode_count;
    uint64_t lost_point;   /* The last point whose own object is bad. */
    uint32_t harmed_count; /* The vnodes of the newest point that have such an image. */
    bool is_healing;       /* The newest complete point cannot be restored. */
    struct admin_history_verdict verdict;
    /* The end and the result of the last round over all points. */
    bool is_verified;
    uint64_t verified_us, damaged_count;
    uint64_t
        inherited_age_ms; /* An earlier recorder ended that round so long before `verified_us`. */
    struct wire_reason cause;   /* That of the healing. */
    struct wire_reason refusal; /* Why the store cannot be read. All zero: it can. */
};

void recorder_damage_fini(struct recorder_damage *damage);
/* For a recorder that starts behind an unreadable point: it claims no earlier point, without waiting for a round. */
void recorder_damage_inherit(struct recorder_damage *damage);

/* `state` is that of the newest durable point. */
void recorder_damage_take(struct recorder_damage *damage, const struct admin_history_state *state,
                          const struct admin_history_finding *finding);
void recorder_damage_recorded(struct recorder_damage *damage,
                              const struct admin_history_state *state);

/* Whether the vnode counts as complete, but needs a bad object. */
bool recorder_damage_harms(const struct recorder_damage *damage,
                           const struct admin_history_state *state, uint32_t vnode);
/* Whether no reader can build the state of this point, so that the next point must be whole. */
bool recorder_damage_breaks(const struct recorder_damage *damage,
                            const struct admin_history_head *head);

/* Narrows the report to the points that no known damage harms. The report borrows a text. */
void recorder_damage_report(const struct recorder_damage *damage, struct admin_tool_report *report);

#endif /* TORC_ADMIN_SERVICES_RECORD_DAMAGE_H */

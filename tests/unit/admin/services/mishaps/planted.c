#include "admin/data/backup/parts.h"
#include "admin/data/points/lineage.h"
#include "admin/services/record/damage.h"
#include "admin/services/record/times.h"
#include "tests/sim/planted/wrap.h"
#include "tests/unit/admin/services/mishaps/day.h"

enum planted planted;

static bool is_scrubbing;

WRAP(admin_scrubber_run);
void wrapped_admin_scrubber_run(struct admin_scrubber *scrubber)
{
    is_scrubbing = true;
    real_admin_scrubber_run(scrubber);
    is_scrubbing = false;
}

WRAP(admin_history_object_matches);
bool wrapped_admin_history_object_matches(const struct admin_history_object *object,
                                          struct base_bytes bytes)
{
    return (planted == PLANTED_CHECKSUMS_UNVERIFIED && is_scrubbing) ||
           real_admin_history_object_matches(object, bytes);
}

WRAP(recorder_damage_take);
void wrapped_recorder_damage_take(struct recorder_damage *damage,
                                  const struct admin_history_state *state,
                                  const struct admin_history_finding *finding)
{
    if (!(planted == PLANTED_OLD_POINTS_UNVERIFIED && finding->kind == ADMIN_FOUND_ALL) &&
        !(planted == PLANTED_REFUSAL_UNTOLD && finding->kind == ADMIN_FOUND_UNREADABLE))
        real_recorder_damage_take(damage, state, finding);
}

WRAP(recorder_damage_harms);
bool wrapped_recorder_damage_harms(const struct recorder_damage *damage,
                                   const struct admin_history_state *state, uint32_t vnode)
{
    return planted != PLANTED_NO_NEW_IMAGES && real_recorder_damage_harms(damage, state, vnode);
}

WRAP(admin_history_retention_settle);
enum admin_retention_outcome
wrapped_admin_history_retention_settle(struct admin_objects *objects,
                                       struct admin_history_retention *retention)
{
    retention->may_shorten |= planted == PLANTED_OWN_KEEP;
    return real_admin_history_retention_settle(objects, retention);
}

WRAP(admin_parts_make);
enum torc_status wrapped_admin_parts_make(const struct admin_record *record,
                                          const struct admin_parts_source *source)
{
    enum torc_status status = real_admin_parts_make(record, source);
    return planted == PLANTED_ONE_KEY_SPOILS_ALL && status == TORC_DAMAGED ? TORC_IO : status;
}

WRAP(admin_loader_promotion);
enum admin_promotion wrapped_admin_loader_promotion(const struct admin_loader *loader)
{
    return planted == PLANTED_ALWAYS_PROMOTABLE ? ADMIN_PROMOTION_POSSIBLE
                                                : real_admin_loader_promotion(loader);
}

WRAP(admin_history_lineage);
uint64_t wrapped_admin_history_lineage(uint32_t recoveries, uint64_t rewinds)
{
    return real_admin_history_lineage(recoveries,
                                      planted == PLANTED_REWIND_UNNOTICED ? 0 : rewinds);
}

WRAP(recorder_times_unix_ms);
uint64_t wrapped_recorder_times_unix_ms(struct recorder_times *times,
                                        const struct recorder_context *context, uint64_t at_us,
                                        uint64_t last_ms)
{
    if (planted == PLANTED_SLIP_BELIEVED) {
        times->is_confirmed = false;
        times->doubt_until_us = at_us;
    }
    return real_recorder_times_unix_ms(times, context, at_us, last_ms);
}

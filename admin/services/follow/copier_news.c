/*
 * The news of an import without PSYNC: the source's notifications come in, and the progress goes out. Both must go on
 * while the import waits or copies a large key.
 */
#include "admin/services/follow/copier_int.h"

/* ---- Telling ---- */

void admin_copier_tell(struct copier *copier, const struct admin_error *trouble)
{
    struct admin_follow_progress progress = {.phase = state_count(copier, ADMIN_COPY_IS_PARTIAL) > 0
                                                          ? ADMIN_PHASE_LOADING
                                                          : ADMIN_PHASE_APPLYING,
                                             .write_count = copier->key_count,
                                             .trouble = trouble,
                                             .reached_unix_ms = UINT64_MAX};
    for (size_t i = 0; i < copier->next.count; i++) {
        const struct copier_primary *primary = &copier->primaries[i];
        progress.reached_unix_ms = base_earlier(progress.reached_unix_ms, primary->reached_unix_ms);
        if (progress.trouble == NULL && primary->trouble.text[0] != '\0')
            progress.trouble = &primary->trouble;
    }
    if (copier->next.count == 0)
        return;
    if (progress.trouble == NULL && state_count(copier, ADMIN_COPY_IS_STALE) > 0)
        progress.phase = ADMIN_PHASE_LOADING; /* A pass is about to begin. */
    copier->next.unix_ms = progress.reached_unix_ms;
    if (copier->follower->reporter != NULL)
        admin_reporter_tell(copier->follower->reporter, &progress);
}

/* admin_copier_listen draws the bar, so that it also moves during a large key. */
void admin_copier_bar_update(struct copier *copier)
{
    const bool has_pass = state_count(copier, ADMIN_COPY_IS_PARTIAL) > 0;
    uint64_t total = 0;
    for (size_t i = 0; i < copier->next.count; i++)
        total += copier->primaries[i].keyspace.key_count;
    if (has_pass && !copier->has_bar)
        admin_progress_start(&copier->progress, stderr, "copying", "keys", total);
    if (!has_pass && copier->has_bar && state_count(copier, ADMIN_COPY_IS_STALE) == 0)
        admin_progress_end(&copier->progress, copier->progress.total);
    copier->has_bar = has_pass;
}

/* ---- Listening ---- */

void admin_copier_hear(void *context, struct admin_set_key key, struct base_bytes event)
{
    struct copier_primary *primary = context;
    if (admin_audit_hear(&primary->audit, event) && state_of(primary) != ADMIN_COPY_IS_STALE &&
        !admin_exclusions_have_key(&primary->copier->next.exclusions, key.database, key.name))
        admin_key_set_add(&primary->changed, key);
}

void admin_copier_listen(struct copier *copier)
{
    if (copier->has_bar)
        admin_progress_show(&copier->progress,
                            base_earlier(copier->next.kept_keys, copier->progress.total));
    for (size_t i = 0; i < copier->next.count; i++) {
        struct copier_primary *primary = &copier->primaries[i];
        if (primary->subscription != NULL && !primary->has_lost_subscription)
            primary->has_lost_subscription =
                admin_notifications_drain(primary->subscription, admin_copier_hear, primary) !=
                TORC_OK;
    }
}

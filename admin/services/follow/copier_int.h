/*
 * admin/services/follow/copier_int -- what the files of an import without PSYNC share. copier.c decides what to copy,
 * copier_keys.c reads it from the source, copier_batch.c writes it to the cluster, and copier_news.c listens and tells.
 *
 * An outcome of AGAIN means here that the source has failed. The cluster's failures are waited out.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_COPIER_INT_H
#define TORC_ADMIN_SERVICES_FOLLOW_COPIER_INT_H

#include "admin/cli/progress.h"
#include "admin/cli/wait.h"
#include "admin/data/source/notifications.h"
#include "admin/services/follow/audit.h"
#include "admin/services/follow/follower_int.h"
#include "admin/services/follow/key_copy.h"
#include "admin/services/follow/sample.h"

struct copier_primary {
    struct copier *copier;
    size_t index;
    struct admin_source_link *link;         /* NULL: there is no connection. */
    struct admin_source_link *subscription; /* NULL also if the server refuses one. */
    bool has_lost_subscription;
    uint32_t selected;
    struct admin_copy_rules rules;
    struct admin_audit audit;
    struct admin_key_set changed, streams;
    uint64_t retry_ms; /* After a failure, the primary rests until then. */
    struct admin_error trouble;

    /* The last look. */
    struct admin_keyspace keyspace;
    uint64_t stamp, libraries; /* UINT64_MAX: the server does not count its libraries. */
    uint64_t changed_ms;       /* A client last changed the data about then. */
    uint64_t reached_unix_ms;  /* The cluster has all that the server had at this time. */
    bool lacks_functions;
};

struct copier {
    struct follower *follower;
    struct admin_follow_site *site;
    struct admin_follow_position next; /* The next commit stores it. */
    struct copier_primary primaries[ADMIN_FOLLOW_PRIMARIES_MAX];

    struct base_builder batch; /* Commands in RESP, all for one database. */
    uint32_t database;
    size_t commands_max; /* A commit has at most so many. */
    uint64_t committed_ms;

    uint64_t free_at_us; /* The throttle lets the next read begin then. */
    uint64_t key_count;  /* Keys that this process has copied. */
    struct admin_progress progress;
    bool has_bar, has_passed;
};

static inline struct admin_follow_stream *stream_of(const struct copier_primary *primary)
{
    return &primary->copier->next.streams[primary->index];
}

static inline enum admin_follow_copy_state state_of(const struct copier_primary *primary)
{
    return admin_follow_copy_state_of(stream_of(primary));
}

static inline size_t state_count(const struct copier *copier, enum admin_follow_copy_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < copier->next.count; i++)
        count += state_of(&copier->primaries[i]) == state;
    return count;
}

/* ---- copier_news.c ---- */

/* Is an admin_notification_taker, with a primary as its context. */
void admin_copier_hear(void *context, struct admin_set_key key, struct base_bytes event);
/* Starts or ends the bar, as the passes do. */
void admin_copier_bar_update(struct copier *copier);
/* Reads the subscriptions, and draws the bar. A wait or a long copy must call it often. */
void admin_copier_listen(struct copier *copier);
/* Gives the reporter the state. `trouble` may be NULL. */
void admin_copier_tell(struct copier *copier, const struct admin_error *trouble);

/* ---- copier_keys.c ---- */

/* Copies the keys of a set. The last commands may still be in the batch afterwards. */
enum admin_follow_outcome admin_copier_keys_copy(struct copier_primary *primary,
                                                 const struct admin_key_set *keys) TORC_MUST_CHECK;
/* Copies one page of SCAN, and moves the cursor of `next`. Sets *ret_has_ended after the last database. */
enum admin_follow_outcome admin_copier_page_copy(struct copier_primary *primary,
                                                 bool *ret_has_ended) TORC_MUST_CHECK;
enum admin_follow_outcome
admin_copier_functions_copy(struct copier_primary *primary) TORC_MUST_CHECK;
/* Notes the link's error. Returns STOPPED if the server will refuse the same again, and otherwise AGAIN. */
enum admin_follow_outcome admin_copier_link_fail(struct copier_primary *primary,
                                                 enum torc_status status);

/* ---- copier_batch.c ---- */

/* Runs each command of the batch exactly once, and empties the batch. The last commit stores `next`. Unless `torn`
 * is NULL, the batch ends within a key of that primary, whose copy must then not pass for whole. */
enum admin_follow_outcome admin_copier_commit(struct copier *copier,
                                              const struct copier_primary *torn) TORC_MUST_CHECK;
/* Takes the site after a failure, when the wait allows. */
enum admin_follow_outcome admin_copier_site_retake(struct copier *copier,
                                                   struct admin_wait *retry) TORC_MUST_CHECK;
/* Fails unless the site's position is the one that this process has stored last. */
enum admin_follow_outcome admin_copier_position_check(struct copier *copier) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_SERVICES_FOLLOW_COPIER_INT_H */

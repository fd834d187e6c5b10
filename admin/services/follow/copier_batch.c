/*
 * The writes of an import without PSYNC. APPEND and RPUSH must not run twice, so each commit raises a count in the
 * position. After a lost answer, that count tells whether the commit has taken effect.
 */

#include "admin/cli/report.h"
#include "admin/services/follow/copier_int.h"
#include "admin/services/follow/effect.h"
#include "admin/services/frame/service.h"
#include "lib/base/assert.h"
#include "lib/base/slice.h"

enum {
    COMMANDS_MAX = 2000, /* As for the applier. */
    COMMIT_SIZE = 1 << 20,
    RETRY_MIN_MS = 50,
    LONE_TRIES_MAX = 20, /* A command without --follow gives up after so many. */
    REFUSALS_MAX = 3,    /* The handle may have had a map with older limits. */
};

enum admin_follow_outcome admin_copier_site_retake(struct copier *copier, struct admin_wait *retry)
{
    struct admin_follow_site *site = copier->site;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    while (outcome == ADMIN_FOLLOW_AGAIN) {
        if (copier->follower->wish->is_alone && retry->tries >= LONE_TRIES_MAX)
            return ADMIN_FAIL_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, "%s. Run this command again",
                                 site->trouble.text);
        admin_copier_tell(copier, retry->tries > 1 ? &site->trouble : NULL);
        admin_copier_listen(copier);
        admin_wait_next(retry);
        outcome = admin_follow_site_take(site);
    }
    if (copier->follower->reporter != NULL)
        admin_reporter_set_map(copier->follower->reporter, &site->view->map);
    return outcome;
}

static bool position_is(const struct admin_follow_position *position, uint64_t run_id,
                        uint64_t commits)
{
    return position->streams[0].spool_id == run_id && position->swaps == commits;
}

static enum admin_follow_outcome position_judge(struct admin_follow_site *site, uint64_t run_id,
                                                uint64_t commits)
{
    if (site->position.count == 0) /* The row has gone with the mark. */
        return ADMIN_FOLLOW_OPEN;
    if (position_is(&site->position, run_id, commits) && !admin_follow_site_has_recovered(site))
        return ADMIN_FOLLOW_DONE;
    return admin_follow_site_has_recovered(site)
               ? ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, IMPORT_RECOVERED)
               : ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, IMPORT_TAKEN);
}

enum admin_follow_outcome admin_copier_position_check(struct copier *copier)
{
    return position_judge(copier->site, copier->next.streams[0].spool_id, copier->next.swaps);
}

/* Takes the commands of one commit off `rest`. Returns their number. */
static size_t piece_take(const struct copier *copier, struct base_bytes *rest,
                         struct base_builder *piece, struct admin_source_reply *ret_first)
{
    size_t count = 0;
    piece->size = 0;
    if (rest->size > 0)
        admin_effect_write_select(copier->database, piece);
    for (; rest->size > 0 && count < copier->commands_max && piece->size < COMMIT_SIZE; count++) {
        struct admin_source_scan scan = {0, 0};
        struct admin_source_reply command;
        size_t used = 0;
        enum router_token_result parsed = admin_source_reply_read(&scan, *rest, &command, &used);
        TORC_ASSERT(parsed == ROUTER_TOKEN_WHOLE);
        if (count == 0)
            *ret_first = command;
        base_builder_append(piece, base_bytes_of(rest->data, used));
        *rest = base_bytes_of(rest->data + used, rest->size - used);
    }
    return count;
}

static enum admin_follow_outcome refusal_report(struct copier *copier,
                                                struct admin_source_reply command)
{
    struct admin_follow_site *site = copier->site;
    struct admin_source_reply name = {.number = 0}, key = name;
    struct admin_text reason = admin_source_show(admin_follow_site_refusal(site));
    if (admin_source_reply_next(&command, &name) && admin_source_reply_next(&command, &key) &&
        base_slice_is(name.text, "XGROUP"))
        (void)admin_source_reply_next(&command, &key);
    if (base_slice_is(name.text, "FUNCTION"))
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, LIBRARY_REFUSED,
                                WIRE_CAUSE(site->trouble.reason.code == WIRE_TROUBLE_SEE_LIMITS
                                               ? WIRE_REASON(SEE_LIMITS, reason.text)
                                               : WIRE_REASON(QUOTED, reason.text)));
    ADMIN_TROUBLE_INTO(&site->trouble, COPY_AT_LIMIT, admin_source_show(key.text).text,
                       copier->database, reason.text);
    return ADMIN_FOLLOW_STOPPED;
}

static void wholeness_drop(struct admin_follow_stream *stream)
{
    if (admin_follow_copy_state_of(stream) == ADMIN_COPY_IS_WHOLE)
        admin_follow_copy_state_set(stream, ADMIN_COPY_IS_STALE, 0 /* stamp */);
}

/* Until the last commit, the cluster may have a part of a key. So no changed primary counts as whole, and no cursor moves. */
static void position_hold_back(const struct admin_follow_position *stored,
                               struct admin_follow_position *position)
{
    for (size_t i = 0; i < position->count; i++) {
        struct admin_follow_stream *stream = &position->streams[i];
        if (admin_follow_stream_equal(stream, &stored->streams[i]))
            continue;
        const uint64_t run_id = stream->spool_id;
        *stream = stored->streams[i];
        stream->spool_id = run_id;
        wholeness_drop(stream);
    }
}

/* DONE: the commit has taken effect. AGAIN and REFUSED: it never will, and the site may be written. */
static enum admin_follow_outcome piece_commit(struct copier *copier, struct base_bytes piece,
                                              bool is_last, const struct copier_primary *torn,
                                              struct admin_wait *retry)
{
    struct admin_follow_site *site = copier->site;
    const uint64_t run_id = site->position.streams[0].spool_id, commits = site->position.swaps;
    struct admin_follow_position position = copier->next;
    position.swaps = commits + 1;
    if (torn != NULL)
        wholeness_drop(&position.streams[torn->index]);
    if (!is_last)
        position_hold_back(&site->position, &position);
    enum admin_follow_outcome outcome = admin_follow_site_commit(site, piece, &position);
    if (outcome == ADMIN_FOLLOW_AGAIN) {
        outcome = admin_copier_site_retake(copier, retry);
        if (outcome == ADMIN_FOLLOW_DONE &&
            !position_is(&site->position, position.streams[0].spool_id, position.swaps)) {
            outcome = position_judge(site, run_id, commits);
            return outcome == ADMIN_FOLLOW_DONE ? ADMIN_FOLLOW_AGAIN : outcome;
        }
    }
    if (outcome == ADMIN_FOLLOW_DONE)
        copier->next.swaps = position.swaps;
    return outcome;
}

/* Halving finds the command that fails, and gets a commit through that was too large or too slow. */
enum admin_follow_outcome admin_copier_commit(struct copier *copier,
                                              const struct copier_primary *torn)
{
    struct base_builder piece = base_builder_empty(base_allocator_system());
    struct base_bytes left = base_builder_bytes(&copier->batch);
    struct admin_wait retry = admin_service_backoff(RETRY_MIN_MS);
    enum admin_follow_outcome outcome;
    unsigned refusals = 0;
    do {
        struct base_bytes rest = left;
        struct admin_source_reply first = {.type = ADMIN_SOURCE_NULL};
        copier->commands_max = base_earlier(copier->commands_max * 5 / 4 + 1, COMMANDS_MAX);
        const size_t count = piece_take(copier, &rest, &piece, &first);
        outcome = piece_commit(copier, base_builder_bytes(&piece), rest.size == 0, torn, &retry);
        admin_copier_listen(copier);
        if (outcome == ADMIN_FOLLOW_DONE) {
            left = rest;
            refusals = 0;
            retry = admin_service_backoff(RETRY_MIN_MS);
            continue;
        }
        copier->commands_max = count / 3;
        if (outcome == ADMIN_FOLLOW_REFUSED && count <= 1 && ++refusals == REFUSALS_MAX)
            outcome = refusal_report(copier, first);
    } while (outcome == ADMIN_FOLLOW_DONE
                 ? left.size > 0
                 : outcome == ADMIN_FOLLOW_AGAIN || outcome == ADMIN_FOLLOW_REFUSED);
    base_builder_fini(&piece);
    base_builder_clear(&copier->batch);
    copier->committed_ms = admin_now_ms();
    return outcome;
}

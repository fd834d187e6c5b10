/*
 * `import --finish`. It talks to the source and to the cluster, and learns of the follower only through the cluster.
 * So it may run on any machine.
 */
#include <signal.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/configure/settings/commands.h"
#include "admin/services/follow/finish_int.h"
#include "lib/base/key.h"

enum {
    QUIET_MS = 1000, /* Without a pause, the source must have had no write for so long. */
    POLL_MIN_MS = 2,
    POLL_MAX_MS = 100,
    STALL_MS = 30000,
    DATABASES_PRESET = 16, /* A router serves so many by default. */
    /* Writers are paused only once the follower needs less time than this for what the source had at a look. */
    CLOSE_MS = 1000,
    APPROACHES_MAX = 20,
    TRIES_MAX = 3,
    PROMOTION_NEWS_MS = 500, /* The follower reports a promoted replica within about this time. */
};

/* ---- The follower ---- */

int admin_finish_servers_check(struct finish *finish)
{
    struct admin_error error = {0};
    if (!admin_finish_servers_are_steady(finish, &error))
        return admin_fail("%s. " CLOSED, error.text);
    const struct admin_tool_report *report = admin_finish_follower_report(finish->site.view);
    /* Only since 0.24 does a follower send its interval, and the kind of its trouble. */
    if (report != NULL && report->interval_ms == 0 && report->trouble[0] != '\0')
        return admin_fail(
            "the follower reports: %s. Fix that, or start the follower of this version. " CLOSED,
            report->trouble);
    if (report == NULL || !report->is_superseded)
        return 0;
    return admin_fail(
        "%s. After a failover, by Sentinel or by hand, follow that server. If the application does "
        "not use it, start the follower again, which then forgets it. " CLOSED,
        report->trouble);
}

/* Whether the cluster has all that each primary had at its first look. Also returns the missing bytes. */
static bool has_reached(const struct finish *finish, uint64_t *ret_left)
{
    bool has_ids = true;
    *ret_left = 0;
    for (size_t i = 0; i < finish->count; i++) {
        const struct admin_follow_stream *stream = &finish->site.position.streams[i];
        const struct finish_look *first = &finish->primaries[i].first;
        *ret_left += first->offset > stream->offset ? first->offset - stream->offset : 0;
        has_ids &= strcmp(stream->replication_id, first->replication_id) == 0;
    }
    return has_ids && *ret_left == 0;
}

/* Counts the primaries whose copies are in this state. A whole copy must be of the last look. */
static size_t copies_count(const struct finish *finish, enum admin_follow_copy_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < finish->count; i++) {
        const struct admin_follow_stream *stream = &finish->site.position.streams[i];
        count += admin_follow_copy_state_of(stream) == state &&
                 (state != ADMIN_COPY_IS_WHOLE ||
                  admin_follow_copy_has_stamp(stream, finish->primaries[i].last.stamp));
    }
    return count;
}

/* Without PSYNC. While the writers run, it waits only for the end of a pass, since no copy stays whole for long. */
static int copier_await(struct finish *finish, bool wants_quiet)
{
    const struct admin_follow_position *position = &finish->site.position;
    uint64_t commits = position->swaps, moved_ms = admin_now_ms(), told_ms = moved_ms;
    for (struct admin_wait wait = admin_wait_for(BASE_NEVER, POLL_MAX_MS / 4);;
         admin_wait_next(&wait)) {
        bool has_answered;
        int code = admin_finish_position_read(finish, &has_answered);
        if (code != 0 || (wants_quiet && (code = admin_finish_quiet_check(finish)) != 0) ||
            finish->has_saved ||
            (wants_quiet ? copies_count(finish, ADMIN_COPY_IS_WHOLE) == finish->count
                         : copies_count(finish, ADMIN_COPY_IS_PARTIAL) == 0))
            return code;
        if (finish->wish->is_alone)
            return ADMIN_FINISH_BEHIND;
        const uint64_t now_ms = admin_now_ms();
        moved_ms = position->swaps != commits ? now_ms : moved_ms;
        commits = position->swaps;
        if (admin_is_interrupted())
            return admin_fail("interrupted. " CLOSED);
        if (now_ms - moved_ms > STALL_MS)
            return admin_fail("the cluster's copy may be stale, and has got no key for 30 s. Does "
                              "`import --follow` still run? %s may say more. " CLOSED,
                              ADMIN_COMMAND("status"));
        if (now_ms - told_ms < CLOSE_MS)
            continue;
        const char *trouble = now_ms - moved_ms >= CLOSE_MS / 2
                                  ? admin_finish_follower_trouble(finish->site.view)
                                  : NULL;
        if (trouble != NULL)
            return admin_fail("the follower has stopped: %s. " CLOSED, trouble);
        if (copies_count(finish, ADMIN_COPY_IS_PARTIAL) > 0)
            fprintf(stderr, "Waiting for the follower, which copies all keys: %s so far.\n",
                    admin_count(position->kept_keys).text);
        else
            fputs("Waiting for the follower.\n", stderr);
        told_ms = now_ms;
    }
}

/* Waits until the cluster has all that the source had at the first look. */
static int follower_await(struct finish *finish, bool wants_quiet)
{
    if (finish->is_copied)
        return copier_await(finish, wants_quiet);
    uint64_t left = 0, left_before = 0, moved_ms = admin_now_ms(), told_ms = moved_ms;
    for (struct admin_wait wait = admin_wait_for(BASE_NEVER, POLL_MIN_MS);;) {
        bool has_answered;
        int code = admin_finish_position_read(finish, &has_answered);
        if (code != 0 || has_reached(finish, &left))
            return code;
        uint64_t now_ms = admin_now_ms();
        moved_ms = left != left_before ? now_ms : moved_ms;
        left_before = left;
        if (admin_is_interrupted())
            return admin_fail("interrupted. " CLOSED);
        if (now_ms - moved_ms > STALL_MS)
            return admin_fail(
                "the cluster lacks the last %s of the source's writes, and has got none for 30 s. "
                "Does `import --follow` still run? %s may say more. " CLOSED,
                admin_bytes(left).text, ADMIN_COMMAND("status"));
        if (now_ms - told_ms >= CLOSE_MS) {
            const char *trouble = now_ms - moved_ms >= CLOSE_MS / 2
                                      ? admin_finish_follower_trouble(finish->site.view)
                                      : NULL;
            if (trouble != NULL)
                return admin_fail("the follower has stopped: %s. " CLOSED, trouble);
            /* After a failover, the follower never reaches the first look. */
            if ((code = admin_finish_streams_check(finish)) != 0)
                return code;
            fprintf(stderr, "Waiting for the follower: %s to go.\n", admin_bytes(left).text);
            told_ms = now_ms;
        }
        if (wants_quiet && now_ms - finish->primaries[0].last.at_ms >= POLL_MAX_MS &&
            (code = admin_finish_quiet_check(finish)) != 0)
            return code;
        admin_wait_next(&wait);
        wait.pause_ms += wait.pause_ms < POLL_MAX_MS; /* Slowly, since the writers wait. */
    }
}

/* Pauses the writers until the time that the first call has set. False: `error` says why a primary is not paused. */
static bool pause_send(struct finish *finish, struct admin_error *error)
{
    struct admin_source_reply reply;
    const uint64_t now_ms = admin_now_ms(),
                   from_ms = finish->paused_ms != 0 ? finish->paused_ms : now_ms;
    const uint64_t end_ms = from_ms + finish->wish->pause_ms;
    bool is_paused = true;
    if (end_ms <= now_ms)
        return ADMIN_FAIL_INTO(error, "the pause has ended");
    struct admin_text command =
        admin_text("CLIENT PAUSE %llu WRITE", (unsigned long long)(end_ms - now_ms));
    for (size_t i = 0; i < finish->count; i++) {
        if (admin_finish_ask(&finish->primaries[i], &reply, command.text) == TORC_OK)
            finish->paused_ms = from_ms;
        else
            is_paused = ADMIN_FAIL_INTO(error, "%s",
                                        admin_source_link_error(finish->primaries[i].link).text);
    }
    return is_paused;
}

/* Returns whether at least one primary takes writes again. */
static bool unpause_send(struct finish *finish)
{
    struct admin_source_reply reply;
    bool has_ended = false;
    for (size_t i = 0; i < finish->count; i++) {
        if (admin_finish_ask(&finish->primaries[i], &reply, "CLIENT UNPAUSE") == TORC_OK)
            has_ended = true;
        else if (finish->count > 1)
            fprintf(stderr, "warning: %s may stay paused. CLIENT UNPAUSE ends that\n",
                    finish->primaries[i].source.name);
    }
    return has_ended;
}

static int writers_pause(struct finish *finish)
{
    /* Without a pause, QUIET_MS gives the follower that time. */
    admin_wait_delay(PROMOTION_NEWS_MS);
    for (int i = 0;; i++) {
        int code = admin_finish_looks_begin(finish);
        if (code != 0 || (code = follower_await(finish, false /* wants_quiet */)) != 0)
            return code;
        if (admin_now_ms() - finish->primaries[finish->count - 1].first.at_ms < CLOSE_MS)
            break;
        if (i == APPROACHES_MAX)
            return admin_fail("the cluster does not catch up, so the writers were not paused. Slow "
                              "them down or stop them. " CLOSED);
    }
    struct admin_error error = {0};
    if (!pause_send(finish, &error))
        return admin_fail("%s. Stop the writers yourself, and leave --pause-writers out",
                          error.text);
    fprintf(stderr,
            "The source's writers are paused for %s. If this command is killed before it opens the "
            "cluster, send each primary CLIENT UNPAUSE.\n",
            admin_duration(finish->wish->pause_ms).text);
    return 0;
}

/* A second `--finish` may open the cluster at any moment, and its operator relies on the pause. So each command
 * looks at the mark after it has ended the pause, and pauses again after it has ended the mark. */
static void writers_resume(struct finish *finish)
{
    if (admin_finish_is_open(finish) || !unpause_send(finish) ||
        (admin_finish_is_open(finish) && pause_send(finish, NULL /* error */)))
        fputs("The source's writers stay paused. CLIENT UNPAUSE ends that.\n", stderr);
    else
        fputs("The source takes writes again.\n", stderr);
}

/* ---- Comparing ---- */

static int compare(struct finish *finish)
{
    if (finish->has_saved)
        fputs("The source has saved, which resets its count of changes. So the comparison is "
              "repeated.\n",
              stderr);
    finish->has_saved = false;
    int code = admin_finish_looks_begin(finish);
    if (code != 0 || (code = follower_await(finish, true /* wants_quiet */)) != 0 ||
        (code = admin_finish_repair(finish)) != 0 || (code = admin_finish_compare(finish)) != 0)
        return code;
    uint64_t quiet_ms = admin_now_ms() - finish->primaries[finish->count - 1].first.at_ms;
    if (finish->paused_ms == 0 && quiet_ms < QUIET_MS)
        admin_wait_delay(QUIET_MS - quiet_ms);
    code = admin_finish_servers_check(finish);
    if (code != 0)
        return code;
    if (admin_is_interrupted())
        return admin_fail("interrupted. " CLOSED);
    if (finish->paused_ms != 0 &&
        admin_now_ms() + QUIET_MS > finish->paused_ms + finish->wish->pause_ms)
        return admin_fail("the pause has ended too soon; choose a longer one. " CLOSED);
    return admin_finish_quiet_check(finish);
}

/* ---- Opening ---- */

/* A follower raises the settings' version after each failure. A position that is read after the view has the right
 * spool for that version, since a follower raises it before it begins anew. */
static int cluster_open(struct finish *finish)
{
    struct admin_follow_site *site = &finish->site;
    for (int i = 0; i < TRIES_MAX; i++) {
        bool has_answered;
        admin_view_refresh(site->view);
        if (!admin_follow_is_marked(site->view))
            return 0;
        int code = admin_finish_position_read(finish, &has_answered);
        if (code == 0 && finish->is_copied &&
            copies_count(finish, ADMIN_COPY_IS_WHOLE) < finish->count)
            return finish->wish->is_alone
                       ? ADMIN_FINISH_BEHIND
                       : admin_fail(
                             "the source has changed just now. Run this command again. " CLOSED);
        if (code != 0 || (has_answered && admin_follow_site_open_cluster(site)))
            return code;
    }
    return admin_follow_is_marked(site->view)
               ? admin_fail("%s. Run this command again", site->trouble.text)
               : 0;
}

/* Returns ADMIN_EXIT_WRITTEN_AFTERWARDS if the open cluster may lack a write. */
static int last_check(struct finish *finish)
{
    struct admin_error error = {0};
    for (size_t i = 0; i < finish->count; i++) {
        struct finish_primary *primary = &finish->primaries[i];
        if (admin_finish_look(finish, primary, &primary->last) == 0 &&
            primary->last.saved == primary->first.saved &&
            primary->last.changes != primary->first.changes) {
            admin_fail("the cluster is open, but a client has written to %s just now, and the "
                       "cluster may lack that write. Find that client",
                       primary->source.name);
            return ADMIN_EXIT_WRITTEN_AFTERWARDS;
        }
    }
    if (admin_finish_servers_are_steady(finish, &error))
        return 0;
    admin_fail("the cluster is open, but may lack writes from now on: %s", error.text);
    return ADMIN_EXIT_WRITTEN_AFTERWARDS;
}

static bool has_database(const struct finish *finish, size_t database)
{
    for (size_t i = 0; i < finish->count; i++) {
        if (finish->primaries[i].first.keyspace.keys[database] > 0)
            return true;
    }
    return false;
}

/* Prints the keys that the stream has not brought. */
static void exceptions_print(const struct finish *finish, FILE *out)
{
    if (finish->site.position.exclusions.size > 0)
        fprintf(out, "The import leaves keys out with%s.\n",
                admin_exclusions_text(&finish->site.position.exclusions).text);
    admin_excluded_print(&finish->excluded, out);
    if (finish->fetched > 0)
        fprintf(out,
                "Keys that are fetched again, since a command with an undefined result made them "
                "differ: %s\n",
                admin_count(finish->fetched).text);
}

static int conclude(struct finish *finish, uint64_t began_ms)
{
    const struct admin_follow_wish *wish = finish->wish;
    const uint64_t now_ms = admin_now_ms();
    const uint64_t pause_end_ms = admin_unix_ms() + finish->paused_ms + wish->pause_ms - now_ms;
    FILE *out = admin_out();
    if (finish->paused_ms != 0 && !pause_send(finish, NULL /* error */))
        fputs("warning: the source has not confirmed that its writers are still paused\n", stderr);
    for (size_t i = 0; i < finish->count; i++) {
        if (finish->paused_ms != 0 && finish->paused_ms + wish->pause_ms > now_ms)
            admin_source_topology_pause(&finish->primaries[i].topology,
                                        finish->paused_ms + wish->pause_ms - now_ms);
    }
    int code = last_check(finish);
    exceptions_print(finish, out);
    fprintf(out,
            "Both sides have %s keys, and a sample of %s shows no difference.\n"
            "The cluster is open after %s. Point the application at it.\n",
            admin_count(finish->keys).text, admin_count(finish->sampled).text,
            admin_duration(now_ms - began_ms).text);
    for (size_t count = BASE_DATABASES_MAX; count > DATABASES_PRESET; count--) {
        if (has_database(finish, count - 1)) {
            fprintf(out,
                    "note: routers need the setting `databases: %zu` to serve all these keys\n",
                    count);
            break;
        }
    }
    if (finish->paused_ms != 0)
        fprintf(out,
                "The source's writers are paused until %s. The source then runs their waiting "
                "writes, and these never reach the cluster. So move all clients, or shut the "
                "source down, before that time.\n",
                admin_date(pause_end_ms, "the end of the pause").text);
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("keys", admin_json_number(true, finish->keys), "sampled",
                                    admin_json_number(true, finish->sampled), "fetched",
                                    admin_json_number(true, finish->fetched), "excluded",
                                    admin_excluded_json(&finish->excluded), "took_ms",
                                    admin_json_number(true, now_ms - began_ms), "paused_until_ms",
                                    admin_json_number(finish->paused_ms != 0, pause_end_ms),
                                    "error", admin_json_error(code)));
    return code;
}

/* Ends a dry run. A pause would stop the source's writers, and the two sides cannot be compared while those write. */
static int plan_show(const struct finish *finish)
{
    const struct admin_follow_wish *wish = finish->wish;
    FILE *out = admin_out();
    bool pauses = wish->pause_ms != 0;
    exceptions_print(finish, out);
    if (pauses)
        fputs("If both sides are equal then, the import ends, and the cluster opens.\n", out);
    else
        fprintf(out,
                "Both sides have %s keys, and a sample of %s shows no difference. The import ends, "
                "and the cluster opens.\n",
                admin_count(finish->keys).text, admin_count(finish->sampled).text);
    admin_json_plan(ADMIN_JSON("keys", admin_json_number(!pauses, finish->keys), "sampled",
                               admin_json_number(!pauses, finish->sampled), "fetched",
                               admin_json_number(!pauses, finish->fetched), "excluded",
                               pauses ? json_null() : admin_excluded_json(&finish->excluded),
                               "pause_ms", admin_json_number(pauses, wish->pause_ms)));
    return admin_dry_run_stops();
}

static int run(struct finish *finish)
{
    const struct cluster_map *map = &finish->site.view->map;
    const uint64_t began_ms = admin_now_ms();
    bool has_answered;
    if (!cluster_map_is_loading(map))
        return admin_fail("the cluster is open, and follows no Redis");
    if (!admin_follow_is_marked(finish->site.view))
        return admin_loading_refuse(map->settings.loading, "changed");
    int code = admin_finish_position_read(finish, &has_answered);
    if (code == 0 && !has_answered)
        code = admin_follow_site_fail(&finish->site);
    if (code == 0)
        code = admin_finish_source_open(finish);
    if (code == 0)
        code = admin_finish_servers_check(finish);
    if (code != 0)
        return code;
    signal(SIGPIPE, SIG_IGN); /* Ctrl-C also ends a `tee` behind this command. */
    if (finish->wish->pause_ms != 0) {
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "The writers of %s are paused for %s.",
                   finish->wish->source.name, admin_duration(finish->wish->pause_ms).text);
        if (!admin_agree("Pause them?"))
            return admin_is_dry_run ? plan_show(finish) : 1;
    }
    /* An interrupted command must still end the pause. */
    admin_interrupt_catch(ADMIN_INTERRUPT_ONCE | ADMIN_INTERRUPT_HANGUP);
    if (finish->wish->pause_ms != 0)
        code = writers_pause(finish);
    for (int i = 0; code == 0 && i < TRIES_MAX && (i == 0 || finish->has_saved); i++)
        code = compare(finish);
    if (code == 0 && finish->has_saved)
        code = admin_fail("the source keeps saving, so its writes cannot be counted. " CLOSED);
    if (code != 0 && finish->paused_ms != 0)
        writers_resume(finish);
    if (code != 0)
        return code;
    if (admin_is_dry_run)
        return plan_show(finish);
    /* If this fails, the cluster may still open. So the writers stay paused. */
    if ((code = cluster_open(finish)) != 0 && finish->paused_ms != 0)
        fputs("The source's writers are still paused. CLIENT UNPAUSE ends that.\n", stderr);
    return code != 0 ? code
                     : conclude(finish, finish->paused_ms != 0 ? finish->paused_ms : began_ms);
}

int admin_follow_finish(struct admin_follow_wish *wish)
{
    static struct finish finish;
    finish = (struct finish){.wish = wish, .site.view = wish->import.view};
    int code = run(&finish);
    admin_finish_source_close(&finish);
    admin_follow_site_close(&finish.site);
    return code;
}

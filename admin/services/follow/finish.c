/*
 * `import --finish`. It talks to the source and to the cluster, and learns of the follower only through the cluster.
 * So it may run on any machine.
 *
 * The source's offset also rises with pings and expiries. Its count of changes rises only with writes of clients. If
 * that count is the same at two looks, the stream up to the first look has every write until the second.
 */
#include <signal.h>
#include <string.h>

#include "admin/cli/agree.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/configure/settings/commands.h"
#include "admin/data/source/promotions.h"
#include "admin/data/source/topology.h"
#include "admin/services/follow/sample.h"
#include "admin/services/follow/wish.h"
#include "lib/base/key.h"
#include "lib/base/word.h"

enum {
    QUIET_MS = 1000, /* Without a pause, the source must have had no write for so long. */
    POLL_MIN_MS = 2,
    POLL_MAX_MS = 100,
    STALL_MS = 30000,
    SILENT_MS = 10000,     /* A follower reports each second. */
    DATABASES_PRESET = 16, /* A router serves so many by default. */
    /* Writers are paused only once the follower needs less time than this for what the source had at a look. */
    CLOSE_MS = 1000,
    APPROACHES_MAX = 20,
    COUNT_PATIENCE_MS = 2000,
    TRIES_MAX = 3,
    PROMOTION_NEWS_MS = 500, /* The follower reports a promoted replica within about this time. */
    EXIT_WRITTEN_AFTERWARDS = 3,
};

#define CLOSED "The cluster stays closed"
#define SAME_OPTIONS                                                                               \
    "--finish needs all --source- options of the follower, which has printed the whole command"
#define OPENED "another command has opened the cluster meanwhile"

struct look {
    uint64_t at_ms, offset;
    uint64_t changes, saved; /* A save resets the count of changes. */
    char replication_id[ADMIN_SOURCE_SHOWN_SIZE], earlier_id[ADMIN_SOURCE_SHOWN_SIZE];
    struct admin_keyspace keyspace;
};

struct finish {
    struct admin_follow_wish *wish;
    struct admin_follow_site site;
    struct admin_source_link *link;
    struct admin_source_topology topology;
    uint64_t spool_id;
    struct look first, last;
    uint64_t paused_ms; /* 0: this command has not paused the writers. */
    bool has_saved;     /* A save has ended between the looks, so they say nothing about writes. */
    uint64_t keys, sampled;
};

/* ---- The source ---- */

/* The source closes a connection that is idle for its `timeout`, as during a long comparison. So this connects
 * once more, and the command must be harmless if it runs twice. */
static enum torc_status source_ask(struct finish *finish, struct admin_source_reply *ret_reply,
                                   const char *command)
{
    char error[ADMIN_SOURCE_ERROR_SIZE];
    struct admin_source_link *link;
    enum torc_status status = admin_source_ask(finish->link, ret_reply, "%s", command);
    if (status != TORC_IO ||
        admin_source_link_open(&finish->wish->source, -1 /* cancel_fd */, error, &link) != TORC_OK)
        return status;
    admin_source_link_close(finish->link);
    finish->link = link;
    return admin_source_ask(finish->link, ret_reply, "%s", command);
}

static int look_take(struct finish *finish, struct look *ret_look)
{
    struct admin_source_reply reply;
    const uint64_t at_ms = admin_now_ms();
    enum torc_status status = source_ask(finish, &reply, "INFO");
    if (status != TORC_OK)
        return admin_fail("%s%s", admin_source_link_error(finish->link),
                          status == TORC_DENIED ? ". " SAME_OPTIONS : "");
    const struct base_bytes info = reply.text;
    if (!base_word_is(admin_source_info_text(info, "role"), "master"))
        return admin_fail("%s is no primary. Name the primary, as in `torc-admin import "
                          "redis://HOST:PORT --finish`",
                          finish->wish->source.name);
    struct look look = {.at_ms = at_ms,
                        .offset = admin_source_info_number(info, "master_repl_offset", UINT64_MAX),
                        .saved = admin_source_info_number(info, "rdb_last_save_time", 0) +
                                 admin_source_info_number(info, "rdb_saves", 0),
                        .keyspace = admin_keyspace_read(info)};
    /* Where the count is hidden, all that the source sends has to count as a write. */
    look.changes = admin_source_info_number(info, "rdb_changes_since_last_save", look.offset);
    (void)admin_source_show(admin_source_info_text(info, "master_replid"), look.replication_id);
    (void)admin_source_show(admin_source_info_text(info, "master_replid2"), look.earlier_id);
    *ret_look = look;
    return 0;
}

/* Looks again, and fails if a client has written since the first look. */
static int quiet_check(struct finish *finish)
{
    char number[ADMIN_NUMBER_SIZE];
    const struct look *first = &finish->first, *last = &finish->last;
    int code = look_take(finish, &finish->last);
    if (code != 0)
        return code;
    finish->has_saved |= last->saved != first->saved || last->changes < first->changes ||
                         strcmp(last->replication_id, first->replication_id) != 0;
    if (finish->has_saved || last->changes == first->changes)
        return 0;
    return admin_fail("%s is still being written: its count of changes has just risen by %s. Stop "
                      "its writers, or "
                      "let this command pause them with --pause-writers 1h. " CLOSED,
                      finish->wish->source.name,
                      admin_count(last->changes - first->changes, number));
}

static int source_open(struct finish *finish)
{
    char address[ADMIN_SOURCE_NAME_SIZE], error[ADMIN_SOURCE_ERROR_SIZE];
    const struct admin_follow_position *position = &finish->site.position;
    struct admin_source *source = &finish->wish->source;
    bool is_ipv6 = strchr(position->host, ':') != NULL;
    if (source->port == 0) {
        snprintf(address, sizeof(address), "%s://%s%s%s:%u", position->has_tls ? "rediss" : "redis",
                 is_ipv6 ? "[" : "", position->host, is_ipv6 ? "]" : "", position->port);
        int code = admin_source_open(source, address, &finish->wish->login);
        if (code != 0)
            return code;
        memcpy(source->user, position->user, sizeof(source->user));
    }
    enum torc_status status =
        admin_source_link_open(source, -1 /* cancel_fd */, error, &finish->link);
    if (status == TORC_DENIED)
        return admin_fail("%s. " SAME_OPTIONS ". " CLOSED, error);
    /* A server that misses a client certificate may just reset the connection. */
    if (status != TORC_OK && source->tls != NULL)
        admin_text_add(error, sizeof(error), ". " SAME_OPTIONS);
    if (status != TORC_OK)
        return admin_fail(
            "%s. " CLOSED
            ", since only the source can confirm that no write is missing. If the source is gone "
            "for good, `torc-admin loading end` opens the cluster as it is",
            error);
    int code = look_take(finish, &finish->first);
    if (code == 0 && strcmp(position->replication_id, finish->first.replication_id) != 0 &&
        strcmp(position->replication_id, finish->first.earlier_id) != 0)
        return admin_fail("the cluster has followed another stream of writes than %s has now. If "
                          "that is the right server, it has restarted: run the follower with "
                          "--restart. " CLOSED,
                          source->name);
    return code;
}

/* ---- The follower ---- */

static bool is_open(struct finish *finish)
{
    admin_view_refresh(finish->site.view);
    return !admin_follow_is_marked(finish->site.view);
}

/* Returns the follower's newest report, or NULL. Valid until the view is refreshed. */
static const Torc__Wire__ToolReport *follower_report(struct admin_view *view)
{
    const Torc__Wire__ToolReport *newest = NULL;
    admin_view_refresh(view);
    for (size_t i = 0; i < view->status.count; i++) {
        const Torc__Wire__StatusReply *reply = view->status.nodes[i].reply;
        for (size_t j = 0; reply != NULL && j < reply->n_tools; j++) {
            if (reply->tools[j]->kind == TORC__WIRE__TOOL_REPORT__KIND__IMPORT &&
                (newest == NULL || reply->tools[j]->age_ms < newest->age_ms))
                newest = reply->tools[j];
        }
    }
    return newest;
}

/* Returns the follower's last message if it has stopped, or NULL. Valid as above. */
static const char *follower_trouble(struct admin_view *view)
{
    const Torc__Wire__ToolReport *newest = follower_report(view);
    if (newest != NULL && strcmp(newest->phase, "stopped") == 0)
        return newest->trouble;
    return newest != NULL && newest->age_ms > SILENT_MS ? "it no longer reports. Start it again"
                                                        : NULL;
}

/* Fails if another server than the source may take writes. */
static int servers_check(struct finish *finish)
{
    if (!admin_source_topology_check(&finish->topology))
        return admin_fail("%s. " CLOSED, finish->topology.error);
    const Torc__Wire__ToolReport *report = follower_report(finish->site.view);
    if (report == NULL || strstr(report->trouble, ADMIN_SOURCE_PROMOTED) != report->trouble)
        return 0;
    return admin_fail(
        "%s. After a failover, by Sentinel or by hand, follow that server. If the application does "
        "not use it, start the follower again, which then forgets it. " CLOSED,
        report->trouble);
}

/* Reads the position, and keeps it if the cluster does not answer. */
static int position_read(struct finish *finish, bool *ret_has_answered)
{
    struct admin_follow_site *site = &finish->site;
    enum admin_follow_outcome outcome = admin_follow_site_read(site);
    *ret_has_answered = outcome != ADMIN_FOLLOW_AGAIN;
    if (outcome == ADMIN_FOLLOW_AGAIN)
        return 0;
    if (outcome == ADMIN_FOLLOW_OPEN)
        return admin_fail(OPENED);
    if (outcome != ADMIN_FOLLOW_DONE)
        return admin_fail("%s", site->trouble);
    if (site->position.stage != ADMIN_FOLLOW_APPLYING ||
        (finish->spool_id != 0 && finish->spool_id != site->position.spool_id))
        return admin_fail("the cluster does not have the snapshot yet. Keep the writers running "
                          "until `torc-admin status` says that it has caught up");
    if (admin_follow_site_has_recovered(site))
        return admin_fail("`torc-admin recover` may have lost writes of this import; run the "
                          "follower with --restart. " CLOSED);
    finish->spool_id = site->position.spool_id;
    return 0;
}

/* Waits until the cluster has all that the source had at the first look. */
static int follower_await(struct finish *finish, bool wants_quiet)
{
    char bytes[ADMIN_NUMBER_SIZE];
    const struct admin_follow_position *position = &finish->site.position;
    uint64_t offset = position->offset, moved_ms = admin_now_ms(), told_ms = moved_ms;
    for (struct admin_wait wait = admin_wait_for(BASE_NEVER, POLL_MIN_MS);;) {
        bool has_answered;
        int code = position_read(finish, &has_answered);
        if (code != 0 || (position->offset >= finish->first.offset &&
                          strcmp(position->replication_id, finish->first.replication_id) == 0))
            return code;
        uint64_t now_ms = admin_now_ms();
        uint64_t left =
            finish->first.offset > position->offset ? finish->first.offset - position->offset : 0;
        moved_ms = position->offset != offset ? now_ms : moved_ms;
        offset = position->offset;
        if (admin_is_interrupted())
            return admin_fail("interrupted. " CLOSED);
        if (now_ms - moved_ms > STALL_MS)
            return admin_fail(
                "the cluster lacks the last %s of the source's writes, and has got "
                "none for 30 s. Does `import --follow` still run? `torc-admin status` "
                "may say more. " CLOSED,
                admin_bytes(left, bytes));
        if (now_ms - told_ms >= CLOSE_MS) {
            const char *trouble =
                now_ms - moved_ms >= CLOSE_MS / 2 ? follower_trouble(finish->site.view) : NULL;
            if (trouble != NULL)
                return admin_fail("the follower has stopped: %s. " CLOSED, trouble);
            fprintf(stderr, "Waiting for the follower: %s to go.\n", admin_bytes(left, bytes));
            told_ms = now_ms;
        }
        if (wants_quiet && now_ms - finish->last.at_ms >= POLL_MAX_MS &&
            (code = quiet_check(finish)) != 0)
            return code;
        admin_wait_next(&wait);
        wait.pause_ms += wait.pause_ms < POLL_MAX_MS; /* Slowly, since the writers wait. */
    }
}

/* Pauses the writers until the time that the first call has set. */
static bool pause_send(struct finish *finish)
{
    struct admin_source_reply reply;
    const uint64_t now_ms = admin_now_ms(),
                   from_ms = finish->paused_ms != 0 ? finish->paused_ms : now_ms;
    const uint64_t end_ms = from_ms + finish->wish->pause_ms;
    char command[64];
    snprintf(command, sizeof(command), "CLIENT PAUSE %llu WRITE",
             (unsigned long long)(end_ms - now_ms));
    if (end_ms <= now_ms || source_ask(finish, &reply, command) != TORC_OK)
        return false;
    finish->paused_ms = from_ms;
    return true;
}

static int writers_pause(struct finish *finish)
{
    char time[ADMIN_NUMBER_SIZE];
    /* Without a pause, QUIET_MS gives the follower that time. */
    admin_wait_delay(PROMOTION_NEWS_MS);
    for (int i = 0;; i++) {
        int code = look_take(finish, &finish->first);
        if (code != 0 || (code = follower_await(finish, false /* wants_quiet */)) != 0)
            return code;
        if (admin_now_ms() - finish->first.at_ms < CLOSE_MS)
            break;
        if (i == APPROACHES_MAX)
            return admin_fail("the cluster does not catch up, so the writers were not paused. Slow "
                              "them down or stop them. " CLOSED);
    }
    if (!pause_send(finish))
        return admin_fail("%s. Stop the writers yourself, and leave --pause-writers out",
                          admin_source_link_error(finish->link));
    fprintf(stderr,
            "The source's writers are paused for %s. If this command is killed before it opens the "
            "cluster, send the source CLIENT UNPAUSE.\n",
            admin_duration(finish->wish->pause_ms, time));
    return 0;
}

/* A second `--finish` may open the cluster at any moment, and its operator relies on the pause. So each command
 * looks at the mark after it has ended the pause, and pauses again after it has ended the mark. */
static void writers_resume(struct finish *finish)
{
    struct admin_source_reply reply;
    if (is_open(finish) || source_ask(finish, &reply, "CLIENT UNPAUSE") != TORC_OK ||
        (is_open(finish) && pause_send(finish)))
        fputs("The source's writers stay paused. CLIENT UNPAUSE ends that.\n", stderr);
    else
        fputs("The source takes writes again.\n", stderr);
}

/* ---- Comparing ---- */

static int difference_report(struct finish *finish, const char *difference)
{
    if (is_open(finish))
        return admin_fail(OPENED);
    int code = quiet_check(finish);
    if (code != 0 || finish->has_saved)
        return code;
    return admin_fail(
        "the two sides differ: %s. " CLOSED ". A script that turns replication off "
        "can cause that. Run the follower with --restart, which takes a new snapshot. "
        "Or accept the difference with `torc-admin loading end`",
        difference);
}

/* The cluster is between the two looks, and the source can only have lost keys between them. */
static int count_judge(struct finish *finish, bool *ret_fits)
{
    int code = quiet_check(finish);
    *ret_fits = finish->keys <= finish->first.keyspace.key_count &&
                finish->keys >= finish->last.keyspace.key_count;
    return code;
}

static int counts_compare(struct finish *finish)
{
    char text[256], ours[ADMIN_NUMBER_SIZE], theirs[ADMIN_NUMBER_SIZE];
    struct admin_follow_site *site = &finish->site;
    bool fits = false;
    int code;
    /* A shard applies a commit a little after its reply. */
    struct admin_wait wait = admin_wait_for(COUNT_PATIENCE_MS, POLL_MAX_MS / 4);
    do {
        if (!admin_follow_site_count_rows(site, &finish->keys))
            continue;
        finish->keys -= site->position.other_rows;
        if ((code = count_judge(finish, &fits)) != 0 || fits || finish->has_saved)
            return code;
    } while (admin_wait_next(&wait));
    fputs("The shards' counts of keys do not fit, so all keys are counted.\n", stderr);
    if (!admin_follow_site_count_keys(site, &finish->keys))
        return admin_fail("%s. " CLOSED, site->trouble);
    if ((code = count_judge(finish, &fits)) != 0 || fits)
        return code;
    snprintf(text, sizeof(text), "the cluster has %s keys, and the source %s",
             admin_count(finish->keys, ours), admin_count(finish->last.keyspace.key_count, theirs));
    return difference_report(finish, text);
}

static int keys_compare(struct finish *finish)
{
    struct admin_follow_site *site = &finish->site;
    struct admin_source_link *link;
    /* The sample selects databases, so it has a link of its own. */
    enum torc_status status =
        admin_source_link_open(&finish->wish->source, -1 /* cancel_fd */, site->trouble, &link);
    if (status != TORC_OK)
        return admin_fail("%s. " CLOSED, site->trouble);
    if (finish->wish->sample_keys != 0)
        fputs("Comparing the sample...\n", stderr);
    const struct admin_sample_size size = {finish->wish->sample_keys, admin_is_interrupted};
    status = admin_sample_compare(site, link, &finish->first.keyspace, size, &finish->sampled);
    admin_source_link_close(link);
    if (status == TORC_CONDITION)
        return difference_report(finish, site->trouble);
    if (status == TORC_DENIED && size.keys != 0)
        return admin_fail("--sample needs a user of the source who may read all keys: ACL SETUSER "
                          "<user> ~* +@read +select. " CLOSED);
    if (status == TORC_DENIED) {
        fputs("warning: the source's user may not read all keys, so only their numbers are "
              "compared\n",
              stderr);
        finish->sampled = 0;
    }
    if (status != TORC_IO)
        return 0;
    return is_open(finish) ? admin_fail(OPENED) : admin_fail("%s. " CLOSED, site->trouble);
}

static int compare(struct finish *finish)
{
    if (finish->has_saved)
        fputs("The source has saved, which resets its count of changes. So the comparison is "
              "repeated.\n",
              stderr);
    finish->has_saved = false;
    int code = look_take(finish, &finish->first);
    finish->last = finish->first;
    if (code != 0 || (code = follower_await(finish, true /* wants_quiet */)) != 0 ||
        (code = counts_compare(finish)) != 0 || (code = keys_compare(finish)) != 0)
        return code;
    uint64_t quiet_ms = admin_now_ms() - finish->first.at_ms;
    if (finish->paused_ms == 0 && quiet_ms < QUIET_MS)
        admin_wait_delay(QUIET_MS - quiet_ms);
    code = servers_check(finish);
    if (code != 0)
        return code;
    if (admin_is_interrupted())
        return admin_fail("interrupted. " CLOSED);
    if (finish->paused_ms != 0 &&
        admin_now_ms() + QUIET_MS > finish->paused_ms + finish->wish->pause_ms)
        return admin_fail("the pause has ended too soon; choose a longer one. " CLOSED);
    return quiet_check(finish);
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
        int code = position_read(finish, &has_answered);
        if (code != 0 || (has_answered && admin_follow_site_open_cluster(site)))
            return code;
    }
    return admin_follow_is_marked(site->view)
               ? admin_fail("%s. Run this command again", site->trouble)
               : 0;
}

static int conclude(struct finish *finish, uint64_t began_ms)
{
    char a[ADMIN_NUMBER_SIZE], b[ADMIN_NUMBER_SIZE], c[ADMIN_NUMBER_SIZE];
    const struct admin_follow_wish *wish = finish->wish;
    const uint64_t now_ms = admin_now_ms();
    const uint64_t pause_end_ms = admin_unix_ms() + finish->paused_ms + wish->pause_ms - now_ms;
    FILE *out = wish->import.json ? stderr : stdout;
    int code = 0;
    if (finish->paused_ms != 0 && !pause_send(finish))
        fputs("warning: the source has not confirmed that its writers are still paused\n", stderr);
    if (finish->paused_ms != 0 && finish->paused_ms + wish->pause_ms > now_ms)
        admin_source_topology_pause(&finish->topology, finish->paused_ms + wish->pause_ms - now_ms);
    if (look_take(finish, &finish->last) == 0 && finish->last.saved == finish->first.saved &&
        finish->last.changes != finish->first.changes) {
        admin_fail("the cluster is open, but a client has written to %s just now, and the cluster "
                   "may lack that write. Find that client",
                   wish->source.name);
        code = EXIT_WRITTEN_AFTERWARDS;
    } else if (!admin_source_topology_check(&finish->topology)) {
        admin_fail("the cluster is open, but may lack writes from now on: %s",
                   finish->topology.error);
        code = EXIT_WRITTEN_AFTERWARDS;
    }
    fprintf(out,
            "Both sides have %s keys, and a sample of %s shows no difference.\n"
            "The cluster is open after %s. Point the application at it.\n",
            admin_count(finish->keys, a), admin_count(finish->sampled, b),
            admin_duration(now_ms - began_ms, c));
    for (size_t count = BASE_DATABASES_MAX; count > DATABASES_PRESET; count--) {
        if (finish->first.keyspace.keys[count - 1] > 0) {
            fprintf(out,
                    "note: routers need the setting `databases: %zu` to serve all these keys\n",
                    count);
            break;
        }
    }
    if (finish->paused_ms != 0)
        fprintf(
            out,
            "The source's writers are paused until %s. The source then runs their waiting "
            "writes, and these never reach the cluster. So move all clients, or shut the source "
            "down, before that time.\n",
            admin_date(pause_end_ms, "the end of the pause", a));
    if (wish->import.json)
        admin_json_print(json_pack("{s:o, s:o, s:o, s:o, s:o}", "keys",
                                   admin_json_number(true, finish->keys), "sampled",
                                   admin_json_number(true, finish->sampled), "took_ms",
                                   admin_json_number(true, now_ms - began_ms), "paused_until_ms",
                                   admin_json_number(finish->paused_ms != 0, pause_end_ms), "error",
                                   admin_json_error(code)));
    return code;
}

/* Ends a dry run. A pause would stop the source's writers, and the two sides cannot be compared while those write. */
static int plan_show(const struct finish *finish)
{
    char a[ADMIN_NUMBER_SIZE], b[ADMIN_NUMBER_SIZE];
    const struct admin_follow_wish *wish = finish->wish;
    FILE *out = wish->import.json ? stderr : stdout;
    bool pauses = wish->pause_ms != 0;
    if (pauses)
        fprintf(out,
                "The writers of %s are paused for %s. If both sides are equal then, the import "
                "ends, and the cluster opens.\n",
                wish->source.name, admin_duration(wish->pause_ms, a));
    else
        fprintf(out,
                "Both sides have %s keys, and a sample of %s shows no difference. The import ends, "
                "and the cluster opens.\n",
                admin_count(finish->keys, a), admin_count(finish->sampled, b));
    admin_json_plan(json_pack("{s:o, s:o, s:o}", "keys", admin_json_number(!pauses, finish->keys),
                              "sampled", admin_json_number(!pauses, finish->sampled), "pause_ms",
                              admin_json_number(pauses, wish->pause_ms)));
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
    int code = position_read(finish, &has_answered);
    if (code == 0 && !has_answered)
        code = admin_fail("%s; `torc-admin status` may say more", finish->site.trouble);
    if (code == 0)
        code = source_open(finish);
    if (code == 0)
        code = servers_check(finish);
    if (code != 0)
        return code;
    if (admin_is_dry_run && finish->wish->pause_ms != 0)
        return plan_show(finish);
    /* An interrupted command must still end the pause. */
    admin_interrupt_catch(ADMIN_INTERRUPT_ONCE | ADMIN_INTERRUPT_HANGUP);
    signal(SIGPIPE, SIG_IGN); /* Ctrl-C also ends a `tee` behind this command. */
    if (finish->wish->pause_ms != 0 && (code = writers_pause(finish)) != 0)
        return code;
    int tries = 0;
    do
        code = compare(finish);
    while (code == 0 && finish->has_saved && ++tries < TRIES_MAX);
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
    finish = (struct finish){.wish = wish,
                             .site.view = wish->import.view,
                             .topology = {.source = &wish->source, .pauses = wish->pause_ms != 0}};
    int code = run(&finish);
    admin_source_link_close(finish.link);
    admin_follow_site_close(&finish.site);
    return code;
}

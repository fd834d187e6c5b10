/* The command `standby follow`. */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/configure/settings/commands.h"
#include "admin/data/objects/open.h"
#include "admin/services/frame/log.h"
#include "admin/services/frame/nodes.h"
#include "admin/services/frame/service.h"
#include "admin/services/record/commands.h"
#include "admin/services/standby/commands.h"
#include "admin/services/standby/site.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "ring/cluster/settings.h"

enum {
    GOES_ON = -1, /* In the place of an exit status. */
    POLL_MIN_MS = 100,
    POLL_MAX_MS = 1000,
    POLLS_PER_INTERVAL = 5,
    LOOK_MS = 5000, /* So often the follower checks that the shards still have their point. */
    RETRY_MIN_MS = 500,
    IMAGES_LOG_MS = 5000,
    SWITCH_MS = 60000, /* A switch gives up a point after so long, and usually takes seconds. */
};

struct follower {
    struct admin_site site; /* First. */
    char archive[ADMIN_POSITION_TEXT_SIZE];
    bool was_standby;
    bool is_paused;    /* The last turn has found the standby paused. */
    uint32_t recovery; /* The last one of this cluster that the follower has seen. */
    bool has_checked;  /* The archive fits the cluster, and the cluster's keys may go. */
    uint64_t version; /* The settings keep it until another loader takes the standby. 0: unknown. */
    uint64_t switch_version,
        switch_ms; /* The settings of a switch, and when they were first seen. */
    struct admin_wait retry;
    struct admin_text trouble;
    const char *shown_phase;
    uint64_t shown_point;
    uint64_t images_logged_ms; /* 0: no images were loaded since the last point. */
};

/* ---- What the follower says ---- */

static void wait_log(const char *text)
{
    admin_service_log(BASE_LOG_WARN, "standby_waits", "%s", text);
}

static void images_log(struct admin_site *site)
{
    struct follower *follower = (struct follower *)site;
    const struct admin_standby *standby = site->standby;
    if (standby->images_done > 0) /* The step may take hours, and the last failure is over. */
        site->reason = (struct wire_reason){};
    if (standby->images_total == 0 || admin_now_ms() - follower->images_logged_ms < IMAGES_LOG_MS)
        return;
    follower->images_logged_ms = admin_now_ms();
    admin_service_log(BASE_LOG_INFO, "standby_progress", "loading images: %u of %u vnodes",
                      standby->images_done, standby->images_total);
}

/* The log gets a line when the phase or the trouble changes, and --json also one for each point. */
static void show(struct follower *follower, const char *phase, const char *trouble)
{
    struct admin_standby_point point = follower->site.standby->position.base;
    bool is_new = follower->shown_phase == NULL || strcmp(phase, follower->shown_phase) != 0 ||
                  strcmp(trouble, follower->trouble.text) != 0;
    if (is_new)
        follower->trouble = admin_text("%s", trouble);
    if (admin_is_json && (is_new || point.number != follower->shown_point)) {
        json_t *line = admin_standby_point_json(point);
        ADMIN_JSON_SET(line, "phase", phase, "trouble", admin_json_label(follower->trouble.text));
        admin_json_print(line);
        fflush(stdout);
    }
    const struct admin_text has =
        point.number != 0 ? admin_standby_point_text(point) : admin_text("no point");
    if (is_new && trouble[0] != '\0')
        admin_service_log(BASE_LOG_WARN, "standby_waits", "%s, with %s: %s", phase, has.text,
                          trouble);
    else if (is_new)
        admin_service_log(BASE_LOG_INFO, "standby_progress", "%s, with %s", phase, has.text);
    follower->shown_phase = phase;
    follower->shown_point = point.number;
}

/* Also tells the nodes, unless the cluster is no standby: its nodes would only raise an alarm. */
static void tell(struct follower *follower, const char *phase, struct wire_reason reason)
{
    show(follower, phase, admin_worded(reason).text);
    if (!follower->was_standby)
        return;
    follower->site.phase = phase;
    follower->site.reason = reason;
}

static int rest(struct follower *follower, const char *phase, enum wire_trouble trouble,
                uint64_t wait_ms)
{
    TORC_ASSERT(follower->was_standby);
    tell(follower, phase, wire_reason_of(trouble, ""));
    admin_site_wait(&follower->site, wait_ms);
    return GOES_ON;
}

static int retry(struct follower *follower, struct wire_reason reason)
{
    tell(follower, "waiting", reason);
    admin_site_wait_next(&follower->site, &follower->retry);
    return GOES_ON;
}

static int retry_loading(struct follower *follower)
{
    return retry(follower,
                 ADMIN_REASON_OR(admin_loader_error(follower->site.loader), STANDBY_UNCHANGED));
}

/* ---- Becoming a standby ---- */

static int ask(struct follower *follower, const struct admin_history_head *head, uint64_t keys)
{
    const struct cluster_map_settings *settings = &follower->site.view.map.settings;
    struct admin_text source = admin_id_text(head->cluster, WIRE_ID_SIZE);
    if (keys > 0)
        admin_harm(ADMIN_DELETES_DATA,
                   "This cluster has %s keys. They are deleted, and it gets those of cluster %s.",
                   admin_count(keys).text, source.text);
    else
        fprintf(stderr, "This cluster gets the keys of cluster %s.\n", source.text);
    if (settings->history.id != 0)
        admin_harm(ADMIN_ENDS_PROTECTION, "Its own history in %s ends.", settings->archive);
    admin_harm(ADMIN_INTERRUPTS_CLIENTS, "Its clients get the error LOADING from now on.");
    admin_json_plan(ADMIN_JSON("source", source.text, "deleted_keys", keys));
    if (admin_agree("Make it a standby of that cluster?"))
        return GOES_ON;
    if (follower->was_standby)
        fprintf(stderr, "%s opens it with its present keys.\n",
                ADMIN_COMMAND("standby promote --as-is"));
    return 2;
}

/* Checks the archive against the cluster, and asks before any key is lost. */
static int check(struct follower *follower)
{
    struct admin_site *site = &follower->site;
    const struct cluster_map *map = &site->view.map;
    struct admin_history_head head;
    if (site->input.reader == NULL || !admin_site_newest(site, &head))
        return retry(follower, ADMIN_REASON_OR(&site->archive_failure, ARCHIVE_FAILS));
    if (head.number == 0)
        return retry(follower, WIRE_REASON(ARCHIVE_EMPTY));
    enum admin_loader_status status = admin_loader_check(site->loader, &head);
    if (status == ADMIN_LOADER_UNFIT)
        return admin_refuse("%s", admin_loader_failure(site->loader));
    if (status != ADMIN_LOADER_OK)
        return retry_loading(follower);
    admin_view_refresh(&site->view);
    if (cluster_map_is_standby(map) != follower->was_standby)
        return GOES_ON;
    uint64_t keys = admin_site_key_count(site);
    if (keys == UINT64_MAX)
        return retry(follower, WIRE_REASON(STANDBY_NO_LEADER));
    if (admin_map_moves_left(site->view.status.map) > 0)
        return retry(follower, WIRE_REASON(STANDBY_MOVES));
    if ((keys > 0 || map->settings.history.id != 0) && !site->input.may_replace) {
        if (ask(follower, &head, keys) != GOES_ON)
            return 2;
        site->input.may_replace = true;
    }
    if (follower->was_standby && cluster_map_is_superseded(map) &&
        admin_history_end(&site->view) != 0)
        return retry(follower, ADMIN_REASON_OR(admin_said_error(), STANDBY_UNCHANGED));
    if (follower->was_standby) {
        site->input.has_own_keys = keys > 0;
        follower->has_checked = site->input.may_replace = true;
        return GOES_ON;
    }
    /* A client may write until the mark is set, so the keys are counted again after that. */
    return admin_history_end(&site->view) == 0 && admin_site_mark(site) == 0
               ? GOES_ON
               : retry(follower, ADMIN_REASON_OR(admin_said_error(), STANDBY_UNCHANGED));
}

/* ---- Following ---- */

static int load(struct follower *follower)
{
    TORC_ASSERT(follower->was_standby);
    TORC_ASSERT(admin_loader_has_taken(follower->site.loader));
    TORC_ASSERT(follower->site.view.map.settings.history.id == 0);
    struct admin_site *site = &follower->site;
    const struct admin_standby *standby = site->standby;
    if (admin_now_ms() - standby->looked_ms >= LOOK_MS)
        return admin_loader_look(site->loader) == ADMIN_LOADER_FAILED ? retry_loading(follower)
                                                                      : GOES_ON;
    if (standby->is_blank && !follower->has_checked)
        return check(follower);
    const struct wire_limits limits = site->view.map.limits;
    enum admin_loader_status status = admin_loader_step(site->loader, &site->input, UINT64_MAX);
    if (memcmp(&limits, &site->view.map.limits, sizeof(limits)) != 0)
        follower->version++; /* A higher limit is no sign of another loader. */
    /* The log must not end with the progress of images. */
    if (status == ADMIN_LOADER_OK && follower->images_logged_ms != 0) {
        follower->shown_phase = NULL;
        follower->images_logged_ms = 0;
    }
    uint64_t poll_ms =
        base_earlier(standby->position.interval_ms / POLLS_PER_INTERVAL, POLL_MAX_MS);
    if (status == ADMIN_LOADER_UNFIT)
        return admin_refuse("%s", admin_loader_failure(site->loader));
    if (status == ADMIN_LOADER_FOREIGN)
        return check(follower);
    if (status == ADMIN_LOADER_FAILED)
        return site->input.reader == NULL
                   ? retry(follower, ADMIN_REASON_OR(&site->archive_failure, ARCHIVE_FAILS))
                   : retry_loading(follower);
    if (status == ADMIN_LOADER_REPLACED) {
        admin_view_refresh(&site->view);
        return GOES_ON;
    }
    follower->retry = admin_service_backoff(RETRY_MIN_MS);
    /* The operator has agreed for the keys of that moment, and not for any that come later. */
    if (status == ADMIN_LOADER_OK)
        admin_has_yes = follower->has_checked = site->input.may_replace = false;
    return rest(follower,
                standby->images_awaited != 0 ? "waiting for images"
                : standby->is_blank          ? "waiting"
                                             : "following",
                WIRE_TROUBLE_NONE,
                status == ADMIN_LOADER_OK ? 0
                : poll_ms > POLL_MIN_MS   ? poll_ms
                                          : POLL_MIN_MS);
}

/* A command or a second follower that has taken the standby keeps it for as long as it reports. So this follower must
 * be silent meanwhile. */
static int take(struct follower *follower)
{
    TORC_ASSERT(follower->was_standby);
    TORC_ASSERT(!admin_loader_has_taken(follower->site.loader));
    struct admin_site *site = &follower->site;
    bool was_replaced = site->view.map.settings.version != follower->version;
    if (follower->version != 0 && was_replaced) {
        site->phase = NULL;
        admin_view_refresh(&site->view);
        if (admin_site_has_loader(site)) {
            show(follower, "giving way to another command", "");
            admin_site_wait(site, POLL_MAX_MS);
            return GOES_ON;
        }
    }
    if (site->view.map.settings.history.id != 0 ||
        site->view.map.settings.mark != WIRE_MARK_STANDBY)
        return GOES_ON;
    follower->version = site->view.map.settings.version + 1;
    site->phase = "following";
    enum admin_loader_status status = admin_loader_take(site->loader);
    /* If another loader was quicker, the settings have the expected version too, but it is not this follower's. */
    if (status == ADMIN_LOADER_REPLACED ||
        (status == ADMIN_LOADER_FAILED && site->view.map.settings.version < follower->version))
        follower->version--;
    return status == ADMIN_LOADER_FAILED ? retry_loading(follower) : GOES_ON;
}

/* A standby has a history only during a switch. That command changes the settings as it proceeds. */
static int switch_await(struct follower *follower)
{
    uint64_t version = follower->site.view.map.settings.version;
    if (follower->switch_version != version) {
        follower->switch_version = version;
        follower->switch_ms = admin_now_ms();
    }
    return rest(follower, "waiting",
                admin_now_ms() - follower->switch_ms < SWITCH_MS ? WIRE_TROUBLE_NONE
                                                                 : WIRE_TROUBLE_SWITCH_UNFINISHED,
                POLL_MIN_MS);
}

static int turn(struct follower *follower)
{
    TORC_ASSERT(follower->site.input.spool != NULL);
    TORC_ASSERT(follower->was_standby || follower->version == 0);
    TORC_ASSERT(follower->site.input.may_replace || !follower->has_checked);
    struct admin_site *site = &follower->site;
    const struct cluster_map_settings *settings = &site->view.map.settings;
    const bool was_paused = follower->is_paused;
    follower->is_paused = false;
    bool has_recovered = follower->recovery != site->view.map.recovery.begun;
    follower->recovery = site->view.map.recovery.begun;
    if (!cluster_map_is_standby(&site->view.map) && follower->was_standby) {
        if (has_recovered)
            return admin_refuse(
                "the cluster is no standby since its recovery, and may have the keys of several "
                "points. Unless you have promoted it, run %s by hand",
                ADMIN_COMMAND("standby follow"));
        show(follower, "promoted", "");
        admin_site_delete_spool(site);
        return 0;
    }
    follower->was_standby = cluster_map_is_standby(&site->view.map);
    if (site->input.reader == NULL)
        (void)admin_site_open_archive(site, follower->archive);
    if (!follower->was_standby && cluster_map_is_loading(&site->view.map)) {
        (void)admin_loading_refuse(settings->loading, "changed");
        return 2;
    }
    /* Taking a superseded cluster ends that state, so the operator must agree first. */
    if (!follower->was_standby ||
        (cluster_map_is_superseded(&site->view.map) && !follower->has_checked))
        return check(follower);
    if (settings->mark == WIRE_MARK_PAUSED) {
        /* `standby resume` raises the version once. A further rise means that a command has taken the standby. */
        follower->version = settings->version + 1;
        if (!was_paused)
            (void)!admin_loader_look(site->loader); /* This may bring newer settings. */
        follower->is_paused = true;
        return rest(follower, "paused", WIRE_TROUBLE_NONE, POLL_MIN_MS);
    }
    if (settings->history.id != 0)
        return switch_await(follower);
    return admin_loader_has_taken(site->loader) ? load(follower) : take(follower);
}

/* Opening a remote archive sends no request, so waiting after a failure is of no use. */
static int address_check(const char *archive)
{
    if (!admin_objects_is_remote(archive))
        return 0;
    struct admin_error failure = {0};
    struct admin_objects *objects = admin_objects_open(archive, false /* may_create */, &failure);
    if (objects == NULL)
        return admin_refuse("%s", failure.text);
    admin_objects_close(objects);
    return 0;
}

/* Only wrong settings make the follower give up. */
static int site_await(struct admin_site *site, const struct admin_target_options *where)
{
    static struct admin_target target;
    struct admin_wait wait = admin_service_backoff(RETRY_MIN_MS);
    int code = admin_target_find(where, &target);
    if (code != 2)
        admin_service_ready();
    for (;; code = admin_target_find(where, &target)) {
        if (code == 0) {
            admin_service_await_cluster(&target, wait_log);
            code = admin_site_open(site, where);
        }
        if (code != 1)
            return code;
        admin_site_close(site);
        admin_wait_next(&wait);
    }
}

static int follow(struct follower *follower, const struct admin_target_options *where,
                  const char *spool, const struct admin_loader_input *wish)
{
    struct admin_site *site = &follower->site;
    int code = site_await(site, where);
    if (code != 0 || (code = admin_site_open_spool(site, spool)) != 0)
        return code;
    site->input.keeps_users = wish->keeps_users;
    site->input.accepted_recovery = wish->accepted_recovery;
    site->log_progress = images_log;
    follower->retry = admin_service_backoff(RETRY_MIN_MS);
    do
        code = turn(follower);
    while (code == GOES_ON);
    return code;
}

/* The dry run fails where the service would wait. */
static int preview(struct follower *follower, const struct admin_target_options *where)
{
    struct admin_site *site = &follower->site;
    const struct cluster_map *map = &site->view.map;
    struct admin_history_head head;
    int code = admin_site_open(site, where);
    if (code != 0)
        return code;
    if (cluster_map_is_loading(map) && !cluster_map_is_standby(map))
        return admin_loading_refuse(map->settings.loading, "changed");
    if (!admin_site_open_archive(site, follower->archive) || !admin_site_newest(site, &head))
        return admin_fail("%s", site->archive_failure.text);
    if (head.number == 0)
        return admin_fail("%s", ADMIN_WORDED(ARCHIVE_EMPTY));
    if (admin_loader_check(site->loader, &head) != ADMIN_LOADER_OK)
        return admin_refuse("%s", admin_loader_failure(site->loader));
    if (cluster_map_is_standby(map) && !cluster_map_is_superseded(map)) {
        fputs("This cluster is a standby already. Its keys become those of the archive.\n", stderr);
        admin_json_plan(
            admin_standby_point_json((struct admin_standby_point){head.number, head.time_ms}));
        return admin_dry_run_stops();
    }
    uint64_t keys = admin_site_key_count(site);
    return keys == UINT64_MAX ? admin_fail("%s", ADMIN_WORDED(STANDBY_NO_LEADER))
                              : ask(follower, &head, keys);
}

int admin_standby_follow_main(int argc, char **argv)
{
    static struct follower follower;
    struct admin_target_options where = {NULL, NULL};
    struct admin_loader_input wish = {0};
    const char *spool = NULL;
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--keep-users", "do not copy the users of the source", &wish.keeps_users),
        ADMIN_TEXT_OPTION("--spool", "DIR",
                          "for changes on their way ($STATE_DIRECTORY, $TMPDIR or /var/tmp)",
                          &spool),
        {"--accept-recovery", ADMIN_OPTION_NUMBER, "N",
         "continue after this recovery of the source, and drop what it has lost",
         &wish.accepted_recovery, 1, UINT32_MAX},
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin standby follow ARCHIVE [OPTIONS]",
        "Makes this cluster a standby of the one whose history is in ARCHIVE, and loads each new\n"
        "point. ARCHIVE is a directory or s3://BUCKET/PREFIX. Both clusters need the same number "
        "of\n"
        "vnodes. Clients get the error LOADING until the standby is paused or promoted. The\n"
        "standby also gets the source's users, limits, indexes, notifications and settings of\n"
        "routers.\n"
        "\n"
        "It runs until the standby is promoted, and waits while the archive or the cluster does\n"
        "not answer. You can stop it at any time. It asks before it deletes the keys of a cluster\n"
        "that is in use, so never give --yes to a service: that starts again after a promotion.\n"
        "\n"
        "Exit status: 0, promoted or stopped; 2, this cluster may not follow this archive.\n"
        "\n"
        "With --json, it prints a line for each point, with these fields: point and time_ms (what "
        "the\n"
        "standby has), phase, trouble\n",
        "  torc-admin standby follow s3://backups/prod --profile dr\n"
        "  torc-admin standby follow /mnt/history --profile dr --keep-users\n",
        1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_site_name_archive(argv[1], follower.archive);
    if (code != 0 || (code = address_check(follower.archive)) != 0 ||
        (code = admin_site_check_spool(spool)) != 0)
        return code;
    if (admin_is_dry_run) {
        code = preview(&follower, &where);
        admin_site_close(&follower.site);
        return code;
    }
    /* The shards know how far the loader has come, so the process may exit at any moment. */
    static const struct admin_service service = {.name = "standby"};
    code = admin_service_begin(&service);
    if (code == 0)
        code = follow(&follower, &where, spool, &wish);
    admin_site_close(&follower.site);
    return admin_service_end(code);
}

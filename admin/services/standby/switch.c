/*
 * The command `standby switch`. README.md has its steps. The two clusters hold all its state, and it opens the standby
 * last. So it can be killed and repeated, and at most one cluster is open.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/data/backup/settings.h"
#include "admin/data/history/prune/retention.h"
#include "admin/data/points/lineage.h"
#include "admin/services/record/commands.h"
#include "admin/data/objects/open.h"
#include "admin/services/standby/commands.h"
#include "admin/services/standby/site.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"
#include "ring/cluster/settings.h"

#define PROBE "probe-of-switch"

enum { LISTED_MAX = 5 };

struct end {
    struct admin_site site;
    const char *name;   /* As the operator has typed it. */
    const char *option; /* The one that names this cluster for other commands. */
    const char *profile;
    struct admin_target_options where;
};

/* README.md says what each stage leaves behind if it fails. */
enum stage { CHECKS, CATCHES_UP, CLOSES, LOADS, BEGINS_HISTORY, RETIRES, OPENS };

struct handover {
    enum stage stage;
    uint64_t history;  /* That of the source. */
    bool is_overtaken; /* Another command has taken the closed source. */
    struct end from, to;
    const char *archive, *new_archive;
    char new_name[ADMIN_POSITION_TEXT_SIZE];
    uint64_t closed_ms;               /* When this run began to close the source. 0: it has not. */
    struct admin_standby_point point; /* The standby has reached it. */
    struct admin_history_head last;   /* The source's newest point. */
};

/* ---- Two clusters in one process ---- */

/* The process has one set of keys, so each step first loads those of its cluster. Returns NULL after it has printed
 * what is wrong. */
static struct admin_site *enter(struct end *end)
{
    admin_key_options = (struct admin_key_options){.profile = end->profile};
    admin_agree_name_cluster(end->name, end->site.view.map.cluster.bytes);
    return admin_keys_load(end->where.dir) == 0 ? &end->site : NULL;
}

static int end_open(struct end *end)
{
    struct stat found;
    bool is_dir = stat(end->name, &found) == 0 && S_ISDIR(found.st_mode);
    if (is_dir && admin_has_file(end->name, "cluster.json")) {
        end->option = "--dir";
        end->where.dir = end->name;
    } else if (is_dir || strchr(end->name, ':') == NULL) {
        end->option = "--profile";
        end->profile = end->name;
    } else {
        end->option = "--nodes";
        end->where.nodes = end->name;
    }
    admin_key_options = (struct admin_key_options){.profile = end->profile};
    return admin_site_open(&end->site, &end->where);
}

static bool is_of(const struct admin_standby *standby, const struct end *end)
{
    return !standby->is_blank && memcmp(&standby->position.source, &end->site.view.map.cluster,
                                        sizeof(struct wire_id)) == 0;
}

/* ---- Before anything changes ---- */

static int source_check(struct handover *handover)
{
    struct admin_site *site = enter(&handover->from);
    if (site == NULL)
        return 2;
    const struct cluster_map *map = &site->view.map;
    const char *name = handover->from.name;
    if (cluster_map_is_superseded(map) ||
        (cluster_map_is_loading(map) && map->settings.mark != WIRE_MARK_STANDBY))
        return admin_fail("%s cannot hand over: %s", name,
                          admin_trouble(cluster_loading_trouble(map)).text);
    if (map->settings.history.id == 0)
        return admin_fail("%s has no history, so the standby cannot get its last writes", name);
    if (site->view.status.map == NULL || admin_map_moves_left(site->view.status.map) > 0 ||
        admin_site_key_count(site) == UINT64_MAX)
        return admin_fail(
            "%s moves vnodes, or has a shard without a leader. Wait until that is over", name);
    if (cluster_map_is_standby(map) && !site->standby->is_blank &&
        !is_of(site->standby, &handover->from) && !is_of(site->standby, &handover->to))
        return admin_fail("another switch hands %s over to a third cluster", name);
    return 0;
}

/* Only its owner can read a file of an archive. Root gives its files to the owner of the directory. */
static int owner_check(const char *archive)
{
    struct stat top, points;
    if (admin_objects_is_remote(archive) || stat(archive, &top) != 0)
        return 0;
    struct admin_text path = admin_text("%s/" ADMIN_HISTORY_POINTS, archive);
    uid_t writer = geteuid() == 0 ? top.st_uid : geteuid();
    uid_t owner = stat(path.text, &points) == 0 ? points.st_uid : top.st_uid;
    return owner == writer || owner == 0
               ? 0
               : admin_fail("%s belongs to user %u, whose services could not read what this "
                            "command writes there. Run it as that user",
                            archive, (unsigned)owner);
}

/* A directory that root makes for the new archive gets the owner of the old archive, who runs the services. */
static int new_directory_make(const struct handover *handover)
{
    struct stat old;
    if (geteuid() != 0 || admin_objects_is_remote(handover->new_name) ||
        stat(handover->to.site.archive_name, &old) != 0 || mkdir(handover->new_name, 0700) != 0 ||
        lchown(handover->new_name, old.st_uid, old.st_gid) == 0)
        return 0;
    return admin_fail("%s cannot be given to user %u: %s", handover->new_name, (unsigned)old.st_uid,
                      strerror(errno));
}

/* The last point goes into this archive while the source is closed. The switch needs no right to delete there. */
static int old_archive_check(const struct handover *handover)
{
    const struct admin_site *site = &handover->to.site;
    if (owner_check(site->archive_name) != 0)
        return 1;
    if (admin_objects_put(site->archive, PROBE, base_bytes_text("probe")) != ADMIN_OBJECTS_OK)
        return admin_fail("%s. The switch must store the last point of %s in that archive",
                          site->archive->failure.text, handover->from.name);
    (void)!admin_objects_delete(site->archive, PROBE);
    return 0;
}

/* The last point will have the source's present level, even if no recorder has stored that yet. */
static int last_point_check(struct handover *handover, struct admin_history_head head)
{
    struct admin_site *site = &handover->to.site;
    const struct cluster_map *source = &handover->from.site.view.map;
    const struct admin_history_head newest = head;
    head.number++;
    head.feature_level = source->feature_level;
    if (admin_history_recoveries(head.recovery) != source->recovery.begun)
        return admin_fail("the archive has no point since the recovery of %s. Start its recorder",
                          handover->from.name);
    /* A real run catches up before it closes the source, and thereby makes the checks of the rehearsal. */
    if (admin_loader_check(site->loader, &head) != ADMIN_LOADER_OK ||
        admin_loader_check_clocks(site->loader, head.clock) != ADMIN_LOADER_OK ||
        (admin_is_dry_run &&
         admin_loader_rehearse(site->loader, &site->input, &newest) != ADMIN_LOADER_OK))
        return admin_fail("%s cannot take over: %s", handover->to.name,
                          admin_loader_failure(site->loader));
    return 0;
}

/* Makes sure that the standby's history can begin, since the source is closed by then. */
static int new_archive_check(struct handover *handover)
{
    struct admin_history_span span;
    struct admin_history_head head = {0};
    if (admin_site_name_archive(handover->new_archive, handover->new_name) != 0)
        return 2;
    if (admin_is_dry_run && !admin_objects_could_write(handover->new_name))
        return admin_refuse("%s cannot be written: %s", handover->new_name, strerror(errno));
    if (admin_is_dry_run && !admin_objects_is_remote(handover->new_name) &&
        access(handover->new_name, F_OK) != 0)
        return 0; /* A dry run makes no directory. */
    if (new_directory_make(handover) != 0 || owner_check(handover->new_name) != 0)
        return 1;
    struct admin_error failure = {0};
    struct admin_objects *objects =
        admin_objects_open(handover->new_name, true /* may_create */, &failure);
    if (objects == NULL)
        return admin_refuse("%s", failure.text);
    struct admin_history_reader *reader = admin_history_reader_new(objects, 0 /* threads */);
    int code = 0;
    if (admin_history_read_span(reader, &span) != TORC_OK ||
        (span.newest != 0 && admin_history_read_head(reader, span.newest, &head) != TORC_OK))
        code = admin_fail("%s", admin_history_reader_failure(reader));
    else if (head.number != 0 &&
             memcmp(head.cluster, handover->to.site.view.map.cluster.bytes, WIRE_ID_SIZE) != 0)
        code = admin_refuse("%s has the history of another cluster than %s; each cluster needs an "
                            "archive of its own",
                            handover->new_archive, handover->to.name);
    else if (admin_objects_probe(objects, PROBE) != ADMIN_OBJECTS_OK)
        code = admin_fail("%s", objects->failure.text);
    admin_history_reader_free(reader);
    admin_objects_close(objects);
    return code;
}

static int standby_check(struct handover *handover, struct admin_history_head *ret_newest)
{
    struct admin_site *site = enter(&handover->to);
    int code = site == NULL ? 2 : admin_site_equip(site, handover->archive, ret_newest);
    if (code != 0)
        return code;
    if (site->input.reader == NULL)
        return admin_fail("%s. --archive says where this machine finds the archive of %s",
                          site->archive_failure.text, handover->from.name);
    if (ret_newest->history != handover->from.site.view.map.settings.history.id)
        return admin_fail("%s does not have the present history of %s, which is in %s",
                          site->archive_name, handover->from.name,
                          handover->from.site.view.map.settings.archive);
    if (handover->new_archive == NULL && site->view.map.settings.history.id != 0 &&
        cluster_map_is_standby(&handover->from.site.view.map))
        return admin_refuse("this switch began with --new-archive %s; give that again",
                            site->view.map.settings.archive);
    if (old_archive_check(handover) != 0 || last_point_check(handover, *ret_newest) != 0)
        return 1;
    return handover->new_archive != NULL ? new_archive_check(handover) : 0;
}

/* The switch does not wait for these nodes (is_hurried), but one more failure may leave a shard without a majority. */
static void unreachable_warn(const struct end *end)
{
    const struct admin_view *view = &end->site.view;
    struct admin_text nodes = {""};
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->map.node_count; i++) {
        if (view->reports[i] == NULL && count++ < LISTED_MAX)
            admin_text_add(&nodes, "%snode %u", count == 1 ? "" : ", ", view->map.nodes[i].id);
    }
    if (count > 0)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "In %s, %s%s %s not answer. If another node fails or stalls during the switch, "
                   "both sites may stay closed for long. %s says what helps.",
                   end->name, nodes.text, count > LISTED_MAX ? " and others" : "",
                   count == 1 ? "does" : "do",
                   ADMIN_COMMAND("status %s %s", end->option, end->name));
}

static const struct admin_saved_settings *source_settings(const struct handover *handover)
{
    static struct admin_saved_settings source;
    admin_saved_settings_of_map(&handover->from.site.view.map, &source);
    source.string_size_max = admin_settings_string_size_max(&source);
    return &source;
}

static int ask(const struct handover *handover)
{
    const char *from = handover->from.name, *to = handover->to.name;
    FILE *out = admin_out();
    fprintf(out, "%s closes, and its history ends. %s gets its last writes, and opens.\n", from,
            to);
    if (handover->new_archive != NULL)
        fprintf(out, "The history of %s begins in %s.\n", to, handover->new_archive);
    json_t *settings = admin_settings_compare(
        source_settings(handover), &handover->to.site.view.map, ADMIN_SETTINGS_MIRROR,
        &(struct admin_cluster_name){handover->to.option, to});
    admin_settings_print(settings, out);
    admin_site_check_trust(&handover->to.site, handover->to.profile, handover->from.profile);
    admin_json_plan(ADMIN_JSON("from", from, "to", to, "settings", settings));
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "Clients get the error LOADING from %s from now on, so they must move to %s.", from,
               to);
    unreachable_warn(&handover->from);
    unreachable_warn(&handover->to);
    if (handover->new_archive == NULL)
        admin_harm(
            ADMIN_ENDS_PROTECTION,
            "Without --new-archive, %s has no history, and %s must later load all keys again.", to,
            from);
    return !admin_agree("Switch to this cluster?");
}

/* ---- The steps ---- */

/* Only this function changes the stage. It asserts what the earlier stages have achieved. Other commands may change
 * the clusters at any time, so it uses only what this run has seen itself. */
static void stage_set(struct handover *handover, enum stage next)
{
    const struct admin_standby *source = handover->from.site.standby;
    TORC_ASSERT(next == handover->stage + 1 || (handover->stage == CHECKS && next == OPENS));
    TORC_ASSERT(!admin_is_dry_run);
    TORC_ASSERT(!handover->is_overtaken);
    TORC_ASSERT((handover->closed_ms != 0) == (handover->stage >= CLOSES));
    handover->stage = next;
    if (next > CLOSES && next < OPENS) {
        TORC_ASSERT(source->is_whole);
        TORC_ASSERT(is_of(source, &handover->from));
    }
    if (next == BEGINS_HISTORY)
        TORC_ASSERT(handover->point.number >= handover->last.number);
    if (next == OPENS) {
        TORC_ASSERT(is_of(source, &handover->to));
        TORC_ASSERT(cluster_map_is_standby(&handover->from.site.view.map));
    }
}

static int standby_reach(struct handover *handover)
{
    struct admin_site *site = enter(&handover->to);
    if (site == NULL)
        return 1;
    if (admin_site_reach(site, &handover->last) != ADMIN_LOADER_OK)
        return admin_fail("%s has not reached the last point: %s", handover->to.name,
                          admin_loader_failure(site->loader));
    handover->point = site->standby->position.target;
    return admin_site_conclude(site, admin_loader_await_clocks);
}

/* A recorder without --keep would otherwise prune the new archive after the usual time. */
static int retention_copy(struct handover *handover)
{
    struct admin_objects *old = handover->to.site.archive;
    struct admin_history_retention kept = {0}, own = {0};
    if (handover->new_archive == NULL)
        return 0;
    if (!admin_history_retention_read(old, &kept))
        return admin_fail("%s", old->failure.text);
    struct admin_error failure = {0};
    struct admin_objects *objects =
        admin_objects_open(handover->new_name, false /* may_create */, &failure);
    if (objects == NULL)
        return admin_fail("%s", failure.text);
    own.wish_ms = kept.keep_ms;
    bool is_done = admin_history_retention_read(objects, &own) &&
                   (own.keep_ms != 0 || own.wish_ms == 0 ||
                    admin_history_retention_settle(objects, &own) == ADMIN_RETENTION_STORED);
    int code = is_done ? 0 : admin_fail("%s", objects->failure.text);
    admin_objects_close(objects);
    return code;
}

/* The standby catches up while clients still use the source. An earlier switch that was given up may have left it a
 * history, which would keep all rows out. */
static int standby_prepare(struct handover *handover)
{
    stage_set(handover, CATCHES_UP);
    struct admin_site *site = enter(&handover->to);
    if (site == NULL)
        return 1;
    site->phase = "switching";
    admin_site_announce(site, site->phase);
    return admin_site_mark(site) != 0 || admin_history_end(&site->view) != 0 ||
                   retention_copy(handover) != 0
               ? 1
               : standby_reach(handover);
}

/* A shard runs a LOAD only when it has no locks, and the mark lets no new ones come. So no key changes after this.
 * Opening the cluster deletes the position. So `token` later shows that it has been closed ever since. */
static int source_close(struct handover *handover, uint64_t token)
{
    stage_set(handover, CLOSES);
    struct admin_site *site = enter(&handover->from);
    if (site == NULL)
        return 1;
    const struct admin_position closed = {
        .source = site->view.map.cluster, .is_reached = true, .origin = token};
    admin_view_refresh(&site->view);
    if (source_check(handover) != 0)
        return 1;
    handover->closed_ms = admin_now_ms();
    if (admin_site_mark(site) != 0 || admin_site_take(site) != 0 || source_check(handover) != 0)
        return 1;
    if (admin_loader_declare(site->loader, &closed) != ADMIN_LOADER_OK)
        return admin_fail("%s", admin_loader_failure(site->loader));
    return admin_history_record_once(&site->view, handover->to.site.archive_name, &handover->last);
}

/* Both clusters have the same rows now. So the first point of the standby's history is also the position of the old
 * source, which needs no images to follow. */
static int history_begin(struct handover *handover, struct admin_position *ret_position)
{
    stage_set(handover, BEGINS_HISTORY);
    struct admin_site *site = enter(&handover->to);
    struct admin_history_head head;
    struct admin_history_state state;
    if (site == NULL)
        return 1;
    *ret_position = (struct admin_position){.source = site->view.map.cluster,
                                            .target.time_ms = handover->point.time_ms,
                                            .is_reached = true,
                                            .keeps_users = site->input.keeps_users,
                                            .recovery = site->view.map.recovery.begun};
    if (handover->new_archive == NULL)
        return 0;
    if (admin_history_record_once(&site->view, handover->new_name, &head) != 0)
        return 1;
    if (!admin_site_open_archive(site, handover->new_name))
        return admin_fail("%s", site->archive_failure.text);
    admin_history_state_init(&state, base_allocator_system());
    enum torc_status status = admin_history_read_state(site->input.reader, head.number, &state);
    ret_position->base = ret_position->target =
        (struct admin_standby_point){head.number, head.time_ms};
    ret_position->origin = ret_position->checksum = state.checksum;
    ret_position->clock = head.clock;
    ret_position->recovery = head.recovery;
    ret_position->interval_ms = head.interval_ms;
    memcpy(ret_position->archive, handover->new_name, sizeof(ret_position->archive));
    admin_history_state_fini(&state);
    return status == TORC_OK ? 0
                             : admin_fail("%s", admin_history_reader_failure(site->input.reader));
}

/* From the end of its history on, the source counts as a standby of the other cluster. */
static int source_retire(struct handover *handover, uint64_t token,
                         const struct admin_position *position)
{
    stage_set(handover, RETIRES);
    struct admin_site *site = enter(&handover->from);
    if (site == NULL || admin_site_take(site) != 0)
        return 1;
    handover->is_overtaken = !site->standby->is_whole || site->standby->position.origin != token;
    if (handover->is_overtaken)
        return admin_fail("another command has opened or switched %s meanwhile",
                          handover->from.name);
    if (admin_loader_declare(site->loader, position) != ADMIN_LOADER_OK)
        return admin_fail("%s", admin_loader_failure(site->loader));
    if (admin_history_end(&site->view) != 0)
        return 1;
    return cluster_map_is_standby(&site->view.map)
               ? 0
               : admin_fail("another command has opened %s meanwhile", handover->from.name);
}

/* No run opens the standby before the source's history has ended. Ending that history and ending the mark both
 * compare and set the version of the source's settings, so only one of the two can happen. */
static void source_reopen(struct handover *handover)
{
    struct admin_site *source = &handover->from.site, *standby = &handover->to.site;
    TORC_ASSERT(handover->stage >= CLOSES);
    TORC_ASSERT(handover->stage < OPENS);
    if (enter(&handover->to) == NULL)
        return;
    admin_view_refresh(&standby->view); /* An operator may have promoted it. */
    if (!cluster_map_is_standby(&standby->view.map) || enter(&handover->from) == NULL)
        return;
    admin_view_refresh(&source->view);
    if (!cluster_map_is_standby(&source->view.map) ||
        cluster_map_is_superseded(&source->view.map) ||
        source->view.map.settings.history.id != handover->history || admin_site_reopen(source) != 0)
        return;
    fprintf(stderr, "The switch is given up: %s is open again, and %s stays its standby.\n",
            handover->from.name, handover->to.name);
    if (enter(&handover->to) != NULL) /* A history would keep the follower's rows out. */
        (void)admin_history_end(&standby->view);
}

static int standby_load(struct handover *handover)
{
    stage_set(handover, LOADS);
    return standby_reach(handover);
}

static int hand_over(struct handover *handover)
{
    struct admin_position position;
    uint64_t token = base_entropy_number();
    int code = source_check(handover);
    if (code != 0 || (code = standby_check(handover, &handover->last)) != 0 ||
        (code = ask(handover)) != 0)
        return code;
    handover->history = handover->last.history;
    handover->from.site.view.is_hurried = handover->to.site.view.is_hurried = true;
    code = standby_prepare(handover) != 0 || source_close(handover, token) != 0 ||
           standby_load(handover) != 0 || history_begin(handover, &position) != 0 ||
           source_retire(handover, token, &position) != 0;
    if (code != 0 && handover->stage >= CLOSES && !handover->is_overtaken)
        source_reopen(handover);
    return code;
}

static void result_print(const struct handover *handover, bool has_switched)
{
    const struct end *from = &handover->from, *to = &handover->to;
    const struct cluster_map_settings *settings = &to->site.view.map.settings;
    uint64_t closed_ms = admin_now_ms() - handover->closed_ms;
    if (admin_is_json) {
        json_t *result = admin_standby_point_json(handover->point);
        ADMIN_JSON_SET(result, "switched", has_switched, "closed_ms",
                       admin_json_number(handover->closed_ms != 0, closed_ms));
        admin_json_print(result);
        return;
    }
    if (!has_switched) /* The operator may have exchanged the two names. */
        printf("Nothing was changed: %s is open already, and %s is its standby.\n"
               "If you meant the other way, exchange --from and --to.\n",
               to->name, from->name);
    else
        printf("%s is open, with all writes of %s, which is a standby now.\n", to->name,
               from->name);
    if (handover->closed_ms != 0)
        printf("Both were closed for %s.\n", admin_duration(closed_ms).text);
    /* The map shortens a long name. */
    const char *archive = handover->new_name[0] != '\0' ? handover->new_name
                          : settings->history.id != 0   ? settings->archive
                                                        : "ARCHIVE";
    printf("%s these two commands running:\n"
           "  %s\n"
           "  %s\n",
           has_switched ? "Move the clients, and keep" : "Keep",
           ADMIN_COMMAND("history record %s %s %s", archive, to->option, to->name),
           ADMIN_COMMAND("standby follow %s %s %s", archive, from->option, from->name));
}

static int switch_run(struct handover *handover)
{
    struct end *from = &handover->from, *to = &handover->to;
    const struct cluster_map *source = &from->site.view.map, *standby = &to->site.view.map;
    int code = end_open(from);
    if (code != 0 ||
        (cluster_map_is_standby(source) && (code = admin_site_look(&from->site)) != 0) ||
        (code = end_open(to)) != 0)
        return code;
    if (memcmp(&source->cluster, &standby->cluster, sizeof(struct wire_id)) == 0)
        return admin_refuse("--from and --to name the same cluster");
    bool is_retired = cluster_map_is_standby(source) && source->settings.history.id == 0 &&
                      is_of(from->site.standby, to);
    if (is_retired && !cluster_map_is_loading(standby)) {
        result_print(handover, false /* has_switched */);
        return 0;
    }
    if (cluster_map_is_standby(standby) && (code = admin_site_look(&to->site)) != 0)
        return code;
    if (!cluster_map_is_standby(standby) || !is_of(to->site.standby, from))
        return admin_fail("%s is no standby of %s; %s makes it one", to->name, from->name,
                          ADMIN_COMMAND("standby follow ARCHIVE %s %s", to->option, to->name));
    handover->point = to->site.standby->position.target;
    to->site.phase = is_retired && !admin_is_dry_run ? "switching" : NULL;
    if (is_retired && (code = admin_site_equip(&to->site, handover->archive,
                                               &(struct admin_history_head){0})) != 0)
        return code;
    admin_json_plan(ADMIN_JSON("from", from->name, "to", to->name));
    code = is_retired ? admin_dry_run_stops() : hand_over(handover);
    if (code == 0) {
        stage_set(handover, OPENS);
        code = enter(to) == NULL || admin_site_conclude(&to->site, admin_loader_open) != 0;
    }
    if (code == 0) {
        admin_site_mirror(&to->site, source_settings(handover));
        admin_site_delete_spool(&to->site);
        result_print(handover, true /* has_switched */);
        return 0;
    }
    if (cluster_map_is_standby(source) && !cluster_map_is_superseded(source))
        fprintf(stderr,
                "%s is closed. Run this command again. Or give the switch up with %s, unless %s is "
                "open.\n",
                from->name,
                ADMIN_COMMAND("standby promote --as-is %s %s", from->option, from->name), to->name);
    return code;
}

int admin_standby_switch_main(int argc, char **argv)
{
    static struct handover handover;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--from", "CLUSTER", "the cluster that clients use now",
                          &handover.from.name),
        ADMIN_TEXT_OPTION("--to", "CLUSTER", "its standby", &handover.to.name),
        ADMIN_TEXT_OPTION(
            "--new-archive", "ARCHIVE",
            "begin the standby's own history there, so that the old source can follow it",
            &handover.new_archive),
        ADMIN_STANDBY_ARCHIVE_OPTION(handover.archive),
    };
    static const struct admin_usage usage = {
        "torc-admin standby switch --from CLUSTER --to CLUSTER [OPTIONS]",
        "Exchanges the roles of a cluster and its standby, and loses no write. It closes the "
        "source,\n"
        "records and loads a last point, and opens the standby. The old source is then a standby.\n"
        "At most one of them is open at any time. If the command is interrupted, run it again.\n"
        "If it fails before the standby may have opened, it opens the source again.\n"
        "\n"
        "CLUSTER is a profile, the directory of a dev cluster, or HOST:PORT of a node without "
        "keys.\n"
        "The command writes to both archives, so run it as a user who may. To check that, even a "
        "dry\n"
        "run stores and deletes a small object in each.\n"
        "\n"
        "Exit status:\n"
        "  0  the standby is open\n"
        "  1  something did not work, or the answer was not yes\n"
        "  2  the command line is wrong, and nothing was done\n"
        "\n"
        "Fields of --json: switched (false: an earlier run has), point and time_ms (the source's\n"
        "last point), closed_ms (for how long this run had both clusters closed)\n",
        "  torc-admin standby switch --from prod --to dr --new-archive s3://backups/dr\n"
        "  torc-admin standby switch --from dr --to prod --new-archive s3://backups/prod\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (handover.from.name == NULL || handover.to.name == NULL)
        return admin_refuse("--from and --to must name the two clusters; usage: %s",
                            usage.synopsis);
    admin_keys_ignore_environment();
    code = switch_run(&handover);
    admin_site_close(&handover.from.site);
    admin_site_close(&handover.to.site);
    return code;
}

#include "admin/services/standby/site.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/services.h"
#include "admin/configure/settings/commands.h"
#include "admin/configure/trust/sites.h"
#include "admin/configure/trust/trust.h"
#include "admin/data/backup/users.h"
#include "admin/client/cut/lines.h"
#include "admin/data/history/time/times.h"
#include "admin/data/objects/open.h"
#include "admin/services/standby/spool.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/entropy.h"
#include "ring/cluster/settings.h"

enum {
    BEAT_MS = 1000,
    REPORT_LIFE_MS = 5000,
    PATIENCE_MS = 30000,
    TRIES_MAX = 8,    /* To take the standby from a follower. */
    AWAIT_MS = 60000, /* For a follower that has what this process lacks. */
    LOOK_MS = 20,
    /* For the newest point. A store that swallows requests would otherwise delay a promotion by minutes. */
    ARCHIVE_TELL_MS = 2000,
    ARCHIVE_PATIENCE_MS = 15000,
};

/* ---- Reports and maps ---- */

static struct admin_tool_report report_of(const struct admin_site *site)
{
    const struct admin_standby *standby = site->standby;
    struct admin_tool_report report = {
        .kind = ADMIN_TOOL_STANDBY,
        .phase = standby->images_total > 0 ? "loading images" : site->phase,
        .reason = site->reason,
        .interval_ms = standby->position.interval_ms,
        .source = admin_sites_tag(standby->position.source.bytes),
        .point = standby->position.base.number,
        .point_ms = standby->position.base.time_ms,
        .vnodes_missing = standby->images_awaited + standby->images_total - standby->images_done,
        .promotion = admin_loader_promotion(site->loader)};
    if (report.promotion == ADMIN_PROMOTION_CLOCKS_BEHIND)
        report.promotion_wait_ms = admin_loader_clock_lag_ms(site->loader, standby->position.clock);
    if (site->is_given_up) {
        report.point = report.point_ms = report.promotion_wait_ms = 0;
        report.promotion = ADMIN_PROMOTION_NO_POINT;
    }
    return report;
}

/* It waits for no answer, so a node that is down does not slow the loader. */
static void beat(struct admin_site *site)
{
    const struct cluster_map *map = &site->view.map;
    site->beat_ms = admin_now_ms();
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        if (!cluster_node_has_address(node))
            continue;
        (void)admin_request_map_version(admin_lines_send, site->lines, node);
        if (site->phase == NULL)
            continue;
        const struct admin_tool_report report = report_of(site);
        (void)admin_request_report(admin_lines_send, site->lines, node, 1 /* id */, &report);
    }
}

static void on_message(void *context, const struct wire_envelope *envelope, const void *body)
{
    struct admin_site *site = context;
    site->has_old_map |= admin_answer_of(envelope, body).map_version > site->view.map.version;
    admin_loader_receive(site->loader, envelope, body);
}

static void progress_show(struct admin_site *site)
{
    struct admin_progress *progress = &site->progress;
    uint32_t total = site->standby->images_total;
    if (progress->total != 0 && total == 0)
        admin_progress_break(progress);
    if (progress->total != total)
        admin_progress_start(progress, stderr, "loading images", "vnodes", total);
    if (total != 0)
        admin_progress_show(progress, site->standby->images_done);
}

static bool on_wait(void *context, uint64_t wait_ms)
{
    struct admin_site *site = context;
    if (admin_now_ms() - site->beat_ms >= BEAT_MS)
        beat(site);
    admin_lines_wait(site->lines, base_earlier(wait_ms, BEAT_MS) * 1000);
    if (site->has_old_map)
        admin_view_refresh(&site->view);
    site->has_old_map = false;
    if (site->log_progress != NULL)
        site->log_progress(site);
    else
        progress_show(site);
    return true;
}

/* A wait calls this function between the short slices of its pause. */
static bool on_pause(void *context)
{
    return !on_wait(context, 0 /* wait_ms */);
}

bool admin_site_wait_next(struct admin_site *site, struct admin_wait *wait)
{
    wait->is_cancelled = on_pause;
    wait->context = site;
    return admin_wait_next(wait);
}

void admin_site_wait(struct admin_site *site, uint64_t wait_ms)
{
    struct admin_wait wait = admin_wait_for(wait_ms, wait_ms);
    admin_site_wait_next(site, &wait);
}

void admin_site_announce(struct admin_site *site, const char *phase)
{
    site->phase = phase;
    const struct admin_tool_report report = report_of(site);
    admin_service_report_send(&site->view.map, &report);
}

bool admin_site_has_loader(const struct admin_site *site)
{
    const struct admin_tool_report *report =
        admin_status_tool_report(&site->view.status, ADMIN_TOOL_STANDBY);
    return report != NULL && report->age_ms < REPORT_LIFE_MS;
}

uint64_t admin_site_key_count(const struct admin_site *site)
{
    uint64_t count = 0;
    for (uint32_t i = 1; i < site->view.map.group_count; i++) {
        const struct admin_replica_report *leader =
            admin_view_shard(&site->view, site->view.map.groups[i].id).leader;
        if (leader == NULL || !leader->knows_keys)
            return UINT64_MAX;
        count += leader->keys;
    }
    return count;
}

void admin_site_check_trust(const struct admin_site *site, const char *profile,
                            const char *source_profile)
{
    admin_trust_warn(&(struct admin_trust_pair){
        .standby = &site->view.status,
        .standby_profile = profile,
        .source_profile = source_profile,
        .source = admin_sites_tag(site->standby->position.source.bytes)});
}

/* ---- The loader's configuration ---- */

static uint64_t on_now(void *)
{
    return admin_now_ms();
}

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    const struct admin_site *site = context;
    return cluster_node_has_address(node) && admin_lines_send(site->lines, node, message);
}

/* Returns NULL, or why the mark has not changed. */
static const struct admin_error *mark_send(struct admin_site *site, struct admin_loading change)
{
    static struct admin_outcome outcome;
    outcome = admin_settings_send(&site->view, admin_change_loading(change));
    if (outcome.status == TORC_OK)
        return NULL;
    admin_view_refresh(&site->view);
    return &outcome.why;
}

static const struct admin_error *on_set_mark(void *site, uint64_t version, bool begins,
                                             enum wire_mark mark)
{
    return mark_send(site, (struct admin_loading){CLUSTER_STANDBY_SOURCE, begins,
                                                  begins /* renews */, mark, version});
}

static const struct admin_error *on_set_users(void *context, struct base_bytes record)
{
    struct admin_site *site = context;
    admin_view_refresh(&site->view);
    return admin_backup_users_replace(record, site->view.status.map) == 0 ? NULL
                                                                          : admin_said_error();
}

static const struct admin_error *on_set_settings(void *context,
                                                 const struct admin_saved_settings *source)
{
    static struct admin_error error;
    struct admin_site *site = context;
    if (!cluster_map_is_standby(&site->view.map))
        return ADMIN_TROUBLE_AS(&error, &error, STANDBY_PROMOTED);
    return admin_settings_copy(source, &site->view, ADMIN_SETTINGS_FOLLOW, &error) ? NULL : &error;
}

int admin_site_open(struct admin_site *site, const struct admin_target_options *where)
{
    struct admin_loader_config config = {.allocator = base_allocator_system(),
                                         .map = &site->view.map,
                                         .patience_ms = PATIENCE_MS,
                                         .context = site,
                                         .now_ms = on_now,
                                         .send = on_send,
                                         .wait = on_wait,
                                         .set_mark = on_set_mark,
                                         .set_users = on_set_users,
                                         .set_settings = on_set_settings};
    int code = admin_view_open(&site->view, where);
    if (code != 0)
        return code;
    base_entropy_fill(&config.seed, sizeof(config.seed));
    site->loader = admin_loader_new(&config);
    site->standby = admin_loader_standby(site->loader);
    site->input.archive_name = site->archive_name;
    site->input.spool_name = site->spool_name;
    site->lines = admin_lines_new(&site->view.map.cluster, on_message, site);
    return site->lines == NULL;
}

static void archive_close(struct admin_site *site)
{
    admin_history_reader_free(site->input.reader);
    admin_objects_close(site->archive);
    site->input.reader = NULL;
    site->archive = NULL;
}

void admin_site_close(struct admin_site *site)
{
    archive_close(site);
    admin_objects_close(site->input.spool);
    admin_objects_close(site->input.earlier_spool);
    if (site->lines != NULL)
        admin_lines_free(site->lines);
    admin_loader_free(site->loader);
    if (site->view.map.allocator != NULL)
        admin_view_close(&site->view);
    memset(site, 0, sizeof(*site));
}

/* ---- Archive and spool ---- */

static int name_make(const char *location, bool is_path, char ret_name[ADMIN_POSITION_TEXT_SIZE])
{
    char here[PATH_MAX] = "";
    if (is_path && location[0] != '/' && getcwd(here, sizeof(here)) == NULL)
        return admin_refuse("the working directory cannot be found: %s", strerror(errno));
    int size = snprintf(ret_name, ADMIN_POSITION_TEXT_SIZE, "%s%s%s", here,
                        here[0] != '\0' ? "/" : "", location);
    bool fits = location[0] != '\0' && size < ADMIN_POSITION_TEXT_SIZE;
    for (const char *at = ret_name; fits && *at != '\0'; at++)
        fits = (uint8_t)*at >= ' ' && *at != 0x7f;
    return fits ? 0
                : admin_refuse("the name of an archive or a spool has 1 to %d bytes, and no "
                               "control characters",
                               ADMIN_POSITION_TEXT_SIZE - 1);
}

int admin_site_name_archive(const char *location, char ret_name[ADMIN_POSITION_TEXT_SIZE])
{
    return name_make(location, !admin_objects_is_remote(location), ret_name);
}

/* A store that does not answer must not make the loader look dead. */
static bool on_store_wait(void *context)
{
    struct admin_site *site = context;
    if (admin_now_ms() - site->beat_ms >= BEAT_MS)
        beat(site);
    uint64_t waited_ms = site->asked_ms != 0 ? admin_now_ms() - site->asked_ms : 0;
    if (site->tells_wait && waited_ms >= ARCHIVE_TELL_MS) {
        fprintf(stderr, "Waiting up to %d s for %s.\n", ARCHIVE_PATIENCE_MS / 1000,
                site->archive_name);
        site->tells_wait = false;
    }
    return waited_ms >= ARCHIVE_PATIENCE_MS;
}

bool admin_site_open_archive(struct admin_site *site, const char *name)
{
    archive_close(site);
    ADMIN_STORE(site->archive_name, "%s", name != NULL ? name : site->standby->position.archive);
    if (site->archive_name[0] == '\0')
        return ADMIN_FAIL_INTO(&site->archive_failure, "the standby has not followed an archive");
    site->archive =
        admin_objects_open(site->archive_name, false /* may_create */, &site->archive_failure);
    if (site->archive == NULL)
        return false;
    site->archive->is_cancelled = on_store_wait;
    site->archive->cancel_context = site;
    site->input.reader = admin_history_reader_new(site->archive, ADMIN_HISTORY_THREADS);
    return true;
}

bool admin_site_newest(struct admin_site *site, struct admin_history_head *ret_head)
{
    TORC_ASSERT(site->input.reader != NULL);
    TORC_ASSERT(site->asked_ms == 0);
    struct admin_history_reader *reader = site->input.reader;
    struct admin_history_span span;
    *ret_head = (struct admin_history_head){0};
    site->asked_ms = admin_now_ms();
    enum torc_status status = admin_history_read_span(reader, &span);
    if (status == TORC_OK && span.newest != 0)
        status = admin_history_read_head(reader, span.newest, ret_head);
    site->is_newest_damaged = admin_history_is_damage(status);
    bool is_late = admin_now_ms() - site->asked_ms >= ARCHIVE_PATIENCE_MS;
    site->asked_ms = 0;
    if (status == TORC_OK)
        return true;
    if (is_late)
        ADMIN_FAIL_INTO(&site->archive_failure, "%s has given no useful answer within %d s",
                        site->archive_name, ARCHIVE_PATIENCE_MS / 1000);
    else
        ADMIN_FAIL_INTO(&site->archive_failure, "%s", admin_history_reader_failure(reader));
    archive_close(site);
    return false;
}

/* The spool has clients' data, and its parent may be open to all users. */
static const char *spool_parent(const char *dir)
{
    const char *state = getenv("STATE_DIRECTORY");
    return dir != NULL ? dir : state != NULL && state[0] != '\0' ? state : admin_temp_dir();
}

int admin_site_check_spool(const char *dir)
{
    dir = spool_parent(dir);
    return access(dir, X_OK) == 0
               ? 0
               : admin_refuse("the spool cannot be made in %s: %s", dir, strerror(errno));
}

int admin_site_open_spool(struct admin_site *site, const char *dir)
{
    struct stat found;
    struct admin_text path = admin_text(
        "%s/torc-spool-%s-%u", spool_parent(dir),
        admin_id_text(site->view.map.cluster.bytes, WIRE_ID_SIZE).text, (unsigned)geteuid());
    if (name_make(path.text, true /* is_path */, site->spool_name) != 0)
        return 2;
    if ((mkdir(path.text, 0700) != 0 && errno != EEXIST) || lstat(path.text, &found) != 0)
        return admin_refuse("the spool %s cannot be made: %s", path.text, strerror(errno));
    if (!S_ISDIR(found.st_mode) || found.st_uid != geteuid() || (found.st_mode & 077) != 0)
        return admin_refuse("the spool %s must be a directory that only this user can use",
                            path.text);
    struct admin_error failure = {0};
    site->input.spool = admin_objects_directory(site->spool_name, false /* may_create */, &failure);
    return site->input.spool != NULL ? 0 : admin_refuse("%s", failure.text);
}

void admin_site_delete_spool(struct admin_site *site)
{
    if (site->input.spool == NULL)
        return;
    admin_standby_spool_delete(site->input.spool);
    (void)rmdir(site->spool_name);
}

int admin_site_equip(struct admin_site *site, const char *archive,
                     struct admin_history_head *ret_newest)
{
    const struct admin_position *position = &site->standby->position;
    char name[ADMIN_POSITION_TEXT_SIZE];
    *ret_newest = (struct admin_history_head){0};
    if (archive != NULL && admin_site_name_archive(archive, name) != 0)
        return 2;
    site->tells_wait = true;
    if (admin_site_open_archive(site, archive != NULL ? name : NULL))
        (void)admin_site_newest(site, ret_newest);
    site->input.keeps_users = position->keeps_users;
    if (position->spool[0] != '\0')
        site->input.earlier_spool =
            admin_objects_directory(position->spool, false /* may_create */, NULL /* failure */);
    return admin_is_dry_run ? admin_site_check_spool(NULL) : admin_site_open_spool(site, NULL);
}

/* ---- Taking the standby ---- */

static int mark_change(struct admin_site *site, bool begins)
{
    const struct admin_loading change = {.source = CLUSTER_STANDBY_SOURCE,
                                         .begins = begins,
                                         .mark = WIRE_MARK_STANDBY,
                                         .settings_version = site->view.map.settings.version};
    const struct admin_error *failure = mark_send(site, change);
    return failure == NULL ? 0 : admin_fail_for(ADMIN_REASON_OR(failure, QUOTED));
}

int admin_site_mark(struct admin_site *site)
{
    return mark_change(site, true /* begins */);
}

int admin_site_reopen(struct admin_site *site)
{
    TORC_ASSERT(site->view.map.settings.history.id != 0);
    return mark_change(site, false /* begins */);
}

int admin_site_look(struct admin_site *site)
{
    if (!cluster_map_is_standby(&site->view.map))
        return admin_fail("the cluster is no standby; %s makes it one",
                          ADMIN_COMMAND("standby follow"));
    return admin_loader_look(site->loader) == ADMIN_LOADER_OK
               ? 0
               : admin_fail("%s", admin_loader_failure(site->loader));
}

static enum admin_loader_status take(struct admin_site *site)
{
    enum admin_loader_status status = ADMIN_LOADER_REPLACED;
    for (int i = 0; i < TRIES_MAX && status == ADMIN_LOADER_REPLACED; i++) {
        if (site->phase != NULL)
            admin_site_announce(site, site->phase);
        status = admin_loader_take(site->loader);
        if (status == ADMIN_LOADER_REPLACED)
            admin_view_refresh(&site->view);
    }
    return status;
}

int admin_site_take(struct admin_site *site)
{
    return take(site) == ADMIN_LOADER_OK ? 0 : admin_fail("%s", admin_loader_failure(site->loader));
}

/* Without the archive, this process may be unable to finish what the follower has begun. So it waits for a moment
 * between two points. It does not report meanwhile, so that a follower that it has stopped goes on. */
static void await_whole(struct admin_site *site, uint64_t deadline_ms)
{
    const char *phase = site->phase;
    site->phase = NULL;
    struct admin_wait wait = admin_wait_until(deadline_ms, LOOK_MS);
    while (admin_loader_look(site->loader) == ADMIN_LOADER_OK && !site->standby->is_whole &&
           admin_site_wait_next(site, &wait))
        continue;
    site->phase = phase;
}

enum admin_loader_status admin_site_reach(struct admin_site *site,
                                          const struct admin_history_head *last)
{
    const struct admin_standby *standby = site->standby;
    uint64_t deadline_ms = admin_now_ms() + AWAIT_MS;
    bool has_follower = admin_site_has_loader(site);
    enum admin_loader_status status = ADMIN_LOADER_OK;
    for (int tries = 0; tries < TRIES_MAX;) {
        status = admin_loader_has_taken(site->loader) ? ADMIN_LOADER_OK : take(site);
        if (status != ADMIN_LOADER_OK || (standby->is_whole && admin_standby_covers(standby, last)))
            break;
        status = admin_loader_step(site->loader, &site->input, last != NULL ? last->number : 0);
        progress_show(site);
        if (status == ADMIN_LOADER_REPLACED)
            admin_view_refresh(&site->view);
        else if (status != ADMIN_LOADER_OK && (standby->is_whole || site->input.reader != NULL ||
                                               !has_follower || admin_now_ms() >= deadline_ms))
            break;
        else if (status != ADMIN_LOADER_OK)
            await_whole(site, deadline_ms);
        tries += status != ADMIN_LOADER_OK;
    }
    return status;
}

int admin_site_conclude(struct admin_site *site,
                        enum admin_loader_status (*conclude)(struct admin_loader *loader))
{
    enum admin_loader_status status = ADMIN_LOADER_REPLACED;
    for (int i = 0; i < TRIES_MAX && status == ADMIN_LOADER_REPLACED; i++) {
        status = admin_loader_has_taken(site->loader) ? ADMIN_LOADER_OK : take(site);
        if (status == ADMIN_LOADER_OK && conclude != admin_loader_empty &&
            !site->standby->is_whole && !site->standby->is_blank &&
            site->view.map.settings.history.id == 0)
            (void)admin_site_reach(site, NULL /* any point */);
        if (status == ADMIN_LOADER_OK && !admin_loader_has_taken(site->loader))
            status = ADMIN_LOADER_REPLACED;
        else if (status == ADMIN_LOADER_OK)
            status = conclude(site->loader);
    }
    return status == ADMIN_LOADER_OK ? 0 : admin_fail("%s", admin_loader_failure(site->loader));
}

void admin_site_mirror(struct admin_site *site, const struct admin_saved_settings *source)
{
    struct admin_error error = {0};
    if (!admin_settings_copy(source, &site->view, ADMIN_SETTINGS_MIRROR, &error))
        fprintf(stderr, "warning: some settings of the source are not copied: %s.\n", error.text);
}

/* ---- Points ---- */

struct admin_text admin_standby_point_text(struct admin_standby_point point)
{
    return admin_text("point %" PRIu64 " of %s", point.number,
                      admin_history_time_text(point.time_ms).text);
}

json_t *admin_standby_point_json(struct admin_standby_point point)
{
    return ADMIN_JSON("point", admin_json_number(point.number != 0, point.number), "time_ms",
                      admin_json_number(point.number != 0, point.time_ms));
}

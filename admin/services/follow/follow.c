/*
 * `import --follow`. It checks the cluster, the source and the spools, and then runs the stages of stages.c, or
 * copier.c. An import without PSYNC comes here also without --follow.
 */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/services.h"
#include "admin/configure/settings/commands.h"
#include "admin/data/source/checks.h"
#include "admin/services/follow/effect.h"
#include "admin/services/follow/follower_int.h"
#include "admin/services/frame/service.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"

enum { FIRST_READS_MAX = 3 };

static bool has_keys(const struct admin_follow_position *position)
{
    return admin_follow_position_count(position, ADMIN_FOLLOW_CLAIMED) < position->count;
}

int admin_follow_way_choose(struct admin_follow_wish *wish)
{
    struct admin_error error = {0};
    enum torc_status status =
        wish->scans ? TORC_OK : admin_source_psync_check(&wish->source, &error);
    if (status != TORC_UNSUPPORTED)
        return status == TORC_OK ? 0 : admin_fail("%s", error.text);
    fprintf(stderr,
            "note: this import copies the keys with SCAN, because it cannot use PSYNC (%s).\n",
            error.text);
    wish->scans = true;
    return 0;
}

/* An import continues as it has begun. */
static int way_recall(struct follower *follower)
{
    struct admin_follow_wish *wish = follower->wish;
    const bool has_scanned = admin_follow_position_is_copied(&follower->site.position);
    if (wish->scans && !has_scanned)
        return admin_refuse("this import has begun with PSYNC, so nothing was changed. Run its "
                            "command again, or add --scan --restart, which empties the cluster");
    wish->scans = has_scanned;
    return 0;
}

static int spools_open(struct follower *follower)
{
    struct admin_error error = {0};
    return follower->wish->scans || admin_primaries_open(&follower->source, &error)
               ? 0
               : admin_fail("%s", error.text);
}

/* Tells the nodes too, since `status` would otherwise show only a follower that does not report. */
static int migration_refuse(struct follower *follower, struct admin_error *error)
{
    ADMIN_TROUBLE_INTO(error, MIGRATION_STOPS, WIRE_CAUSE(error->reason));
    const struct admin_tool_report report = {.kind = ADMIN_TOOL_IMPORT,
                                             .phase = WIRE_PHASE_STOPPED,
                                             .reason = error->reason,
                                             .point_ms = follower->site.position.unix_ms};
    if (!admin_is_dry_run)
        admin_service_report_send(&follower->site.view->map, &report);
    return admin_fail("%s. The cluster stays closed", error->text);
}

static int primaries_find(struct follower *follower, bool begins)
{
    static const struct admin_follow_position none;
    struct admin_error error = {0};
    const struct admin_follow_position *position = begins ? &none : &follower->site.position;
    const struct admin_source_peer given = admin_source_peer_of(&follower->wish->source);
    struct admin_source_layout *layout = &follower->source.layout;
    if (admin_primaries_find(&follower->wish->source, position, &error, layout) != TORC_OK) {
        if (position->count != 1)
            return admin_fail("%s", error.text);
        admin_source_layout_single(&given, layout); /* The receiver waits for the server. */
    }
    if (!begins && !admin_primaries_keep_slots(layout, position->layout_checksum, &error))
        return layout->is_cluster ? migration_refuse(follower, &error)
                                  : admin_fail("%s", error.text);
    return admin_primaries_name(&follower->source, &error) ? 0 : admin_fail("%s", error.text);
}

static int cluster_check(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    const struct cluster_map *map = &site->view->map;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    uint64_t count;
    if (admin_follow_is_marked(site->view)) {
        for (int i = 0; i < FIRST_READS_MAX && outcome == ADMIN_FOLLOW_AGAIN; i++)
            outcome = admin_follow_site_read(site);
        if (outcome != ADMIN_FOLLOW_OPEN)
            return outcome == ADMIN_FOLLOW_DONE ? 0 : admin_fail("%s", site->trouble.text);
    }
    if (cluster_map_is_loading(map))
        return admin_loading_refuse(map->settings.loading, "imported");
    if (!admin_follow_site_count_keys(site, &count))
        return admin_follow_site_fail(site);
    return count == 0 ? 0
                      : admin_fail("the cluster is open and has %s keys, so nothing was imported. "
                                   "--follow needs an empty cluster",
                                   admin_count(count).text);
}

static bool is_excluded(const void *exclusions, uint64_t database)
{
    return admin_exclusions_have_database(exclusions, database);
}

/* Adds the figures and findings of one primary to those of the others, and releases `one`. Either may be NULL. */
static json_t *checks_merge(json_t *all, json_t *one, const char *source)
{
    json_t *findings = json_object_get(one, "findings"), *value;
    const char *name;
    for (size_t i = 0; i < json_array_size(findings); i++)
        ADMIN_JSON_SET(json_array_get(findings, i), "source", source);
    if (all == NULL)
        return one;
    json_object_foreach(all, name, value)
    {
        if (json_is_integer(value))
            json_integer_set(value, json_integer_value(value) + admin_json_get_number(one, name));
    }
    json_array_extend(json_object_get(all, "findings"), findings);
    json_decref(one);
    return all;
}

static int migrations_exclude(struct admin_primaries *source)
{
    struct admin_error error = {0};
    for (size_t i = 0; source->layout.is_cluster && i < source->layout.count; i++) {
        if (admin_source_layout_get(source->source, &source->layout.primaries[i], &error,
                                    &source->seen) != TORC_OK)
            return admin_fail("%s", error.text);
        if (!admin_primaries_keep_slots(&source->seen, source->layout.checksum, &error))
            return admin_fail(
                "%s, so nothing was changed. Let all migrations end, and run this command again",
                error.text);
    }
    return 0;
}

static int source_check(struct follower *follower)
{
    const struct admin_follow_wish *wish = follower->wish;
    const struct admin_exclusions *exclusions = &wish->import.exclusions;
    const size_t count = follower->source.layout.count;
    struct admin_source_checks checks = {.scans = wish->scans,
                                         .is_trial = wish->import.is_trial,
                                         .spool_dir = wish->spool,
                                         .spool_size_max = wish->spool_size_max / count,
                                         .database_count = BASE_DATABASES_MAX,
                                         .has_command = admin_effect_is_known,
                                         .out = follower->out,
                                         .other_spools = count - 1,
                                         .is_excluded = exclusions->size > 0 ? is_excluded : NULL,
                                         .context = exclusions};
    json_t *json = NULL;
    if (count > 1)
        fprintf(follower->out,
                "%s is a node of a Redis Cluster with %zu primaries. No slot may migrate until the "
                "import has ended.\n",
                wish->source.name, count);
    int code = migrations_exclude(&follower->source);
    for (size_t i = 0; i < count && code == 0; i++) {
        json_t *one = NULL;
        checks.source = &follower->source.servers[i];
        code = admin_source_check(&checks, admin_is_json ? &one : NULL);
        json = checks_merge(json, one, checks.source->name);
    }
    /* A command without --follow prints one object, and that of the comparison follows. */
    if (wish->is_alone && code == 0 && !wish->import.only_checks && !admin_is_dry_run) {
        json_decref(json);
    } else if (json != NULL) {
        ADMIN_JSON_SET(json, "scans", wish->scans, "primaries", admin_json_number(true, count),
                       "error", admin_json_error(code));
        if (admin_is_dry_run)
            ADMIN_JSON_SET(json, "dry_run", json_true());
        admin_json_print(json);
    }
    return code;
}

/* A spool that the cluster does not know may be that of another cluster, so only --restart deletes it. */
static int spool_check(const struct follower *follower, size_t index)
{
    const struct admin_follow_stream *stream = &follower->site.position.streams[index];
    struct admin_source_state spool;
    admin_source_replica_state(follower->source.replicas[index], &spool);
    if (spool.spool_id == stream->spool_id)
        return 0;
    if (stream->stage >= ADMIN_FOLLOW_LOADING)
        return admin_fail(
            "the cluster has keys from another spool than %s, so nothing was "
            "changed. Name the spool with which the import began, or " WIRE_RESTART_TEXT,
            follower->wish->spool);
    if (spool.spool_id != 0 &&
        (!spool.has_snapshot || !admin_follow_is_marked(follower->site.view)))
        return admin_fail("%s has the spool of another import, so nothing was changed. Name "
                          "another directory, or add --restart, which deletes that spool",
                          follower->wish->spool);
    return 0;
}

/* The cluster lacks the earlier writes of an excluded key, so only a new snapshot can bring the key back. */
static int exclusions_check(const struct follower *follower)
{
    const struct admin_exclusions *stored = &follower->site.position.exclusions;
    const struct admin_exclusions *given = &follower->wish->import.exclusions;
    if (!admin_exclusions_cover(given, stored))
        return admin_refuse("this import has left keys out with%s, so nothing was changed. Repeat "
                            "these options, or " WIRE_RESTART_TEXT,
                            admin_exclusions_text(stored).text);
    if (!admin_exclusions_cover(stored, given))
        fprintf(follower->out,
                "The import now leaves keys out with%s, and deletes those keys from the cluster.\n",
                admin_exclusions_text(given).text);
    return 0;
}

static int begin(struct follower *follower)
{
    const struct admin_follow_wish *wish = follower->wish;
    struct admin_follow_site *site = &follower->site;
    bool has_functions;
    int code = source_check(follower);
    if (code != 0)
        return code;
    if (!admin_follow_site_find_functions(site, &has_functions))
        return admin_follow_site_fail(site);
    fprintf(follower->out, "Cluster %s will follow %s.%s\n",
            admin_id_text(site->view->map.cluster.bytes, WIRE_ID_SIZE).text, wish->source.name,

            has_functions ? " Its libraries of functions are replaced by the source's." : "");
    if (wish->import.exclusions.size > 0)
        fprintf(follower->out, "The import leaves keys out with%s.\n",
                admin_exclusions_text(&wish->import.exclusions).text);
    if (has_keys(&site->position))
        admin_harm(ADMIN_DELETES_DATA, "The keys that the cluster has so far are deleted.");
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "Clients of the cluster get the error LOADING until the end.");
    if (!admin_agree("Begin?"))
        return 1;
    if (wish->restarts) {
        admin_primaries_close(&follower->source, !wish->scans /* removes */);
        if ((code = spools_open(follower)) != 0)
            return code;
        follower->must_claim = true;
    }
    if (!admin_follow_is_marked(site->view) && !admin_follow_site_mark(site, wish->source.name))
        return admin_fail("%s. Run this command again", site->trouble.text);
    return 0;
}

static int prepare(struct follower *follower)
{
    const struct admin_follow_wish *wish = follower->wish;
    int code = cluster_check(follower);
    bool begins = wish->restarts || follower->site.position.count == 0;
    if (code == 0 && !begins)
        code = exclusions_check(follower);
    if (code == 0)
        code = primaries_find(follower, begins);
    if (code == 0)
        code = begins ? admin_follow_way_choose(follower->wish) : way_recall(follower);
    /* Opening the spool writes files, so a dry run leaves the spool unchecked. */
    if (code == 0 && begins && admin_is_dry_run)
        return begin(follower);
    if (code == 0 && admin_dry_run_stops()) {
        fputs("The cluster continues the import that it has begun.\n", follower->out);
        admin_json_plan(ADMIN_JSON("continues", json_true()));
        return 1;
    }
    if (code == 0)
        code = spools_open(follower);
    for (size_t i = 0;
         code == 0 && !wish->restarts && !wish->scans && i < follower->source.layout.count; i++)
        code = spool_check(follower, i);
    if (code == 0 && begins)
        code = begin(follower);
    return code;
}

/* Returns the exit status. */
static int serve(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    struct admin_primaries *source = &follower->source;
    const bool scans = follower->wish->scans;
    const size_t count = scans ? 0 : source->layout.count; /* A scan has no replicas. */
    bool resumes = admin_follow_position_count(&site->position, ADMIN_FOLLOW_APPLYING) > 0 &&
                   !follower->must_claim;
    admin_service_ready();
    for (size_t i = 0; i < count; i++)
        admin_source_replica_start(source->replicas[i]);
    follower->reporter = admin_reporter_start(
        scans ? NULL : source->replicas, source->layout.count, &site->view->map,
        resumes ? site->position.unix_ms : admin_unix_ms(), admin_is_json);
    if (follower->reporter == NULL)
        return admin_fail("the system gives no thread");
    for (size_t i = 0; i < count; i++)
        admin_applier_init(&follower->primaries[i].applier,
                           (struct admin_applier_config){site, source, i, &follower->excluded});
    if (!scans)
        admin_follower_tell(follower, resumes ? ADMIN_PHASE_APPLYING : ADMIN_PHASE_WAITING, NULL);
    enum admin_follow_outcome outcome =
        scans ? admin_copier_run(follower) : admin_follower_run_stages(follower);
    TORC_ASSERT(outcome == ADMIN_FOLLOW_OPEN || outcome == ADMIN_FOLLOW_STOPPED);
    if (outcome == ADMIN_FOLLOW_STOPPED)
        admin_follower_tell(follower, ADMIN_PHASE_STOPPED, &site->trouble);
    admin_reporter_stop(follower->reporter);
    for (size_t i = 0; i < count; i++)
        admin_applier_fini(&follower->primaries[i].applier);
    if (outcome == ADMIN_FOLLOW_OPEN) {
        fputs("The cluster is open, so it follows the source no longer.\n", follower->out);
        if (admin_is_json)
            admin_json_print(ADMIN_JSON("phase", "ended", "error", json_null()));
        return 0;
    }
    admin_fail("%s%s%s", site->trouble.text, site->needs_restart ? ": " WIRE_RESTART_TEXT : "",
               admin_follow_is_marked(site->view) ? ". The cluster stays closed" : "");
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("phase", "stopped", "error", admin_json_error(1)));
    return follower->code;
}

/* Returns the exit status. */
static int alone_run(struct follower *follower)
{
    enum admin_follow_outcome outcome = admin_copier_run(follower);
    if (outcome == ADMIN_FOLLOW_DONE)
        return follower->code;
    if (outcome == ADMIN_FOLLOW_OPEN)
        return admin_fail("another command has opened the cluster meanwhile");
    return admin_fail("%s%s", follower->site.trouble.text,
                      admin_follow_is_marked(follower->site.view) ? ". The cluster stays closed"
                                                                  : "");
}

int admin_follow_run(struct admin_follow_wish *wish)
{
    static const struct admin_service service = {.name = "import", .dies_of_signal = true};
    static struct follower follower;
    memset(&follower, 0, sizeof(follower));
    follower.wish = wish;
    follower.out = admin_out();
    follower.site.view = wish->import.view;
    follower.source.source = &wish->source;
    follower.source.dir = wish->spool;
    follower.source.spool_size_max = wish->spool_size_max;
    follower.code = 1;
    bool only_checks = wish->import.only_checks;
    int code = only_checks ? primaries_find(&follower, true /* begins */) : prepare(&follower);
    if (code == 0 && only_checks && (code = admin_follow_way_choose(wish)) == 0)
        code = source_check(&follower);
    bool is_service = code == 0 && !only_checks && !wish->is_alone;
    if (code == 0 && !only_checks && wish->is_alone)
        code = alone_run(&follower);
    if (is_service && (code = admin_service_begin(&service)) == 0)
        code = serve(&follower);
    admin_primaries_close(&follower.source, is_service && code == 0 && !wish->scans /* removes */);
    explicit_bzero(follower.source.servers, sizeof(follower.source.servers));
    admin_follow_site_close(&follower.site);
    return is_service ? admin_service_end(code) : code;
}

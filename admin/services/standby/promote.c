/* The command `standby promote`. */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/configure/settings/commands.h"
#include "admin/configure/trust/sites.h"
#include "admin/data/backup/settings.h"
#include "admin/data/points/lineage.h"
#include "admin/services/standby/commands.h"
#include "admin/services/standby/site.h"
#include "lib/base/levels.h"
#include "ring/cluster/settings.h"

struct promotion {
    struct admin_site site;
    const char *archive;
    bool is_as_is, empties, is_drill;
    bool has_told;                    /* The archive has the notice of the promotion. */
    bool knows_of_life;               /* The operator has been told that the source still runs. */
    struct admin_history_head newest; /* Number 0: the archive has no point, or does not answer. */
};

/* The source counts as alive while its newest point is at most so much older than two intervals. A busy source may
 * need that long for a point. */
enum { POINT_LATE_MS = 5000 };

static uint64_t tag_of(const struct admin_site *site)
{
    return admin_sites_tag(site->view.map.cluster.bytes) | 1;
}

/* Leaves the notice with which the old source's recorder closes that cluster. No failure of the archive may keep the
 * standby closed. */
static void source_tell(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    const char *failure = site->input.reader == NULL ? site->archive_failure.text
                                                     : "the archive has no point of the source";
    if (site->input.reader != NULL && promotion->newest.history != 0) {
        struct base_builder bytes = base_builder_empty(base_allocator_system());
        admin_history_notice_write(
            &(struct admin_history_notice){.history = promotion->newest.history,
                                           .standby = tag_of(site)},
            &bytes);
        site->asked_ms = admin_now_ms(); /* Limits the wait for the archive. */
        promotion->has_told = admin_objects_put(site->archive, ADMIN_HISTORY_PROMOTED,
                                                base_builder_bytes(&bytes)) == ADMIN_OBJECTS_OK;
        site->asked_ms = 0;
        failure = site->archive->failure.text;
        base_builder_fini(&bytes);
    }
    if (!promotion->has_told)
        fprintf(stderr,
                "warning: the old source will not close when it returns: %s. When the archive "
                "takes writes, run %s.\n",
                failure, ADMIN_COMMAND("standby promote --archive %s --yes", site->archive_name));
}

/* The notice needs the id of the source's history, which the standby's own point has too. */
static void damage_pass(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    char name[ADMIN_POSITION_TEXT_SIZE];
    memcpy(name, site->archive_name, sizeof(name));
    if (!site->is_newest_damaged || !admin_site_open_archive(site, name))
        return;
    site->asked_ms = admin_now_ms(); /* Limits the wait for the archive. */
    if (admin_history_read_head(site->input.reader, site->standby->position.target.number,
                                &promotion->newest) != TORC_OK)
        promotion->newest.number = 0;
    site->asked_ms = 0;
}

/* Returns the tag of the standby whose promotion the archive has for its present history, or 0. */
static uint64_t promoted_find(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_history_notice notice = {0};
    site->asked_ms = admin_now_ms(); /* Limits the wait for the archive. */
    if (site->input.reader != NULL &&
        admin_objects_get(site->archive, ADMIN_HISTORY_PROMOTED, &bytes) == ADMIN_OBJECTS_OK)
        notice = admin_history_notice_read(base_builder_bytes(&bytes));
    site->asked_ms = 0;
    base_builder_fini(&bytes);
    return notice.history == promotion->newest.history ? notice.standby : 0;
}

/* An open cluster has forgotten its source, so the operator must name the archive. */
static int source_tell_late(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    if (promotion->archive == NULL || promotion->empties || promotion->is_drill)
        return 0;
    if (admin_site_open_archive(site, promotion->archive) &&
        admin_site_newest(site, &promotion->newest) &&
        memcmp(promotion->newest.cluster, site->view.map.cluster.bytes, WIRE_ID_SIZE) == 0)
        return 0;
    admin_harm(ADMIN_INTERRUPTS_CLIENTS, "The cluster that records into %s closes to its clients.",
               promotion->archive);
    if (!admin_agree("Close that cluster?"))
        return 1;
    source_tell(promotion);
    return 0;
}

/* ---- Without a point ---- */

static int open_unloaded(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    if (promotion->empties)
        admin_harm(ADMIN_DELETES_DATA,
                   "All keys of the standby are deleted, and clients may use the empty cluster.");
    else if (cluster_map_is_superseded(&site->view.map))
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "A standby of this cluster was promoted. This cluster opens again, without the "
                   "writes that clients have made there. Make sure that no client uses the other "
                   "cluster, since both would take writes.");
    else if (site->view.map.settings.history.id != 0)
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "A switch has closed this cluster, and has not ended. The cluster opens with "
                   "the keys that it has. Make sure that the switch no longer runs, and leave the "
                   "other cluster closed.");
    else
        fputs("The standby has loaded no point. It opens with the keys that it had before.\n",
              admin_out());
    admin_json_plan(ADMIN_JSON("point", json_null(), "deletes_keys", promotion->empties));
    if (!admin_agree("Let clients use this cluster?"))
        return 1;
    if (admin_site_mark(site) != 0 || admin_site_take(site) != 0)
        return 1;
    if (!promotion->empties && site->view.map.settings.history.id == 0 &&
        !site->standby->is_blank && !site->standby->is_whole)
        return admin_fail("a loader has begun meanwhile; stop it, and try again");
    if (!promotion->empties)
        return 0;
    /* If this command is interrupted, its last report stays. So the report must come before the first deletion. */
    site->is_given_up = true;
    admin_site_announce(site, "emptying");
    return admin_site_conclude(site, admin_loader_empty);
}

/* ---- At a point ---- */

/* Returns the archive's newest point if the standby lacks it, or else NULL. */
static const struct admin_history_head *later_point(const struct promotion *promotion)
{
    const struct admin_history_head *newest = &promotion->newest;
    return newest->number != 0 && !admin_standby_covers(promotion->site.standby, newest) ? newest
                                                                                         : NULL;
}

/* Prints how the source's settings at the point differ, and returns the same for --json. Reading them takes up to
 * 200 requests to the archive, so a real run opens the cluster first. */
static json_t *settings_settle(struct promotion *promotion, uint64_t point)
{
    static struct admin_saved_settings source;
    struct admin_site *site = &promotion->site;
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    site->phase = NULL;
    site->asked_ms = admin_now_ms(); /* Limits the wait for the archive. */
    /* Another archive may have another point with this number. */
    if (site->input.reader != NULL && point != 0 &&
        admin_history_read_state(site->input.reader, point, &state) == TORC_OK &&
        (admin_is_dry_run || state.checksum == site->standby->position.checksum))
        admin_saved_settings_of_point(&state, &source);
    site->asked_ms = 0;
    admin_history_state_fini(&state);
    json_t *comparison =
        admin_settings_compare(&source, &site->view.map, ADMIN_SETTINGS_MIRROR, NULL);
    admin_settings_print(comparison, admin_out());
    if (!admin_is_dry_run)
        admin_site_mirror(site, &source);
    return comparison;
}

/* The archive may have writes that the standby lacks, and only --as-is gives those up. */
static int loss_refuse(const char *cause)
{
    return admin_fail("the standby is not promoted, since it cannot load the source's last writes "
                      "from the archive: %s. Fix that cause, and try again. Or give those writes "
                      "up: --as-is opens the standby at the point that it has",
                      cause);
}

static bool is_of_source(const struct promotion *promotion)
{
    return promotion->newest.number != 0 &&
           memcmp(promotion->newest.cluster, promotion->site.standby->position.source.bytes,
                  WIRE_ID_SIZE) == 0;
}

static int archive_check(const struct promotion *promotion)
{
    if (promotion->is_as_is || is_of_source(promotion))
        return 0;
    return loss_refuse(promotion->site.input.reader == NULL ? promotion->site.archive_failure.text
                                                            : "it has no point of the source");
}

static int rehearse(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    const struct admin_history_head *last = promotion->is_as_is ? NULL : later_point(promotion);
    if (admin_loader_rehearse(site->loader, &site->input, last) != ADMIN_LOADER_OK)
        return last != NULL
                   ? loss_refuse(admin_loader_failure(site->loader))
                   : admin_fail("the standby is between two points, so it cannot be promoted: %s",
                                admin_loader_failure(site->loader));
    const struct admin_standby_point point =
        last != NULL ? (struct admin_standby_point){last->number, last->time_ms}
                     : site->standby->position.target;
    admin_json_plan(admin_standby_point_json(point));
    admin_json_plan(ADMIN_JSON("settings", settings_settle(promotion, point.number)));
    return 0;
}

/* The source closes only a moment after the notice, and the standby lacks its writes until then. */
static void life_warn(struct promotion *promotion, const char *sign)
{
    if (promotion->knows_of_life || promotion->is_drill || !is_of_source(promotion))
        return;
    promotion->knows_of_life = true;
    admin_harm(
        ADMIN_ENDS_PROTECTION,
        "The source seems to be alive: %s. Until it has closed, both sites take writes, and "
        "may grant the same lock twice. If the source can be reached, use `standby switch` "
        "instead, which closes the source first, and loses no write. For a test, add --drill.",
        sign);
}

static void age_check(struct promotion *promotion)
{
    const struct admin_history_head *newest = &promotion->newest;
    uint64_t now_ms = admin_unix_ms(),
             age_ms = now_ms > newest->time_ms ? now_ms - newest->time_ms : 0;
    if (promotion->site.input.reader == NULL || newest->number == 0 ||
        age_ms > 2 * newest->interval_ms + POINT_LATE_MS)
        return;
    life_warn(promotion,
              admin_text("its newest point is only %s old", admin_duration(age_ms).text).text);
}

static void plan_print(const struct promotion *promotion)
{
    const struct admin_site *site = &promotion->site;
    const struct admin_position *position = &site->standby->position;
    const struct admin_history_head *newest = &promotion->newest;
    if (position->target.number != 0)
        fprintf(admin_out(), "The standby %s %s.\n", site->standby->is_whole ? "has" : "is loading",
                admin_standby_point_text(position->target).text);
    if (site->input.reader == NULL)
        fprintf(admin_out(), "The archive cannot be read, so no later point is loaded: %s.\n",
                site->archive_failure.text);
    else if (later_point(promotion) != NULL)
        fprintf(
            admin_out(), "The archive has %s, which %s.\n",
            admin_standby_point_text((struct admin_standby_point){newest->number, newest->time_ms})
                .text,
            promotion->is_as_is ? "is not loaded" : "is loaded first; --as-is leaves it out");
    if (promotion->is_drill)
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "This cluster stops being a standby, and the source stays open. Keep the "
                   "source's clients away from this cluster, since both take writes.");
    else if (newest->number != 0 && newest->feature_level < CLUSTER_LEVEL_SAFE)
        admin_harm(ADMIN_DELETES_DATA,
                   "All later writes of the source are lost. The source has feature level %u, so "
                   "it does not close by itself. Keep clients away from it.",
                   newest->feature_level);
    else
        admin_harm(ADMIN_DELETES_DATA,
                   "All later writes of the source are lost. The source closes as soon as its "
                   "recorder reads the archive. Until then, keep clients away from it.");
}

static int reach(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    if (archive_check(promotion) != 0)
        return 1;
    plan_print(promotion);
    age_check(promotion);
    uint64_t rival = promotion->is_drill ? 0 : promoted_find(promotion);
    if (rival != 0 && rival != tag_of(site))
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "Another standby of the source was promoted before. This promotion does not "
                   "close that cluster, and lacks its writes.");
    admin_site_check_trust(site, admin_keys_profile(), NULL /* source_profile */);
    if (admin_is_dry_run && rehearse(promotion) != 0)
        return 1;
    if (!admin_agree("Promote the standby?"))
        return 1;
    uint64_t planned = promotion->newest.number;
    if (site->input.reader != NULL && !admin_site_newest(site, &promotion->newest))
        promotion->newest.number = 0;
    if (archive_check(promotion) != 0)
        return 1;
    /* This sign needs no clock, so it also shows a source whose clock is behind. */
    if (promotion->newest.number > planned)
        life_warn(promotion, "it has recorded another point just now");
    if (!admin_agree("Promote the standby all the same?"))
        return 1;
    /* With --as-is a paused standby stays so, since its follower would load the next point at once. */
    const struct admin_history_head *last = promotion->is_as_is ? NULL : later_point(promotion);
    if (site->view.map.settings.mark == WIRE_MARK_PAUSED && last != NULL &&
        admin_site_mark(site) != 0)
        return 1;
    if (admin_site_reach(site, last) == ADMIN_LOADER_OK)
        return 0;
    if (site->standby->is_whole && last != NULL)
        return loss_refuse(admin_loader_failure(site->loader));
    if (site->input.reader != NULL)
        return admin_fail(
            "the standby has not reached a point, so it is not promoted: %s. Fix that cause, and "
            "try again. --as-is may still work, if no shard has begun with the next point",
            admin_loader_failure(site->loader));
    return admin_fail("the standby is between two points, so it cannot be promoted: %s; %s. Try "
                      "again when the archive can be read, or on the machine that has the spool %s",
                      admin_loader_failure(site->loader), site->archive_failure.text,
                      site->standby->position.spool);
}

static void result_print(struct promotion *promotion, bool was_standby,
                         struct admin_standby_point point)
{
    json_t *settings = point.number != 0 ? settings_settle(promotion, point.number) : json_null();
    if (admin_is_json) {
        json_t *result = admin_standby_point_json(point);
        ADMIN_JSON_SET(result, "promoted", was_standby, "archive_point",
                       admin_json_number(promotion->newest.number != 0, promotion->newest.number),
                       "source_notified", promotion->has_told);
        json_object_set(result, "settings", settings);
        admin_json_print(result);
    } else if (!was_standby) {
        puts("The cluster is no standby, and is open.");
    } else if (point.number == 0) {
        puts("The cluster is open.");
    } else {
        printf("The cluster is open. It has the source's keys as of %s; later writes are lost.\n"
               "It has no history yet: start %s with a new archive.\n",
               admin_standby_point_text(point).text, ADMIN_COMMAND("history record"));
    }
    json_decref(settings);
}

static int promote(struct promotion *promotion)
{
    struct admin_site *site = &promotion->site;
    const struct cluster_map *map = &site->view.map;
    const struct admin_standby *standby = site->standby;
    if (!cluster_map_is_loading(map)) {
        if (source_tell_late(promotion) != 0)
            return 1;
        result_print(promotion, false /* was_standby */, (struct admin_standby_point){0});
        return 0;
    }
    if (!cluster_map_is_standby(map) ||
        (cluster_map_is_superseded(map) && !promotion->is_as_is && !promotion->empties))
        return admin_loading_refuse(map->settings.loading, "promoted");
    int code = admin_site_look(site);
    if (code != 0)
        return code;
    bool has_no_point =
        standby->is_blank || (standby->is_whole && standby->position.target.number == 0);
    bool loads = !promotion->empties && map->settings.history.id == 0 &&
                 !(has_no_point && promotion->is_as_is);
    if (loads && (code = admin_site_equip(site, promotion->archive, &promotion->newest)) != 0)
        return code;
    if (loads && has_no_point)
        return admin_fail("the standby has loaded no point. Run %s first, or add --as-is to open "
                          "it with the keys that it had before",
                          ADMIN_COMMAND("standby follow"));
    if (!promotion->empties &&
        admin_loader_check_clocks(site->loader, standby->position.clock) != ADMIN_LOADER_OK)
        return admin_fail("%s", admin_loader_failure(site->loader));
    if (loads && !promotion->is_as_is &&
        admin_loader_check_clocks(site->loader, promotion->newest.clock) != ADMIN_LOADER_OK)
        return admin_fail(
            "at the newest point, %s. --as-is promotes the standby at its present point",
            admin_loader_failure(site->loader));
    site->phase = admin_is_dry_run ? NULL : "promoting";
    code = loads ? reach(promotion) : open_unloaded(promotion);
    if (code != 0)
        return code;
    damage_pass(promotion);
    if (!is_of_source(promotion))
        promotion->newest.history = 0;
    /* The notice comes first. If this command dies in between, two closed sites are better than two open ones. */
    if (loads && !promotion->is_drill)
        source_tell(promotion);
    if (admin_site_conclude(site, admin_loader_open) != 0)
        return 1;
    site->phase = NULL;
    admin_site_delete_spool(site);
    result_print(promotion, true /* was_standby */,
                 loads ? standby->position.target : (struct admin_standby_point){0});
    return 0;
}

int admin_standby_promote_main(int argc, char **argv)
{
    static struct promotion promotion;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--as-is", "give up the later points in the archive",
                          &promotion.is_as_is),
        ADMIN_FLAG_OPTION("--drill", "only a test: leave the source open", &promotion.is_drill),
        ADMIN_FLAG_OPTION("--empty", "give the standby up: delete all keys, and open it",
                          &promotion.empties),
        ADMIN_STANDBY_ARCHIVE_OPTION(promotion.archive),
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin standby promote [OPTIONS]",
        "Makes a standby an ordinary cluster, after its source is lost. It first loads the newest\n"
        "point, and refuses if it cannot. The source's writes after that point are lost. While "
        "the\n"
        "source still works, `standby switch` loses nothing.\n"
        "\n"
        "It leaves a notice in the archive. When the source's recorder reads that, it closes the\n"
        "source. With --as-is, this command opens such a source again.\n"
        "\n"
        "`standby follow` may still run, and then exits. You can repeat this command at any time.\n"
        "\n"
        "Exit status: 0, the cluster is open; 1, something did not work, or the answer was not "
        "yes.\n"
        "\n"
        "Fields of --json:\n"
        "  promoted        false: the cluster was open already\n"
        "  source_notified this run has told the old source, through the archive\n"
        "  point, time_ms  the point that it has, and its Unix time\n"
        "  archive_point   the newest one in the archive; null: the archive was not "
        "read\n" ADMIN_SETTINGS_FIELD_HELP,
        "  torc-admin standby promote --profile dr\n"
        "  torc-admin standby promote --profile dr --as-is\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (promotion.is_as_is && promotion.empties)
        return admin_refuse(
            "--as-is keeps the keys, and --empty deletes them; give only one of them");

    code = admin_site_open(&promotion.site, &where);
    if (code == 0)
        code = promote(&promotion);
    admin_site_close(&promotion.site);
    return code;
}

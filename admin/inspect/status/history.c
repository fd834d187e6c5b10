#include "admin/inspect/status/history.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/client/mark.h"
#include "admin/configure/trust/trust.h"
#include "admin/data/points/state.h"
#include "admin/inspect/status/advice.h"
#include "lib/base/minmax.h"
#include "lib/wire/op.h"
#include "ring/cluster/settings.h"

/* The times and the percentage are in problems.def too. */
enum {
    SILENT_MS = 30000, /* The tools report every few seconds. */
    QUIET_MS = 5000,   /* A recorder that works has reported since. */
    LOAD_MS = 5000,    /* A standby may take so long to load a point. */
    AHEAD_MS = 120000,
    IMPORT_FRESH_MS = 3000, /* A follower reports each second. */
    IMPORT_CLOSE_MS = 2000, /* From this lag on, the follower itself says "catching up". */
    FULL_PERCENT = 80,
};

/* The recorder, the standby's loader or the follower of a Redis, as its newest report describes it. */
struct tool {
    const struct admin_tool_report *report; /* NULL: no node has one. */
    uint64_t silent_ms;                     /* Without a report: the longest uptime of a node. */
    bool has_point;
    uint64_t lag_ms;
    struct admin_text phase, trouble;
};

static struct tool tool_of(const struct admin_status *status, enum admin_tool kind,
                           uint64_t unix_ms)
{
    struct tool tool = {.report = admin_status_tool_report(status, kind)};
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);)
        tool.silent_ms = base_max(tool.silent_ms, at.report->uptime_ms);
    if (tool.report == NULL)
        return tool;
    tool.silent_ms = tool.report->age_ms;
    tool.has_point = tool.report->point != 0;
    if (tool.has_point && unix_ms > tool.report->point_ms)
        tool.lag_ms = unix_ms - tool.report->point_ms;
    tool.phase = admin_printable(base_bytes_text(tool.report->phase));
    tool.trouble = admin_printable(base_bytes_text(tool.report->trouble));
    return tool;
}

bool admin_map_has_history(const struct cluster_map *map)
{
    return map != NULL && map->settings.history.id != 0;
}

bool admin_map_is_standby(const struct cluster_map *map)
{
    return map != NULL && cluster_map_is_standby(map);
}

bool admin_map_follows_redis(const struct cluster_map *map)
{
    return map != NULL && map->settings.mark == WIRE_MARK_FOLLOWS;
}

static bool is_superseded(const struct cluster_map *map)
{
    return admin_map_is_standby(map) &&
           admin_mark_decode(map->settings.loading).kind == ADMIN_MARK_SUPERSEDED;
}

static bool is_paused(const struct cluster_map *map)
{
    return map->settings.mark == WIRE_MARK_PAUSED;
}

uint64_t admin_history_point_ms(const struct admin_status *status)
{
    const struct tool tool = tool_of(status, ADMIN_TOOL_RECORDER, 0);
    return tool.has_point ? tool.report->point_ms : 0;
}

struct journal {
    uint64_t bytes;
    uint32_t group;
};

/* Only leaders count: a replica that lags has not applied the latest trims. */
static struct journal fullest_journal(const struct admin_status *status)
{
    struct journal fullest = {0};
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (at.replica->journal_bytes > fullest.bytes && admin_status_is_leader(status, at.replica))
            fullest = (struct journal){at.replica->journal_bytes, at.replica->group};
    }
    return fullest;
}

/* ---- For people ---- */

/* Returns what the tool is busy with, as the end of a sentence. It may be empty. */
static struct admin_text work_text(const struct tool *tool)
{
    struct admin_text text = {""};
    uint32_t missing = tool->report->vnodes_missing;
    if (missing > 0)
        text = ADMIN_ROW_TEXT(IMAGES_MISSING, admin_count(missing).text,
                              missing == 1 ? "vnode needs" : "vnodes need");
    if (tool->trouble.text[0] != '\0')
        admin_text_add(&text, "%s", ADMIN_ROW_TEXT(TRY_FAILED).text);
    return text;
}

static uint64_t verified_age_ms(const struct tool *tool)
{
    return tool->report == NULL || tool->report->verified_age_ms == 0
               ? 0
               : tool->report->verified_age_ms + tool->silent_ms;
}

static struct admin_text verified_text(const struct tool *tool)
{
    if (verified_age_ms(tool) == 0)
        return admin_text("not verified yet");
    return admin_text("verified %s ago", admin_duration(verified_age_ms(tool)).text);
}

static void history_show(const struct tool *tool, const char *archive, struct admin_screen *screen)
{
    if (tool->report == NULL)
        admin_screen_text(screen, "history:  no report from a recorder; archive %s", archive);
    else if (tool->report->is_damaged || tool->report->is_unreadable)
        admin_screen_text(screen, "history:  %s; archive %s",
                          tool->report->is_damaged ? "the newest points are damaged"
                                                   : "the recorder cannot read its points",
                          archive);
    else if (!tool->has_point)
        admin_screen_text(screen, "history:  no complete point yet%s; archive %s",
                          work_text(tool).text, archive);
    else /* The oldest time is rounded up, since `--at` takes the last point before a time. */
        admin_screen_text(screen, "history:  restorable from %s until %s ago%s; %s; archive %s",
                          admin_date((tool->report->oldest_ms + 999) / 1000 * 1000, "?").text,
                          admin_duration(tool->lag_ms).text, work_text(tool).text,
                          verified_text(tool).text, archive);
}

struct promotion {
    bool is_known;
    struct admin_text obstacle; /* "": there is none. */
};

/* The loader notices a shard without a leader only after some time. Loaders before version 0.20 report nothing. */
static struct promotion promotion_of(const struct admin_status *status, const struct tool *tool)
{
    if (is_superseded(status->map))
        return (struct promotion){true, ADMIN_ROW_TEXT(UNFIT_SUPERSEDED)};
    const struct cluster_map_group *leaderless = admin_status_leaderless(status);
    if (leaderless != NULL)
        return (struct promotion){true, ADMIN_ROW_TEXT(UNFIT_LEADERLESS, leaderless->id)};
    if (tool->report == NULL || tool->silent_ms >= SILENT_MS)
        return (struct promotion){.is_known = false};
    switch (tool->report->promotion) {
    case ADMIN_PROMOTION_POSSIBLE:
        return (struct promotion){.is_known = true};
    case ADMIN_PROMOTION_NO_POINT:
        return (struct promotion){true, ADMIN_ROW_TEXT(UNFIT_NO_POINT)};
    case ADMIN_PROMOTION_LOADS_IMAGES:
        return (struct promotion){true, ADMIN_ROW_TEXT(UNFIT_LOADS_IMAGES)};
    case ADMIN_PROMOTION_BETWEEN_POINTS:
        return (struct promotion){true, ADMIN_ROW_TEXT(UNFIT_BETWEEN_POINTS)};
    case ADMIN_PROMOTION_CLOCKS_BEHIND:
        return (struct promotion){
            true,
            ADMIN_ROW_TEXT(UNFIT_CLOCKS, admin_duration(tool->report->promotion_wait_ms).text)};
    default:
        return (struct promotion){.is_known = false};
    }
}

static void standby_show(const struct admin_status *status, const struct tool *tool,
                         struct admin_screen *screen)
{
    const struct promotion promotion = promotion_of(status, tool);
    const char *verdict = !promotion.is_known                  ? ""
                          : promotion.obstacle.text[0] == '\0' ? "; can be promoted"
                                                               : "; cannot be promoted now: ";
    const char *state = is_paused(status->map) ? "paused, clients may read" : "following";
    if (is_superseded(status->map))
        admin_screen_text(screen, "standby:  closed; its own standby was promoted");
    else if (admin_map_has_history(status->map)) /* Only a switch gives a standby a history. */
        admin_screen_text(screen, "standby:  closed; a switch has not ended");
    else if (tool->report == NULL)
        admin_screen_text(screen, "standby:  %s; no report from a loader", state);
    else if (!tool->has_point)
        admin_screen_text(screen, "standby:  %s; no complete point yet%s", state,
                          work_text(tool).text);
    else
        admin_screen_text(screen, "standby:  %s; at point %" PRIu64 " of %s, %s behind%s%s%s",
                          state, tool->report->point, admin_date(tool->report->point_ms, "?").text,
                          admin_duration(tool->lag_ms).text, work_text(tool).text, verdict,
                          promotion.obstacle.text);
}

/* The source may have been written since the report. */
static uint64_t import_lag_ms(const struct tool *tool)
{
    return tool->report->lag_ms + (tool->silent_ms > IMPORT_FRESH_MS ? tool->silent_ms : 0);
}

static bool import_catches_up(const struct tool *tool)
{
    return tool->report->catches_up && tool->silent_ms <= IMPORT_FRESH_MS;
}

static void import_show(const struct tool *tool, const char *source, struct admin_screen *screen)
{
    if (tool->report == NULL) {
        admin_screen_text(screen, "import:   from %s; no report from a follower", source);
        return;
    }
    const char *state = strcmp(tool->phase.text, WIRE_PHASE_APPLYING) != 0 ? tool->phase.text
                        : !import_catches_up(tool)                         ? "not catching up"
                        : import_lag_ms(tool) < IMPORT_CLOSE_MS            ? "caught up"
                                                                           : "catching up";
    admin_screen_text(screen, "import:   from %s; %s, %s and %s behind", source, state,
                      admin_bytes(tool->report->lag_bytes).text,
                      admin_duration(import_lag_ms(tool)).text);
}

void admin_history_show(const struct admin_status *status, uint64_t unix_ms,
                        struct admin_screen *screen)
{
    if (admin_map_has_history(status->map)) {
        const struct tool tool = tool_of(status, ADMIN_TOOL_RECORDER, unix_ms);
        history_show(&tool, status->map->settings.archive, screen);
    }
    if (admin_map_is_standby(status->map)) {
        const struct tool tool = tool_of(status, ADMIN_TOOL_STANDBY, unix_ms);
        standby_show(status, &tool, screen);
    }
    if (admin_map_follows_redis(status->map)) {
        const struct tool tool = tool_of(status, ADMIN_TOOL_IMPORT, unix_ms);
        import_show(&tool, status->map->settings.loading, screen);
    }
}

/* ---- For programs ---- */

static json_t *tool_json(const struct tool *tool)
{
    static const struct admin_tool_report none;
    const bool is_known = tool->report != NULL;
    const struct admin_tool_report *report = is_known ? tool->report : &none;
    return ADMIN_JSON("point", admin_json_number(tool->has_point, report->point), "point_ms",
                      admin_json_number(tool->has_point, report->point_ms), "lag_ms",
                      admin_json_number(tool->has_point, tool->lag_ms), "report_age_ms",
                      admin_json_number(is_known, report->age_ms), "interval_ms",
                      admin_json_number(report->interval_ms != 0, report->interval_ms),
                      "vnodes_missing", admin_json_number(is_known, report->vnodes_missing),
                      "phase", admin_json_label(tool->phase.text), "trouble",
                      admin_json_label(tool->trouble.text));
}

static json_t *history_json(const struct admin_status *status, uint64_t unix_ms)
{
    const struct cluster_map_settings *settings = &status->map->settings;
    const struct tool tool = tool_of(status, ADMIN_TOOL_RECORDER, unix_ms);
    json_t *json = tool_json(&tool);
    ADMIN_JSON_SET(json, "archive", ADMIN_PRINTABLE(settings->archive), "oldest_ms",
                   tool.has_point ? admin_json_number(true, tool.report->oldest_ms) : json_null());
    uint64_t keep_ms = tool.report != NULL ? tool.report->keep_ms : 0;
    uint64_t damaged_count = tool.report != NULL ? tool.report->damaged_objects : 0;
    bool is_verified = verified_age_ms(&tool) != 0;
    ADMIN_JSON_SET(json, "verified_age_ms", admin_json_number(is_verified, verified_age_ms(&tool)),
                   "damaged_objects",
                   admin_json_number(is_verified || damaged_count > 0, damaged_count), "keep_ms",
                   keep_ms == UINT64_MAX ? json_integer(-1)
                                         : admin_json_number(keep_ms != 0, keep_ms),
                   "journal_bytes", admin_json_number(true, fullest_journal(status).bytes),
                   "journal_size_max", admin_json_number(true, settings->history.journal_size_max));
    return json;
}

static json_t *standby_json(const struct admin_status *status, uint64_t unix_ms)
{
    const struct tool tool = tool_of(status, ADMIN_TOOL_STANDBY, unix_ms);
    json_t *json = tool_json(&tool);
    const struct promotion promotion = promotion_of(status, &tool);
    ADMIN_JSON_SET(json, "promotable",
                   promotion.is_known ? json_boolean(promotion.obstacle.text[0] == '\0')
                                      : json_null(),
                   "promotion_obstacle", admin_json_label(promotion.obstacle.text), "paused",
                   is_paused(status->map));
    return json;
}

static json_t *import_json(const struct admin_status *status, uint64_t unix_ms)
{
    const struct tool tool = tool_of(status, ADMIN_TOOL_IMPORT, unix_ms);
    const bool is_known = tool.report != NULL;
    return ADMIN_JSON("source", ADMIN_PRINTABLE(status->map->settings.loading), "lag_bytes",
                      admin_json_number(is_known, is_known ? tool.report->lag_bytes : 0), "lag_ms",
                      admin_json_number(is_known, is_known ? import_lag_ms(&tool) : 0),
                      "catches_up", json_boolean(is_known && import_catches_up(&tool)),
                      "report_age_ms", admin_json_number(is_known, tool.silent_ms), "phase",
                      admin_json_label(tool.phase.text), "trouble",
                      admin_json_label(tool.trouble.text));
}

void admin_history_json_add(json_t *json, const struct admin_status *status, uint64_t unix_ms)
{
    ADMIN_JSON_SET(
        json, "import",
        admin_map_follows_redis(status->map) ? import_json(status, unix_ms) : json_null(),
        "history", admin_map_has_history(status->map) ? history_json(status, unix_ms) : json_null(),
        "standby", admin_map_is_standby(status->map) ? standby_json(status, unix_ms) : json_null());
}

/* ---- Problems ---- */

/* A tool has one problem at most: the first of these, which explains the later ones. */
enum state { WELL, MISSING, STUCK, INCOMPLETE, LATE };

static bool is_late(const struct tool *tool, uint64_t extra_ms)
{
    return tool->lag_ms > extra_ms &&
           admin_history_is_pause(tool->lag_ms - extra_ms, tool->report->interval_ms);
}

static enum state state_of(const struct tool *tool)
{
    if (tool->silent_ms >= SILENT_MS)
        return MISSING;
    if (tool->report == NULL) /* All nodes have just started. */
        return WELL;
    /* One failed try, as during an election, is no problem yet. */
    if (tool->trouble.text[0] != '\0' && (!tool->has_point || is_late(tool, 0)))
        return STUCK;
    if (!tool->has_point)
        return INCOMPLETE;
    bool is_standby = tool->report->kind == ADMIN_TOOL_STANDBY;
    return is_late(tool, is_standby ? LOAD_MS : 0) ? LATE : WELL;
}

static struct admin_text silence_text(const struct tool *tool)
{
    return admin_text("%s %s", tool->report != NULL ? "for" : "since the nodes",
                      tool->report != NULL ? admin_duration(tool->silent_ms).text : "started");
}

/* Like work_text, for a recorder whose newest point is old. */
static struct admin_text delay_text(const struct tool *tool)
{
    struct admin_text text = work_text(tool);
    if (tool->silent_ms >= QUIET_MS)
        admin_text_add(&text, "%s", ADMIN_ROW_TEXT(RECORDER_QUIET, silence_text(tool).text).text);
    else if (tool->phase.text[0] != '\0')
        admin_text_add(&text, "%s", ADMIN_ROW_TEXT(RECORDER_PHASE, tool->phase.text).text);
    return text;
}

/* Returns whether it has added a problem. An archive that takes no points either is the recorder's problem. */
static bool archive_judge(const struct tool *tool, const char *archive, struct admin_health *health)
{
    const struct admin_tool_report *report = tool->report;
    if (report == NULL || state_of(tool) == MISSING)
        return false;
    if (report->is_damaged) {
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), ARCHIVE_DAMAGED, tool->trouble.text);
        return true;
    }
    if (report->is_unreadable && state_of(tool) != STUCK) {
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), ARCHIVE_UNREADABLE, tool->trouble.text);
        return true;
    }
    if (report->damaged_objects > 0)
        ADMIN_HEALTH_NOTE(health, POINTS_DAMAGED, archive);
    return false;
}

static void recorder_judge(const struct tool *tool, const char *archive,
                           struct admin_health *health)
{
    const struct admin_about about = admin_about_cluster();
    if (archive_judge(tool, archive, health))
        return;
    switch (state_of(tool)) {
    case MISSING:
        if (admin_advice_is_for_dev())
            ADMIN_HEALTH_ADD(health, about, DEV_RECORDER_MISSING, silence_text(tool).text, archive);
        else
            ADMIN_HEALTH_ADD(health, about, RECORDER_MISSING, silence_text(tool).text, archive);
        break;
    case STUCK:
        ADMIN_HEALTH_ADD(health, about, RECORDER_STUCK, tool->trouble.text);
        break;
    case INCOMPLETE:
        ADMIN_HEALTH_ADD(health, about, HISTORY_INCOMPLETE, work_text(tool).text);
        break;
    case LATE:
        ADMIN_HEALTH_ADD(health, about, HISTORY_BEHIND, admin_duration(tool->lag_ms).text,
                         delay_text(tool).text);
        break;
    case WELL:
        break;
    }
}

static void journals_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct journal fullest = fullest_journal(status);
    const uint64_t size_max = status->map->settings.history.journal_size_max;
    struct admin_about about = admin_about_cluster();
    about.group = fullest.group;
    if (fullest.bytes > size_max / 100 * FULL_PERCENT)
        ADMIN_HEALTH_ADD(health, about, JOURNAL_FULL, fullest.group,
                         admin_bytes(fullest.bytes).text, admin_bytes(size_max).text);
}

static void lineage_judge(const struct tool *tool, const struct cluster_map *map, uint64_t unix_ms,
                          struct admin_health *health)
{
    if (tool->report != NULL && tool->report->is_superseded && !is_superseded(map))
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), SUPERSEDED_OPEN, map->settings.archive);
    if (tool->has_point && tool->report->point_ms > unix_ms + AHEAD_MS)
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), HISTORY_AHEAD,
                         admin_duration(tool->report->point_ms - unix_ms).text);
}

static void standby_judge(const struct admin_status *status, const struct tool *tool,
                          struct admin_health *health)
{
    const struct promotion promotion = promotion_of(status, tool);
    const struct admin_about about = admin_about_cluster();
    bool paused = is_paused(status->map);
    enum state state = state_of(tool);
    if (paused)
        ADMIN_HEALTH_NOTE(health, STANDBY_PAUSED);
    if (is_superseded(status->map))
        ADMIN_HEALTH_ADD(health, about, SUPERSEDED_CLOSED);
    else if (admin_map_has_history(status->map))
        ADMIN_HEALTH_ADD(health, about, SWITCH_UNFINISHED);
    else if (state == MISSING)
        ADMIN_HEALTH_ADD(health, about, STANDBY_LOADER_MISSING, silence_text(tool).text);
    else if (state == STUCK)
        ADMIN_HEALTH_ADD(health, about, STANDBY_STUCK, tool->trouble.text);
    else if (state == INCOMPLETE)
        ADMIN_HEALTH_ADD(health, about, STANDBY_INCOMPLETE, work_text(tool).text);
    else if (promotion.obstacle.text[0] != '\0')
        ADMIN_HEALTH_ADD(health, about, STANDBY_NOT_PROMOTABLE, promotion.obstacle.text);
    else if (state == LATE && !paused)
        ADMIN_HEALTH_ADD(health, about, STANDBY_BEHIND, admin_duration(tool->lag_ms).text,
                         work_text(tool).text);
}

/* Notes that the clients of the source will not trust this standby. That is no problem, since the answer depends on the
 * operator's files, and the cluster's health must not. */
static void trust_note(const struct admin_status *status, const struct tool *tool,
                       struct admin_health *health)
{
    const struct admin_trust_pair pair = {.standby = status,
                                          .standby_profile = admin_keys_profile(),
                                          .source =
                                              tool->report != NULL ? tool->report->source : 0};
    const struct admin_text flaw = admin_trust_flaw(&pair);
    if (flaw.text[0] != '\0')
        admin_health_note(health, ADMIN_NOTE_DISTRUST, flaw.text);
}

static void import_judge(const struct tool *tool, struct admin_health *health)
{
    if (tool->silent_ms >= SILENT_MS && strcmp(tool->phase.text, WIRE_PHASE_STOPPED) != 0)
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), FOLLOWER_MISSING, silence_text(tool).text);
    else if (tool->trouble.text[0] != '\0')
        ADMIN_HEALTH_ADD(health, admin_about_cluster(), FOLLOWER_STUCK, tool->trouble.text);
}

void admin_history_judge(const struct admin_status *status, uint64_t unix_ms,
                         struct admin_health *health)
{
    if (admin_map_follows_redis(status->map)) {
        const struct tool tool = tool_of(status, ADMIN_TOOL_IMPORT, unix_ms);
        import_judge(&tool, health);
    }
    if (admin_map_has_history(status->map)) {
        const struct tool tool = tool_of(status, ADMIN_TOOL_RECORDER, unix_ms);
        recorder_judge(&tool, status->map->settings.archive, health);
        journals_judge(status, health);
        lineage_judge(&tool, status->map, unix_ms, health);
    }
    if (admin_map_is_standby(status->map)) {
        const struct tool tool = tool_of(status, ADMIN_TOOL_STANDBY, unix_ms);
        standby_judge(status, &tool, health);
        trust_note(status, &tool, health);
    }
}

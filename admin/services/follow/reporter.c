#include "admin/services/follow/reporter.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/services.h"
#include "admin/client/target.h"
#include "admin/data/source/promotions.h"
#include "admin/services/follow/lag.h"
#include "admin/services/frame/log.h"
#include "lib/base/assert.h"
#include "lib/base/thread.h"

enum {
    LOOK_MS = 100,
    REPORT_MS = 1000,
    LINE_MS = 5000,
    CALM_LINE_MS = 60000, /* For a cluster that has caught up. */
};

static const char *const phase_names[] = {"waiting", "receiving",         "checking",
                                          "loading", WIRE_PHASE_APPLYING, WIRE_PHASE_STOPPED};

/* The content of a line or a report. Bytes are sums over the primaries, and times are those of the slowest primary. */
struct sight {
    enum admin_follow_phase phase;
    uint64_t write_count;
    uint64_t lag_bytes, lag_ms, reached_ms;
    uint64_t snapshot_received, snapshot_size, spool_size;
    bool lacks_snapshot_size;
    bool catches_up;
    struct admin_error trouble;
    bool is_superseded; /* The trouble is that a replica of the source has become a primary. */
};

struct admin_reporter {
    struct admin_source_replica *const *replicas;
    size_t count;
    bool json;
    pthread_t thread;

    pthread_mutex_t mutex; /* For the next six fields. */
    struct admin_follow_progress progress;
    struct admin_error trouble;
    struct cluster_map next_map;
    bool has_next_map, stops;
    uint64_t reached_ms;

    /* These belong to the thread. */
    struct cluster_map map;
    struct admin_lag lags[ADMIN_FOLLOW_PRIMARIES_MAX];
    uint64_t spool_ids[ADMIN_FOLLOW_PRIMARIES_MAX]; /* The lags have offsets of these spools. */
    struct sight shown;
    uint64_t shown_ms, reported_ms;
};

/* Adds one primary to the sight. The caller holds the mutex. */
static void primary_look(struct admin_reporter *reporter, size_t index,
                         const struct admin_source_state *source, struct sight *sight)
{
    const struct admin_follow_reach reach = reporter->progress.primaries[index];
    struct admin_lag *lag = &reporter->lags[index];
    bool streams = source->phase == ADMIN_SOURCE_STREAMING;
    bool has_snapshot = streams && reach.spool_id == source->spool_id;
    if (reporter->spool_ids[index] != source->spool_id)
        *lag = (struct admin_lag){.reached_ms = lag->reached_ms};
    reporter->spool_ids[index] = source->spool_id;
    /* One is added to the offsets, so that 0 stands for a cluster that lacks the snapshot. */
    admin_lag_update(
        lag, (struct admin_lag_sight){.now_ms = admin_unix_ms(),
                                      .applied_offset = has_snapshot ? reach.offset + 1 : 0,
                                      .source_offset = streams ? source->source_offset + 1 : 0,
                                      .is_connected = streams && source->is_connected});
    if (sight->phase == ADMIN_PHASE_WAITING && !has_snapshot &&
        source->phase != ADMIN_SOURCE_WAITING)
        sight->phase = ADMIN_PHASE_RECEIVING;
    sight->lag_bytes += has_snapshot ? lag->bytes
                        : streams    ? source->source_offset - source->snapshot_offset
                                     : 0;
    sight->lag_ms = lag->ms > sight->lag_ms ? lag->ms : sight->lag_ms;
    sight->reached_ms = lag->reached_ms < sight->reached_ms ? lag->reached_ms : sight->reached_ms;
    sight->snapshot_received += source->snapshot_received;
    sight->snapshot_size += source->snapshot_size;
    sight->lacks_snapshot_size |= source->snapshot_size == 0;
    sight->spool_size += source->spool_size;
    /* The receiver's own text advises a restart of the whole import. */
    if (sight->trouble.text[0] == '\0' && source->needs_snapshot && reporter->count > 1)
        ADMIN_TROUBLE_INTO(&sight->trouble, STREAM_ORPHANED,
                           admin_address(source->host, source->port).text);
    else if (sight->trouble.text[0] == '\0')
        sight->trouble = source->trouble;
    sight->catches_up &= has_snapshot && lag->catches_up && sight->trouble.text[0] == '\0';
}

/* False: the reporter is to stop. */
static bool look(struct admin_reporter *reporter, struct sight *ret_sight)
{
    struct admin_source_state source;
    struct admin_source_peer promoted = {.port = 0};
    pthread_mutex_lock(&reporter->mutex);
    *ret_sight = (struct sight){.phase = reporter->progress.phase,
                                .write_count = reporter->progress.write_count,
                                .reached_ms = UINT64_MAX,
                                .catches_up = reporter->progress.phase == ADMIN_PHASE_APPLYING};
    ret_sight->trouble = reporter->trouble;
    if (reporter->replicas == NULL) {
        const uint64_t now_ms = admin_unix_ms();
        ret_sight->reached_ms = reporter->progress.reached_unix_ms;
        ret_sight->lag_ms = now_ms - base_earlier(ret_sight->reached_ms, now_ms);
        ret_sight->catches_up &= ret_sight->trouble.text[0] == '\0';
    }
    for (size_t i = 0; reporter->replicas != NULL && i < reporter->count; i++) {
        admin_source_replica_state(reporter->replicas[i], &source);
        primary_look(reporter, i, &source, ret_sight);
        if (source.promoted.port != 0)
            promoted = source.promoted;
    }
    ret_sight->is_superseded = ret_sight->trouble.text[0] == '\0' && promoted.port != 0;
    if (ret_sight->is_superseded)
        ADMIN_TROUBLE_INTO(&ret_sight->trouble, SOURCE_PROMOTED,
                           admin_address(promoted.host, promoted.port).text);
    reporter->reached_ms = ret_sight->reached_ms;
    if (reporter->has_next_map)
        cluster_map_copy(&reporter->map, &reporter->next_map);
    reporter->has_next_map = false;
    bool goes_on = !reporter->stops;
    pthread_mutex_unlock(&reporter->mutex);
    return goes_on;
}

static bool has_caught_up(const struct sight *sight)
{
    return sight->catches_up && sight->lag_ms < ADMIN_LAG_CLOSE_MS;
}

static void line_log(const struct admin_reporter *reporter, const struct sight *sight,
                     uint64_t passed_ms)
{
    struct admin_text line;
    uint64_t rate = (sight->write_count - reporter->shown.write_count) * 1000 / (passed_ms + 1);
    if (sight->phase == ADMIN_PHASE_WAITING)
        line = admin_text("waiting for the snapshot%s",
                          sight->trouble.text[0] != '\0'
                              ? ""
                              : ", which the source begins after its repl-diskless-sync-delay");
    else if (sight->phase == ADMIN_PHASE_RECEIVING)
        line =
            admin_text("receiving the snapshot: %s%s%s", admin_bytes(sight->snapshot_received).text,
                       sight->lacks_snapshot_size ? "" : " of ",
                       sight->lacks_snapshot_size ? "" : admin_bytes(sight->snapshot_size).text);
    else if (sight->phase != ADMIN_PHASE_APPLYING)
        line = admin_text("%s the %s", phase_names[sight->phase],
                          reporter->replicas != NULL ? "snapshot" : "keys");
    else
        line = admin_text("%s: %s and %s behind, %s writes per second",
                          has_caught_up(sight) ? "caught up"
                          : sight->catches_up  ? "catching up"
                                               : "not catching up",
                          admin_bytes(sight->lag_bytes).text, admin_duration(sight->lag_ms).text,
                          admin_count(rate).text);
    if (sight->trouble.text[0] != '\0')
        admin_service_log(BASE_LOG_WARN, "import_trouble", "%s; %s", line.text,
                          sight->trouble.text);
    else
        admin_service_log(BASE_LOG_INFO, "import_progress", "%s", line.text);
    /* Scripts wait for this line before they stop the writers. */
    if (!reporter->json && has_caught_up(sight) && !has_caught_up(&reporter->shown))
        printf("%s %s\n", admin_date(admin_unix_ms(), "").text, line.text);
}

static void json_print(const struct admin_reporter *reporter, const struct sight *sight)
{
    json_t *json = ADMIN_JSON(
        "phase", phase_names[sight->phase], "lag_bytes", admin_json_number(true, sight->lag_bytes),
        "lag_ms", admin_json_number(true, sight->lag_ms), "catches_up", sight->catches_up,
        "caught_up", has_caught_up(sight), "writes", admin_json_number(true, sight->write_count),
        "snapshot_bytes", admin_json_number(true, sight->snapshot_received), "spool_bytes",
        admin_json_number(true, sight->spool_size), "trouble",
        admin_json_label(sight->trouble.text), "primaries",
        admin_json_number(true, reporter->count));
    admin_json_print(json);
}

static void show(struct admin_reporter *reporter, const struct sight *sight, uint64_t now_ms)
{
    const struct sight *shown = &reporter->shown;
    uint64_t passed_ms = now_ms - reporter->shown_ms;
    /* The reading of the snapshot has a progress bar. */
    bool has_bar = sight->phase == ADMIN_PHASE_CHECKING || sight->phase == ADMIN_PHASE_LOADING;
    bool has_changed = sight->phase != shown->phase ||
                       has_caught_up(sight) != has_caught_up(shown) ||
                       (sight->trouble.text[0] == '\0') != (shown->trouble.text[0] == '\0');
    uint64_t due_ms = reporter->json         ? REPORT_MS
                      : has_bar              ? UINT64_MAX
                      : has_caught_up(sight) ? CALM_LINE_MS
                                             : LINE_MS;
    if (sight->phase == ADMIN_PHASE_STOPPED || (!has_changed && passed_ms < due_ms))
        return;
    if (reporter->json)
        json_print(reporter, sight);
    if ((has_changed || !reporter->json) && (!has_bar || sight->trouble.text[0] != '\0'))
        line_log(reporter, sight, passed_ms);
    fflush(stdout);
    reporter->shown = *sight;
    reporter->shown_ms = now_ms;
}

static void report_send(const struct admin_reporter *reporter, const struct sight *sight)
{
    const struct admin_tool_report report = {.kind = ADMIN_TOOL_IMPORT,
                                             .phase = phase_names[sight->phase],
                                             .reason =
                                                 ADMIN_REASON_OR(&sight->trouble, IMPORT_FAILS),
                                             .interval_ms = REPORT_MS,
                                             .lag_bytes = sight->lag_bytes,
                                             .lag_ms = sight->lag_ms,
                                             .point_ms = sight->reached_ms,
                                             .catches_up = sight->catches_up,
                                             .is_superseded = sight->is_superseded};
    admin_service_report_send(&reporter->map, &report);
}

static void *run(void *context)
{
    struct admin_reporter *reporter = context;
    struct sight sight = {.phase = ADMIN_PHASE_WAITING};
    struct admin_wait wait = admin_wait_for(BASE_NEVER, LOOK_MS);
    while (admin_wait_next(&wait) && look(reporter, &sight)) {
        uint64_t now_ms = admin_now_ms();
        /* `--finish` must hear of a promotion at once. */
        bool is_news = (sight.trouble.text[0] == '\0') != (reporter->shown.trouble.text[0] == '\0');
        show(reporter, &sight, now_ms);
        if (is_news || now_ms - reporter->reported_ms >= REPORT_MS) {
            reporter->reported_ms = now_ms;
            report_send(reporter, &sight);
        }
    }
    if (sight.phase == ADMIN_PHASE_STOPPED)
        report_send(reporter, &sight);
    return NULL;
}

static void reporter_free(struct admin_reporter *reporter)
{
    cluster_map_fini(&reporter->map);
    cluster_map_fini(&reporter->next_map);
    pthread_mutex_destroy(&reporter->mutex);
    base_free(base_allocator_system(), reporter, sizeof(*reporter));
}

struct admin_reporter *admin_reporter_start(struct admin_source_replica *const *replicas,
                                            size_t count, const struct cluster_map *map,
                                            uint64_t reached_unix_ms, bool json)
{
    struct admin_reporter *reporter = base_alloc_zero(base_allocator_system(), sizeof(*reporter));
    TORC_ASSERT(count > 0 && count <= ADMIN_FOLLOW_PRIMARIES_MAX);
    reporter->replicas = replicas;
    reporter->count = count;
    reporter->json = json;
    reporter->reached_ms = reporter->progress.reached_unix_ms = reached_unix_ms;
    reporter->progress.phase = replicas != NULL ? ADMIN_PHASE_WAITING : ADMIN_PHASE_LOADING;
    for (size_t i = 0; i < count; i++)
        reporter->lags[i].reached_ms = reached_unix_ms;
    reporter->shown.phase = ADMIN_PHASE_STOPPED;
    reporter->shown_ms = admin_now_ms();
    pthread_mutex_init(&reporter->mutex, NULL);
    cluster_map_init(&reporter->map, base_allocator_system());
    cluster_map_init(&reporter->next_map, base_allocator_system());
    admin_reporter_set_map(reporter, map);
    if (base_thread_start(&reporter->thread, run, reporter))
        return reporter;
    reporter_free(reporter);
    return NULL;
}

void admin_reporter_stop(struct admin_reporter *reporter)
{
    if (reporter == NULL)
        return;
    pthread_mutex_lock(&reporter->mutex);
    reporter->stops = true;
    pthread_mutex_unlock(&reporter->mutex);
    pthread_join(reporter->thread, NULL);
    reporter_free(reporter);
}

void admin_reporter_tell(struct admin_reporter *reporter,
                         const struct admin_follow_progress *progress)
{
    TORC_ASSERT(progress->phase != ADMIN_PHASE_RECEIVING);
    pthread_mutex_lock(&reporter->mutex);
    reporter->trouble = progress->trouble != NULL ? *progress->trouble : (struct admin_error){};
    reporter->progress = *progress;
    reporter->progress.trouble = NULL;
    pthread_mutex_unlock(&reporter->mutex);
}

void admin_reporter_set_map(struct admin_reporter *reporter, const struct cluster_map *map)
{
    pthread_mutex_lock(&reporter->mutex);
    cluster_map_copy(&reporter->next_map, map);
    reporter->has_next_map = true;
    pthread_mutex_unlock(&reporter->mutex);
}

uint64_t admin_reporter_reached_ms(struct admin_reporter *reporter)
{
    pthread_mutex_lock(&reporter->mutex);
    uint64_t reached_ms = reporter->reached_ms;
    pthread_mutex_unlock(&reporter->mutex);
    return reached_ms;
}

#include "admin/services/record/service.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

#include "admin/cli/report.h"
#include "admin/client/cut/cut.h"
#include "admin/client/services.h"
#include "admin/data/history/read/reader.h"
#include "admin/data/objects/open.h"
#include "admin/services/frame/log.h"
#include "admin/services/frame/service.h"
#include "admin/services/record/upkeep.h"
#include "admin/services/record/workers.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/entropy.h"
#include "lib/base/hash.h"

enum {
    GOES_ON = -1, /* In the place of an exit status. */
    SINGLE_POINT_MS = 60000,
    SINGLE_FAILURES_MAX = 6, /* Both sites are closed while a switch tries the archive. */
    RETRY_MS = 1000,
    FLUSH_US = 20000,
    /* A recorder that stands by takes over when the other has missed so many points. */
    RIVAL_INTERVALS = 2,
};

enum stage { READS_ARCHIVE, RECORDS, STANDS_BY };

struct service {
    enum stage stage;
    const struct recorder_order *order;
    char name[CLUSTER_SOURCE_SIZE];
    uint64_t deadline_ms;
    struct cluster_map map; /* The newest that an earlier recorder has seen. */
    struct admin_lines *lines;
    struct admin_history_reader *reader;
    struct admin_history_state state;
    struct admin_history_state
        unstored; /* A single point whose number another recorder has taken. */
    struct admin_history_head last_head; /* The newest that was ever read or written. */
    uint64_t newest;
    struct admin_history_retention retention;
    bool has_seen_history, has_single_point;
    struct admin_error failure;
    /* Only while a recorder runs: */
    struct admin_recorder *recorder;
    struct recorder_workers *workers;
    struct recorder_upkeep *upkeep;
};

/* Only this function changes the stage. Between two stages, nothing writes to the archive or deletes from it. */
static void stage_set(struct service *service, enum stage next)
{
    TORC_ASSERT(next != RECORDS || service->stage == READS_ARCHIVE);
    TORC_ASSERT(next != STANDS_BY || service->stage == RECORDS);
    TORC_ASSERT(next != STANDS_BY || service->order->ret_single == NULL);
    TORC_ASSERT(next != STANDS_BY || service->has_seen_history);
    TORC_ASSERT(service->recorder == NULL);
    TORC_ASSERT(service->workers == NULL);
    TORC_ASSERT(service->upkeep == NULL);
    TORC_ASSERT(!service->has_single_point);
    service->stage = next;
}

/* ---- Stopping ---- */

static void on_stop(void *lines)
{
    admin_lines_wake(lines);
}

static bool must_end(void *context)
{
    const struct service *service = context;
    return admin_service_is_stopping() || admin_now_ms() >= service->deadline_ms;
}

static void failures_limit(struct service *service, uint64_t failures)
{
    if (service->order->ret_single != NULL && failures >= SINGLE_FAILURES_MAX)
        service->deadline_ms = 0;
}

/* Waits in the loop of the connections, so that late answers do not pile up. */
static void pause_for(struct service *service, uint64_t ms)
{
    uint64_t until_ms = base_earlier(admin_now_ms() + ms, service->deadline_ms);
    for (uint64_t now_ms; !admin_service_is_stopping() && (now_ms = admin_now_ms()) < until_ms;)
        admin_lines_wait(service->lines, (until_ms - now_ms) * 1000);
}

/* ---- The archive ---- */

/* The cluster map takes only a short text in ASCII. The hash keeps two long names apart. */
static void name_make(const struct recorder_order *order, char name[CLUSTER_SOURCE_SIZE])
{
    enum { TAIL_SIZE = CLUSTER_SOURCE_SIZE - 24 };
    char path[PATH_MAX];
    const char *whole =
        admin_objects_is_remote(order->location) || realpath(order->location, path) == NULL
            ? order->objects->location
            : path;
    size_t size = strlen(whole);
    if (size < CLUSTER_SOURCE_SIZE)
        memcpy(name, whole, size + 1);
    else
        admin_store(name, CLUSTER_SOURCE_SIZE, "...%.*s (%08" PRIx32 ")", (int)TAIL_SIZE,
                    whole + size - TAIL_SIZE, (uint32_t)base_hash(base_bytes_text(whole)));
    admin_store(name, CLUSTER_SOURCE_SIZE, "%s", ADMIN_PRINTABLE(name));
}

/* Without its state, the recorder cannot tell whose archive this is. The head of some point still can. */
static int damage_accept(struct service *service, uint64_t oldest)
{
    struct admin_history_head head;
    enum torc_status status = TORC_DAMAGED;
    for (uint64_t number = service->newest;
         number >= oldest && (status == TORC_DAMAGED || status == TORC_NOT_FOUND); number--)
        status = admin_history_read_head(service->reader, number, &head);
    if (status == TORC_OK && memcmp(head.cluster, service->map.cluster.bytes, WIRE_ID_SIZE) != 0)
        return admin_fail("the archive has the history of another cluster. Give each cluster an "
                          "archive of its own");
    if (status != TORC_OK && status != TORC_DAMAGED && status != TORC_NOT_FOUND)
        return GOES_ON;
    if (status == TORC_OK && head.recovery >= service->last_head.recovery)
        service->last_head = head;
    admin_service_log(BASE_LOG_WARN, "history_archive_damaged",
                      "%s. The history continues with new images of all vnodes",
                      service->failure.text);
    admin_history_state_fini(&service->state);
    return 0;
}

/* Returns 0, the exit status, or GOES_ON with `failure`. */
static int archive_try(struct service *service)
{
    struct admin_objects *objects = service->order->objects;
    struct admin_history_span span = {.newest = 0};
    enum torc_status status = admin_history_read_span(service->reader, &span);
    service->newest = span.newest;
    /* An archive in a bucket may be a copy from another store. */
    if (status == TORC_OK && (span.newest == 0 || admin_objects_is_remote(objects->location))) {
        if (admin_objects_probe(objects,
                                admin_text("probe-%016" PRIx64, base_entropy_number()).text) !=
            ADMIN_OBJECTS_OK) {
            service->failure = objects->failure;
            return GOES_ON;
        }
    }
    if (status == TORC_OK && span.newest == 0) {
        admin_history_state_fini(&service->state);
        return 0;
    }
    if (status == TORC_OK)
        status = admin_history_read_state(service->reader, span.newest, &service->state);
    if (status == TORC_OK)
        return 0;
    ADMIN_FAIL_INTO(&service->failure, "%s", admin_history_reader_failure(service->reader));
    if (status == TORC_NEWER)
        return admin_fail("%s", service->failure.text);
    return span.newest != 0 && (status == TORC_DAMAGED || status == TORC_NOT_FOUND)
               ? damage_accept(service, span.kept.floor)
               : GOES_ON;
}

static void trouble_report(struct service *service)
{
    const struct admin_tool_report report = {.kind = ADMIN_TOOL_RECORDER,
                                             .phase = "waiting for the archive",
                                             .reason =
                                                 ADMIN_REASON_OR(&service->failure, ARCHIVE_FAILS),
                                             .interval_ms = service->order->interval_ms};
    if (service->order->ret_single == NULL &&
        strcmp(service->map.settings.archive, service->name) == 0)
        admin_service_report_send(&service->map, &report);
}

/* Reads the state of the newest point. Returns 0, also if the service must end, or the exit status. */
static int archive_read(struct service *service)
{
    stage_set(service, READS_ARCHIVE);
    for (uint64_t warned_ms = 0, failures = 0; !must_end(service); pause_for(service, RETRY_MS)) {
        int code = archive_try(service);
        if (code != GOES_ON)
            return code;
        if (!must_end(service) && admin_service_warning_is_due(&warned_ms))
            admin_service_log(BASE_LOG_WARN, "history_waits", "waiting for the archive: %s",
                              service->failure.text);
        trouble_report(service);
        failures_limit(service, ++failures);
    }
    return 0;
}

static void retention_warn(struct service *service)
{
    struct admin_history_retention stored = service->retention;
    if (!admin_history_retention_read(service->order->objects, &stored))
        return;
    if (service->newest != 0 && stored.wish_ms == 0 && stored.keep_ms == 0 &&
        service->retention.keep_ms == 0)
        admin_service_log(BASE_LOG_WARN, "history_keep_unknown",
                          "the archive has points but no stored retention, so the recorder deletes "
                          "the points that are older than %s. --keep sets another time",
                          admin_duration_word(ADMIN_HISTORY_KEEP_MS).text);
    if (stored.wish_ms != 0 && admin_history_retention_choose(&stored) != stored.wish_ms)
        admin_service_log(BASE_LOG_WARN, "history_keeps_longer",
                          "the archive keeps its points for %s, so the shorter --keep is ignored. "
                          "To delete older points, run the recorder once with --shorten-keep",
                          stored.keep_ms == UINT64_MAX ? "ever"
                                                       : admin_duration_word(stored.keep_ms).text);
}

/* Returns when the other recorder has missed some points. If it was only slow, one of the two loses the next put. */
static void stand_by(struct service *service)
{
    stage_set(service, STANDS_BY);
    struct admin_history_head head = {.number = service->newest,
                                      .interval_ms = service->order->interval_ms};
    admin_service_log(
        BASE_LOG_WARN, "history_stands_by",
        "another recorder writes to this archive; this one takes over if that one stops");
    for (uint64_t newest; !must_end(service);) {
        /* The other recorder must learn of this one's --keep. */
        if (service->retention.wish_ms != 0)
            (void)admin_history_retention_settle(service->order->objects, &service->retention);
        if (admin_history_read_newest(service->reader, head.number, &newest) != TORC_OK ||
            newest == head.number ||
            admin_history_read_head(service->reader, newest, &head) != TORC_OK)
            break;
        pause_for(service, RIVAL_INTERVALS * head.interval_ms + RETRY_MS / 2);
    }
    if (!must_end(service))
        admin_service_log(BASE_LOG_INFO, "history_takes_over",
                          "the other recorder writes no points any more");
}

/* ---- One recorder ---- */

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    return admin_lines_send(((struct service *)context)->lines, node, message);
}

static void on_receive(void *context, const struct wire_envelope *envelope, const void *body)
{
    struct service *service = context;
    if (service->recorder != NULL)
        admin_recorder_receive(service->recorder, envelope, body, admin_cut_now_us());
}

static void on_store(void *context, struct admin_record_job *job)
{
    recorder_workers_add(((struct service *)context)->workers, job);
}

static void on_recorded(void *context, const struct admin_history_state *state)
{
    struct service *service = context;
    service->last_head = state->head;
    service->has_single_point = service->order->ret_single != NULL;
    if (service->has_single_point)
        *service->order->ret_single = state->head;
}

static void on_note(void *context, const char *event, bool is_warning, const char *text)
{
    enum base_log_level level = is_warning ? BASE_LOG_WARN : BASE_LOG_INFO;
    const struct service *service = context;
    if (is_warning || service->order->ret_single == NULL)
        admin_service_log(level, event, "%s%s", text,
                          is_warning ? admin_lines_refusal(service->lines).text : "");
}

static int64_t suspended_ms(void)
{
    int64_t up_ms = (int64_t)base_clock_ms(CLOCK_BOOTTIME);
    return up_ms - (int64_t)(admin_cut_now_us() / 1000);
}

static struct admin_recorder *recorder_make(struct service *service)
{
    const struct recorder_order *order = service->order;
    const struct admin_history_head *head = &service->state.head;
    bool is_single = order->ret_single != NULL;
    const struct admin_recorder_config config = {
        .allocator = base_allocator_system(),
        .map = &service->map,
        .state = &service->state,
        .newest = service->newest,
        .archive = service->name,
        .may_begin = !service->has_seen_history,
        .is_for_switch = is_single,
        .watches_promotion = !is_single,
        .last_head = service->last_head,
        .interval_ms = is_single && head->interval_ms > order->interval_ms ? head->interval_ms
                                                                           : order->interval_ms,
        .round_ms = ADMIN_RECORDER_ROUND_MS_MAX,
        .journal_size = order->journal_size,
        .seed = base_entropy_number(),
        .send = on_send,
        .store = on_store,
        .recorded = on_recorded,
        .note = on_note,
        .context = service};
    return admin_recorder_new(&config, admin_cut_now_us());
}

/* Nothing is deleted before the recorder has found that the archive is that of this cluster's history. */
static void upkeep_follow(struct service *service)
{
    const struct recorder_order *order = service->order;
    TORC_ASSERT(service->stage == RECORDS);
    if (!admin_recorder_status(service->recorder)->has_history || order->ret_single != NULL)
        return;
    if (service->upkeep == NULL)
        service->upkeep = recorder_upkeep_start(order->objects, service->lines, &service->retention,
                                                order->verify_rate);
    if (service->upkeep != NULL)
        recorder_upkeep_exchange(service->upkeep, service->recorder);
}

static void recorder_drive(struct service *service)
{
    while (!must_end(service)) {
        for (struct admin_record_job *job; (job = recorder_workers_take(service->workers)) != NULL;)
            admin_recorder_job_done(service->recorder, job);
        upkeep_follow(service);
        admin_recorder_set_suspended(service->recorder, suspended_ms());
        uint64_t unix_us = base_clock_us(CLOCK_REALTIME);
        uint64_t at_us = admin_recorder_tick(service->recorder, admin_cut_now_us(), unix_us);
        failures_limit(service, admin_recorder_status(service->recorder)->archive_failures);
        if (at_us == BASE_NEVER || must_end(service) || service->has_single_point)
            return;
        uint64_t now_us = admin_cut_now_us();
        admin_lines_wait(service->lines, at_us > now_us ? at_us - now_us : 0);
    }
}

/* Returns the recorder's last status. */
static struct admin_recorder_status recorder_run(struct service *service)
{
    stage_set(service, RECORDS);
    service->workers = recorder_workers_new(service->order->objects, service->lines);
    if (service->workers == NULL)
        return (struct admin_recorder_status){.end = ADMIN_RECORDER_REFUSED,
                                              .failure.text = "the system has no thread to spare"};
    struct admin_recorder *recorder = service->recorder = recorder_make(service);
    recorder_drive(service);
    admin_recorder_leave(recorder);
    service->recorder = NULL;
    admin_lines_wait(service->lines, FLUSH_US);
    recorder_workers_free(service->workers);
    service->workers = NULL;
    recorder_upkeep_stop(service->upkeep);
    service->upkeep = NULL;
    struct admin_recorder_status status = *admin_recorder_status(recorder);
    service->has_seen_history |= status.has_history;
    service->newest = admin_recorder_state(recorder)->head.number;
    cluster_map_copy(&service->map, admin_recorder_map(recorder));
    admin_history_state_copy(&service->state, admin_recorder_state(recorder));
    if (status.end == ADMIN_RECORDER_OVERTAKEN && service->order->ret_single != NULL)
        admin_recorder_note_unstored(recorder, &service->unstored);
    admin_recorder_free(recorder);
    return status;
}

static int serve(struct service *service)
{
    bool is_single = service->order->ret_single != NULL;
    while (!must_end(service)) {
        int code = archive_read(service);
        if (code != 0)
            return code;
        if (must_end(service))
            break;
        /* If a try takes longer than the other recorder's interval, that recorder wins each time. */
        if (is_single && admin_recorder_point_replaces(&service->state, &service->unstored)) {
            on_recorded(service, &service->state);
            return 0;
        }
        if (!is_single)
            retention_warn(service);
        struct admin_recorder_status status = recorder_run(service);
        service->failure = status.failure;
        if (service->has_single_point)
            return 0;
        if (status.end == ADMIN_RECORDER_REFUSED ||
            (status.end == ADMIN_RECORDER_STOPPED && is_single))
            return admin_fail("%s", status.failure.text);
        if (status.end == ADMIN_RECORDER_STOPPED) {
            admin_service_log(BASE_LOG_INFO, "history_stopped", "%s; the archive stays as it is",
                              status.failure.text);
            return 0;
        }
        if (status.end == ADMIN_RECORDER_OVERTAKEN && !is_single)
            stand_by(service);
    }
    if (is_single)
        return admin_fail("no point was recorded into %s: %s", service->name,
                          service->failure.text[0] != '\0'
                              ? service->failure.text
                              : "the try has not ended within a minute");
    return 0;
}

int recorder_service_run(const struct recorder_order *order, const struct cluster_map *map)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct service *service = base_alloc_zero(allocator, sizeof(*service));
    int code = 1;
    service->order = order;
    service->retention = (struct admin_history_retention){.wish_ms = order->keep_ms,
                                                          .may_shorten = order->may_shorten};
    service->deadline_ms =
        order->ret_single != NULL ? admin_now_ms() + SINGLE_POINT_MS : BASE_NEVER;
    name_make(order, service->name);
    order->objects->is_cancelled = must_end;
    order->objects->cancel_context = service;
    service->lines = admin_lines_new(&map->cluster, on_receive, service);
    if (service->lines != NULL) {
        /* Nodes that hold for a cut, or keep a view, must hear that the recorder leaves. */
        admin_service_defer_stop(service->lines, on_stop);
        cluster_map_init(&service->map, allocator);
        cluster_map_copy(&service->map, map);
        admin_history_state_init(&service->state, allocator);
        admin_history_state_init(&service->unstored, allocator);
        service->reader = admin_history_reader_new(order->objects, ADMIN_HISTORY_THREADS);
        code = serve(service);
        admin_history_reader_free(service->reader);
        admin_history_state_fini(&service->state);
        admin_history_state_fini(&service->unstored);
        cluster_map_fini(&service->map);
        admin_service_defer_stop(NULL, NULL);
        admin_lines_free(service->lines);
    }
    order->objects->is_cancelled = NULL;
    base_free(allocator, service, sizeof(*service));
    return code;
}

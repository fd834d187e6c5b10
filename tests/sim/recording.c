/*
 * Does with admin/services/record/recorder.h what `torc-admin history record` does. Recorders die, stay away until the
 * journals overflow, and run side by side. The operator ends histories. The archive answers late and in any order,
 * fails, and takes a write long after its writer has given up or died.
 */
#include "tests/sim/recording.h"

#include "admin/data/history/read/reader.h"
#include "admin/services/record/recorder.h"
#include "ring/cluster/settings.h"
#include "shard/machine/state/journal.h"
#include "tests/lib/memory_objects.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    RECORDERS_MAX = 2,
    FIRST_LIFE = RECORDING_BACKUP_LIFE + 1,
    RESTART_US = 200000,
    AWAY_US_MAX = 5000000,
    JOB_US_MAX = 20000,
    LATE_US_MAX = 3000000,
    STEP_US = 50000,
    SCENARIO_US_MAX = 15000000,
    END_US_MAX = 120000000,
    /* Cuts may stop the cluster for a hundredth of the recorder's time, which would give a run few points. So most
     * recorders have a fast clock. */
    FAST_PERCENT = 500,
    SUSPENSIONS_PER_MILLE = 30,
    SUSPENDED_US_MAX = 500000,
};

/* Drawn faults seldom reach these paths. So the seeds take turns with them, right after the first complete point. */
enum scenario { NO_SCENARIO, JOURNAL_OVERFLOWS, HISTORY_ENDS, SECOND_RECORDER, SCENARIO_COUNT };

struct recorder {
    struct sim *sim;
    struct admin_recorder *core; /* NULL: it does not run. */
    uint32_t life;
    uint64_t clock_percent;
    uint64_t stands_until_us,
        stood_us;    /* Its clock stands still until then, and has so lost this time. */
    uint64_t due_us; /* Its next tick, or else its next start. */
    uint64_t released_cut;
};

struct call {
    uint64_t at_us;
    struct recorder *owner; /* NULL: nobody waits, and `job` is a copy that the call owns. */
    struct admin_record_job *job;
};

struct sim_recording {
    struct admin_objects *archive;
    struct sim_points *points;
    struct sim_backup *backup;
    struct recorder recorders[RECORDERS_MAX];
    uint32_t lives;
    struct call *calls;
    size_t call_count, call_capacity;
    uint64_t journal_size;
    uint32_t failures_per_mille;
    uint64_t blow_us_mean, blow_us, wake_us;
    enum scenario scenario; /* Still to come. */
    bool awaits_overflow;
    uint64_t journal_ends[SIM_GROUPS_MAX]; /* When that wait began. 0: unknown. */
    bool is_ending;
};

static bool is_rough(const struct sim *sim)
{
    return !sim->healed && sim->now_us >= sim->quiet_until_us;
}

static void wake_at(struct sim *sim, uint64_t at_us)
{
    if (at_us >= sim->recording->wake_us)
        return;
    sim->recording->wake_us = at_us;
    sim_push(sim, (struct sim_event){.at_us = at_us, .type = SIM_RECORDING});
}

/* ---- The archive ---- */

static void call_add(struct sim *sim, struct call call)
{
    struct sim_recording *recording = sim->recording;
    recording->calls =
        base_array_reserve(sim->allocator, recording->calls, &recording->call_capacity,
                           recording->call_count + 1, sizeof(call));
    recording->calls[recording->call_count++] = call;
    wake_at(sim, call.at_us);
}

static struct call call_take(struct sim_recording *recording, size_t at)
{
    struct call call = recording->calls[at];
    recording->calls[at] = recording->calls[--recording->call_count];
    return call;
}

/* The request is still on its way to the archive. */
static void arrive_later(struct sim *sim, const struct admin_record_job *job)
{
    struct admin_record_job *copy = base_alloc(sim->allocator, sizeof(*copy));
    *copy = (struct admin_record_job){
        .kind = job->kind, .name = job->name, .bytes = base_builder_empty(sim->allocator)};
    base_builder_append(&copy->bytes, base_builder_bytes(&job->bytes));
    call_add(sim, (struct call){sim->now_us + sim_draw(sim, 1, LATE_US_MAX), NULL, copy});
}

static void job_run(struct sim *sim, struct admin_record_job *job)
{
    admin_record_job_run(job, sim->recording->archive);
    sim_note(sim, base_hash(base_builder_bytes(&job->bytes)));
    if (job->kind == ADMIN_RECORD_PUT_NEW)
        (void)check_points_added(sim->recording->points);
}

static void job_fail(struct sim *sim, struct admin_record_job *job)
{
    uint64_t how = job->kind == ADMIN_RECORD_GET ? 0 : sim_draw(sim, 0, 3);
    if (how == 2)
        job_run(sim, job);
    if (how == 3)
        arrive_later(sim, job);
    if (job->kind == ADMIN_RECORD_GET)
        base_builder_clear(&job->bytes);
    job->status = how == 0 ? ADMIN_OBJECTS_FAILED : ADMIN_OBJECTS_UNKNOWN;
    ADMIN_FAIL_INTO(&job->failure, "the archive fails");
    sim->coverage->archive_failures++;
}

static void call_finish(struct sim *sim, struct call call)
{
    if (call.owner == NULL) {
        job_run(sim, call.job);
        sim->coverage->archive_late_writes++;
        base_builder_fini(&call.job->bytes);
        base_free(sim->allocator, call.job, sizeof(*call.job));
        return;
    }
    if (is_rough(sim) && sim_chance(sim, sim->recording->failures_per_mille))
        job_fail(sim, call.job);
    else
        job_run(sim, call.job);
    admin_recorder_job_done(call.owner->core, call.job);
    call.owner->due_us = sim->now_us;
}

/* ---- A recorder's callbacks ---- */

/* One HOLD comes late, and the recorder's clock does not show that. Only the other nodes know that their holds have
 * ended meanwhile. */
static void suspend(struct sim *sim, struct recorder *recorder)
{
    if (!is_rough(sim) || sim->now_us < recorder->stands_until_us ||
        !sim_chance(sim, SUSPENSIONS_PER_MILLE))
        return;
    sim->next_delay_us = sim_draw(sim, 1, SUSPENDED_US_MAX);
    recorder->stood_us += sim->next_delay_us;
    recorder->stands_until_us = sim->now_us + sim->next_delay_us;
}

static bool send(void *context, const struct cluster_map_node *node, struct admin_message message)
{
    struct recorder *recorder = context;
    struct sim *sim = recorder->sim;
    const Torc__Wire__Backup *backup = (const Torc__Wire__Backup *)message.body;
    if (message.type == WIRE_TYPE_BACKUP && backup->step == TORC__WIRE__BACKUP__STEP__RELEASE &&
        backup->cut != recorder->released_cut) {
        recorder->released_cut = backup->cut;
        check_points_cut(sim->recording->points, backup->cut, sim->recording->journal_size);
    }
    if (sim->hosts[node->id - 1].node == NULL)
        return false;
    if (message.type == WIRE_TYPE_BACKUP && backup->step == TORC__WIRE__BACKUP__STEP__HOLD)
        suspend(sim, recorder);
    map_tool_send_as(sim, recorder->life, node->id - 1, message.type, message.body);
    return true;
}

static void store(void *context, struct admin_record_job *job)
{
    struct recorder *recorder = context;
    struct sim *sim = recorder->sim;
    bool is_slow = is_rough(sim) && sim_chance(sim, sim->recording->failures_per_mille / 4);
    call_add(sim, (struct call){sim->now_us + sim_draw(sim, 1, is_slow ? LATE_US_MAX : JOB_US_MAX),
                                recorder, job});
}

static void note(void *context, const char *event, bool is_warning, const char *text)
{
    const struct sim *sim = ((struct recorder *)context)->sim;
    (void)is_warning;
    if (sim->trace)
        printf("%12llu tool . %s: %s\n", (unsigned long long)sim->now_us, event, text);
}

/* ---- A recorder's life ---- */

static uint64_t clock_us(const struct recorder *recorder)
{
    uint64_t now_us = recorder->sim->now_us > recorder->stands_until_us ? recorder->sim->now_us
                                                                        : recorder->stands_until_us;
    return (now_us - recorder->stood_us) * recorder->clock_percent / 100;
}

/* Returns the number of the archive's newest point. */
static uint64_t state_read(struct sim *sim, struct admin_history_state *state)
{
    struct admin_history_reader *reader =
        admin_history_reader_new(sim->recording->archive, 0 /* threads */);
    struct admin_history_span span;
    if (admin_history_read_span(reader, &span) != TORC_OK ||
        (span.newest != 0 && admin_history_read_state(reader, span.newest, state) != TORC_OK))
        sim_fail(sim, "points", "a recorder cannot continue the archive: %s",
                 admin_history_reader_failure(reader));
    admin_history_reader_free(reader);
    return span.newest;
}

static struct admin_recorder_sizes sizes_draw(struct sim *sim)
{
    struct admin_recorder_sizes sizes = {0};
    sizes.object_size = sim_chance(sim, 700) ? (size_t)256 << sim_draw(sim, 0, 6) : 0;
    sizes.names_size = sim_chance(sim, 300) ? (size_t)1024 << sim_draw(sim, 0, 4) : 0;
    sizes.burst_ms = sim_draw(sim, 500, 20000);
    sizes.rest_ms = sim_draw(sim, 100, 3000);
    sizes.round_size = sim_chance(sim, 300) ? sim_draw(sim, 1000, 100000) : 0;
    return sizes;
}

/* Whether a journal has dropped changes from after the first call, which no recorder has read. */
static bool has_overflowed(struct sim *sim)
{
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        const struct sim_host *leader = host_leader(sim, g);
        uint64_t *end = &sim->recording->journal_ends[g];
        if (leader == NULL)
            continue;
        const struct shard_journal_span *span =
            shard_machine_journal(shard_node_machine(leader->node, g));
        if (*end == 0)
            *end = span->end;
        if (span->first > *end)
            return true;
    }
    return false;
}

static void start(struct sim *sim, struct recorder *recorder)
{
    struct sim_recording *recording = sim->recording;
    struct admin_history_state state;
    struct admin_recorder_config config = {.allocator = sim->allocator,
                                           .map = moves_map(sim),
                                           .state = &state,
                                           .archive = "memory",
                                           .may_begin = true,
                                           .journal_size = recording->journal_size,
                                           .send = send,
                                           .store = store,
                                           .note = note,
                                           .context = recorder};
    recorder->due_us = sim->now_us + RESTART_US;
    recording->awaits_overflow = recording->awaits_overflow && !sim->healed && !has_overflowed(sim);
    if (recording->awaits_overflow || config.map == NULL)
        return;
    recorder->life = FIRST_LIFE + recording->lives++;
    recorder->clock_percent = sim_chance(sim, 850) ? FAST_PERCENT : 100;
    config.interval_ms = sim_draw(sim, 100, 600) * recorder->clock_percent / 100 + 100;
    config.round_ms = sim_draw(sim, 20000, 600000);
    config.sizes = sizes_draw(sim);
    config.seed = sim_draw(sim, 1, UINT64_MAX - 1);
    admin_history_state_init(&state, sim->allocator);
    config.newest = state_read(sim, &state);
    recorder->core = admin_recorder_new(&config, clock_us(recorder));
    recorder->due_us = sim->now_us;
    admin_history_state_fini(&state);
    sim_trace(sim, "recorder", SIM_TOOL, recording->lives, config.newest, recorder->clock_percent);
}

/* Only the first recorder starts again by itself. */
static void stop(struct sim *sim, struct recorder *recorder, uint64_t away_us)
{
    struct sim_recording *recording = sim->recording;
    const struct admin_recorder_status *status = admin_recorder_status(recorder->core);
    sim->coverage->history_gaps += status->gaps;
    sim->coverage->recorders_overtaken += status->end == ADMIN_RECORDER_OVERTAKEN;
    sim_trace(sim, "recorder ends", SIM_TOOL, recorder->life - FIRST_LIFE + 1, status->end, 0);
    note(recorder, "last failure", false /* is warning */, status->failure.text);
    for (size_t i = recording->call_count; i-- > 0;) {
        if (recording->calls[i].owner != recorder)
            continue;
        struct call call = call_take(recording, i);
        if (call.job->kind != ADMIN_RECORD_GET && sim_chance(sim, 500))
            arrive_later(sim, call.job);
    }
    admin_recorder_free(recorder->core);
    recorder->core = NULL;
    recorder->due_us = recorder == recording->recorders && !recording->is_ending
                           ? sim->now_us + away_us
                           : BASE_NEVER;
}

/* A mismatch only costs new images. But no fault of a run damages rows unnoticed, so it shows a bug. */
static void tick(struct sim *sim, struct recorder *recorder)
{
    uint64_t due_us =
        admin_recorder_tick(recorder->core, clock_us(recorder), host_true_ms(sim) * 1000);
    if (admin_recorder_status(recorder->core)->mismatches != 0)
        sim_fail(sim, "points", "the changes of a vnode do not add up to its shard's checksum");
    if (due_us == BASE_NEVER) {
        admin_recorder_leave(recorder->core);
        stop(sim, recorder, RESTART_US);
        return;
    }
    due_us = due_us * 100 / recorder->clock_percent + recorder->stood_us + 1;
    recorder->due_us = due_us > sim->now_us ? due_us : sim->now_us + 1;
}

/* Does what `torc-admin history stop` does, once. */
static void history_stop(struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    Torc__Wire__SetHistory change = TORC__WIRE__SET_HISTORY__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    if (map == NULL || map->settings.history.id == 0)
        return;
    change.id = map->settings.history.id;
    change.ends = true;
    change.settings_version = map->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_HISTORY;
    place.set_history = &change;
    map_change(sim, &place);
}

static void strike(struct sim *sim)
{
    struct recorder *recorders = sim->recording->recorders;
    uint64_t kind = sim_draw(sim, 0, 9);
    if (kind == 0) {
        history_stop(sim);
    } else if (kind == 1 && recorders[1].core == NULL) {
        recorders[1].due_us = sim->now_us;
    } else if (recorders[0].core != NULL) {
        sim->coverage->recorders_killed++;
        stop(sim, &recorders[0], sim_draw(sim, 0, kind < 6 ? AWAY_US_MAX : RESTART_US));
    }
}

static void play_scenario(struct sim *sim)
{
    struct sim_recording *recording = sim->recording;
    struct recorder *recorders = recording->recorders;
    if (recording->scenario == NO_SCENARIO || sim->healed || recorders[0].core == NULL ||
        recorders[1].core != NULL || check_points_added(recording->points) == 0)
        return;
    recording->awaits_overflow = recording->scenario == JOURNAL_OVERFLOWS;
    if (recording->awaits_overflow)
        stop(sim, &recorders[0], 0 /* us */);
    else if (recording->scenario == HISTORY_ENDS)
        history_stop(sim);
    else
        recorders[1].due_us = sim->now_us;
    recording->scenario = NO_SCENARIO;
}

/* ---- Events ---- */

void recording_step(struct sim *sim)
{
    struct sim_recording *recording = sim->recording;
    if (recording == NULL || sim->now_us < recording->wake_us)
        return;
    recording->wake_us = BASE_NEVER;
    if (sim->now_us >= recording->blow_us) {
        recording->blow_us = sim->now_us + sim_draw(sim, 1, 2 * recording->blow_us_mean);
        if (is_rough(sim) && !recording->awaits_overflow)
            strike(sim);
    }
    play_scenario(sim);
    for (size_t i = recording->call_count; i-- > 0;) {
        if (recording->calls[i].at_us <= sim->now_us)
            call_finish(sim, call_take(recording, i));
    }
    for (struct recorder *one = recording->recorders; one < recording->recorders + RECORDERS_MAX;
         one++) {
        if (one->due_us <= sim->now_us)
            (one->core == NULL ? start : tick)(sim, one);
        wake_at(sim, one->due_us);
    }
    for (size_t i = 0; i < recording->call_count; i++)
        wake_at(sim, recording->calls[i].at_us);
    wake_at(sim, recording_backup_step(recording->backup, !recording->is_ending));
    wake_at(sim, recording->blow_us);
}

bool recording_has_route(uint64_t route)
{
    return route >= sim_route(SIM_TOOL, RECORDING_BACKUP_LIFE) &&
           route <= sim_route(SIM_TOOL, UINT32_MAX);
}

void recording_receive(struct sim *sim, const struct sim_head *head,
                       const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    if (sim->recording == NULL || !recording_has_route(head->to_route))
        return;
    if (wire_body_read(sim->arena, envelope, &body) != TORC_OK)
        sim_fail(sim, "codec", "node %u sends a recorder a body that does not decode",
                 envelope->node);
    if (head->to_route == sim_route(SIM_TOOL, RECORDING_BACKUP_LIFE))
        recording_backup_receive(sim->recording->backup, envelope, body);
    for (uint32_t i = 0; i < RECORDERS_MAX; i++) {
        struct recorder *recorder = &sim->recording->recorders[i];
        if (recorder->core == NULL || head->to_route != sim_route(SIM_TOOL, recorder->life))
            continue;
        admin_recorder_receive(recorder->core, envelope, body, clock_us(recorder));
        recorder->due_us = sim->now_us;
    }
    wake_at(sim, sim->now_us);
}

/* ---- The phases ---- */

void recording_begin(struct sim *sim)
{
    struct sim_recording *recording = sim->recording =
        base_alloc_zero(sim->allocator, sizeof(*recording));
    recording->archive = admin_objects_memory();
    recording->points = check_points_new(sim, recording->archive);
    recording->scenario = (enum scenario)(sim->options.seed % SCENARIO_COUNT);
    /* A node has up to four replicas, so the least gives each the smallest journal. */
    recording->journal_size = UINT64_C(16) << (sim_chance(sim, 600) ? 10 : 16);
    if (recording->scenario == JOURNAL_OVERFLOWS)
        recording->journal_size = CLUSTER_JOURNAL_LIMIT_MIN;
    recording->backup = recording_backup_new(sim, recording->points, recording->journal_size);
    recording->failures_per_mille = sim_chance(sim, 300) ? 0 : (uint32_t)sim_draw(sim, 1, 150);
    recording->blow_us_mean = sim_draw(sim, 2000000, 10000000);
    recording->blow_us = sim->now_us + recording->blow_us_mean;
    recording->wake_us = BASE_NEVER;
    recording->recorders[0] = (struct recorder){.sim = sim, .due_us = sim->now_us};
    recording->recorders[1] = (struct recorder){.sim = sim, .due_us = BASE_NEVER};
    wake_at(sim, sim->now_us);
}

void recording_await_overflow(struct sim *sim)
{
    const struct sim_recording *recording = sim->recording;
    uint64_t until_us = sim->now_us + SCENARIO_US_MAX;
    while ((recording->scenario == JOURNAL_OVERFLOWS || recording->awaits_overflow) &&
           sim->now_us < until_us) {
        if (sim->quiet_until_us < sim->now_us + RESTART_US)
            fault_quiet(sim, sim->now_us + RESTART_US);
        sim_run_until(sim, sim->now_us + RESTART_US);
    }
}

static void await_complete_point(struct sim *sim)
{
    struct sim_recording *recording = sim->recording;
    struct recorder *first = &recording->recorders[0];
    uint64_t since_us = sim->now_us;
    if (recording->recorders[1].core != NULL)
        stop(sim, &recording->recorders[1], 0);
    wake_at(sim, sim->now_us);
    while (check_points_added(recording->points) < since_us) {
        if (sim->now_us > since_us + END_US_MAX)
            sim_fail(sim, "points", "no point is complete within %d us after the faults: %s",
                     END_US_MAX,
                     first->core == NULL ? "no recorder runs"
                                         : admin_recorder_status(first->core)->failure.text);
        sim_run_until(sim, sim->now_us + STEP_US);
    }
}

static bool is_gone(struct sim *sim)
{
    const struct sim_recording *recording = sim->recording;
    const struct cluster_map *map = moves_map(sim);
    for (uint32_t g = 1; map != NULL && g < map->group_count; g++) {
        const struct sim_host *leader = host_leader(sim, map->groups[g].id);
        if (leader == NULL)
            return false;
        const struct shard_journal_span *span =
            shard_machine_journal(shard_node_machine(leader->node, map->groups[g].id));
        if (span->history != 0 || shard_journal_size(span) != 0)
            return false;
    }
    return map != NULL && map->settings.history.id == 0 && recording->call_count == 0 &&
           recording->recorders[0].core == NULL && recording->recorders[1].core == NULL;
}

void recording_end(struct sim *sim)
{
    struct sim_recording *recording = sim->recording;
    await_complete_point(sim);
    recording->is_ending = true;
    for (uint32_t i = 0; i < RECORDERS_MAX; i++) {
        if (recording->recorders[i].core == NULL)
            recording->recorders[i].due_us = BASE_NEVER;
    }
    for (uint64_t until_us = sim->now_us + END_US_MAX; !is_gone(sim);) {
        if (sim->now_us > until_us)
            sim_fail(sim, "points", "a recorder or a journal outlasts its history by %d us",
                     END_US_MAX);
        history_stop(sim);
        sim_run_until(sim, sim->now_us + RESTART_US);
    }
    check_points_again(recording->points);
    recording_backup_free(recording->backup);
    check_points_free(recording->points);
    admin_objects_close(recording->archive);
    base_array_free(sim->allocator, recording->calls, &recording->call_capacity,
                    sizeof(*recording->calls));
    base_free(sim->allocator, recording, sizeof(*recording));
    sim->recording = NULL;
}

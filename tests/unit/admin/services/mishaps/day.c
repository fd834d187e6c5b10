#include "tests/unit/admin/services/mishaps/day.h"

#include <stdarg.h>
#include <stdio.h>

#include "admin/data/points/lineage.h"
#include "lib/base/hash.h"

enum { EPISODES = 5, KEYS = 60, STEP_MS = 50, HEAL_MS = 45000, AHEAD_MS_MAX = 60000 };

struct day day;
struct day_counts day_counts;

uint64_t day_draw(uint64_t min, uint64_t max)
{
    return base_prng_range(&day.prng, min, max);
}

uint64_t day_digest(struct base_bytes key, struct base_bytes value)
{
    return base_hash_seeded(value, base_hash(key));
}

void day_breach(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (day.breach[0] == '\0')
        vsnprintf(day.breach, sizeof(day.breach), format, arguments);
    va_end(arguments);
}

/* ---- The truth ---- */

/* If the cut succeeds, all nodes hold when the first one is released, and no write is under way. */
static bool on_step(uint32_t node, const Torc__Wire__Backup *step)
{
    struct day_truth truth = {.cut = step->cut,
                              .time_ms = trio_wall_ms(rig.trio),
                              .has_unfinished_key = day.has_unfinished_key};
    struct base_bytes key, value;
    (void)node;
    if (step->step != TORC__WIRE__BACKUP__STEP__RELEASE ||
        (day.truth_count > 0 && day.truths[day.truth_count - 1].cut == step->cut))
        return false;
    for (size_t cursor = 0; store_batch_next(rig.model, &cursor, &key, &value);)
        truth.digest += value.data != NULL ? day_digest(key, value) : 0;
    TORC_ASSERT(day.truth_count < DAY_CUTS_MAX);
    day.truths[day.truth_count++] = truth;
    return false;
}

/* ---- The store ---- */

static bool allows(enum day_right right)
{
    ADMIN_FAIL_INTO(&day.store.failure, "access denied");
    return (day.refused & right) == 0;
}

static enum admin_objects_status store_put(struct admin_objects *objects, const char *name,
                                           struct base_bytes bytes, bool must_be_new)
{
    struct admin_history_point point;
    bool is_point = admin_history_point_read(bytes, &point) == TORC_OK;
    (void)objects;
    for (size_t i = 0; is_point && i < day.truth_count; i++) {
        if (day.truths[i].cut != point.head.cut)
            continue;
        day.truths[i].checksum = point.checksum;
        if (point.head.time_ms > day.truths[i].time_ms + AHEAD_MS_MAX)
            day_breach("a point has a time in the future");
    }
    return allows(DAY_PUT) ? rig.objects->calls->put(rig.objects, name, bytes, must_be_new)
                           : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status store_get(struct admin_objects *objects, const char *name,
                                           struct base_builder *bytes)
{
    (void)objects;
    return allows(DAY_GET) ? admin_objects_get(rig.objects, name, bytes) : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status store_list(struct admin_objects *objects,
                                            const struct admin_objects_query *query,
                                            admin_object_taker take, void *context)
{
    (void)objects;
    return allows(DAY_LIST) ? admin_objects_list(rig.objects, *query, take, context)
                            : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status store_remove(struct admin_objects *objects, const char *name)
{
    (void)objects;
    return allows(DAY_DELETE) ? admin_objects_delete(rig.objects, name) : ADMIN_OBJECTS_FAILED;
}

static bool on_job(struct admin_record_job *job)
{
    admin_record_job_run(job, &day.store);
    return true;
}

/* ---- The recorder's process ---- */

static uint64_t now_ms(void *context)
{
    (void)context;
    return trio_now_ms(rig.trio);
}

/* The scrubber has no thread here, so it must not wait until a refusal ends. */
static bool on_wait(void *context, uint64_t ms)
{
    rig_run(ms);
    return ms < STEP_MS || now_ms(context) < day.until_ms;
}

static struct admin_history_written on_look(void *context)
{
    (void)context;
    return admin_recorder_written(rig.recorder, day.kept);
}

static void on_tell(void *context, const struct admin_history_finding *finding)
{
    admin_recorder_found(rig.recorder, finding, now_ms(context) * 1000);
    rig.due_us = 0;
}

static void upkeep_end(void)
{
    admin_scrubber_free(day.scrubber);
    admin_history_pruner_free(day.pruner);
}

void day_restart_recorder(uint64_t keep_ms)
{
    upkeep_end();
    rig_kill_recorder();
    rig.runs_job = on_job;
    rig_start_recorder();
    day.started_ms = BASE_NEVER;
    day.kept = (struct admin_history_kept){0};
    day.retention = (struct admin_history_retention){.wish_ms = keep_ms};
    day.pruner = admin_history_pruner_new(&day.store, UINT64_MAX);
    day.scrubber =
        admin_scrubber_new(&(struct admin_scrub_config){.objects = &day.store,
                                                        .bytes_per_second = UINT64_C(64) << 30,
                                                        .pause_ms = DAY_ROUND_MS / 2,
                                                        .now_ms = now_ms,
                                                        .wait = on_wait,
                                                        .look = on_look,
                                                        .tell = on_tell});
}

static void upkeep_run(void)
{
    if (rig.status->end == ADMIN_RECORDER_OVERTAKEN)
        day_restart_recorder(day.retention.wish_ms);
    if (rig.status->end != ADMIN_RECORDER_RUNS)
        day_breach("the recorder has ended: %s", rig.status->failure.text);
    if (!rig.status->has_history)
        return;
    day.started_ms = base_earlier(day.started_ms, now_ms(NULL));
    const struct admin_history_pruning result = admin_history_prune_by(day.pruner, &day.retention);
    if (result.kept.oldest > day.kept.oldest && day.kept.oldest > 0 && day.keep_ms == UINT64_MAX)
        day_breach("an archive that is kept for ever is pruned");
    day.kept = result.kept;
    admin_recorder_set_kept(rig.recorder, result.oldest_ms, day.retention.keep_ms);
    admin_recorder_saw_point(rig.recorder, result.newest);
    admin_scrubber_run(day.scrubber);
}

/* ---- The day ---- */

/* A step may fail for any mishap. The checks of the claims and of the healing judge the outcome. */
static void standby_follow(void)
{
    struct world *world = day.world;
    if (trio_now_ms(world->trio) < now_ms(NULL))
        world_run(world, now_ms(NULL) - trio_now_ms(world->trio));
    if (!admin_loader_has_taken(world->loader) &&
        admin_loader_take(world->loader) != ADMIN_LOADER_OK)
        return;
    if (admin_loader_step(world->loader, &world->input, UINT64_MAX) == ADMIN_LOADER_UNFIT)
        day_breach("the standby gives up: %s", admin_loader_failure(world->loader));
}

static void client_write(void)
{
    char key[16];
    snprintf(key, sizeof(key), "key%d", (int)day_draw(0, KEYS - 1));
    if (day_draw(0, 4) == 0)
        rig_delete(key);
    else
        rig_put(key, day_draw(1, day_draw(0, 5) == 0 ? 6000 : 300));
}

void day_run(uint64_t ms)
{
    for (day.until_ms = now_ms(NULL) + ms; now_ms(NULL) < day.until_ms;) {
        if (!cluster_map_is_loading(trio_newest_map(rig.trio)) && day_draw(0, 1) == 0)
            client_write();
        rig_run(STEP_MS);
        upkeep_run();
        if (day_draw(0, 3) == 0)
            standby_follow();
    }
}

/* Only a recovery and old disks need the operator, who lets the standby go on. */
void day_heal(void)
{
    uint64_t number = rig.state->head.number + 2, deadline_ms = now_ms(NULL) + HEAL_MS;
    while (day.breach[0] == '\0' && !claims_reach(number)) {
        if (now_ms(NULL) > deadline_ms)
            day_breach("the history does not heal. Recorder: %s. Standby: %s",
                       rig.status->failure.text, admin_loader_failure(day.world->loader));
        day.world->input.accepted_recovery =
            admin_history_lineage(day.has_recovered, day.has_gone_back);
        day_run(STEP_MS);
    }
}

static void episode_run(void)
{
    for (uint64_t count = day_draw(1, 3); count > 0; count--) {
        mishap_happen();
        claims_demand_standby(false /* opens */);
        day_run(day_draw(0, 300));
    }
    do
        day_run(DAY_ROUND_MS);
    while (day.breach[0] == '\0' && day.started_ms > now_ms(NULL) - DAY_ROUND_MS);
    claims_demand_history();
    mishaps_end();
    if (day_draw(0, 1) == 0)
        day_heal();
}

const char *day_live(uint64_t seed)
{
    static const struct admin_objects_calls calls = {
        .put = store_put, .get = store_get, .list = store_list, .remove = store_remove};
    day = (struct day){.prng = base_prng_seeded(seed),
                       .store = {.calls = &calls, .location = "archive"}};
    rig_set_up();
    rig.expects_damage = true;
    rig.loses = on_step;
    rig.config.seed = seed << 32;
    rig.config.sizes.object_size = 4096;
    day.world = world_new_with(seed, 2 /* shards */, trio_map(rig.trio)->vnode_bits);
    trio_check_rarely(rig.trio);
    trio_check_rarely(day.world->trio);
    admin_history_reader_free(day.world->input.reader);
    day.world->input.reader = admin_history_reader_new(&day.store, 0 /* threads */);
    rig_fill("key", KEYS, 300);
    day.keep_ms = day_draw(0, 1) == 0 ? UINT64_MAX : day_draw(2000, 6000);
    /* A day has few points. After these lost ones, it passes a regular whole point. */
    const struct admin_history_name kept =
        admin_history_kept_name((struct admin_history_kept){185, 185});
    if (day_draw(0, 1) == 0)
        TORC_ASSERT(admin_objects_put(rig.objects, kept.text, base_bytes_of(NULL, 0)) ==
                    ADMIN_OBJECTS_OK);
    day_restart_recorder(day.keep_ms);
    day_heal();
    for (int i = 0; i < EPISODES && day.breach[0] == '\0'; i++)
        episode_run();
    day_heal();
    day_run(DAY_ROUND_MS);
    claims_demand_history();
    mishap_switch();
    claims_demand_standby(true /* opens */);
    upkeep_end();
    world_free(day.world);
    rig_tear_down();
    return day.breach[0] != '\0' ? day.breach : NULL;
}

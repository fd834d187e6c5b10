/* Points and images of a healthy cluster, and the recorder's claim on it. */
#include <stdio.h>

#include "tests/lib/memory_objects.h"
#include "tests/unit/admin/services/record/rig.h"

TestSuite(recorder, .init = rig_set_up, .fini = rig_tear_down);

#define STEP(name) TORC__WIRE__BACKUP__STEP__##name

/* Keys from before the history come by images, later ones by changes. Some values are split. */
Test(recorder, points_follow_the_keys)
{
    rig_fill("old", 100, 30);
    rig_fill("old large", 12, 40000);
    rig_start_recorder();
    rig_expect_model();
    rig_fill("new", 100, 30);
    rig_fill("new large", 12, 5000);
    rig_put("old1", 9000);
    rig_put("old large1", 10);
    rig_delete("old2");
    rig_delete("old large2");
    rig_delete("new3");
    rig_write(&(struct wire_op){.type = WIRE_OP_APPEND,
                                .key = base_bytes_text("old large3"),
                                .value = rig_value(100)},
              1);
    rig_expect_model();
    cr_assert(rig.status->gaps == 0 && rig.state->head.keys == 221, "%s", rig.notes);
}

/* An answer has at most 1 MiB, so these take several questions. */
Test(recorder, a_point_may_need_many_answers)
{
    rig.config.sizes.object_size = 1 << 20;
    rig_start_recorder();
    rig_expect_model();
    rig_fill("{one node}", 80, 60000);
    rig_fill("{one node}unsplit", 900, 1500);
    rig_expect_model();
    cr_assert_eq(rig.status->gaps, 0);
}

/* Points go on each interval, and cost no read of the store and no entry in a log. */
Test(recorder, an_idle_cluster_costs_little)
{
    rig_fill("key", 200, 10);
    rig.config.interval_ms = 500;
    rig_start_recorder();
    rig_expect_model();
    rig_run(1000);
    uint64_t points = rig.status->points;
    memset(rig.sent, 0, sizeof(rig.sent));
    rig.answers_size = 0;
    rig_run(20 * rig.config.interval_ms);
    cr_assert_eq(rig.status->points, points + 20);
    cr_assert_eq(rig.sent[STEP(GET)] + rig.sent[STEP(READ)] + rig.sent[STEP(TRIM)], 0);
    cr_assert_leq(rig.answers_size / 20, 6000);
    const Torc__Wire__StatusReply *status = trio_status(rig.trio, 2);
    cr_assert(status->n_tools == 1 && status->tools[0]->point + 1 >= rig.state->head.number);
    cr_assert_str_eq(status->tools[0]->phase, "recording");
}

static uint64_t journal_bytes(void)
{
    const Torc__Wire__StatusReply *status = trio_status(rig.trio, 1);
    uint64_t bytes = 0;
    for (size_t i = 0; i < status->n_replicas; i++)
        bytes += status->replicas[i]->journal_bytes;
    return bytes;
}

/* The journals keep what no point has, and lose what a point has. Each gets its share of the node's limit. */
Test(recorder, a_restart_goes_on_from_the_journals)
{
    rig_start_recorder();
    rig_expect_model();
    cr_assert_eq(trio_newest_map(rig.trio)->settings.history.journal_size_max,
                 rig.config.journal_size / RIG_SHARDS);
    rig_kill_recorder();
    rig_fill("a key with a long name, so that the journals grow ", 300, 10);
    cr_assert_gt(journal_bytes(), 15000);
    rig.config.journal_size /= 2;
    rig_start_recorder();
    rig_expect_model();
    rig_run(200);
    cr_assert(rig.status->gaps == 0 && rig.status->images == 0, "%s", rig.notes);
    cr_assert_lt(journal_bytes(), RIG_SHARDS * 1024);
    cr_assert_eq(trio_newest_map(rig.trio)->settings.history.journal_size_max,
                 rig.config.journal_size / RIG_SHARDS);
}

/* Returns the recorder's peak of memory for a backlog of so many keys, which share one vnode. */
static size_t backlog_record(unsigned count)
{
    rig_kill_recorder();
    rig_fill("{tag} and a name of some length ", count, 10);
    counting_peak_reset(&rig.counting);
    rig_start_recorder();
    rig_expect_model();
    return rig.counting.bytes_peak;
}

/* Beside the names, only the bounded answer with the journal's rows grows. */
Test(recorder, a_backlog_takes_passes_and_no_more_memory)
{
    rig.config.sizes.names_size = 16 << 10;
    rig_start_recorder();
    rig_expect_model();
    size_t small = backlog_record(200), large = backlog_record(800);
    cr_assert(rig.status->gaps == 0 && rig.status->passes >= rig.status->points + 5, "%s",
              rig.notes);
    cr_assert_lt(large - small, 600 * 96, "%zu, then %zu", small, large);
}

static unsigned prepared_count(unsigned *ret_committed)
{
    unsigned count = *ret_committed = 0;
    for (uint32_t shard = 1; shard <= RIG_SHARDS; shard++) {
        struct shard_machine_info info;
        shard_node_machine_info(trio_node(rig.trio, trio_leader(rig.trio, shard)), shard, &info);
        count += (unsigned)info.txn_prepared;
        *ret_committed += (unsigned)info.txn_unfinished;
    }
    return count;
}

/* A transaction is stopped at each of its steps. It counts from its decision on, also in the images. */
Test(recorder, a_transaction_is_whole_or_absent)
{
    static const char *const keys[] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"};
    enum { COUNT = sizeof(keys) / sizeof(keys[0]) };
    unsigned undecided = 0, unapplied = 0, committed;
    rig.config.round_ms = 200;
    rig_start_recorder();
    rig_expect_model();
    for (unsigned ms = 0; ms < 8; ms++) {
        struct wire_op ops[COUNT];
        struct trio_answer answer;
        for (unsigned i = 0; i < COUNT; i++) {
            if (i % 3 == 0)
                rig_delete(keys[i]);
            else
                rig_put(keys[i], 20000);
        }
        struct base_bytes value = rig_value(50);
        for (unsigned i = 0; i < COUNT; i++)
            ops[i] = (struct wire_op){.type = i % 3 == 0   ? WIRE_OP_PUT
                                              : i % 3 == 1 ? WIRE_OP_APPEND
                                                           : WIRE_OP_DELETE,
                                      .key = base_bytes_text(keys[i]),
                                      .value = i % 3 == 2 ? base_bytes_of(NULL, 0) : value};
        (void)trio_request_ops(rig.trio, trio_leader(rig.trio, trio_group_of(rig.trio, keys[0])),
                               rig.request_number + 1, ops, COUNT, ms, &answer);
        trio_lose(rig.trio, WIRE_TYPE_TRANSACTION);
        trio_run(rig.trio, 20);
        unsigned prepared = prepared_count(&committed);
        bool is_decided = committed > 0 || prepared == 0;
        undecided += !is_decided;
        unapplied += is_decided && prepared > 0;
        if (is_decided)
            rig_model(ops, COUNT);
        rig_expect_model();
        rig_expect_model();
        cr_assert_eq(rig.state->head.keys, COUNT * 2 / 3, "it deletes as many keys as it creates");
        trio_lose(rig.trio, 0);
        if (is_decided)
            rig.request_number++;
        else
            rig_write(ops, COUNT);
        rig_run(1500);
        rig_expect_model();
    }
    cr_assert(undecided > 0 && unapplied > 0, "%u and %u", undecided, unapplied);
    cr_assert(rig.status->gaps == 0 && rig.status->images > 0, "%s", rig.notes);
}

static unsigned lost_count;

static bool loses_some(uint32_t node, const Torc__Wire__Backup *step)
{
    (void)node;
    return step->step != STEP(HOLD) && step->step != STEP(RELEASE) && ++lost_count % 5 == 0;
}

/* Lost ENDs leave views behind, which must not keep later cuts out. */
Test(recorder, lost_messages_and_a_dead_node_only_delay_points)
{
    rig_fill("old", 100, 3000);
    rig.loses = loses_some;
    rig_start_recorder();
    rig_expect_model();
    for (unsigned i = 0; i < 10; i++) {
        rig_fill("new", 20, 3000);
        rig_next_point();
    }
    trio_kill(rig.trio, trio_leader(rig.trio, 1));
    rig_fill("newer", 20, 10);
    rig_expect_model();
    cr_assert_eq(rig.status->gaps, 0, "%s", rig.notes);
}

static bool loses_holds(uint32_t node, const Torc__Wire__Backup *step)
{
    (void)node;
    return step->step == STEP(HOLD);
}

/* The first tries hold only briefly, and the late one may still succeed. */
Test(recorder, lapsed_holds_are_no_trouble_at_first)
{
    rig.config.interval_ms = 1000;
    rig_start_recorder();
    rig_expect_model();
    trio_check_rarely(rig.trio);
    rig.loses = loses_holds;
    rig_run(3000);
    cr_assert_str_eq(rig_status()->tools[0]->trouble, "");
    rig_run(4000);
    cr_assert_not_null(strstr(rig_status()->tools[0]->trouble, "does not answer within"));
}

static bool holds_up_images(struct admin_record_job *job)
{
    if (job->kind == ADMIN_RECORD_PUT)
        return false;
    admin_record_job_run(job, rig.objects);
    return true;
}

/* The burst keeps its views for longer than nodes keep an unused one, and its images are then still of their point. */
Test(recorder, points_go_on_during_a_burst)
{
    rig_fill("key", 200, 1000);
    rig.runs_job = holds_up_images;
    rig.config.interval_ms = 1000;
    rig_start_recorder();
    rig_next_point();
    rig_delete("key7");
    rig_put("key8", 10);
    rig_run(25000);
    cr_assert(rig.status->points >= 25 && rig.state->head.vnodes_missing > 0);
    rig.runs_job = NULL;
    rig_expect_model();
    cr_assert_eq(rig.state->head.oldest_image, 1, "%s", rig.notes);
}

/* Time and changes both renew the images, so that old points can be pruned. */
Test(recorder, images_go_round)
{
    rig_fill("key", 100, 100);
    rig.config.round_ms = 3000;
    rig_start_recorder();
    rig_expect_model();
    rig_run(9000);
    cr_assert_geq(rig.state->head.oldest_image + 40, rig.state->head.number);
    cr_assert_leq(rig.status->images, 5 * rig.state->vnode_count);
    rig_kill_recorder();
    rig.config.round_ms = ADMIN_RECORDER_ROUND_MS_MAX;
    rig.config.sizes.round_size = 1;
    rig_start_recorder();
    uint64_t number = rig.state->head.number;
    rig_fill("key", 100, 1000);
    rig_expect_model();
    rig_expect_model();
    cr_assert_gt(rig.state->head.oldest_image, number);
}

/* One point with a time far ahead would spoil the times of all later ones. */
Test(recorder, times_never_fall_and_survive_a_wrong_clock)
{
    rig_start_recorder();
    rig_next_point();
    uint64_t time_ms = rig.state->head.time_ms;
    cr_assert(time_ms <= trio_wall_ms(rig.trio) && time_ms + 50 > trio_wall_ms(rig.trio));
    rig.clock_shift_ms = -30000;
    rig_next_point();
    cr_assert_eq(rig.state->head.time_ms, time_ms);
    for (int64_t sign = 1; sign >= -1; sign -= 2) {
        rig.clock_shift_ms = sign * 90000;
        rig_next_point();
        time_ms = rig.state->head.time_ms;
        cr_assert(time_ms <= trio_wall_ms(rig.trio) && time_ms + 50 > trio_wall_ms(rig.trio));
    }
    cr_assert_not_null(strstr(rig.notes, "history_clock_wrong"));
}

static void loading_set(bool begins)
{
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = (char *)(uintptr_t) "backup";
    change.begins = begins;
    change.settings_version = trio_newest_map(rig.trio)->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    trio_change(rig.trio, &place);
}

/* A history does not begin under the mark, and one that is on has no point of a half restored cluster. */
Test(recorder, a_restore_keeps_the_recorder_waiting)
{
    loading_set(true);
    rig_start_recorder();
    rig_run(2000);
    cr_assert(trio_newest_map(rig.trio)->settings.history.id == 0 && rig.sent[STEP(HOLD)] == 0);
    loading_set(false);
    rig_expect_model();
    loading_set(true);
    rig_run(500);
    uint64_t points = rig.status->points, holds = rig.sent[STEP(HOLD)];
    rig_run(6000);
    cr_assert(rig.status->points == points && rig.sent[STEP(HOLD)] == holds);
    cr_assert_not_null(strstr(trio_status(rig.trio, 1)->tools[0]->trouble, "a restore or"));
    loading_set(false);
    rig_expect_model();
    cr_assert_not_null(strstr(rig.notes, "history_resumed"), "%s", rig.notes);
}

/* Returns the id that the history had. The recorder stands still meanwhile. */
static uint64_t history_stop(void)
{
    Torc__Wire__SetHistory change = TORC__WIRE__SET_HISTORY__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.id = trio_newest_map(rig.trio)->settings.history.id;
    change.ends = true;
    change.settings_version = trio_newest_map(rig.trio)->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_HISTORY;
    place.set_history = &change;
    trio_change(rig.trio, &place);
    return change.id;
}

Test(recorder, a_stop_ends_a_recorder_that_has_not_yet_seen_its_new_history)
{
    rig_start_recorder();
    while (trio_newest_map(rig.trio)->settings.history.id == 0)
        rig_run(1);
    cr_assert_not(rig.status->has_history);
    (void)history_stop();
    rig_run(3000);
    cr_assert_eq(trio_newest_map(rig.trio)->settings.history.id, 0);
    cr_assert_eq(rig.status->end, ADMIN_RECORDER_STOPPED);
}

Test(recorder, a_stop_ends_a_recorder_that_has_started_to_continue_the_history)
{
    rig_start_recorder();
    rig_next_point();
    rig_kill_recorder();
    rig_start_recorder();
    (void)history_stop();
    rig_run(3000);
    cr_assert_eq(trio_newest_map(rig.trio)->settings.history.id, 0);
    cr_assert_eq(rig.status->end, ADMIN_RECORDER_STOPPED);
}

/* The next history has another id, and trusts nothing of the last one. */
Test(recorder, a_stopped_history_ends_the_recorder)
{
    rig_fill("key", 20, 10);
    rig_start_recorder();
    rig_expect_model();
    uint64_t history = history_stop();
    cr_assert_eq(rig_end(), ADMIN_RECORDER_STOPPED);
    rig_kill_recorder();
    rig_delete("key1");
    rig.config.may_begin = false;
    rig_start_recorder();
    cr_assert_eq(rig_end(), ADMIN_RECORDER_STOPPED);
    rig_kill_recorder();
    rig.config.may_begin = true;
    rig_start_recorder();
    rig_expect_model();
    cr_assert_neq(rig.state->head.history, history);
    cr_assert_eq(rig.state->head.recovery, 0);
}

static void expect_refusal(const char *words)
{
    rig_start_recorder();
    memset(rig.sent, 0, sizeof(rig.sent));
    cr_assert_eq(rig_end(), ADMIN_RECORDER_REFUSED);
    cr_assert_not_null(strstr(rig.status->failure.text, words), "%s", rig.status->failure.text);
    cr_assert_eq(rig.sent[STEP(HOLD)] + rig.sent[STEP(TRIM)] + rig.sent[STEP(REPORT)], 0);
    rig_kill_recorder();
}

Test(recorder, the_wrong_archive_is_refused)
{
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    rig_start_recorder();
    rig_next_point();
    admin_history_state_copy(&state, rig.state);
    rig_kill_recorder();
    rig.config.state = &state;
    state.head.recovery = 1;
    expect_refusal("after a recovery");
    state.head.cluster[3] ^= 1;
    expect_refusal("history of another cluster");
    admin_history_state_fini(&state);
    admin_objects_close(rig.objects);
    rig.objects = admin_objects_memory();
    rig.config.archive = "/another";
    expect_refusal("in another archive, /history");
}

/* Changes that the journals lack, or that other journals have. */
#include "tests/unit/admin/services/record/rig.h"

TestSuite(recorder_gaps, .init = rig_set_up, .fini = rig_tear_down);

#define LONG_NAME "{full} a name that fills the journal of its shard soon, since it is long "

static uint32_t other_than(uint32_t shard)
{
    return shard % RIG_SHARDS + 1;
}

static void begin(void)
{
    rig_fill("key", 100, 20);
    rig_start_recorder();
    rig_expect_model();
}

/* The old owners' journals have the first two changes, and the present owner has the rows. */
Test(recorder_gaps, a_move_makes_no_gap)
{
    uint32_t vnode = rig_vnode_of("{v}"), first = trio_group_of(rig.trio, "{v}");
    rig_put("{v}deleted", 10);
    begin();
    rig_put("{v}1", 10);
    rig_move(vnode, other_than(first));
    rig_put("{v}2", 5000);
    rig_delete("{v}deleted");
    rig_move(vnode, first);
    rig_put("{v}3", 10);
    rig_expect_model();
    rig_put("{v}1", 10);
    rig_move(vnode, other_than(first));
    rig_expect_model();
    rig_put("{v}2", 10);
    rig_expect_model();
    cr_assert_eq(rig.status->gaps, 0, "%s", rig.notes);
}

/* Only the vnodes of that shard need images, and the one that has left it. */
Test(recorder_gaps, an_overflow_makes_gaps)
{
    uint32_t full = trio_group_of(rig.trio, "{full}");
    uint32_t owned = trio_owned(rig.trio, full);
    rig.config.journal_size = 4096;
    begin();
    rig_fill(LONG_NAME, 100, 10);
    rig_move(rig_vnode_of("{full}"), other_than(full));
    rig_expect_model();
    cr_assert(rig.status->gaps == owned && rig.status->mismatches == 0, "%s", rig.notes);
    cr_assert_not_null(strstr(rig.notes, "history_gap"));
}

/* The operator learns of it once, and the nodes need not send images that are outdated at once. */
Test(recorder_gaps, lasting_overflows_make_little_noise)
{
    rig.config.journal_size = 4096;
    rig.config.sizes.rest_ms = 10000;
    begin();
    memset(rig.sent, 0, sizeof(rig.sent));
    for (unsigned i = 0; i < 6; i++) {
        rig_fill(LONG_NAME, 60, 10);
        for (uint64_t points = rig.status->points; rig.status->points == points;)
            rig_run(1);
    }
    cr_assert_null(strstr(strstr(rig.notes, "history_gap") + 1, "history_gap"), "%s", rig.notes);
    cr_assert_not_null(strstr(trio_status(rig.trio, 1)->tools[0]->trouble, "--journal-size"));
    cr_assert_leq(rig.sent[TORC__WIRE__BACKUP__STEP__READ], rig.state->vnode_count);
    rig_expect_model();
}

enum { LEAVER = RIG_SHARDS + 1 };

/* Adds a shard, and orders its removal while its journal has a change that no point has. */
static void removal_begin(uint32_t shard, bool is_seen)
{
    uint32_t vnode = rig_vnode_of("{v}"), heir = trio_group_of(rig.trio, "{v}");
    trio_add_group(rig.trio, shard);
    rig_move(vnode, shard);
    if (is_seen)
        rig_expect_model();
    rig_put("{v}key", 10);
    rig_move(vnode, heir);
    trio_remove_group(rig.trio, shard);
}

static bool goes_within(uint32_t shard, unsigned ms)
{
    for (; ms > 0 && cluster_map_find_group(trio_newest_map(rig.trio), shard) != NULL; ms--)
        rig_run(1);
    return ms > 0;
}

/* The next recorder learns from the archive that the journal was complete, so a later move makes no gap either. */
Test(recorder_gaps, a_removed_shard_waits_for_the_recorder)
{
    begin();
    removal_begin(LEAVER, true /* is_seen */);
    rig_kill_recorder();
    cr_assert_not(goes_within(LEAVER, 5000));
    rig_start_recorder();
    cr_assert(goes_within(LEAVER, 1000));
    rig_kill_recorder();
    rig_move(rig_vnode_of("{v}"), other_than(trio_group_of(rig.trio, "{v}")));
    rig_start_recorder();
    rig_expect_model();
    cr_assert_eq(rig.state->head.last_gap, 1, "%s", rig.notes);
}

Test(recorder_gaps, a_removal_does_not_wait_for_a_long_interval)
{
    begin();
    rig_kill_recorder();
    rig.config.interval_ms = 3600000;
    rig_start_recorder();
    rig_run(100);
    removal_begin(LEAVER, false /* is_seen */);
    cr_assert(goes_within(LEAVER, 11000));
    rig_kill_recorder();
    rig.config.interval_ms = RIG_INTERVAL_MS;
    rig_start_recorder();
    rig_expect_model();
    cr_assert_eq(rig.state->head.last_gap, 1, "%s", rig.notes);
}

/* The first shard comes and goes between two points. The second goes with an unread journal, and with a new leader. */
Test(recorder_gaps, a_removal_without_a_recorder_makes_a_gap)
{
    begin();
    trio_check_rarely(rig.trio);
    for (uint32_t shard = LEAVER; shard <= LEAVER + 1; shard++) {
        removal_begin(shard, shard > LEAVER /* is_seen */);
        rig_kill_recorder();
        cr_assert_not(goes_within(shard, 30000));
        if (shard > LEAVER)
            trio_kill(rig.trio, trio_leader(rig.trio, shard));
        cr_assert(goes_within(shard, 20000));
        rig_start_recorder();
        rig_expect_model();
        cr_assert_eq(rig.status->gaps, 1, "%s", rig.notes);
    }
}

static unsigned changes_left;

/* Changes a byte in the value of the key "victim", as a damaged leader might. */
static void victim_change(uint8_t *payload, size_t size)
{
    uint8_t *key = size == 0 ? NULL : memmem(payload, size, "victim", 6);
    if (key == NULL || key - payload < 13 || key[-13] != 'd' || changes_left == 0)
        return;
    changes_left--;
    key[6 + 16] ^= 1;
}

/* The wrong row stays in the point's changes, so the image must come from a later point. The first one is wrong too. */
Test(recorder_gaps, wrong_rows_are_found_by_the_checksums)
{
    begin();
    rig_put("victim", 100);
    rig.changes_rows = victim_change;
    changes_left = 2;
    rig_expect_model();
    cr_assert(rig.status->gaps == 1 && rig.status->mismatches == 1, "%s", rig.notes);
    cr_assert(changes_left == 0 && strstr(rig.notes, "differ from their checksum") != NULL);
}

/* `status` may run with other options than the recorder, so it needs the code. */
Test(recorder_gaps, rows_that_stay_wrong_are_reported_with_a_code)
{
    begin();
    rig_put("victim", 100);
    rig.changes_rows = victim_change;
    changes_left = 1000;
    rig_run(5000);
    const Torc__Wire__ToolReport *report = trio_status(rig.trio, 1)->tools[0];
    cr_assert_eq(report->trouble_code, WIRE_TROUBLE_CUT_SUM_DIFFERS, "%s: %s", report->trouble,
                 rig.notes);
    /* The node has relayed the arguments too. */
    const struct wire_reason reason = WIRE_REASON_GET(report, trouble);
    cr_assert_eq(reason.code, WIRE_TROUBLE_CUT_SUM_DIFFERS);
    cr_assert_str_eq(reason.text, report->trouble);
    cr_assert_not_null(strstr(report->trouble, "; run `torc-admin verify`"));
}

/* Changes the flag of the first record with that name. */
static void record_damage(uint8_t *payload, size_t size)
{
    uint8_t *name = size == 0 ? NULL : memmem(payload, size, "victim", 6);
    if (name != NULL && name - payload >= 13 && name[-13] != 'd' && name[-11] == 6)
        name[-9] = 7;
}

Test(recorder_gaps, a_damaged_journal_makes_gaps)
{
    begin();
    rig_put("victim", 100);
    rig.changes_rows = record_damage;
    rig_expect_model();
    cr_assert_eq(rig.status->gaps, trio_owned(rig.trio, trio_group_of(rig.trio, "victim")));
    cr_assert_not_null(strstr(rig.notes, "history_journal_damaged"));
}

Test(recorder_gaps, too_many_passes_make_gaps)
{
    rig.config.sizes.names_size = 512;
    begin();
    uint64_t passes = rig.status->passes - rig.status->points;
    rig_fill("new", 300, 10);
    rig_expect_model();
    cr_assert(rig.status->gaps > 0 && rig.status->gaps < rig.state->vnode_count, "%s", rig.notes);
    cr_assert(rig.status->mismatches == 0 && rig.status->passes - rig.status->points - passes < 33);
}

/* A recorder that cannot read the newest point goes on behind it. */
Test(recorder_gaps, a_lost_state_makes_gaps)
{
    struct admin_history_state empty;
    admin_history_state_init(&empty, base_allocator_system());
    begin();
    uint64_t number = rig.state->head.number;
    rig_kill_recorder();
    rig_delete("key1");
    rig.config.state = &empty;
    rig_start_recorder();
    uint64_t started_ms = trio_wall_ms(rig.trio);
    admin_recorder_set_kept(rig.recorder, 1 /* oldest_ms */, 0 /* keep_ms */);
    rig_expect_model();
    cr_assert_eq(rig.state->head.last_gap, number + 1);
    cr_assert_geq(rig_status()->tools[0]->oldest_ms, started_ms, "the lost point is claimed");
}

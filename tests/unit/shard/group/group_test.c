#include "shard/group/group.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/sim/store/sim_kv.h"
#include "tests/lib/group_rig.h"

/* A state that only counts what the group tells it. */
struct notes {
    uint64_t applied, shown; /* Last applied slot, and last slot whose batch was written. */
    uint64_t values;         /* Effective entries. */
    uint64_t reads, reads_failed;
    uint64_t bad_slot; /* The test sets it: the entry in this slot does not decode. */
    /* The test sets it: after each of the next so many written batches, a value is proposed and a
     * read begun. */
    uint64_t follow_ups;
};

static enum torc_status propose(struct rig *rig, const char *text)
{
    struct base_buffer *value = base_buffer_copy(&rig->pool, base_bytes_text(text));
    enum torc_status status = shard_group_propose(rig->group, value, rig->now_ms);
    base_buffer_unref(value);
    return status;
}

static enum torc_status notes_apply(struct notes *notes, const struct shard_apply *apply,
                                    struct store_batch *batch)
{
    if (apply->slot == notes->bad_slot)
        return TORC_MALFORMED;
    cr_assert_eq(apply->slot, notes->applied + 1);
    notes->applied = apply->slot;
    notes->values += apply->effective;
    store_batch_put(batch, base_bytes_text("slot"), base_bytes_of(&apply->slot, sizeof(uint64_t)));
    return TORC_OK;
}

static void follow_up(struct rig *rig, struct notes *notes)
{
    notes->follow_ups--;
    cr_assert_eq(propose(rig, "follow-up"), TORC_OK);
    cr_assert_eq(
        shard_group_read(rig->group, notes->follow_ups, CONSENSUS_READ_QUORUM, rig->now_ms),
        TORC_OK);
}

static void run(struct rig *rig)
{
    struct notes *notes = rig->context;
    enum shard_group_event event;
    struct shard_group_output output;
    while ((event = shard_group_turn(rig->group, &rig->turn, &output)) != SHARD_GROUP_IDLE) {
        if (event == SHARD_GROUP_DECIDED)
            shard_group_applied(rig->group, notes_apply(notes, &output.apply, output.batch));
        cr_assert(event != SHARD_GROUP_READS || output.read_count > 0);
        for (uint32_t i = 0; event == SHARD_GROUP_READS && i < output.read_count; i++) {
            notes->reads += output.reads[i].status == TORC_OK;
            notes->reads_failed += output.reads[i].status != TORC_OK;
        }
        if (event != SHARD_GROUP_APPLIED)
            continue;
        notes->shown = notes->applied;
        if (notes->follow_ups > 0)
            follow_up(rig, notes);
    }
}

static void begin(struct rig *rig, struct notes *notes)
{
    *notes = (struct notes){0};
    rig_init(rig, 1 << 20, 0 /* lease */);
    rig->context = notes;
    rig_start(rig, RIG_GROUP, run);
    rig_lead(rig);
}

static void end(struct rig *rig)
{
    rig_stop(rig);
    rig_fini(rig);
}

/* While the state store is busy, decided entries wait. Later they are applied in order. */
Test(group, a_busy_store_keeps_the_order)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    uint64_t before = notes.values;
    static char text[20001]; /* A few entries of this size fill a batch. */
    memset(text, 'x', sizeof(text) - 1);
    store_sim_kv_faults_set(rig.kv, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    for (int i = 0; i < 8; i++)
        cr_assert_eq(propose(&rig, text), TORC_OK);
    rig_run(&rig, 10);
    cr_assert(shard_group_is_stalled(rig.group));
    cr_assert_lt(notes.values, before + 8);
    for (int i = 0; i < 8; i++) {
        cr_assert_eq(propose(&rig, "value"), TORC_OK);
        rig_run(&rig, 10);
    }
    store_sim_kv_faults_set(rig.kv, (struct store_sim_kv_faults){0});
    rig_run(&rig, 100);
    cr_assert_eq(notes.values, before + 16); /* notes_apply has checked the order. */
    cr_assert_eq(notes.shown, notes.applied);
    end(&rig);
}

/* Decided entries are applied once and in order, and the log gets a mark for them. */
Test(group, decided_entries_are_applied_in_order)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    for (int i = 0; i < 100; i++) {
        cr_assert_eq(propose(&rig, "value"), TORC_OK);
        rig_run(&rig, 5);
    }
    cr_assert_eq(notes.values, 100);
    cr_assert_eq(notes.shown, notes.applied);
    cr_assert_geq(rig.mark, 99);
    struct store_value value;
    cr_assert_eq(store_kv_get(rig.kv, NULL, base_bytes_text("slot"), &value), TORC_OK);
    cr_assert_arr_eq(value.bytes.data, &notes.applied, sizeof(uint64_t));
    store_value_release(&value);
    end(&rig);
}

/* The owner of the state may propose and read between the events of a turn. */
Test(group, the_state_may_use_the_group_when_a_batch_is_written)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    notes.follow_ups = 5;
    cr_assert_eq(propose(&rig, "first"), TORC_OK);
    rig_run(&rig, 50);
    cr_assert_eq(notes.follow_ups, 0);
    cr_assert_eq(notes.values, 6);
    cr_assert_eq(notes.reads, 5);
    end(&rig);
}

/* A full window refuses proposals until its entries are decided. */
Test(group, a_full_window_refuses)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    for (int i = 0; i < RIG_WINDOW; i++)
        cr_assert_eq(propose(&rig, "value"), TORC_OK);
    cr_assert_eq(propose(&rig, "value"), TORC_FULL);
    rig_run(&rig, 5);
    cr_assert_eq(propose(&rig, "value"), TORC_OK);
    end(&rig);
}

/* If the state store refuses a write, the group applies and shows nothing more. When the store
 * takes writes again, every entry is applied once. */
Test(group, a_stalled_store_pauses_and_resumes)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    uint64_t before = notes.values;
    store_sim_kv_faults_set(rig.kv, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    cr_assert_eq(propose(&rig, "one"), TORC_OK);
    rig_run(&rig, 5);
    cr_assert_eq(propose(&rig, "two"), TORC_OK);
    rig_run(&rig, 20);
    cr_assert(shard_group_is_stalled(rig.group));
    cr_assert_lt(notes.shown, notes.applied);
    cr_assert_leq(shard_group_wake_at(rig.group), rig.now_ms + 5);
    store_sim_kv_faults_set(rig.kv, (struct store_sim_kv_faults){0});
    rig_run(&rig, 10);
    cr_assert_not(shard_group_is_stalled(rig.group));
    cr_assert_eq(notes.values, before + 2);
    cr_assert_eq(notes.shown, notes.applied);
    end(&rig);
}

/* An entry that does not decode stops the group for good, but not the process. The group does not
 * lead, refuses proposals and reads, and needs no more turns. */
Test(group, an_entry_that_does_not_decode_stops_it)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    notes.bad_slot = notes.applied + 1;
    cr_assert_eq(propose(&rig, "bad"), TORC_OK);
    rig_run(&rig, 5);
    cr_assert_eq(shard_group_trouble(rig.group), TORC_MALFORMED);
    cr_assert_eq(propose(&rig, "more"), TORC_DAMAGED);
    cr_assert_eq(shard_group_read(rig.group, 1, CONSENSUS_READ_QUORUM, rig.now_ms), TORC_DAMAGED);
    cr_assert_eq(shard_group_wake_at(rig.group), BASE_NEVER);
    struct consensus_info info;
    shard_group_info(rig.group, &info);
    cr_assert_neq(info.role, CONSENSUS_LEADER);
    cr_assert_eq(info.leader, 0);
    rig_run(&rig, 5);
    end(&rig);
}

/* A stopped group does not answer reads by its lease, even if the lease is still valid. */
Test(group, a_stopped_group_has_no_lease)
{
    struct rig rig;
    struct notes notes = {0};
    rig_init(&rig, 1 << 20, 150 /* lease */);
    rig.context = &notes;
    rig_start(&rig, RIG_GROUP, run);
    rig_lead(&rig);
    rig_run(&rig, 200);
    cr_assert(shard_group_lease_holds(rig.group, rig.now_ms));
    notes.bad_slot = notes.applied + 1;
    cr_assert_eq(propose(&rig, "bad"), TORC_OK);
    while (shard_group_trouble(rig.group) == TORC_OK) {
        cr_assert(shard_group_lease_holds(rig.group, rig.now_ms));
        rig_run(&rig, 1);
    }
    cr_assert_not(shard_group_lease_holds(rig.group, rig.now_ms));
    end(&rig);
}

/* A read succeeds when a majority has confirmed the leader, and fails when the leadership is lost.
 */
Test(group, reads_end_either_way)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    cr_assert_eq(shard_group_read(rig.group, 1, CONSENSUS_READ_QUORUM, rig.now_ms), TORC_OK);
    rig_run(&rig, 5);
    cr_assert_eq(notes.reads, 1);
    rig.cut = true;
    cr_assert_eq(shard_group_read(rig.group, 2, CONSENSUS_READ_QUORUM, rig.now_ms), TORC_OK);
    rig_depose(&rig);
    cr_assert_eq(notes.reads, 1);
    cr_assert_eq(notes.reads_failed, 1);
    end(&rig);
}

/* shard_group_new refuses a configuration without valid timing, and creates nothing. */
Test(group, a_bad_timing_is_refused)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct consensus_member self = {.replica = 1, .node = 1, .voter = true};
    struct shard_group_config config = {
        .id = 1, .replica = 1, .node = 1, .incarnation = 1, .members = &self, .member_count = 1};
    struct consensus_boot boot = {0};
    struct shard_group *group = NULL;
    cr_assert_eq(shard_group_new(&config, &boot, NULL, allocator, 1, &group), TORC_INVALID);
    cr_assert_null(group);
    counting_fini(&counting);
}

/* The group knows the node of each replica, and which replicas vote. */
Test(group, members_are_known)
{
    struct rig rig;
    struct notes notes;
    begin(&rig, &notes);
    uint32_t nodes[CONSENSUS_MEMBERS_MAX];
    cr_assert_eq(shard_group_voters(rig.group, nodes), 3);
    cr_assert_eq(nodes[2], 3);
    cr_assert_eq(shard_group_member_on(rig.group, 2)->replica, 2);
    cr_assert_null(shard_group_member_on(rig.group, 99));
    cr_assert_eq(shard_group_id(rig.group), RIG_GROUP);
    cr_assert_eq(shard_group_replica(rig.group), 1);
    end(&rig);
}

static enum torc_status boot_status(struct consensus_boot boot)
{
    struct rig rig;
    struct notes notes;
    struct shard_group *group = NULL;
    begin(&rig, &notes);
    const struct consensus_member self = {.replica = 1, .node = 1, .voter = true};
    const struct shard_group_config config = {.id = RIG_GROUP,
                                              .replica = 1,
                                              .node = 1,
                                              .incarnation = 1,
                                              .members = &self,
                                              .member_count = 1,
                                              .timing = {.heartbeat_interval_ms = 50,
                                                         .election_timeout_ms = 300,
                                                         .retransmit_timeout_ms = 100,
                                                         .window_entries_max = 16,
                                                         .window_bytes_max = 1 << 20,
                                                         .cache_bytes_max = 1 << 20,
                                                         .message_bytes_max = 1 << 20,
                                                         .reads_max = 16}};
    enum torc_status status =
        shard_group_new(&config, &boot, rig.kv, base_allocator_system(), rig.now_ms, &group);
    shard_group_free(group);
    end(&rig);
    return status;
}

/* The log has dropped the entries up to slot 7, and slot 9 is decided. */
Test(group, a_state_that_is_older_than_the_log_is_damaged)
{
    const struct base_generation first = {.round = 1, .node = 1};
    const struct consensus_entry entries[] = {
        {.slot = 8, .generation = first, .origin = first, .kind = CONSENSUS_NOOP},
        {.slot = 9, .generation = first, .origin = first, .kind = CONSENSUS_NOOP},
        {.slot = 10, .generation = first, .origin = first, .kind = CONSENSUS_NOOP}};
    struct consensus_boot boot = {.applied = 7, .decided = 9, .entries = entries, .entry_count = 3};
    cr_assert_eq(boot_status(boot), TORC_OK);
    for (boot.applied = 5; boot.applied < 7; boot.applied++)
        cr_assert_eq(boot_status(boot), TORC_DAMAGED);
    boot.applied = 0;
    boot.installing = true;
    cr_assert_eq(boot_status(boot), TORC_OK);
}

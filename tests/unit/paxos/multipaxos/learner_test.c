#include <criterion/criterion.h>

#include "paxos/multipaxos/paxos.h"
#include "tests/lib/test_body.h"
#include "tests/unit/paxos/rig.h"

static struct rig rig;

static void setup(void)
{
    rig_init(&rig);
}

static void teardown(void)
{
    rig_fini(&rig);
}

static const struct base_generation theirs = {.round = 1, .node = 12, .incarnation = 1};

/* Replica 2 leads and reports that all slots up to `chosen` are chosen. */
static void heartbeat(uint64_t round, uint64_t chosen)
{
    cr_assert_eq(rig_receive(&rig, 2,
                             (struct consensus_message){.type = REPLICA_HEARTBEAT,
                                                        .generation = theirs,
                                                        .round = round,
                                                        .decided = chosen}),
                 TORC_OK);
}

/* Sends a message of `type` with no-ops in the slots [first, last]. */
static void send_entries(uint8_t type, uint64_t first, uint64_t last, uint64_t chosen)
{
    struct consensus_entry entries[32];
    for (uint64_t s = first; s <= last; s++)
        entries[s - first] = rig_entry(&rig, s, theirs, NULL);
    cr_assert_eq(
        rig_receive(&rig, 2,
                    (struct consensus_message){.type = type,
                                               .generation = theirs,
                                               .first = first,
                                               .last = last,
                                               .decided = chosen,
                                               .entries = entries,
                                               .entry_count = (uint32_t)(last - first + 1)}),
        TORC_OK);
}

/* A replica that applies slowly asks only for entries that fit into its window, and for more once
 * it has applied them. */
TEST_BODY(paxos_learner, asks_only_for_what_it_has_room_for, setup, teardown)
{
    rig_start(&rig, NULL);
    uint32_t window = rig.config.window_entries_max;
    send_entries(PAXOS_ACCEPT, 1, window, 0);
    heartbeat(1, window);
    send_entries(PAXOS_ACCEPT, window + 1, 2 * window, window);
    heartbeat(2, 2 * window + 1); /* Nothing is synced, so nothing is applied. */
    cr_assert_eq(rig_info(&rig).decided, 2 * window);
    cr_assert_eq(rig_info(&rig).applied, 0);
    cr_assert_null(rig_sent(&rig, PAXOS_LEARN, 0), "no room for slot %u", 2 * window + 1);
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).applied, 2 * window);
    heartbeat(3, 2 * window + 1);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARN, 2)->first, 2 * window + 1);
}

/* A follower takes each learned entry once, and only entries that fit into its window. */
TEST_BODY(paxos_learner, takes_learned_entries_once_and_within_its_window, setup, teardown)
{
    rig_start(&rig, NULL);
    uint32_t window = rig.config.window_entries_max;
    heartbeat(1, window + 2);
    send_entries(PAXOS_LEARNED, 2, 2, window + 2);
    uint32_t records = rig.record_count;
    send_entries(PAXOS_LEARNED, 2, 2, window + 2);
    cr_assert_eq(rig.record_count, records, "learned twice");
    cr_assert_eq(rig_info(&rig).decided, 0);
    send_entries(PAXOS_LEARNED, 1, window + 2, window + 2);
    cr_assert_eq(rig.record_count, records + window - 1);
    cr_assert_eq(rig_info(&rig).decided, window);
    cr_assert_eq(rig_info(&rig).last, window);
}

/* A follower ignores LEARNED for slot 0 or for another ballot than the promised one. */
TEST_BODY(paxos_learner, ignores_entries_of_another_ballot, setup, teardown)
{
    rig_start(&rig, NULL);
    heartbeat(1, 1);
    struct consensus_message learned = {.type = PAXOS_LEARNED, .generation = theirs, .decided = 1};
    cr_assert_eq(rig_receive(&rig, 2, learned), TORC_STALE, "slot 0");
    learned.first = learned.last = 1;
    learned.generation.round = 2;
    cr_assert_eq(rig_receive(&rig, 2, learned), TORC_STALE);
    cr_assert_eq(rig_info(&rig).decided, 0);
}

/* Makes a leader that has only its newest entry in memory, and lets replica 3 ask for slots 1 to
 * 3. */
static void receive_learn_for_old_slots(void)
{
    rig.config.cache_bytes_max = 0;
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    for (uint64_t s = 2; s <= 3; s++) {
        rig_propose(&rig, "a");
        rig_sync(&rig);
        rig_accepted(&rig, 2, ballot, s, s);
    }
    cr_assert_eq(rig_info(&rig).applied, 3);
    rig_forget(&rig);
    cr_assert_eq(rig_receive(&rig, 3,
                             (struct consensus_message){
                                 .type = PAXOS_LEARN, .generation = ballot, .first = 1, .last = 3}),
                 TORC_OK);
    cr_assert_eq(rig.load_first, 1);
    cr_assert_eq(rig.load_last, 3);
}

static void load(const struct consensus_entry *entries, uint32_t count)
{
    struct consensus_event event = {.type = CONSENSUS_LOADED};
    event.u.loaded.entries = entries;
    event.u.loaded.entry_count = count;
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    rig_turn(&rig);
}

/* The leader sends the loaded entries up to the first gap. */
TEST_BODY(paxos_learner, sends_loaded_entries_up_to_a_gap, setup, teardown)
{
    receive_learn_for_old_slots();
    struct base_generation ballot = rig_info(&rig).generation;
    struct consensus_entry entries[] = {rig_entry(&rig, 1, ballot, NULL),
                                        rig_entry(&rig, 3, ballot, NULL)};
    load(entries, 2);
    const struct consensus_message *learned = rig_sent(&rig, PAXOS_LEARNED, 3);
    cr_assert_eq(learned->last, 1);
    cr_assert_eq(learned->entry_count, 1);
    /* No replica has asked for these entries. */
    rig_forget(&rig);
    load(entries, 2);
    cr_assert_null(rig_sent(&rig, PAXOS_LEARNED, 0));
}

/* If the log is trimmed during the load, the leader tells the follower that the entries are gone.
 * If the load only found nothing, the follower asks again. */
TEST_BODY(paxos_learner, reports_entries_gone_when_the_log_was_trimmed, setup, teardown)
{
    receive_learn_for_old_slots();
    struct base_generation ballot = rig_info(&rig).generation;
    load(NULL, 0);
    cr_assert_null(rig_sent(&rig, PAXOS_LEARNED, 0));
    rig_receive(&rig, 3,
                (struct consensus_message){
                    .type = PAXOS_LEARN, .generation = ballot, .first = 1, .last = 3});
    struct consensus_event trimmed = {.type = CONSENSUS_TRIMMED};
    trimmed.u.trimmed_slot = 2;
    cr_assert_eq(rig_step(&rig, trimmed), TORC_OK);
    load(NULL, 0);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARNED, 3)->flags, PAXOS_GONE);
}

/* A follower does not ask again for slots that it learned above a gap, and no later ballot replaces
 * them. */
TEST_BODY(paxos_learner, keeps_what_it_learned_above_a_hole, setup, teardown)
{
    rig_start(&rig, NULL);
    heartbeat(1, 4);
    send_entries(PAXOS_LEARNED, 2, 3, 4);
    rig_sync(&rig);
    rig_forget(&rig);
    rig_tick(&rig, rig.config.retransmit_timeout_ms);
    heartbeat(2, 4);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARN, 2)->first, 1);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARN, 2)->last, 1);

    struct base_generation later = rig_generation(2, 3);
    struct consensus_entry entry = rig_entry(&rig, 2, theirs, NULL);
    entry.generation = later;
    uint32_t records = rig.record_count;
    cr_assert_eq(rig_receive(&rig, 3,
                             (struct consensus_message){.type = PAXOS_ACCEPT,
                                                        .generation = later,
                                                        .first = 2,
                                                        .last = 2,
                                                        .entries = &entry,
                                                        .entry_count = 1}),
                 TORC_OK);
    for (uint32_t i = records; i < rig.record_count; i++)
        cr_assert_neq(rig.records[i].kind, CONSENSUS_RECORD_ENTRY);
    rig_sync(&rig);
    cr_assert_eq(rig_sent(&rig, PAXOS_ACCEPTED, 3)->last, 2);
}

/* The leader answers LEARN only for chosen slots. */
TEST_BODY(paxos_learner, answers_only_for_chosen_slots, setup, teardown)
{
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    rig_propose(&rig, "a");
    rig_sync(&rig);
    uint64_t chosen = rig_info(&rig).decided;
    cr_assert_eq(rig_info(&rig).last, chosen + 1);
    struct consensus_message learn = {
        .type = PAXOS_LEARN, .generation = ballot, .first = chosen + 1, .last = chosen + 1};
    cr_assert_eq(rig_receive(&rig, 3, learn), TORC_STALE);
    cr_assert_null(rig_sent(&rig, PAXOS_LEARNED, 0));
    learn.first = chosen;
    cr_assert_eq(rig_receive(&rig, 3, learn), TORC_OK);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARNED, 3)->last, chosen, "up to the chosen index");
}

/* Entries loaded for an earlier request do not answer a later one. */
TEST_BODY(paxos_learner, ignores_entries_loaded_for_an_earlier_request, setup, teardown)
{
    receive_learn_for_old_slots();
    struct base_generation ballot = rig_info(&rig).generation;
    struct consensus_entry entries[] = {rig_entry(&rig, 1, ballot, NULL),
                                        rig_entry(&rig, 2, ballot, NULL)};
    load(entries, 2);
    rig_forget(&rig);
    struct consensus_message learn = {.type = PAXOS_LEARN,
                                      .from = 2,
                                      .to = 1,
                                      .incarnation = 1,
                                      .generation = ballot,
                                      .first = 1,
                                      .last = 3};
    struct consensus_event event = {.type = CONSENSUS_RECEIVE, .u.receive = &learn};
    cr_assert_eq(rig_step(&rig, event), TORC_OK);
    load(entries, 2); /* The driver has not been asked to load anything yet. */
    cr_assert_null(rig_sent(&rig, PAXOS_LEARNED, 0));
    cr_assert_eq(rig.load_first, 1);
    load(entries, 2);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARNED, 2)->last, 2);
}

/* A late report of an earlier trim does not lower the compacted slot. */
TEST_BODY(paxos_learner, a_late_trim_report_changes_nothing, setup, teardown)
{
    receive_learn_for_old_slots();
    struct base_generation ballot = rig_info(&rig).generation;
    struct consensus_event trimmed = {.type = CONSENSUS_TRIMMED};
    for (uint64_t slot = 2; slot > 0; slot--) {
        trimmed.u.trimmed_slot = slot;
        cr_assert_eq(rig_step(&rig, trimmed), TORC_OK);
    }
    load(NULL, 0);
    cr_assert_eq(rig_receive(&rig, 3,
                             (struct consensus_message){
                                 .type = PAXOS_LEARN, .generation = ballot, .first = 2, .last = 3}),
                 TORC_OK);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARNED, 3)->first, 2);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARNED, 3)->flags, PAXOS_GONE);
}

/* An old leader's barrier may be proposed again after a newer barrier. It then has no effect:
 * values of older leaders stay void. */
TEST_BODY(paxos_learner, an_old_barrier_after_a_newer_one_has_no_effect, setup, teardown)
{
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_generation(5, 2);
    struct consensus_entry entries[] = {
        rig_entry(&rig, 1, ballot, NULL), rig_entry(&rig, 2, ballot, NULL),
        rig_entry(&rig, 3, ballot, "late"), rig_entry(&rig, 4, ballot, "right")};
    entries[0].kind = entries[1].kind = CONSENSUS_BARRIER;
    entries[0].origin = entries[3].origin = rig_generation(3, 2);
    entries[1].origin = entries[2].origin = rig_generation(2, 2);
    cr_assert_eq(rig_receive(&rig, 2,
                             (struct consensus_message){.type = PAXOS_ACCEPT,
                                                        .generation = ballot,
                                                        .first = 1,
                                                        .last = 4,
                                                        .decided = 4,
                                                        .entries = entries,
                                                        .entry_count = 4}),
                 TORC_OK);
    rig_sync(&rig);
    cr_assert_eq(rig.apply_count, 4);
    for (uint32_t i = 0; i < 4; i++)
        cr_assert(base_generation_equal(rig.applies[i].barrier, rig_generation(3, 2)));
    cr_assert_not(rig.applies[2].effective);
    cr_assert(rig.applies[3].effective);
}

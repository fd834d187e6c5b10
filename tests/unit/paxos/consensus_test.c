#include "paxos/consensus.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/unit/paxos/rig.h"
#include "tests/lib/test_body.h"

static struct rig rig;

static void setup(void)
{
    rig_init(&rig);
}

static void teardown(void)
{
    rig_fini(&rig);
}

static bool valid(void)
{
    return consensus_config_check(&rig.config) == TORC_OK;
}

/* Breaks each invariant of the configuration in turn. */
TEST_BODY(consensus, config_check_finds_each_broken_invariant, setup, teardown)
{
    const struct consensus_config good = rig.config;
    cr_assert(valid());
#define BREAKS(change)                                                                             \
    rig.config.change;                                                                             \
    cr_assert_not(valid(), #change);                                                               \
    rig.config = good
    BREAKS(replica = 0);
    BREAKS(node = 99);
    BREAKS(incarnation = 0);
    BREAKS(member_count = CONSENSUS_MEMBERS_MAX + 1);
    BREAKS(heartbeat_interval_ms = 0);
    BREAKS(heartbeat_interval_ms = RIG_ELECTION_MS / 3 + 1);
    BREAKS(retransmit_timeout_ms = 0);
    BREAKS(lease_ms = RIG_ELECTION_MS);
    BREAKS(clock_drift_per_mille = 1000);
    BREAKS(window_entries_max = 0);
    BREAKS(window_entries_max = CONSENSUS_WINDOW_MAX + 1);
    BREAKS(window_bytes_max = 0);
    BREAKS(message_bytes_max = 0);
    BREAKS(reads_max = 0);
#undef BREAKS
    cr_assert(valid());
}

/* Members must be sorted by replica id, on different nodes, with at least one voter. */
TEST_BODY(consensus, config_check_checks_members, setup, teardown)
{
    rig.members[1].replica = 1;
    cr_assert_not(valid());
    rig.members[1].replica = 2;
    rig.members[1].node = 11;
    cr_assert_not(valid());
    rig.members[1].node = 0;
    cr_assert_not(valid());
    rig.members[1].node = 12;
    rig.members[0].replica = rig.config.replica = 0;
    cr_assert_not(valid());
    rig.members[0].replica = rig.config.replica = 1;
    for (uint32_t i = 0; i < 3; i++)
        rig.members[i].voter = false;
    cr_assert_not(valid());
    rig.members[0].voter = true;
    cr_assert(valid());
}

/* In a group of one, an entry is decided once the replica's own disk has it. */
TEST_BODY(consensus, a_single_voter_is_a_quorum, setup, teardown)
{
    rig.config.member_count = 1;
    rig_start(&rig, NULL);
    rig_tick(&rig, 2 * RIG_ELECTION_MS);
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_LEADER);
    rig_sync(&rig);
    cr_assert(rig_info(&rig).serving);
    cr_assert_eq(rig_propose(&rig, "a"), TORC_OK);
    cr_assert_eq(rig_info(&rig).decided, 1);
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).applied, 2);
    cr_assert_eq(rig_read(&rig, 5, CONSENSUS_READ_QUORUM), TORC_OK);
    cr_assert_eq(rig.read_count, 1);
}

/* When too many proposals or reads wait, further ones return TORC_FULL. */
TEST_BODY(consensus, windows_are_bounded, setup, teardown)
{
    rig_start(&rig, NULL);
    rig_serve(&rig);
    for (uint32_t i = 0; i < rig.config.window_entries_max; i++)
        cr_assert_eq(rig_propose(&rig, "a"), TORC_OK);
    cr_assert_eq(rig_propose(&rig, "a"), TORC_FULL);
    for (uint32_t i = 0; i < rig.config.reads_max; i++)
        cr_assert_eq(rig_read(&rig, i + 1, CONSENSUS_READ_QUORUM), TORC_OK);
    cr_assert_eq(rig_read(&rig, 99, CONSENSUS_READ_QUORUM), TORC_FULL);
}

/* The bytes of undecided values are bounded, but a single value may exceed the bound. */
TEST_BODY(consensus, window_is_bounded_in_bytes, setup, teardown)
{
    rig.config.window_bytes_max = 4;
    rig_start(&rig, NULL);
    struct base_generation generation = rig_serve(&rig);
    cr_assert_eq(rig_propose(&rig, "larger"), TORC_OK);
    cr_assert_eq(rig_propose(&rig, "a"), TORC_FULL);
    rig_accepted(&rig, 2, generation, 2, 2);
    rig_accepted(&rig, 3, generation, 2, 2);
    cr_assert_eq(rig_propose(&rig, "a"), TORC_OK);
}

/* Followers refuse proposals, reads and transfers. */
TEST_BODY(consensus, followers_refuse, setup, teardown)
{
    rig_start(&rig, NULL);
    cr_assert_eq(rig_propose(&rig, "a"), TORC_NOT_LEADER);
    cr_assert_eq(rig_read(&rig, 1, CONSENSUS_READ_LEASE), TORC_NOT_LEADER);
    cr_assert_eq(rig_step(&rig, (struct consensus_event){.type = CONSENSUS_TRANSFER}),
                 TORC_NOT_LEADER);
}

/* Messages that no correct peer sends are refused and change nothing. */
TEST_BODY(consensus, malformed_messages_are_refused, setup, teardown)
{
    rig_start(&rig, NULL);
    struct consensus_message good = {
        .type = REPLICA_HEARTBEAT, .generation = rig_generation(1, 2), .round = 1};
    struct consensus_message bad = good;
    bad.type = 77;
    cr_assert_eq(rig_receive(&rig, 2, bad), TORC_MALFORMED);
    cr_assert_eq(rig_receive(&rig, 9, good), TORC_MALFORMED, "from no member");
    cr_assert_eq(rig_receive(&rig, 1, good), TORC_MALFORMED, "from itself");
    cr_assert_eq(rig_receive(&rig, 3, good), TORC_MALFORMED, "with the generation of another node");
    bad = good;
    bad.generation.round = UINT64_MAX;
    cr_assert_eq(rig_receive(&rig, 2, bad), TORC_MALFORMED, "round out of range");
    bad = good;
    bad.type = PAXOS_ACCEPT;
    cr_assert_eq(rig_receive(&rig, 2, bad), TORC_MALFORMED, "an ACCEPT without entries");
    struct consensus_entry entries[2] = {rig_entry(&rig, 2, rig_generation(1, 2), "b"),
                                         rig_entry(&rig, 1, rig_generation(1, 2), "a")};
    bad.entries = entries;
    bad.entry_count = 2;
    bad.first = 1;
    bad.last = 2;
    cr_assert_eq(rig_receive(&rig, 2, bad), TORC_MALFORMED, "slots that descend");
    entries[0].kind = CONSENSUS_NOOP;
    bad.entry_count = 1;
    cr_assert_eq(rig_receive(&rig, 2, bad), TORC_MALFORMED, "a no-op with a value");
    cr_assert_eq(rig_info(&rig).leader, 0);
    cr_assert_eq(rig_receive(&rig, 2, good), TORC_OK);
}

/* Messages of an earlier incarnation of a peer are dropped and counted. */
TEST_BODY(consensus, earlier_incarnations_are_stale, setup, teardown)
{
    rig_start(&rig, NULL);
    struct consensus_message heartbeat = {.type = REPLICA_HEARTBEAT, .round = 1, .incarnation = 5};
    heartbeat.generation = (struct base_generation){.round = 1, .node = 12, .incarnation = 5};
    cr_assert_eq(rig_receive(&rig, 2, heartbeat), TORC_OK);
    heartbeat.incarnation = heartbeat.generation.incarnation = 4;
    heartbeat.generation.round = 9;
    cr_assert_eq(rig_receive(&rig, 2, heartbeat), TORC_STALE);
    cr_assert_eq(consensus_counters(rig.machine)->stale_dropped, 1);
}

/* The leader sends missing entries from memory or from its log. If neither has them, it says so. */
TEST_BODY(consensus, a_lagging_follower_gets_missing_entries, setup, teardown)
{
    rig.config.cache_bytes_max = 0;
    rig_start(&rig, NULL);
    struct base_generation generation = rig_serve(&rig);
    struct consensus_message learn = {
        .type = PAXOS_LEARN, .generation = generation, .first = 1, .last = 1};
    cr_assert_eq(rig_receive(&rig, 3, learn), TORC_OK);
    cr_assert_eq(rig.load_first, 1);
    cr_assert_eq(rig.load_last, 1);
    struct consensus_entry entry = rig_entry(&rig, 1, generation, NULL);
    struct consensus_event loaded = {.type = CONSENSUS_LOADED};
    loaded.u.loaded.entries = &entry;
    loaded.u.loaded.entry_count = 1;
    cr_assert_eq(rig_step(&rig, loaded), TORC_OK);
    rig_turn(&rig);
    cr_assert_eq(rig_sent_entry(&rig, PAXOS_LEARNED, 3)->slot, 1);
    struct consensus_event trimmed = {.type = CONSENSUS_TRIMMED};
    trimmed.u.trimmed_slot = 1;
    cr_assert_eq(rig_step(&rig, trimmed), TORC_OK);
    cr_assert_eq(rig_receive(&rig, 3, learn), TORC_OK);
    cr_assert_eq(rig_sent(&rig, PAXOS_LEARNED, 3)->flags, PAXOS_GONE);
}

/* A replica reports `behind_compaction` when the leader no longer has the entries that it needs. */
TEST_BODY(consensus, behind_compaction_is_reported, setup, teardown)
{
    rig_start(&rig, NULL);
    struct base_generation generation = rig_generation(1, 2);
    rig_receive(&rig, 2,
                (struct consensus_message){
                    .type = REPLICA_HEARTBEAT, .generation = generation, .round = 1, .decided = 9});
    rig_receive(&rig, 2,
                (struct consensus_message){.type = PAXOS_LEARNED,
                                           .generation = generation,
                                           .first = 1,
                                           .last = 1,
                                           .flags = PAXOS_GONE});
    cr_assert(rig_info(&rig).behind_compaction);
}

/* The floor is the lowest slot that any voter durably holds as decided. Heartbeats carry it. */
TEST_BODY(consensus, floor_is_the_least_durable, setup, teardown)
{
    rig_start(&rig, NULL);
    struct base_generation generation = rig_serve(&rig);
    rig_propose(&rig, "a");
    rig_sync(&rig);
    rig_accepted(&rig, 2, generation, 2, 2);
    rig_propose(&rig, "b"); /* The batch of this proposal stores the mark for slot 2. */
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).durable, 2);
    struct consensus_message reply = {.type = REPLICA_HEARTBEAT_REPLY, .generation = generation};
    reply.durable = 1;
    rig_receive(&rig, 2, reply);
    reply.durable = 2;
    rig_receive(&rig, 3, reply);
    rig_tick(&rig, RIG_HEARTBEAT_MS);
    cr_assert_eq(rig_sent(&rig, REPLICA_HEARTBEAT, 2)->floor, 1);
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    cr_assert_eq(consensus_progress(rig.machine, progress), 3);
    cr_assert_eq(progress[2].durable, 2);
}

/* The text is cut at the buffer's size, and the full length is returned. */
TEST_BODY(consensus, format_returns_the_full_length, setup, teardown)
{
    rig_start(&rig, NULL);
    rig.now_ms += 2 * RIG_ELECTION_MS;
    cr_assert_eq(rig_step(&rig, (struct consensus_event){.type = CONSENSUS_TICK}), TORC_OK);
    struct consensus_ready ready;
    consensus_ready(rig.machine, &ready);
    char whole[512], part[20];
    size_t needed = consensus_format_ready(&paxos_type, &ready, whole, sizeof(whole));
    cr_assert_str_eq(whole, "send CANVASS to=2 generation=1.11.1 first=1 last=1 round=1\n"
                            "send CANVASS to=3 generation=1.11.1 first=1 last=1 round=1\n");
    cr_assert_eq(needed, strlen(whole));
    cr_assert_eq(consensus_format_ready(&paxos_type, &ready, part, sizeof(part)), needed);
    cr_assert_eq(strncmp(part, whole, sizeof(part) - 1), 0);
    cr_assert_eq(consensus_format_ready(&paxos_type, &ready, NULL, 0), needed);
}

/* Each kind of action has its own line. Only the first bytes of a value are shown. */
TEST_BODY(consensus, format_shows_each_action, setup, teardown)
{
    struct consensus_apply applies[] = {
        {.entry = rig_entry(&rig, 1, rig_generation(1, 2), NULL)},
        {.entry = rig_entry(&rig, 2, rig_generation(1, 2), "a\n\x7f"), .effective = true},
        {.entry = rig_entry(&rig, 3, rig_generation(1, 2), "more than sixteen bytes")},
    };
    struct consensus_read reads[] = {{.id = 7, .status = TORC_OK, .by_lease = true},
                                     {.id = 8, .status = TORC_NOT_LEADER}};
    struct consensus_ready ready = {.apply = applies,
                                    .apply_count = 3,
                                    .reads = reads,
                                    .read_count = 2,
                                    .load_first = 4,
                                    .load_last = 5};
    char text[1024];
    consensus_format_ready(&paxos_type, &ready, text, sizeof(text));
    cr_assert_str_eq(text, "apply slot=1 generation=1.12.1 noop\n"
                           "apply slot=2 generation=1.12.1 \"a\\x0a\\x7f\"\n"
                           "apply slot=3 generation=1.12.1 \"more than sixtee...\" void\n"
                           "read id=7 TORC_OK lease\n"
                           "read id=8 TORC_NOT_LEADER\n"
                           "load first=4 last=5\n");
    rig_start(&rig, NULL);
}

/* In a steady state, a proposal allocates only its own value. */
TEST_BODY(consensus, steady_state_allocates_nothing, setup, teardown)
{
    rig.config.cache_bytes_max = 1000;
    rig_start(&rig, NULL);
    struct base_generation generation = rig_serve(&rig);
    uint64_t calls = 0;
    for (uint32_t i = 0; i < 200; i++) {
        rig_forget(&rig);
        struct base_buffer *value = base_buffer_copy(&rig.pool, base_bytes_text("a value"));
        struct consensus_event event = {.type = CONSENSUS_PROPOSE};
        event.u.propose = value;
        if (i == 100)
            calls = rig.counting.call_count;
        cr_assert_eq(rig_step(&rig, event), TORC_OK);
        rig_turn(&rig);
        rig_sync(&rig);
        rig_accepted(&rig, 2, generation, rig_info(&rig).last, rig_info(&rig).last);
        base_buffer_unref(value);
        cr_assert_eq(rig_info(&rig).applied, i + 2);
    }
    /* Two calls per round: a new value is allocated and an evicted one is freed. */
    cr_assert_leq(rig.counting.call_count - calls, 2 * 100);
}

/* The decided slot stops below the first slot that is missing in the log. */
TEST_BODY(consensus, a_mark_above_a_hole_counts_up_to_it, setup, teardown)
{
    struct consensus_entry entries[] = {rig_entry(&rig, 3, rig_generation(1, 2), "a"),
                                        rig_entry(&rig, 4, rig_generation(1, 2), "b"),
                                        rig_entry(&rig, 6, rig_generation(4, 2), "c"),
                                        rig_entry(&rig, 7, rig_generation(3, 2), "d")};
    struct consensus_boot boot = {.generation = rig_generation(2, 2),
                                  .applied = 2,
                                  .decided = 7,
                                  .entries = entries,
                                  .entry_count = 4};
    rig_start(&rig, &boot);
    cr_assert_eq(rig_info(&rig).decided, 4);
    cr_assert_eq(rig_info(&rig).last, 7);
    /* Entries above the missing slot still count as accepted: their generations are promised. */
    struct consensus_message prepare = {
        .type = PAXOS_PREPARE, .generation = rig_generation(3, 3), .first = 5, .last = 5};
    cr_assert_eq(rig_receive(&rig, 3, prepare), TORC_OK);
    cr_assert_eq(rig_sent(&rig, REPLICA_REFUSED, 3)->other.round, 4);
    prepare.generation = rig_generation(5, 3);
    cr_assert_eq(rig_receive(&rig, 3, prepare), TORC_OK);
    rig_sync(&rig);
    const struct consensus_message *promise = rig_sent(&rig, PAXOS_PROMISE, 3);
    cr_assert_eq(promise->entry_count, 2);
    cr_assert_eq(promise->decided, 4);
    cr_assert_eq(rig_sent_entry(&rig, PAXOS_PROMISE, 3)->slot, 6);
}

/* In whatever order records replace each other, the list has exactly the barriers above `after`. */
Test(consensus, the_list_of_barriers_is_complete)
{
    enum { SLOTS = 400, REPLACED_MAX = 20 };
    uint64_t rounds[SLOTS + REPLACED_MAX] = {0}; /* 0: the slot has no barrier. */
    struct consensus_barriers barriers = {0};
    struct base_prng prng = base_prng_seeded(1);
    for (uint64_t round = 1; round < SLOTS; round++) {
        bool is_barrier = base_prng_range(&prng, 0, 1) == 0;
        struct consensus_entry entry = {.slot = round + base_prng_range(&prng, 0, REPLACED_MAX),
                                        .origin = {.round = round},
                                        .kind = is_barrier ? CONSENSUS_BARRIER : CONSENSUS_NOOP};
        rounds[entry.slot] = is_barrier ? round : 0;
        consensus_barriers_note(&barriers, &entry);
        uint32_t count = 0;
        for (uint64_t slot = barriers.after + 1; slot < SLOTS + REPLACED_MAX; slot++) {
            if (rounds[slot] == 0)
                continue;
            cr_assert_lt(count, barriers.count);
            cr_assert_eq(barriers.list[count].slot, slot);
            cr_assert_eq(barriers.list[count++].origin.round, rounds[slot]);
        }
        cr_assert_eq(count, barriers.count);
    }
    cr_assert_gt(barriers.after, 0);
    cr_assert_gt(barriers.count, CONSENSUS_BARRIERS_MAX / 2);
}

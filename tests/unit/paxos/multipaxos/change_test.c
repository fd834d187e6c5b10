/* Changes of members, and replicas that install a snapshot. */
#include <criterion/criterion.h>

#include "tests/unit/paxos/rig.h"

static struct rig rig;
static const struct consensus_members without_2 = {.count = 2,
                                                   .list = {{1, 11, true}, {3, 13, true}}};

static void deliver(uint64_t from, uint8_t type, struct base_generation ballot,
                    struct consensus_entry entry)
{
    struct consensus_message message = {.type = (uint8_t)type,
                                        .generation = ballot,
                                        .first = entry.slot,
                                        .last = entry.slot,
                                        .decided = entry.slot - 1,
                                        .flags = type == PAXOS_PROMISE ? PAXOS_END : 0,
                                        .entries = &entry,
                                        .entry_count = 1};
    cr_assert_eq(rig_receive(&rig, from, message), TORC_OK);
    rig_sync(&rig);
}

static void start(struct consensus_boot boot)
{
    rig_init(&rig);
    rig_start(&rig, &boot);
}

/* The change needs both majorities alive, waits for earlier slots, and is chosen by the new members. */
Test(paxos_change, a_change_follows_chosen_slots_and_counts_at_once)
{
    start((struct consensus_boot){0});
    struct base_generation ballot = rig_serve(&rig);
    rig_confirm(&rig, 2, ballot, 1);
    cr_assert_eq(rig_change(&rig, &without_2), TORC_CONDITION);
    rig_confirm(&rig, 3, ballot, 1);
    cr_assert_eq(rig_propose(&rig, "before"), TORC_OK);
    cr_assert_eq(rig_change(&rig, &without_2), TORC_OK);
    cr_assert_eq(rig_propose(&rig, "meanwhile"), TORC_FULL);
    cr_assert_eq(rig_info(&rig).last, 2);
    rig_sync(&rig);
    rig_accepted(&rig, 2, ballot, 2, 2);
    rig_sync(&rig);
    cr_assert_eq(rig_change(&rig, &without_2), TORC_BUSY);
    rig_accepted(&rig, 2, ballot, 3, 3);
    cr_assert_eq(rig_info(&rig).decided, 2);
    rig_accepted(&rig, 3, ballot, 3, 3);
    cr_assert_eq(consensus_applied_members(rig.machine)->count, 2);
    rig_fini(&rig);
}

/* A replica that has a change has everything before it. A later leader may drop the change again. */
Test(paxos_change, a_change_is_not_accepted_over_a_hole)
{
    start((struct consensus_boot){0});
    struct base_generation first = rig_generation(1, 3), second = rig_generation(2, 2);
    deliver(3, PAXOS_ACCEPT, first, rig_change_entry(&rig, 2, first, &without_2));
    cr_assert_null(rig_sent(&rig, PAXOS_ACCEPTED, 0));
    deliver(3, PAXOS_ACCEPT, first, rig_entry(&rig, 1, first, "one"));
    deliver(3, PAXOS_ACCEPT, first, rig_change_entry(&rig, 2, first, &without_2));
    cr_assert_eq(consensus_members(rig.machine)->count, 2);
    deliver(2, PAXOS_ACCEPT, second, rig_entry(&rig, 2, second, "two"));
    cr_assert_eq(consensus_members(rig.machine)->count, 3);
    rig_fini(&rig);
}

/* A candidate counts among the members that the promises show. Its rounds are above its predecessor's. */
Test(paxos_change, a_candidate_counts_among_reported_members)
{
    start((struct consensus_boot){.round_min = 7});
    struct base_generation ballot = rig_stand(&rig);
    cr_assert_eq(ballot.round, 8);
    deliver(2, PAXOS_PROMISE, ballot, rig_change_entry(&rig, 1, rig_generation(1, 3), &without_2));
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_CANDIDATE);
    deliver(3, PAXOS_PROMISE, ballot, rig_change_entry(&rig, 1, rig_generation(1, 3), &without_2));
    cr_assert_eq(rig_info(&rig).role, CONSENSUS_LEADER);
    rig_fini(&rig);
}

/* The only old voter wins every canvass by itself. If it went on, it would refuse the canvass of the new voter for ever. */
Test(paxos_change, a_candidate_that_is_behind_its_change_gives_way)
{
    static const struct consensus_members with_2 = {.count = 2,
                                                    .list = {{1, 11, true}, {2, 12, true}}};
    rig_init(&rig);
    rig.members[1].voter = false;
    rig.config.member_count = 2;
    struct consensus_entry change = rig_change_entry(&rig, 1, rig_generation(1, 1), &with_2);
    rig_start(&rig, &(struct consensus_boot){
                        .generation = change.generation, .entries = &change, .entry_count = 1});
    rig_tick(&rig, 3 * RIG_ELECTION_MS);
    rig_sync(&rig);
    struct base_generation ballot = rig_sent(&rig, PAXOS_PREPARE, 2)->generation;
    rig_receive(&rig, 2,
                (struct consensus_message){.type = REPLICA_REFUSED,
                                           .generation = ballot,
                                           .other = change.generation,
                                           .decided = 1,
                                           .flags = REPLICA_BEHIND});
    rig_receive(&rig, 2,
                (struct consensus_message){.type = REPLICA_CANVASS,
                                           .generation = rig_generation(ballot.round + 1, 2),
                                           .first = 2,
                                           .last = 2,
                                           .decided = 1});
    cr_assert_eq(rig_sent(&rig, REPLICA_CANVASS_REPLY, 2)->flags, REPLICA_YES);
    rig_fini(&rig);
}

/* Candidates that the own log does not list get promises, however many there are. */
Test(paxos_change, a_replica_answers_strangers)
{
    start((struct consensus_boot){0});
    for (uint64_t from = 4; from < 60; from++) {
        struct consensus_message prepare = {
            .type = PAXOS_PREPARE, .generation = rig_generation(from, from), .first = 1, .last = 1};
        prepare.node = prepare.generation.node;
        cr_assert_eq(rig_receive(&rig, from, prepare), TORC_OK);
        rig_sync(&rig);
        cr_assert_eq(rig_sent(&rig, PAXOS_PROMISE, from)->node, prepare.node);
    }
    rig_receive(&rig, 2, rig_heartbeat(rig_generation(60, 2), 1, 0));
    rig_serve(&rig);
    rig_fini(&rig);
}

/* It accepts, refuses candidates that lack its old slots, never stands, and keeps entries above the snapshot. */
Test(paxos_change, an_installing_replica_still_votes)
{
    start((struct consensus_boot){.installing = true, .applied = 5});
    struct base_generation ballot = rig_generation(1, 3);
    rig_receive(&rig, 3,
                (struct consensus_message){
                    .type = PAXOS_PREPARE, .generation = ballot, .first = 5, .last = 5});
    cr_assert_eq(rig_sent(&rig, REPLICA_REFUSED, 3)->flags, REPLICA_BEHIND);
    deliver(3, PAXOS_ACCEPT, ballot, rig_entry(&rig, 8, ballot, "above"));
    cr_assert_eq(rig_sent(&rig, PAXOS_ACCEPTED, 3)->durable, 0);
    rig_tick(&rig, 10 * RIG_ELECTION_MS);
    cr_assert_null(rig_sent(&rig, REPLICA_CANVASS, 0));
    rig_step(&rig, (struct consensus_event){.type = CONSENSUS_INSTALLED,
                                            .u.installed = {7, ballot, &without_2}});
    cr_assert_eq(rig_info(&rig).durable, 7);
    cr_assert_not_null(consensus_entry_at(rig.machine, 8));
    cr_assert_eq(consensus_members(rig.machine)->count, 2);
    rig_fini(&rig);
}

#include "shard/node/repair/member_step.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* Replica 4 is to replace replica 3. Each replica is on the node with its number. */
static struct cluster_map_group wanted = {
    .order = 1,
    .replica_count = 4,
    .replicas = {{.id = 1, .node = 1, .voter = true},
                 {.id = 2, .node = 2, .voter = true},
                 {.id = 3, .node = 3, .voter = true, .fate = CLUSTER_LEAVES},
                 {.id = 4, .node = 4, .used = true}}};
static struct consensus_members members = {.count = 3,
                                           .list = {{1, 1, true}, {2, 2, true}, {3, 3, true}}};
static struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
static struct cluster_map_node nodes[] = {{.id = 1}, {.id = 2}, {.id = 3}, {.id = 4}, {.id = 5}};
static struct cluster_map map = {.nodes = nodes, .node_count = 5};
static struct shard_member_facts facts = {.leader = 1,
                                          .map = &map,
                                          .wanted = &wanted,
                                          .members = &members,
                                          .progress = progress,
                                          .caught_up_slot = 100};
static const struct consensus_progress works = {
    .answers = true, .decided = 100, .durable = 100, .has_members = true};

static void all_work(void)
{
    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++)
        progress[i] = works;
}

TestSuite(member_step, .init = all_work);

/* Takes a step. Returns the obstacle, or the members: a digit for a voter, a letter for a learner, and then a swap. */
static const char *step(void)
{
    static char text[32];
    struct shard_member_step next = shard_member_step(&facts);
    if (next.action == SHARD_MEMBERS_HAND_OVER)
        return "hand over";
    if (next.action == SHARD_MEMBERS_STAY)
        return wire_trouble_text(next.obstacle);
    cr_assert(consensus_members_follow(&members, &next.members));
    members = next.members;
    memset(text, 0, sizeof(text));
    for (uint32_t i = 0; i < members.count; i++)
        text[i] = (char)(members.list[i].replica - 1 + (members.list[i].voter ? '1' : 'a'));
    if (consensus_members_are_joint(&members))
        snprintf(text + members.count, sizeof(text) - members.count, " %u for %u",
                 (unsigned)members.swap.joining, (unsigned)members.swap.leaving);
    return text;
}

static const char awaits_log[] = "the log of a new replica has not synced the latest entries";

/* The successor learns, catches up, and shows that its log works: before the swap, and during it. */
Test(member_step, a_successor_takes_the_vote_of_its_predecessor)
{
    cr_assert_str_eq(step(), "123d");
    progress[3] = (struct consensus_progress){0};
    cr_assert_str_eq(step(), "a new replica does not answer");
    progress[3] = (struct consensus_progress){.answers = true, .installing = true, .decided = 100};
    cr_assert_str_eq(step(), "a new replica gets its snapshot");
    progress[3] = (struct consensus_progress){.answers = true, .decided = 99};
    cr_assert_str_eq(step(), "a new replica catches up");
    progress[3] = works;
    progress[3].durable = 99;
    cr_assert_str_eq(step(), awaits_log);
    progress[3] = works;
    cr_assert_str_eq(step(), "1234 4 for 3", "no swap begins");
    cr_assert_not(shard_members_are_news(&members, &wanted));
    progress[3].has_members = false;
    cr_assert_str_eq(step(), awaits_log, "the swap does not wait for the log");
    progress[3] = works;
    facts.leader = 3;
    cr_assert_str_eq(step(), "hand over");
    facts.leader = 4;
    cr_assert_str_eq(step(), "124");
    cr_assert(shard_members_are_news(&members, &wanted));
}

/* The predecessor keeps its vote if the successor fails, hangs or is no longer wanted. */
Test(member_step, a_swap_is_undone_if_the_successor_fails)
{
    cr_assert_str_eq(step(), "123d");
    cr_assert_str_eq(step(), "1234 4 for 3");
    progress[3].answers = false;
    cr_assert_str_eq(step(), "123d");
    progress[3] = works;
    cr_assert_str_eq(step(), "1234 4 for 3");
    progress[3].has_members = false;
    facts.swap_is_overdue = true;
    cr_assert_str_eq(step(), "123d");
    cr_assert_str_eq(step(), awaits_log);
    progress[3] = works;
    facts.swap_is_overdue = false;
    cr_assert_str_eq(step(), "1234 4 for 3");
    wanted.replicas[2].fate = CLUSTER_STAYS;
    wanted.replicas[3].fate = CLUSTER_LEAVES;
    cr_assert_str_eq(step(), "123d");
    cr_assert_str_eq(step(), "123");
}

/* Replica 5 is to replace replica 2, but its copy has not ended. Replica 4 shares its zone with replica 3. */
static void begin_two_copies(void)
{
    wanted.replicas[wanted.replica_count++] =
        (struct cluster_map_replica){.id = 5, .node = 5, .used = true};
    wanted.replicas[1].fate = CLUSTER_LEAVES;
    nodes[2].zone[0] = nodes[3].zone[0] = 'a';
    progress[3].installing = progress[4].installing = true;
    cr_assert_str_eq(step(), "123d");
    cr_assert_str_eq(step(), "123de");
    progress[3].installing = false;
}

/* That holds even while the voter of the other zone is restarting. */
Test(member_step, a_successor_replaces_the_voter_of_its_own_zone)
{
    begin_two_copies();
    progress[1].answers = false;
    cr_assert_str_eq(step(), "1234e 4 for 3", "a zone gets two votes");
    cr_assert_str_eq(step(), "124e");
}

Test(member_step, without_a_nearest_voter_the_one_that_does_not_answer_leaves_first)
{
    begin_two_copies();
    nodes[3].zone[0] = 'b';
    progress[2].answers = false;
    cr_assert_str_eq(step(), "1234e 4 for 3");
}

/* After a recovery or a rebuild in place, a new voter is worth more than the departure of an old one. */
Test(member_step, a_group_that_lacks_voters_keeps_them_all)
{
    consensus_members_remove(&members, 2);
    wanted.replicas[1] = (struct cluster_map_replica){.id = 5, .node = 2};
    cr_assert_str_eq(step(), "13d");
    cr_assert_str_eq(step(), "134");
    cr_assert_str_eq(step(), "the node of a new replica has not built it yet");
}

/* The map may drop a replica that never became a member only when no leader can add it any more. */
Test(member_step, the_log_shuts_out_older_maps)
{
    struct cluster_map_group older = wanted;
    wanted.order = 2;
    wanted.replicas[2].fate = CLUSTER_STAYS;
    wanted.replicas[3].fate = CLUSTER_LEAVES;
    cr_assert_not(shard_members_are_news(&members, &wanted));
    cr_assert_str_eq(step(), "123");
    cr_assert(shard_members_are_news(&members, &wanted));
    wanted = older;
    cr_assert_str_eq(step(), "the leader waits for a newer map");
}

/* If two voters are rebuilt in place, the silent one goes first, and the other waits. */
Test(member_step, voters_are_rebuilt_one_at_a_time)
{
    wanted.replica_count = 3;
    wanted.replicas[1].fate = wanted.replicas[2].fate = CLUSTER_REBUILDS;
    progress[2].answers = false;
    cr_assert_str_eq(step(), "12");
    cr_assert_str_eq(step(), "shard 0 has not taken the last change yet");
}

#include "shard/node/repair/member_step.h"

#include <criterion/criterion.h>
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
static struct consensus_progress progress[4];
static struct shard_member_facts facts = {1, &wanted, &members, progress, 100};

/* Takes a step. Returns the obstacle, or the members: a digit for a voter, a letter for a learner. */
static const char *step(void)
{
    static char text[CONSENSUS_MEMBERS_MAX + 1];
    struct shard_member_step next = shard_member_step(&facts);
    if (next.action != SHARD_MEMBERS_CHANGE)
        return next.action == SHARD_MEMBERS_HAND_OVER ? "hand over" : next.obstacle;
    members = next.members;
    memset(text, 0, sizeof(text));
    for (uint32_t i = 0; i < members.count; i++)
        text[i] = (char)(members.list[i].replica - 1 + (members.list[i].voter ? '1' : 'a'));
    return text;
}

/* The successor learns, catches up and votes before its predecessor goes, which must not lead. */
Test(member_step, a_successor_votes_before_its_predecessor_goes)
{
    cr_assert_str_eq(step(), "123d");
    cr_assert_str_eq(step(), "a new replica does not answer");
    progress[3] = (struct consensus_progress){.answers = true, .installing = true, .decided = 100};
    cr_assert_str_eq(step(), "a new replica gets its snapshot");
    progress[3] = (struct consensus_progress){.answers = true, .decided = 99};
    cr_assert_str_eq(step(), "a new replica catches up");
    cr_assert_not(shard_members_are_news(&members, &wanted));
    progress[3].decided = 100;
    cr_assert_str_eq(step(), "1234");
    cr_assert(shard_members_are_news(&members, &wanted));
    facts.leader = 3;
    cr_assert_str_eq(step(), "hand over");
    facts.leader = 4;
    cr_assert_str_eq(step(), "124");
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
    progress[1].answers = true;
    cr_assert_str_eq(step(), "12");
    cr_assert_str_eq(step(), "the placement group has not taken the last change yet");
}

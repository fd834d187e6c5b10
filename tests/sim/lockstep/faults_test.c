#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/long.h"
#include "tests/sim/lockstep/lockstep.h"

/* The runs of ./dev demo keep the protocols' promises, at whichever step a fault comes. */

static struct lockstep_plan consensus_plan(enum lockstep_consensus consensus)
{
    return (struct lockstep_plan){.consensus = consensus, .elects_first = true};
}

static uint32_t step_count_of(struct lockstep_plan plan)
{
    struct lockstep_run run;
    plan.fault = LOCKSTEP_NO_FAULT;
    lockstep_run(&plan, &run);
    cr_assert_null(lockstep_flaw(&run));
    lockstep_run_fini(&run);
    return run.step_count;
}

/* Kills a leader after each step in turn. The client gets its reply, and the request takes effect
 * once in every shard. An early death loses the first try, and a late one does not. */
static void kill_at_every_step(struct lockstep_plan plan)
{
    uint32_t step_count = step_count_of(plan), first_tries = 0;
    plan.fault = LOCKSTEP_KILL;
    for (plan.at = 1; plan.at <= step_count; plan.at++) {
        struct lockstep_run run;
        lockstep_run(&plan, &run);
        const struct lockstep_event *death = lockstep_find(&run, LOCKSTEP_DIES, NULL);
        cr_assert_null(lockstep_flaw(&run), "step %u: %s", plan.at, lockstep_flaw(&run));
        cr_assert(death != NULL && death->step == plan.at + 1);
        cr_assert(run.is_acknowledged, "step %u", plan.at);
        cr_assert_eq(run.keys[0].value, LOCKSTEP_BALANCE - LOCKSTEP_AMOUNT);
        if (plan.commit != LOCKSTEP_ONE_SHARD)
            cr_assert_eq(run.keys[1].value, LOCKSTEP_BALANCE + LOCKSTEP_AMOUNT);
        if (lockstep_find(&run, LOCKSTEP_HAS_REPLY, NULL)->step < death->step)
            cr_assert(run.first_try_counts, "step %u", plan.at);
        first_tries += run.first_try_counts;
        lockstep_run_fini(&run);
    }
    cr_assert_gt(first_tries, 0);
    cr_assert(first_tries < step_count || plan.victim != 0);
}

Test(lockstep, paxos_survives_a_kill_at_every_step)
{
    kill_at_every_step(consensus_plan(LOCKSTEP_PAXOS));
}

Test(lockstep, raft_survives_a_kill_at_every_step)
{
    kill_at_every_step(consensus_plan(LOCKSTEP_RAFT));
}

/* Here each message and sync inside a shard is a step too. Without --long, the protocols take turns
 * with the victims. */
static void kill_either_leader(enum lockstep_commit commit)
{
    for (uint32_t victim = 0; victim < LOCKSTEP_SHARDS_MAX; victim++) {
        struct lockstep_plan plan = {.commit = commit, .victim = victim};
        bool is_turn_of_raft = (victim == 0) == (commit == LOCKSTEP_THREE_PHASE);
        if (test_is_long() || !is_turn_of_raft)
            kill_at_every_step(plan);
        plan.consensus = LOCKSTEP_RAFT;
        if (test_is_long() || is_turn_of_raft)
            kill_at_every_step(plan);
    }
}

Test(lockstep, two_phases_survive_a_kill_at_every_step)
{
    kill_either_leader(LOCKSTEP_TWO_PHASE);
}

Test(lockstep, three_phases_survive_a_kill_at_every_step)
{
    kill_either_leader(LOCKSTEP_THREE_PHASE);
}

struct partitions {
    uint32_t blocked, split; /* Numbers of runs. */
};

static struct partitions cut_at_every_step(enum lockstep_commit commit)
{
    struct lockstep_plan plan = {.commit = commit, .fault = LOCKSTEP_PARTITION};
    struct partitions found = {0};
    uint32_t step_count = step_count_of(plan);
    for (plan.at = 1; plan.at <= step_count; plan.at++) {
        struct lockstep_run run;
        lockstep_run(&plan, &run);
        const struct lockstep_event *healing = lockstep_find(&run, LOCKSTEP_NETWORK_HEALS, NULL);
        bool is_split = run.keys[0].changes != run.keys[1].changes;
        cr_assert(run.has_ended, "step %u", plan.at);
        cr_assert_eq(lockstep_flaw(&run) != NULL, is_split, "step %u", plan.at);
        found.blocked += strcmp(healing->variant, "locked") == 0;
        found.split += is_split;
        lockstep_run_fini(&run);
    }
    return found;
}

/* A prepared shard keeps its lock for the whole partition, and ends as the other one does. */
Test(lockstep, a_partition_only_blocks_two_phases)
{
    struct partitions found = cut_at_every_step(LOCKSTEP_TWO_PHASE);
    cr_assert_gt(found.blocked, 0);
    cr_assert_eq(found.split, 0);
}

/* No lock outlasts the timeouts, but one shard may commit while the other aborts. */
Test(lockstep, a_partition_splits_three_phases)
{
    struct partitions found = cut_at_every_step(LOCKSTEP_THREE_PHASE);
    cr_assert_eq(found.blocked, 0);
    cr_assert_gt(found.split, 0);
}

/* Each broken promise has its own verdict. */
Test(lockstep, flaws_are_noticed)
{
    const struct {
        int changes[LOCKSTEP_SHARDS_MAX];
        bool has_ended;
        const char *word;
    } cases[] = {{{0, 0}, true, "lost"},
                 {{1, 0}, true, "split"},
                 {{2, 2}, true, "more than once"},
                 {{1, -1}, true, "differ"},
                 {{1, 1}, false, "end"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct lockstep_run run = {
            .has_ended = cases[i].has_ended,
            .is_acknowledged = true,
            .key_count = LOCKSTEP_SHARDS_MAX,
            .keys = {{.changes = cases[i].changes[0]}, {.changes = cases[i].changes[1]}}};
        cr_assert_not_null(strstr(lockstep_flaw(&run), cases[i].word));
    }
}

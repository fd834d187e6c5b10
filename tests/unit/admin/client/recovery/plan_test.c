#include "admin/client/recovery/plan.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/client/recovery/disaster.h"

TestSuite(plan, .init = set_up, .fini = tear_down);

static struct admin_recover_plan plan;

static void expect_plan(void)
{
    cr_assert(admin_recover_plan_make(&survey, &wish, &plan), "%s", plan.refusal.text);
}

static void expect_refusal(const char *code, const char *text)
{
    cr_assert_not(admin_recover_plan_make(&survey, &wish, &plan));
    cr_assert_str_eq(admin_recover_refusal_code(plan.refusal.kind), code);
    cr_assert_not_null(strstr(plan.refusal.text, text), "%s", plan.refusal.text);
}

Test(plan, only_groups_without_a_majority_are_forced)
{
    keep_majority(1);
    replica_of(2, 2)->decided = replica_of(2, 2)->kept = 11;
    replica_of(2, 2)->time_ms = TIME_MS + 1;
    expect_plan();
    cr_assert(plan.number == 1 && !plan.is_unfinished);
    cr_assert(plan.lost_count == 3 && plan.survivor_count == 2 && plan.group_count == 3);
    cr_assert_eq(plan.groups[0].fate, ADMIN_RECOVER_IS_FORCED);
    cr_assert_eq(plan.groups[1].fate, ADMIN_RECOVER_KEEPS_MAJORITY);
    cr_assert(plan.groups[2].node == 2 && plan.groups[2].time_ms == TIME_MS + 1);
}

Test(plan, an_ordinary_repair_is_named_if_it_will_do)
{
    for (uint32_t group = 0; group < GROUPS; group++)
        keep_majority(group);
    expect_refusal("not_needed", "`torc-admin replace 3 --with MACHINE`");
    survey.map.recovery.begun = survey.map.recovery.ended = 1;
    expect_refusal("not_needed", "node remove 3 --dead");
    for (uint32_t at = SURVIVORS; at < NODES; at++)
        survey.map.nodes[at].lost = true;
    expect_refusal("ended", "--report");
}

Test(plan, lost_nodes_must_be_silent_for_the_wished_time_and_a_lease)
{
    survivors[1].peers[3].silent_ms = 20000;
    expect_refusal("heard", "If node 4 is switched off, repeat the command in 40 s");
    wish.silence_ms = 3000;
    expect_plan();
    survivors[1].look.lease_ms = 30000;
    expect_refusal("heard", "in 10 s");
}

/* The first run has waited, and the node has not listened to lost nodes since. */
Test(plan, a_fenced_node_that_restarts_needs_no_new_silence)
{
    fence(1, 1, SURVIVORS);
    survivors[0].peers[2].silent_ms = 0;
    expect_plan();
    cr_assert(plan.is_unfinished && plan.number == 2);
}

Test(plan, survivors_must_have_their_data_and_hear_each_other)
{
    survivors[0].peers[1].silent_ms = 9000;
    expect_refusal("link_down", "node 1 has not heard node 2 for 9 s");
    survivors[1].look.storage = survivors[1].noted[4];
    expect_refusal("unfit_survivor", "node 2 runs without its data");
}

Test(plan, no_run_takes_back_a_node_that_an_earlier_one_left_out)
{
    fence(1, 1, 1 /* survivor */);
    expect_refusal("left_out", "has left node 2 out");
}

Test(plan, a_shard_begins_empty_only_with_consent)
{
    static const uint32_t empty[] = {1, 2};
    survivors[0].look.n_replicas = 2;
    survivors[1].look.n_replicas = 0;
    replica_of(1, 0)->usable = false;
    expect_refusal("needs_empty", "add --empty 2");
    wish.empty = empty;
    wish.empty_count = 2;
    expect_plan();
    cr_assert(plan.groups[0].is_empty && !plan.groups[1].is_empty && plan.groups[2].is_empty);
    cr_assert(plan.groups[2].node == 2 && plan.groups[2].time_ms == 0);
}

Test(plan, the_id_stays_while_a_recovery_is_unfinished)
{
    expect_plan();
    uint32_t id = plan.id;
    for (uint32_t node = 1; node <= SURVIVORS; node++)
        fence(node, 1, SURVIVORS);
    for (uint32_t group = 0; group < GROUPS; group++) {
        force(2, group);
        expect_plan();
        cr_assert_eq(plan.id, id);
        cr_assert(plan.groups[group].fate == ADMIN_RECOVER_WAS_FORCED &&
                  plan.groups[group].node == 2);
    }
}

Test(plan, the_id_changes_with_the_groups_and_the_survivors)
{
    expect_plan();
    uint32_t first = plan.id;
    survey.count = 1;
    survivors[0].peers[1].silent_ms = SILENCE_MS;
    expect_plan();
    cr_assert_neq(plan.id, first);
    survey.count = SURVIVORS;
    survivors[0].peers[1].silent_ms = 0;
    keep_majority(2);
    expect_plan();
    cr_assert_neq(plan.id, first);
}

Test(plan, the_numbers_of_runs_end)
{
    fence(1, CLUSTER_RECOVERIES_MAX, SURVIVORS);
    expect_refusal("limit", "Restore a backup");
}

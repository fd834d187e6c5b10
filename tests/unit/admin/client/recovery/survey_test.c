#include "admin/client/recovery/survey.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/client/recovery/disaster.h"

TestSuite(survey, .init = set_up, .fini = tear_down);

static bool lacks_majority(uint32_t group)
{
    return admin_recover_survey_judge(&survey, group).lacks_majority;
}

/* A long tail of undecided entries only breaks a tie. */
Test(survey, the_highest_decided_slot_is_best)
{
    replica_of(2, 1)->kept = 20;
    cr_assert_eq(admin_recover_survey_judge(&survey, 1).best.node, 2);
    replica_of(1, 1)->decided = replica_of(1, 1)->kept = 11;
    cr_assert_eq(admin_recover_survey_judge(&survey, 1).best.node, 1);
    replica_of(1, 1)->usable = false;
    cr_assert_eq(admin_recover_survey_judge(&survey, 1).best.node, 2);
    replica_of(2, 1)->usable = false;
    cr_assert_null(admin_recover_survey_judge(&survey, 1).best.look);
    cr_assert(lacks_majority(1));
}

Test(survey, only_members_that_can_vote_make_a_majority)
{
    Torc__Wire__ReplicaLook *second = replica_of(2, 1);
    cr_assert(lacks_majority(1));
    keep_majority(1);
    cr_assert_not(lacks_majority(1));
    second->stopped = true;
    cr_assert(lacks_majority(1));
    second->stopped = second->votes = false;
    cr_assert(lacks_majority(1));
    second->votes = true;
    second->replica = 99;
    cr_assert(lacks_majority(1));
    replica_of(1, 1)->leads = true;
    cr_assert_not(lacks_majority(1));
}

/* The map and the other replica still have five members. */
Test(survey, the_members_of_the_best_log_count)
{
    replica_of(2, 1)->group->n_replicas = 3;
    cr_assert(lacks_majority(1));
    replica_of(2, 1)->decided = replica_of(2, 1)->kept = 11;
    cr_assert_not(lacks_majority(1));
}

/* Node 2 has an undecided change to five members. It cannot win, and may refuse its vote to node 1, whose log is shorter. */
Test(survey, an_undecided_change_counts)
{
    replica_of(1, 1)->group->n_replicas = 3;
    cr_assert(lacks_majority(1));
}

/* The survivors 1 and 2 are two of the four voters of a swap. A recovery must not force a group that can elect. */
Test(survey, a_swap_needs_both_majorities)
{
    for (uint32_t node = 1; node <= SURVIVORS; node++) {
        Torc__Wire__Group *group = replica_of(node, 1)->group;
        group->n_replicas = 4;
        group->replicas[2]->leaving = group->replicas[3]->joining = true;
    }
    cr_assert_not(lacks_majority(1));
    Torc__Wire__Replica **members = replica_of(1, 1)->group->replicas;
    members[2]->leaving = false;
    members[1]->leaving = true;
    cr_assert(lacks_majority(1));
}

Test(survey, groups_that_the_map_has_lost_count_and_closed_ones_do_not)
{
    uint32_t groups[CLUSTER_GROUPS_MAX];
    replica_of(2, 2)->group->id = 7;
    cr_assert_eq(admin_recover_survey_groups(&survey, groups), 4);
    cr_assert(groups[2] == 2 && groups[3] == 7);
    survey.map.next_group = 8;
    cr_assert_eq(admin_recover_survey_groups(&survey, groups), 3);
}

Test(survey, the_number_is_above_earlier_runs_and_far_above_counters)
{
    cr_assert_eq(admin_recover_survey_number(&survey), 1);
    replica_of(2, 1)->round = (UINT64_C(1) << 32) - 5;
    cr_assert_eq(admin_recover_survey_number(&survey), 2);
    fence(2, 2, SURVIVORS);
    cr_assert_eq(admin_recover_survey_number(&survey), 3);
    survey.map.epochs[3] = (UINT64_C(4) << 32) + 2;
    cr_assert_eq(admin_recover_survey_number(&survey), 5);
    survey.map.next_group = (6 << 16) - 1;
    cr_assert_eq(admin_recover_survey_number(&survey), 7);
}

Test(survey, answers_of_another_form_are_not_valid)
{
    cr_assert(admin_recover_look_is_valid(survey.looks[0]));
    cr_assert_not(admin_recover_look_is_valid(NULL));
    replica_of(1, 2)->group->id = 1;
    cr_assert_not(admin_recover_look_is_valid(survey.looks[0]));
    replica_of(2, 0)->group = NULL;
    cr_assert_not(admin_recover_look_is_valid(survey.looks[1]));
}

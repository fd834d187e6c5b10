#include "admin/inspect/status/problems.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/command.h"

static struct admin_problem list[ADMIN_PROBLEMS_MAX];
static size_t count, left_out;

static void add(enum admin_code code, uint32_t first_group, uint32_t groups)
{
    for (uint32_t group = first_group; group < first_group + groups; group++)
        admin_problems_add(list, &count, &left_out,
                           &(struct admin_problem){.code = code, .group = group});
}

/* Scripts and alert rules rely on these codes. A new code joins this list, and none ever leaves it. */
Test(problems, released_codes_stay)
{
    char all[1024] = "";
    for (enum admin_code code = 0; code < ADMIN_CODE_COUNT; code++) {
        const struct admin_code_row *row = admin_code_row(code);
        snprintf(all + strlen(all), sizeof(all) - strlen(all), "%s ", row->code);
        cr_assert_str_eq(row->manual + strlen("docs/reference/problems.md#"), row->code);
        cr_assert_null(strstr(admin_code_advice(code).text, "]("), "advice is plain text: %s",
                       row->code);
        const struct admin_text advice = admin_code_advice(code);
        cr_assert_neq(advice.text[strlen(advice.text) - 1], '.', "%s", row->code);
    }
    cr_assert_str_eq(
        all,
        "certificate_expiring "
        "clock_wrong cluster_id_shared cluster_unreachable commands_failing copy_differs disk_full "
        "disk_low group_clock_wrong group_degraded group_leaderless "
        "group_misplaced group_overloaded group_unreachable "
        "history_ahead history_behind history_damaged history_incomplete import_stopped "
        "journal_full link_down log_contradicted no_router "
        "node_address_wrong node_copying node_inactive "
        "node_mapless node_removed node_silent node_slow order_blocked recorder_missing "
        "recorder_stuck "
        "recovery_unfinished "
        "replacement_blocked replica_behind "
        "replica_differs replica_lost requesters_refused restore_unfinished "
        "router_cut_off router_full router_link_down router_locks_out "
        "router_refused router_unreachable standby_behind standby_loader_missing "
        "standby_not_promotable standby_promoted standby_stuck "
        "state_calls_unseen state_damaged time_unknown transaction_old upgrade_needed "
        "users_unguarded writes_refused ");
}

/* A case has the code of its row. Its commands take arguments, and get the options of the run. */
Test(problems, a_case_is_worded_from_its_row)
{
    admin_cluster_option_add("--dir", "d");
    const struct admin_problem problem =
        ADMIN_PROBLEM(NODE_ADDRESS_WRONG, 3U, "100%s", "b", 3U, "[::1]:7");
    cr_assert_eq(problem.code, ADMIN_NODE_ADDRESS_WRONG);
    cr_assert_str_eq(admin_text("%.*s", (int)problem.finding_size, problem.text).text,
                     "node 3 runs at 100%s, but the cluster looks for it at b");
    cr_assert_str_eq(problem.text + problem.advice_at,
                     "if it has moved, run `torc-admin node address 3 '[::1]:7' --dir d`");
    cr_assert_eq(ADMIN_PROBLEM(NO_LEADER, 1U).code, ADMIN_GROUP_LEADERLESS);
    cr_assert_eq(ADMIN_PROBLEM(NO_LEADER, 1U).advice_at, 0);
}

Test(problems, a_finding_that_fills_the_text_leaves_no_advice_outside_it)
{
    const struct admin_text address = admin_text("%*s", 2 * ADMIN_TEXT_SIZE, "");
    const struct admin_problem problem = ADMIN_PROBLEM(ROUTER_CUT_OFF, address.text);
    cr_assert(problem.finding_size == ADMIN_TEXT_SIZE - 1 &&
              problem.advice_at == problem.finding_size);
}

/* The causes of an outage come after its thousand effects, and are still listed. The order stays. */
Test(problems, a_full_list_shows_every_code)
{
    add(ADMIN_GROUP_LEADERLESS, 0, 1000);
    add(ADMIN_NODE_SILENT, 0, 2);
    cr_assert(count == ADMIN_PROBLEMS_MAX && left_out == 1002 - ADMIN_PROBLEMS_MAX);
    for (size_t i = 0; i < count - 2; i++)
        cr_assert(list[i].code == ADMIN_GROUP_LEADERLESS && list[i].group == i);
    cr_assert(list[count - 2].code == ADMIN_NODE_SILENT && list[count - 1].group == 1);

    add(ADMIN_GROUP_DEGRADED, 0, 1000);
    size_t counts[ADMIN_CODE_COUNT] = {0};
    for (size_t i = 0; i < count; i++)
        counts[list[i].code]++;
    cr_assert_eq(counts[ADMIN_NODE_SILENT], 2);
    cr_assert(counts[ADMIN_GROUP_LEADERLESS] == 31 && counts[ADMIN_GROUP_DEGRADED] == 31);
    cr_assert_eq(count + left_out, 2002);
}

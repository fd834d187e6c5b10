#include "admin/install/init/survey.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/text.h"
#include "lib/base/version.h"

enum { NODES = 3 };

static struct admin_map_spec spec;
static struct admin_survey_answer answers[NODES];
static struct base_builder reason;

/* Three nodes that answer exactly as the operator's spec says. */
static void fill(void)
{
    reason.allocator = base_allocator_system();
    memset(&spec, 0, sizeof(spec));
    spec.cluster.bytes[0] = 0xcc;
    spec.node_count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        spec.nodes[i].id = i + 1;
        spec.nodes[i].storage.bytes[0] = (uint8_t)(i + 1);
        snprintf(spec.nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7000 + i);
        answers[i] = (struct admin_survey_answer){.status = TORC_OK,
                                                  .cluster = spec.cluster,
                                                  .storage = spec.nodes[i].storage,
                                                  .node = i + 1,
                                                  .uptime_ms = 60000};
    }
}

static enum admin_survey_verdict judge(void)
{
    return admin_survey_judge(&spec, answers, &reason);
}

Test(survey, nodes_that_are_as_given_fit)
{
    fill();
    cr_assert_eq(judge(), ADMIN_SURVEY_FITS);
    cr_assert_str_eq(admin_long_text(&reason), "");
}

/* The cluster begins with the highest feature level that all of its nodes run. */
Test(survey, the_oldest_node_sets_the_level)
{
    fill();
    for (uint32_t i = 0; i < NODES; i++)
        answers[i].level_max = TORC_LEVEL_MAX;
    cr_assert_eq(admin_survey_level(&spec, answers), TORC_LEVEL_MAX);
    answers[1].level_max = TORC_LEVEL_SERVED;
    cr_assert_eq(admin_survey_level(&spec, answers), TORC_LEVEL_SERVED);
    for (uint32_t i = 0; i < NODES; i++)
        /* The map must not have a higher level than this program supports. */
        answers[i].level_max = 1000;
    cr_assert_eq(admin_survey_level(&spec, answers), TORC_LEVEL_MAX);
}

Test(survey, a_program_or_a_cluster_below_the_served_level_is_refused)
{
    fill();
    answers[0].level_max = answers[2].level_max = TORC_LEVEL_SERVED;
    answers[1].status = TORC_TIMEOUT;
    cr_assert_not(admin_survey_has_old_node(&spec, answers, &reason));
    answers[2].level_max--;
    cr_assert(admin_survey_has_old_node(&spec, answers, &reason));
    cr_assert(strstr(admin_long_text(&reason), "node 3 at") &&
                  strstr(admin_long_text(&reason), "Start a newer"),
              "%s", admin_long_text(&reason));
    answers[2].level_max = TORC_LEVEL_MAX;
    answers[2].initialised = true;
    answers[2].level = TORC_LEVEL_SERVED - 1;
    cr_assert(admin_survey_has_old_node(&spec, answers, &reason));
    cr_assert_not_null(strstr(admin_long_text(&reason), "`torc-admin upgrade`"), "%s",
                       admin_long_text(&reason));
    answers[2].level = TORC_LEVEL_SERVED;
    cr_assert_not(admin_survey_has_old_node(&spec, answers, &reason));
}

/* Each of two swapped addresses is reported, with the node that answers there. */
Test(survey, swapped_addresses_are_both_named)
{
    fill();
    struct admin_survey_answer second = answers[1];
    answers[1] = answers[2];
    answers[2] = second;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    cr_assert_not_null(
        strstr(admin_long_text(&reason), "node 2 at tcp://127.0.0.1:7001: node 3 answers at this"));
    cr_assert_not_null(
        strstr(admin_long_text(&reason), "node 3 at tcp://127.0.0.1:7002: node 2 answers at this"));
}

Test(survey, a_wrong_storage_id_shows_both)
{
    fill();
    answers[1].storage.bytes[15] = 0xab;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    cr_assert_str_eq(
        admin_long_text(&reason),
        "node 2 at tcp://127.0.0.1:7001: its storage id is "
        "020000000000000000000000000000ab; given was 02000000000000000000000000000000");
}

/* All flaws come in one report, so that one correction is enough. */
Test(survey, all_flaws_are_reported_at_once)
{
    fill();
    answers[0].status = TORC_TIMEOUT;
    answers[1].cluster.bytes[0] = 0xdd;
    answers[2].storage.bytes[0] = 9;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    cr_assert_not_null(strstr(admin_long_text(&reason), "3 nodes are not as given"));
    cr_assert_not_null(
        strstr(admin_long_text(&reason), "node 1 at tcp://127.0.0.1:7000: does not answer"));
    cr_assert_not_null(strstr(admin_long_text(&reason), "was formatted for cluster dd"));
    cr_assert_not_null(strstr(admin_long_text(&reason), "its storage id is 09"));
}

/* A node that does not answer may be starting, so `init` waits. With another flaw, waiting would
 * not help. */
Test(survey, a_silent_node_may_be_starting)
{
    fill();
    answers[2].status = TORC_TIMEOUT;
    cr_assert_eq(judge(), ADMIN_SURVEY_SILENT);
    answers[0].node = 7;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
}

/* A node that has just started may have lost its data, and the other nodes may not have spoken to
 * it yet. `dev up` has just formatted its nodes, so it need not wait. */
Test(survey, young_nodes_are_asked_again)
{
    fill();
    answers[1].uptime_ms = 200;
    cr_assert_eq(judge(), ADMIN_SURVEY_YOUNG);
    answers[1].initialised = true;
    cr_assert_eq(judge(), ADMIN_SURVEY_FITS);
    answers[1].initialised = false;
    spec.just_formatted = true;
    cr_assert_eq(judge(), ADMIN_SURVEY_FITS);
}

/* Node 3 speaks to node 2, so node 3 has a map in which node 2 is. If node 3 is not among the nodes
 * with a map here, node 2 must have lost its data. */
Test(survey, lost_data_is_reported)
{
    fill();
    answers[1].heard_node = 3;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    cr_assert_not_null(strstr(admin_long_text(&reason), "node 3 of this cluster speaks to it"));
    cr_assert_not_null(strstr(admin_long_text(&reason), "torc-admin replace NODE --with"));
    answers[2].initialised = true; /* Node 3 itself then says whether the map is the wanted one. */
    cr_assert_eq(judge(), ADMIN_SURVEY_FITS);
}

/* A report replaces the one before. */
Test(survey, a_report_does_not_grow_with_each_try)
{
    fill();
    for (uint32_t i = 0; i < NODES; i++)
        answers[i].node = 7;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    const size_t size = reason.size;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    cr_assert_eq(reason.size, size);
}

/* A node without a map may have no number. It may have another one only if the tool chooses the numbers. */
Test(survey, a_node_without_a_map_takes_a_number)
{
    fill();
    answers[0].node = 0;
    cr_assert_eq(judge(), ADMIN_SURVEY_FITS);
    answers[0].node = 9;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
    spec.chooses_numbers = true;
    cr_assert_eq(judge(), ADMIN_SURVEY_FITS);
    answers[0].initialised = true;
    cr_assert_eq(judge(), ADMIN_SURVEY_FLAWED);
}

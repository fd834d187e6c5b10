#include "admin/client/call.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/text.h"
#include "admin/client/changes.h"
#include "tests/lib/mock_cluster.h"

enum { NODES = 3, PATIENCE_MS = 20000 };

/* The answers of the nodes, one per question. The last answer is repeated. */
struct script {
    struct {
        enum torc_status status;
        uint32_t leader_node;
        bool silent;
    } answers[8];
    uint32_t answer_count, question_count;
    uint32_t asked[64]; /* Ids of the nodes that were asked, in order. */
    uint32_t silent_node;
    uint32_t level; /* The level in the last question. */
};

static struct script script;
static struct mock_cluster *cluster;
static struct cluster_map map;
static struct cluster_map_node nodes[NODES];

static struct cluster_map_group group;
static char text[ADMIN_TEXT_SIZE];

static void answer(void *context, const struct mock_request *request)
{
    struct script *said = context;
    if (request->type ==
        WIRE_TYPE_MAP_REQUEST) /* The caller asks who is there (lib/net/probe.h). */
        return;
    uint32_t at = said->question_count++;
    const Torc__Wire__Place *place = (const Torc__Wire__Place *)request->body;
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    cr_assert_eq(request->type, WIRE_TYPE_PLACE);
    said->asked[at % 64] = request->node;
    said->level = place->raise_level->level;
    if (at >= said->answer_count)
        at = said->answer_count - 1;
    if (said->answers[at].silent || request->node == said->silent_node)
        return;
    result.id = place->id;
    result.status = said->answers[at].status;
    result.leader_node = said->answers[at].leader_node;
    result.text = said->answers[at].status == TORC_CONDITION ? "not so" : "";
    mock_answer(request, WIRE_TYPE_RESULT, &result.base);
}

/* Starts three nodes, each with a replica of the placement group. They answer as the script
 * says. */
static void begin(void)
{
    static struct wire_id id = {{0xcc}};
    cluster = mock_cluster_start(NODES, &id, answer, &script);
    map = (struct cluster_map){0};
    group = (struct cluster_map_group){0};
    for (uint32_t i = 0; i < NODES; i++) {
        nodes[i] = (struct cluster_map_node){0};

        nodes[i].id = i + 1;
        ADMIN_STORE(nodes[i].address, "%s", mock_cluster_address(cluster, i + 1));
        group.replicas[i].node = i + 1;
    }
    map.cluster = id;
    map.nodes = nodes;
    map.node_count = NODES;

    group.replica_count = NODES;
    map.groups = &group;
    map.group_count = 1;
}

static enum torc_status place(unsigned timeout_ms)
{
    struct admin_change change = admin_change_level(2, false /* of_stored_data */);
    change.timeout_ms = timeout_ms;
    const struct admin_outcome outcome = admin_change_send(&map, change);
    ADMIN_STORE(text, "%s", outcome.why.text);
    return outcome.status;
}

TestSuite(place, .timeout = 60);

/* If an answer names the leader, that node is asked next, and its answer is the result. */
Test(place, the_named_leader_is_asked_next)
{
    script = (struct script){.answers = {{TORC_NOT_LEADER, 3, false}, {TORC_OK, 0, false}},
                             .answer_count = 2};
    begin();
    cr_assert_eq(place(PATIENCE_MS), TORC_OK);
    cr_assert_str_eq(text, "");
    mock_cluster_stop(cluster);
    cr_assert_eq(script.asked[0], 1);
    cr_assert_eq(script.asked[1], 3);
    cr_assert_eq(script.level, 2);
}

/* Answers that may change are asked for again: no leader yet, a full queue, a leader that was just
 * lost. */
Test(place, temporary_refusals_are_retried)
{
    script = (struct script){.answers = {{TORC_NOT_LEADER, 0, false},
                                         {TORC_NOT_LEADER, 1, false},
                                         {TORC_NOT_LEADER, 2, false},
                                         {TORC_BUSY, 0, false},
                                         {TORC_UNKNOWN, 0, false},
                                         {TORC_OK, 0, false}},
                             .answer_count = 6};
    begin();
    cr_assert_eq(place(PATIENCE_MS), TORC_OK);
    mock_cluster_stop(cluster);
    cr_assert_geq(script.question_count, 6);
}

/* A refusal ends the request at once, with the leader's text. */
Test(place, a_refusal_ends_the_request)
{
    script = (struct script){.answers = {{TORC_CONDITION, 0, false}}, .answer_count = 1};
    begin();
    cr_assert_eq(place(PATIENCE_MS), TORC_CONDITION);
    cr_assert_str_eq(text, "not so");
    mock_cluster_stop(cluster);
    cr_assert_eq(script.asked[0], 1);
}

/* A node that does not answer costs one second. Then the next node is asked. */
Test(place, the_next_node_is_asked_after_a_timeout)
{
    script = (struct script){.answers = {{TORC_OK, 0, false}}, .answer_count = 1, .silent_node = 1};
    begin();
    cr_assert_eq(place(PATIENCE_MS), TORC_OK);
    mock_cluster_stop(cluster);
    cr_assert_eq(script.asked[0], 1);
    cr_assert_eq(script.asked[script.question_count - 1], 2);
}

/* The request ends at its time limit, and says that the change may still be made. */
Test(place, it_ends_at_its_time_limit)
{
    script = (struct script){.answers = {{TORC_OK, 0, true}}, .answer_count = 1};
    begin();
    uint64_t before_ms = admin_now_ms();
    cr_assert_eq(place(1500), TORC_TIMEOUT);
    cr_assert_geq(admin_now_ms() - before_ms, 1500);
    cr_assert_not_null(strstr(text, "does not answer"));
    cr_assert_not_null(strstr(text, "may be made yet"));
    mock_cluster_stop(cluster);
    cr_assert_geq(script.question_count, 2);
}

#include "ring/cluster/decision.h"

#include <criterion/criterion.h>
#include <string.h>

static const struct cluster_decision hot = {.cause = CLUSTER_CAUSE_AUTOMATIC,
                                            .moves = CLUSTER_MOVES_VNODES,
                                            .by = CLUSTER_BY_LOAD,
                                            .subject = 3,
                                            .before_per_mille = 1655,
                                            .after_per_mille = 1044,
                                            .count = 1200,
                                            .bytes = 3 << 19,
                                            .lasted_ms = 600000};
static char text[CLUSTER_DECISION_TEXT_SIZE];

#define HOT_MOVE                                                                                   \
    "move 1,200 vnodes (1.5 MiB) to even out the load: shard 3 had 1.66 times its share of the "   \
    "load after an imbalance of 10 min 0 s, and the plan leaves no shard above 1.04 times its "    \
    "share"

Test(decision, the_sentence_has_the_cause_and_all_figures)
{
    cr_assert_str_eq(cluster_format_decision(&hot, text),
                     "automatic balancing decided to " HOT_MOVE);
    cr_assert_str_eq(cluster_format_recommendation(&hot, text), HOT_MOVE);
}

Test(decision, leaders_belong_to_nodes_and_move_no_bytes)
{
    struct cluster_decision decision = hot;
    decision.cause = CLUSTER_CAUSE_OPERATOR;
    decision.moves = CLUSTER_MOVES_LEADERS;
    decision.by = CLUSTER_BY_VNODES;
    decision.count = 1;
    decision.lasted_ms = decision.after_per_mille = 0;
    cr_assert_str_eq(cluster_format_decision(&decision, text),
                     "an operator decided to move 1 leader to even out the leaders: node 3 had "
                     "1.66 times its share of the leaders");
}

Test(decision, unknown_figures_are_left_out)
{
    struct cluster_decision decision = {
        .cause = CLUSTER_CAUSE_GROW, .moves = CLUSTER_MOVES_REPLICAS, .count = 2};
    cr_assert_str_eq(cluster_format_decision(&decision, text),
                     "an operator decided to move 2 replicas to grow the cluster");
    decision.cause = CLUSTER_CAUSE_SHRINK;
    decision.subject = 4;
    decision.before_per_mille = UINT32_MAX;
    cr_assert_str_eq(
        cluster_format_decision(&decision, text),
        "an operator decided to move 2 replicas to shrink the cluster: node 4 was to be emptied");
    decision = hot;
    decision.cause = CLUSTER_CAUSE_CANCEL;
    cr_assert_str_eq(cluster_format_decision(&decision, text),
                     "an operator cancelled the moves of 1,200 vnodes (1.5 MiB)");
}

Test(decision, the_largest_values_of_a_later_version_fit)
{
    struct cluster_decision decision;
    memset(&decision, 0xfe, sizeof(decision));
    cluster_format_decision(&decision, text);
    cr_assert_eq(strstr(text, "a later version of torc decided to move "), text);
    cr_assert_str_eq(text + strlen(text) - strlen("times its share"), "times its share");
    cr_assert_str_eq(cluster_cause_name(CLUSTER_CAUSE_CANCEL), "cancel");
    cr_assert_str_eq(cluster_cause_name(CLUSTER_CAUSE_CANCEL + 1), "unknown");
    cr_assert_str_eq(cluster_moved_name(CLUSTER_MOVES_LEADERS + 1), "unknown");
    cr_assert_str_eq(cluster_measure_name(CLUSTER_BY_LOAD + 1), "unknown");
}

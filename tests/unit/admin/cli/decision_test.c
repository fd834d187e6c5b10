#include "admin/cli/decision.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "ring/cluster/balancing_codec.h"

static const struct cluster_decision grown = {.number = 70,
                                              .time_ms = 86400000,
                                              .cause = CLUSTER_CAUSE_GROW,
                                              .moves = CLUSTER_MOVES_VNODES,
                                              .by = CLUSTER_BY_SIZE,
                                              .subject = 2,
                                              .before_per_mille = 1500,
                                              .count = 3,
                                              .bytes = 100};

#define SENTENCE                                                                                   \
    "an operator decided to move 3 vnodes (100 B) to grow the cluster: shard 2 had 1.50 times "    \
    "its share of the data"

Test(decision, text_and_json_have_the_same_sentence)
{
    cr_assert_str_eq(admin_decision_text(&grown).text,
                     "decision 70 at 1970-01-02T00:00:00Z: " SENTENCE);
    json_t *json = admin_decision_json(&grown);
    char *dump = json_dumps(json, JSON_COMPACT);
    cr_assert_str_eq(dump,
                     "{\"number\":70,\"time_ms\":86400000,\"cause\":\"grow\",\"moves\":\"vnodes\","
                     "\"count\":3,\"bytes\":100,\"by\":\"size\",\"subject\":2,\"before\":1.5,"
                     "\"after\":null,\"lasted_ms\":0,\"text\":\"" SENTENCE "\"}");
    free(dump);
    json_decref(json);
    json = admin_recommendation_json(&grown);
    cr_assert(json_is_null(json_object_get(json, "number")));
    json_decref(json);
}

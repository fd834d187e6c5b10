#include "ring/balancer/verdict.h"

#include <criterion/criterion.h>
#include <string.h>

/* Every state has a sentence of its own, which fits with the largest figures and needs no quoting in a log. */
Test(balancer, each_state_has_a_sentence)
{
    static char texts[BALANCER_STATE_COUNT][WIRE_SENTENCE_SIZE];
    for (enum balancer_state state = 0; state < BALANCER_STATE_COUNT; state++) {
        struct balancer_verdict verdict;
        memset(&verdict, 0xfe, sizeof(verdict));
        verdict.state = state;
        const struct wire_reason reason = balancer_verdict_reason(&verdict);
        cr_assert_neq(reason.code, WIRE_TROUBLE_NONE);
        memcpy(texts[state], reason.text, sizeof(reason.text));
        size_t length = strlen(texts[state]);
        cr_assert(length > 0 && length < WIRE_SENTENCE_SIZE - 1);
        cr_assert_null(strchr(texts[state], '"'));
        for (enum balancer_state other = 0; other < state; other++) {
            cr_assert_str_neq(texts[state], texts[other]);
            cr_assert_str_neq(balancer_state_name(state), balancer_state_name(other));
        }
    }
}

Test(balancer, a_wait_has_its_figures)
{
    const struct balancer_verdict verdict = {.state = BALANCER_WATCHING,
                                             .left_ms = 95000,
                                             .decision = {.moves = CLUSTER_MOVES_VNODES,
                                                          .by = CLUSTER_BY_LOAD,
                                                          .subject = 3,
                                                          .before_per_mille = 1655,
                                                          .lasted_ms = 1500}};
    const struct wire_reason reason = balancer_verdict_reason(&verdict);
    cr_assert_eq(reason.code, WIRE_TROUBLE_WATCHING);
    cr_assert_str_eq(
        reason.text,
        "shard 3 has 1.66 times its share of the load; the imbalance has lasted 1.5 s, "
        "and must last 1 min 35 s more");
}

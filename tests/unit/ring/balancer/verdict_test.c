#include "ring/balancer/verdict.h"

#include <criterion/criterion.h>
#include <string.h>

/* Every state has a sentence of its own, which fits with the largest figures and needs no quoting in a log. */
Test(balancer, each_state_has_a_sentence)
{
    static char texts[BALANCER_STATE_COUNT][BALANCER_TEXT_SIZE];
    for (enum balancer_state state = 0; state < BALANCER_STATE_COUNT; state++) {
        struct balancer_verdict verdict;
        memset(&verdict, 0xfe, sizeof(verdict));
        verdict.state = state;
        (void)balancer_format_verdict(&verdict, texts[state]);
        size_t length = strlen(texts[state]);
        cr_assert(length > 0 && length < BALANCER_TEXT_SIZE - 1);
        cr_assert_null(strchr(texts[state], '"'));
        for (enum balancer_state other = 0; other < state; other++) {
            cr_assert_str_neq(texts[state], texts[other]);
            cr_assert_str_neq(balancer_state_name(state), balancer_state_name(other));
        }
    }
}

Test(balancer, a_wait_has_its_figures)
{
    char text[BALANCER_TEXT_SIZE];
    const struct balancer_verdict verdict = {.state = BALANCER_WATCHING,
                                             .left_ms = 95000,
                                             .decision = {.moves = CLUSTER_MOVES_VNODES,
                                                          .by = CLUSTER_BY_LOAD,
                                                          .subject = 3,
                                                          .before_per_mille = 1655,
                                                          .lasted_ms = 1500}};
    cr_assert_eq(balancer_format_verdict(&verdict, text).code, WIRE_TROUBLE_NONE);
    cr_assert_str_eq(
        text, "shard 3 has 1.66 times its share of the load; the imbalance has lasted 1.5 s, "
              "and must last 1 min 35 s more");
}

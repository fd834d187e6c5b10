#include "ring/order/verdict.h"

#include <criterion/criterion.h>
#include <string.h>

Test(order_verdict, each_wait_has_its_own_name_and_text)
{
    struct order_verdict verdicts[ORDER_WAIT_NO_PLAN + 1];
    for (enum order_wait wait = 0; wait <= ORDER_WAIT_NO_PLAN; wait++) {
        verdicts[wait] = (struct order_verdict){
            .wait = wait, .subject = 7, .count = 1, .reason.text = "no room"};
        verdicts[wait].reason = order_verdict_reason(&verdicts[wait]);
        cr_assert(wait == ORDER_WAIT_NO_PLAN || verdicts[wait].reason.code != WIRE_TROUBLE_NONE);
        for (enum order_wait other = 0; other < wait; other++) {
            cr_assert_str_neq(verdicts[wait].reason.text, verdicts[other].reason.text);
            cr_assert_str_neq(order_wait_name(wait), order_wait_name(other));
        }
    }
    cr_assert_str_eq(verdicts[ORDER_WAIT_VNODES].reason.text, "1 vnode left to move");
    cr_assert_str_eq(verdicts[ORDER_WAIT_NO_PLAN].reason.text, "no room");
    cr_assert_not_null(strstr(verdicts[ORDER_WAIT_NODE].reason.text, "shrink 7 --dead"));
    cr_assert(order_wait_blocks(ORDER_WAIT_NODE) && !order_wait_blocks(ORDER_WAIT_REPLICAS));
}

Test(order_verdict, only_a_cluster_with_a_history_has_a_recorder)
{
    for (int has_history = 0; has_history <= 1; has_history++) {
        struct order_verdict verdict = {.wait = ORDER_WAIT_OLD_SHARD, .has_history = has_history};
        cr_assert_eq(strstr(order_verdict_reason(&verdict).text, "recorder") != NULL, has_history);
    }
}

/* The courier follows the process that runs at a node's address. */
#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

static struct rig rig;

static uint32_t incarnation_after_welcome(uint64_t echo_us)
{
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    welcome.group = welcome.leader_node = 1;
    welcome.clock = welcome.stamp = UINT64_C(1) << 60;
    welcome.credit = RIG_CREDIT;
    welcome.request_time_max_ms = 60000;
    welcome.echo_us = echo_us;
    rig_turn(&rig, 1000);
    rig_receive(&rig, 1, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    rig_get(&rig, 1);
    size_t count = rig_send(&rig);
    while (count > 0 && rig.sent[count - 1].incarnation == 0)
        count--;
    cr_assert_gt(count, 0);
    return rig.sent[count - 1].incarnation;
}

/* A copy of the node's directory has used later incarnations than the directory that returns. */
Test(leader, an_earlier_incarnation_counts_if_it_answers_a_later_hello)
{
    rig_start(&rig, (struct rig_setup){.shard_count = 1, .allows_failures = true});
    rig.incarnations[1] = 8;
    cr_assert_eq(incarnation_after_welcome(0), 8);
    rig.incarnations[1] = 6;
    cr_assert_eq(incarnation_after_welcome(rig.now_us - 1), 8);
    cr_assert_eq(incarnation_after_welcome(rig.now_us), 6);
    rig_end(&rig);
}

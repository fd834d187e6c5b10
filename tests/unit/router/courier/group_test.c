#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "tests/unit/router/courier/courier_rig.h"

static struct rig rig;

/* Ends the turn, and returns the last time of the request that it has sent. 0: there is none. */
static uint64_t sent_last_time(void)
{
    static const struct wire_limits limits = {64, 64, 1024};
    struct wire_request request = {0};
    for (size_t i = 0, count = rig_send(&rig); i < count; i++) {
        if (wire_type_has_requests(rig.sent[i].type))
            cr_assert_eq(wire_request_read(rig.sent[i].payload, &limits, &request), TORC_OK);
    }
    return request.last_time;
}

/* A shard deletes the record of a write when its clock passes the last time of the copy that ran. A copy with a
 * later last time would then run again. */
Test(courier_group, copies_keep_their_last_time_when_the_clock_jumps)
{
    struct base_builder answer = base_builder_empty(base_allocator_system());
    rig_start(&rig, (struct rig_setup){.shard_count = 1});
    rig_answer(&answer, WIRE_BUSY, rig_add(&rig, 1, (struct wire_op){.type = WIRE_OP_ADD, .a = 1}));
    uint64_t first = sent_last_time(), second = 0;
    Torc__Wire__Reply reply = rig_reply(1);
    reply.clock = reply.stamp = first - base_hlc_from_ms(1000);
    rig_turn(&rig, 1000);
    rig_receive(&rig, rig_leader(1), WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&answer));
    for (int turns = 0; (second = sent_last_time()) == 0; turns++) {
        cr_assert_lt(turns, 100);
        rig_turn(&rig, 10000);
    }
    cr_assert_eq(second, first, "the second copy outlives the record of the first");
    base_builder_fini(&answer);
    rig_end(&rig);
}

/* Without the placement group, the map never learns of a promotion. */
Test(courier_group, a_leader_that_the_map_calls_a_learner_gets_the_requests)
{
    rig_start(&rig, (struct rig_setup){.shard_count = 1, .leaders_are_learners = true});
    (void)rig_get(&rig, 1);
    cr_assert_neq(sent_last_time(), 0);
    rig_end(&rig);
}

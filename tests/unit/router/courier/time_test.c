#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "tests/unit/router/courier/courier_rig.h"

enum { BEGIN_MS = 1000000 };

static struct rig rig;

/* The leader reads its clock, which is so far ahead, and its answer takes so long. Returns the courier's time. */
static uint64_t told_ms(uint64_t time_ms, uint64_t ahead_ms, uint64_t delay_ms)
{
    struct base_builder answer = base_builder_empty(base_allocator_system());
    Torc__Wire__Reply reply = rig_reply(1);
    rig_answer(&answer, WIRE_DONE, rig_get(&rig, 1));
    (void)rig_send(&rig);
    reply.stamp = base_hlc_from_ms(BEGIN_MS + time_ms + ahead_ms);
    reply.clock_ahead_ms = ahead_ms;
    rig_turn(&rig, delay_ms * 1000);
    rig_receive(&rig, rig_leader(1), WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&answer));
    base_builder_fini(&answer);
    return router_courier_time_us(rig.courier) / 1000 - BEGIN_MS;
}

/* Neither a slow answer nor a shard whose clock is ahead moves the time, and only a large correction takes it back. */
Test(courier_time, the_time_follows_the_leaders)
{
    rig_start(&rig, (struct rig_setup){.shard_count = 1});
    cr_assert(!router_courier_has_time(rig.courier, 0));
    cr_assert_eq(told_ms(0, 0, 0), 0);
    cr_assert_eq(told_ms(0, 0, 3000), 3000);
    cr_assert(!router_courier_has_time(rig.courier, rig.now_us));
    cr_assert_eq(told_ms(3000, 60000, 0), 3000);
    cr_assert(router_courier_has_time(rig.courier, rig.now_us));
    cr_assert_eq(told_ms(9000, 0, 0), 9000);
    cr_assert_eq(told_ms(8900, 0, 0), 9000);
    cr_assert_eq(told_ms(8900, 0, 300), 9200);
    cr_assert_eq(told_ms(100, 0, 0), 100);
    rig_end(&rig);
}

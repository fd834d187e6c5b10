#include "router/driver/events.h"

#include <criterion/criterion.h>

#include "tests/lib/logged.h"
#include "tests/unit/router/courier/courier_world.h"

static struct world world;
static struct router_events events;

static uint64_t silence_of(void *context, uint32_t peer)
{
    (void)context;
    const char *address = router_courier_peer_address(world.courier, peer);
    return address[sizeof("tcp://127.0.0.1")] == (char)('0' + world.unreachable) ? 9000 : 0;
}

/* With `writes`, a client sends a write each second. */
static void run(unsigned seconds, bool writes)
{
    logged_begin();
    for (unsigned i = 0; i < seconds; i++) {
        if (writes)
            world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
        for (uint64_t end_us = world.now_us + 1000000; world.now_us < end_us; world.now_us += 1000)
            world_turn(&world);
        router_events_look(&events, world.courier, silence_of, NULL, world.now_us / 1000);
    }
}

static void begin(void)
{
    world_init(&world, 1);
    world.calm = true;
    router_events_init(&events, "r1");
}

static void end(void)
{
    router_events_fini(&events);
    world_fini(&world);
}

Test(router_events, no_seed_answers, .init = begin, .fini = end)
{
    world.unreachable = 1;
    run(5, false);
    LOGGED_EXPECT(1, "level=error event=map_missing id=r1 for_s=3 why=\"");
    world.unreachable = 0;
    run(3, false);
    LOGGED_EXPECT(1, "event=map_found id=r1 after_s=5");
}

Test(router_events, an_old_level_is_told_at_once, .init = begin, .fini = end)
{
    world.unreachable = 1;
    run(5, false);
    world.unreachable = 0;
    world.needs_upgrade = true;
    run(1, false);
    LOGGED_EXPECT(1, "event=map_missing id=r1 for_s=0 why=\"" ROUTER_NEEDS_UPGRADE);
    run(30, false);
    LOGGED_EXPECT(0, "event=");
    world.needs_upgrade = false;
    world.was_upgraded = true;
    run(1, false);
    LOGGED_EXPECT(1, "event=map_found");
}

Test(router_events, a_silent_leader_matters_when_requests_wait, .init = begin, .fini = end)
{
    run(5, true);
    LOGGED_EXPECT(0, "event=");
    world.unreachable = world.leader;
    run(10, false);
    LOGGED_EXPECT(1, "event=");
    LOGGED_EXPECT(1, "event=node_silent id=r1 node_ids=\"1\" ");
    run(15, true);
    LOGGED_EXPECT(1, "event=group_unreachable id=r1 group_ids=\"1\" count=1 for_s=3 ");
    LOGGED_EXPECT(2, "event=requests_timed_out id=r1 group=1 ");
    run(30, false); /* The metric counts the shard as long as the log does. */
    LOGGED_EXPECT(0, "event=group_reached");
    cr_assert_eq(events.unreachable_count, 1);
    world.leader = 2;
    run(3, true);
    LOGGED_EXPECT(1, "event=group_reached id=r1 group_ids=\"1\" ");
    cr_assert_eq(events.unreachable_count, 0);
    world.unreachable = 0;
    run(1, false);
    LOGGED_EXPECT(1, "event=node_heard");
}

#include "admin/services/follow/reporter.h"

#include "admin/cli/wait.h"
#include "tests/unit/admin/services/follow/spooled.h"

/* The time that the position records stands still until the cluster has all that each spool has. */
Test(reporter, the_reached_time_follows_the_offset)
{
    static const char ping[] = "*1\r\n$4\r\nPING\r\n";
    static struct cluster_map map;
    struct admin_follow_progress progress = {.phase = ADMIN_PHASE_APPLYING};
    struct admin_source_state state;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_reserve(&map, 1 /* node, without an address */, 1 /* group */, 1 /* vnode bit */);
    spool(ping);
    admin_source_replica_state(replica, &state);
    progress.primaries[0] = (struct admin_follow_reach){state.spool_id, SNAPSHOT_OFFSET};
    progress.primaries[1] = (struct admin_follow_reach){state.spool_id, state.synced_offset};
    struct admin_source_replica *replicas[] = {replica, replica};
    struct admin_reporter *reporter = admin_reporter_start(replicas, 2, &map, 5, true /* json */);
    admin_reporter_tell(reporter, &progress);
    admin_wait_delay(300);
    cr_assert_eq(admin_reporter_reached_ms(reporter), 5);
    progress.primaries[0].offset += strlen(ping);
    admin_reporter_tell(reporter, &progress);
    for (uint64_t end_ms = admin_now_ms() + 30000; admin_reporter_reached_ms(reporter) == 5;
         admin_wait_delay(10))
        cr_assert_lt(admin_now_ms(), end_ms);
    admin_reporter_stop(reporter);
    spool_remove();
    cluster_map_fini(&map);
}

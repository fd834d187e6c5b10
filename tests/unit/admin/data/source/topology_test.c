#include "admin/data/source/topology.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

#define CALM    "pubsub_channels:0\n"
#define REPLICA "role:slave\nmaster_replid:" ID_A "\n"

static struct mock *primary, *replica;
static struct admin_source_topology topology;

static void primary_show(const char *lines)
{
    mock_on_text(primary, "INFO",
                 "role:master\nmaster_replid:" ID_A "\nslave0:ip=127.0.0.1,port=%u\n%s",
                 mock_source(replica)->port, lines);
}

static void setup(void)
{
    primary = mock_start();
    replica = mock_start();
    topology.source = mock_source(primary);
    primary_show(CALM);
    mock_on_text(replica, "INFO", REPLICA CALM);
}

TestSuite(topology, .init = setup);

static void expect_refusal(const char *text)
{
    cr_assert_not(admin_source_topology_check(&topology));
    cr_assert(admin_source_text_has(base_bytes_text(topology.error.text), text), "%s",
              topology.error.text);
}

/* The primary no longer lists a replica that was promoted between two checks. */
Test(topology, a_failover_under_way_is_refused)
{
    cr_assert(admin_source_topology_check(&topology));
    primary_show(CALM "master_failover_state:waiting-for-sync\n");
    expect_refusal("is failing over");
    mock_on_text(primary, "INFO", CALM "role:master\nmaster_replid:" ID_A "\n");
    mock_on_text(replica, "INFO", CALM "role:master\nmaster_replid2:" ID_A "\n");
    expect_refusal("has become a primary");
}

/* A Sentinel that has lost the primary is about to promote the replica. */
Test(topology, a_sentinel_that_reaches_only_a_replica_counts)
{
    mock_on_text(replica, "INFO", REPLICA "pubsub_channels:1\n");
    mock_on(replica, "PUBSUB", MOCK_WHOLE, "*2\r\n+channel\r\n:1\r\n");
    mock_on(primary, "SUBSCRIBE", MOCK_HANGS_UP, "*0\r\n");
    expect_refusal("no Sentinel confirms");
}

/* A user without the right to look for Sentinels can finish, but not pause. */
Test(topology, unknown_subscribers_forbid_only_the_pause)
{
    primary_show("pubsub_channels:1\n");
    cr_assert(admin_source_topology_check(&topology));
    topology.pauses = true;
    expect_refusal("+pubsub|numsub");
}

/* Behind NAT, a replica's address may lead to any server. */
Test(topology, an_unrelated_server_is_not_paused)
{
    mock_on_text(replica, "INFO", CALM "role:master\nmaster_replid:" ID_B "\n");
    cr_assert(admin_source_topology_check(&topology));
    admin_source_topology_pause(&topology, 1000);
    cr_assert_eq(mock_count(replica, "CLIENT PAUSE"), 0);
}

/* Sentinel may know the source by another address than the tool does. */
Test(topology, sentinel_must_name_the_source)
{
    primary_show("pubsub_channels:1\n");
    mock_on(primary, "PUBSUB", MOCK_WHOLE, "*2\r\n+channel\r\n:1\r\n");
    mock_on(primary, "SUBSCRIBE", MOCK_WHOLE,
            "*0\r\n*3\r\n+message\r\n+channel\r\n+a,1,id,0,shop,::1,2,0\r\n");
    expect_refusal("Sentinel names [::1]:2");
    mock_on_text(primary, "CLIENT LIST", "id=1 laddr=[::1]:2 fd=8\n");
    topology.has_asked_sentinel = false;
    cr_assert(admin_source_topology_check(&topology));
}

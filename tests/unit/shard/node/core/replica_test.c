#include "shard/node/core/replica.h"

#include <criterion/criterion.h>
#include <signal.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio.h"

/* The states of a replica on node 1, from its birth to its end. */

enum { NODE = 1, DATA_GROUP = 1 };

static enum node_replica_state state_of(struct trio *trio, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(&trio_node(trio, NODE)->core, group);
    return replica == NULL ? NODE_REPLICA_NEW : replica->state;
}

/* Stores what the disk of the node has held back, and nothing that comes later. */
static void store_once(struct trio *trio)
{
    trio_disk_hold(trio, NODE, false);
    trio_disk_hold(trio, NODE, true);
}

/* A data group's replica waits for its record, then for the mark of its id, and runs until it is
 * ended. */
Test(node_replica, a_replica_runs_once_its_id_is_marked)
{
    struct trio *trio = trio_new(1);
    trio_run(trio, 50);
    trio_lose(trio, WIRE_TYPE_PLACE);
    trio_disk_hold(trio, NODE, true);
    trio_init(trio);
    trio_run(trio, 5);
    cr_assert_eq(state_of(trio, CLUSTER_PLACEMENT_GROUP), NODE_REPLICA_BORN);
    cr_assert_null(node_find_replica(&trio_node(trio, NODE)->core, DATA_GROUP));
    store_once(trio);
    cr_assert_eq(state_of(trio, CLUSTER_PLACEMENT_GROUP), NODE_REPLICA_RUNNING);

    trio_run(trio, 1000);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_BORN);
    trio_disk_hold(trio, NODE, false);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_UNMARKED);
    trio_run(trio, 1000);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_UNMARKED);
    trio_lose(trio, 0);
    trio_run(trio, 1000);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_RUNNING);

    struct shard_node *node = trio_node(trio, NODE);
    node_end_replica(node->groups, node_find_replica(&node->core, DATA_GROUP));
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_ENDED);
    node_sweep_replicas(node);
    cr_assert_null(node_find_replica(&node->core, DATA_GROUP));
    cr_assert_eq(state_of(trio, CLUSTER_PLACEMENT_GROUP), NODE_REPLICA_RUNNING);
    trio_free(trio);
}

/* A process that starts finds replicas of every kind in its log, and goes on where the last one
 * was. */
Test(node_replica, a_start_goes_on_with_the_state)
{
    struct trio *trio = trio_new(1);
    trio_run(trio, 50);
    trio_lose(trio, WIRE_TYPE_PLACE);
    trio_isolate(trio, NODE, true); /* It must not lead the placement group: it marks by itself. */
    trio_init(trio);
    trio_run(trio, 1000);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_UNMARKED);
    trio_kill(trio, NODE);
    trio_start(trio, NODE);
    cr_assert_eq(state_of(trio, CLUSTER_PLACEMENT_GROUP), NODE_REPLICA_RUNNING);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_UNMARKED);
    trio_isolate(trio, NODE, false);
    trio_lose(trio, 0);
    trio_run(trio, 3000);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_RUNNING);
    trio_kill(trio, NODE);
    trio_start(trio, NODE);
    cr_assert_eq(state_of(trio, DATA_GROUP), NODE_REPLICA_RUNNING);
    trio_free(trio);
}

/* A replica that was given up must not start after all: it may have forgotten a promise. */
Test(node_replica, a_lost_replica_never_runs, .signal = SIGABRT)
{
    struct node_replica replica = {.state = NODE_REPLICA_LOST};
    node_replica_enter(&replica, NODE_REPLICA_RUNNING);
}

/* The states go one way only. */
Test(node_replica, a_running_replica_is_never_born_again, .signal = SIGABRT)
{
    struct node_replica replica = {.state = NODE_REPLICA_RUNNING};
    node_replica_enter(&replica, NODE_REPLICA_UNMARKED);
}

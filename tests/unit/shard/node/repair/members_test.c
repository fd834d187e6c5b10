/* Node 3 replaces the replica of a dead node. */
#include <criterion/criterion.h>

#include "tests/lib/trio_map.h"

enum { GROUP = 1, REPLACE_AFTER_MS = 4000, WAIT_MS = 10000 };

static struct trio *trio;

static void start(uint64_t replace_after_ms)
{
    trio = trio_new(1);
    trio_config(trio)->replace_after_ms = replace_after_ms;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_init_with_dead_node(trio);
}

static void end(void)
{
    trio_free(trio);
}

/* Returns the number of members at the moment when the leader proposes the promotion. */
static uint32_t run_until_promotion(void)
{
    for (int ms = 0; ms < WAIT_MS; ms++) {
        const struct consensus_members *members =
            shard_node_members(trio_node(trio, trio_leader(trio, GROUP)), GROUP);
        const struct consensus_member *newest = &members->list[members->count - 1];
        if (newest->node == 3 && newest->voter)
            return members->count;
        trio_run(trio, 1);
    }
    return 0;
}

static void kill_the_new_voter_and_write(void)
{
    struct trio_answer answer;
    const struct wire_op put = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("key"), .value = base_bytes_text("value")};
    cr_assert_neq(run_until_promotion(), 0);
    trio_kill(trio, 3);
    trio_run(trio, 3000);
    cr_assert_neq(trio_leader(trio, GROUP), 0, "the shard has stopped");
    cr_assert(trio_request(trio, trio_leader(trio, GROUP), 1, &put, 500, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
}

Test(node_members, the_new_voter_of_an_automatic_repair_may_die, .fini = end)
{
    start(REPLACE_AFTER_MS);
    kill_the_new_voter_and_write();
}

Test(node_members, the_new_voter_for_a_removed_node_may_die, .fini = end)
{
    Torc__Wire__SetNodeState state = TORC__WIRE__SET_NODE_STATE__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    state.node = TRIO_DEAD_NODE;
    state.state = CLUSTER_NODE_REMOVED;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE;
    place.set_node_state = &state;
    start(0 /* replace_after_ms */);
    trio_run(trio, 3000);
    trio_change(trio, &place);
    kill_the_new_voter_and_write();
}

/* The node may only be restarting. With its vote, the group then survives the loss of any other disk. */
Test(node_members, a_voter_that_may_return_stays_until_the_promotion, .fini = end)
{
    start(600000 /* replace_after_ms */);
    trio_run(trio, 3000);
    trio_move_replica(trio, GROUP, TRIO_DEAD_NODE, 3);
    cr_assert_eq(run_until_promotion(), 4);
}

/* Commands wait until the old replica has left the map, and then say that they are done. */
Test(node_members, the_map_keeps_three_voters, .fini = end)
{
    start(REPLACE_AFTER_MS);
    for (int ms = 0;
         cluster_map_replica_on(&trio_newest_map(trio)->groups[GROUP], TRIO_DEAD_NODE) != NULL;
         ms++) {
        cr_assert_lt(ms, WAIT_MS);
        trio_run(trio, 1);
    }
    cr_assert(cluster_map_replica_on(&trio_newest_map(trio)->groups[GROUP], 3)->voter);
}

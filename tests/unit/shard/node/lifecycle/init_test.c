/* Nodes without a number, and when a number may change. core/map_test.c has the first map. */
#include <criterion/criterion.h>
#include <string.h>

#include "shard/node/node.h"
#include "tests/lib/trio.h"

static struct trio *trio;

static void begin(void)
{
    trio = trio_new(1);
    trio_config(trio)->may_change_id = true;
}

static void end(void)
{
    trio_free(trio);
}

TestSuite(node_init, .init = begin, .fini = end);

static void restart_as(uint32_t id, uint32_t number)
{
    trio_kill(trio, id);
    trio_renumber(trio, id, number);
    trio_start(trio, id);
    trio_run(trio, 10);
}

/* Gives node `id` a number that is meant for the storage id of node `meant`. TORC_TIMEOUT: no answer. */
static enum torc_status give(uint32_t id, uint32_t meant, uint32_t number)
{
    uint8_t storage[WIRE_ID_SIZE];
    memcpy(storage, trio_status(trio, meant)->storage.data, sizeof(storage));
    Torc__Wire__GiveNumber message = TORC__WIRE__GIVE_NUMBER__INIT;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    message.storage = (ProtobufCBinaryData){sizeof(storage), storage};
    message.node = number;
    init.give_number = &message;
    uint64_t before = trio_result(trio)->count;
    trio_send(trio, id, WIRE_TYPE_INIT, &init.base);
    trio_run(trio, 20);
    return trio_result(trio)->count == before ? TORC_TIMEOUT : trio_result(trio)->status;
}

Test(node_init, a_node_takes_a_number_for_its_storage_id)
{
    memcpy(trio_config(trio)->host, "db1", sizeof("db1"));
    restart_as(1, 0);
    cr_assert_eq(trio_status(trio, 1)->node, 0);
    cr_assert_str_eq(trio_status(trio, 1)->host, "db1");
    cr_assert_not_null(strstr(shard_node_why_not_ready(trio_node(trio, 1)), "no number"));
    cr_assert_eq(give(1, 2, 7), TORC_INVALID);
    cr_assert_eq(give(1, 1, 0), TORC_INVALID);
    cr_assert_eq(trio_given_number(trio, 1), 0);
    cr_assert_eq(give(1, 1, 7), TORC_OK);
    cr_assert_eq(trio_given_number(trio, 1), 7);
    restart_as(1, 7);
    cr_assert_eq(give(1, 1, 7), TORC_OK);
    cr_assert_eq(trio_given_number(trio, 1), 0);
}

/* Otherwise the node would have a map, and then start under another number. */
Test(node_init, a_node_that_changes_its_number_takes_no_map)
{
    restart_as(1, 1);
    cr_assert_eq(give(1, 1, 7), TORC_OK);
    trio_init(trio);
    trio_run(trio, 3000);
    cr_assert_eq(shard_node_map(trio_node(trio, 1))->version, 0);
    cr_assert_eq(give(1, 1, 8), TORC_TIMEOUT);
    cr_assert_eq(trio_given_number(trio, 1), 7);
}

Test(node_init, a_setting_or_a_map_fixes_the_number)
{
    restart_as(1, 1);
    cr_assert_eq(give(2, 2, 7), TORC_INVALID); /* It has started without may_change_id. */
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    cr_assert_eq(give(1, 1, 7), TORC_INVALID);
    cr_assert_eq(trio_given_number(trio, 1) + trio_given_number(trio, 2), 0);
}

/* The peers speak to node 2, and a node without a number listens there. It remembers them after the restart
 * for its number, although none of them reaches it any more. */
Test(node_init, a_wiped_node_knows_that_its_cluster_exists)
{
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_kill(trio, 2);
    trio_format(trio, 2);
    trio_renumber(trio, 2, 0);
    trio_start(trio, 2);
    trio_run(trio, 3000);
    trio_config(trio)->witness = shard_node_map(trio_node(trio, 2))->witness;
    cr_assert_neq(trio_config(trio)->witness.node, 0);
    trio_isolate(trio, 2, true);
    restart_as(2, 9);
    cr_assert_eq(shard_node_map(trio_node(trio, 2))->witness.node, trio_config(trio)->witness.node);
    cr_assert(trio_run_until_serving(trio, 5000));
}

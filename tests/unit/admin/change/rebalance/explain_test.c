#include "admin/change/rebalance/explain.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/change/rebalance/move_list.h"
#include "ring/token.h"
#include "tests/unit/admin/decided.h"

enum { TEXT_SIZE = 8192 };

static struct mock mock;
static char text[TEXT_SIZE];

static uint32_t vnode_of(const char *key)
{
    return ring_vnode(ring_token(base_bytes_text(key), 6), 6);
}

/* For a key at rest, the text names one shard. For a key that should move, it names both shards and
 * the reason why the key waits. */
Test(explain, says_what_a_key_waits_for, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3, .empty_shards = 1};
    char expected[512];
    mock_start(&mock, &options);
    uint32_t vnode = vnode_of("bash"), owner = mock.map->ring->owners[vnode];
    cr_assert_eq(mock_run(&mock, admin_explain_main, text, sizeof(text), "bash", NULL), 0);
    snprintf(expected, sizeof(expected),
             "key     bash\nvnode   %u\nowner   shard %u, led by node 1 at %s\n"
             "target  shard %u\nmove    none: the key is where it should be\n"
             "size    not known: shard 1 has no leader",
             vnode, owner, mock.address, owner);
    cr_assert_eq(strstr(text, expected), text, "%s", text);
    mock.map->ring->targets[vnode] = 3;
    mock.map->moves->paused = 1;
    cr_assert_eq(mock_run(&mock, admin_explain_main, text, sizeof(text), "bash", NULL), 0);
    snprintf(
        expected, sizeof(expected),
        "target  shard 3\nmove    from shard %u to 3: it waits for its turn\n"
        "because moves are paused; `torc-admin rebalance --resume --nodes %s` lets them continue\n",
        owner, mock.address);
    cr_assert_not_null(strstr(text, expected), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_explain_main, text, sizeof(text), "bash", "--json", NULL),
                 0);
    cr_assert_not_null(strstr(text, "\"step\":\"waits\""), "%s", text);
    mock_stop(&mock);
}

Test(explain, gives_the_same_reason_as_move_list, .timeout = 60)
{
    mock_start(&mock, &(struct mock_options){.shards = 3, .empty_shards = 1});
    mock_decide(&mock, vnode_of("bash"));
    cr_assert_eq(mock_run(&mock, admin_explain_main, text, sizeof(text), "bash", NULL), 0);
    cr_assert_not_null(strstr(text, "\nreason  " DECIDED_TEXT "\n"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), NULL), 0);
    cr_assert_not_null(strstr(text, "why they move:\n  1 vnode by " DECIDED_TEXT "\n"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_explain_main, text, sizeof(text), "bash", "--json", NULL),
                 0);
    cr_assert_not_null(strstr(text, "\"decision\":{\"number\":9,"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), "--json", NULL), 0);
    cr_assert_not_null(strstr(text, "\"decided_by\":9}"), "%s", text);
    cr_assert_not_null(strstr(text, "\"decisions\":[{\"number\":9,"), "%s", text);
    mock.map->balancing = NULL;
    mock_stop(&mock);
}

/* A key that no shard can have is refused before any node is asked. */
Test(explain, impossible_keys_are_refused)
{
    static char name[] = "explain", nothing[] = "";
    char *argv[] = {name, nothing};
    cr_assert_eq(admin_explain_main(2, argv), 2);
}

#include "admin/client/hot.h"

#include <criterion/criterion.h>

#include "admin/inspect/hot/commands.h"
#include "tests/unit/admin/mock.h"

/* The mock ignores the question for samples. */
Test(hot, names_a_node_without_samples)
{
    static struct mock mock;
    char text[4096];
    mock_start(&mock, &(struct mock_options){.shards = 2});
    cr_assert_eq(mock_run(&mock, admin_hot_main, text, sizeof(text), NULL), 3, "%s", text);
    cr_assert(strstr(text, "node 1 at tcp://") && strstr(text, "sends no samples"), "%s", text);
    cr_assert(strstr(text, "sizes and loads are not known: shard 1 has no leader"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_hot_main, text, sizeof(text), "--json", NULL), 3);
    cr_assert(strstr(text, "\"keys\":[],\"shards\":[],\"missing\":[{\"node\":1,"), "%s", text);
    mock_stop(&mock);
}

Test(hot, names_a_silent_node_without_asking_it_again)
{
    static struct admin_status status = {
        .nodes = {{.address = "tcp://127.0.0.1:1", .reason = "was silent before", .id = 7}},
        .count = 1};
    json_t *result = admin_hot_gather(&status, 10);
    json_t *expected = json_pack("[{s:i, s:s, s:s}]", "node", 7, "address", "tcp://127.0.0.1:1",
                                 "why", "was silent before");
    cr_assert(json_equal(json_object_get(result, "missing"), expected));
    json_decref(expected);
    json_decref(result);
}

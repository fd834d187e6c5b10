#include <criterion/criterion.h>

#include "admin/inspect/status/inspect.h"
#include "tests/unit/admin/decided.h"

/* The mock reports no usage, as if its shards had just lost their leader. */
Test(ring_show, without_usage_it_says_so_and_shows_the_rest, .timeout = 60)
{
    static struct mock mock;
    static char text[8192];
    mock_start(&mock, &(struct mock_options){.shards = 2});
    mock_decide(&mock, 0);
    cr_assert_eq(mock_run(&mock, admin_ring_main, text, sizeof(text), NULL), 0, "%s", text);
    cr_assert(strstr(text, "shard  vnodes   share  nodes\n    1      32   50.0%  1\n"), "%s", text);
    cr_assert(strstr(text, "\nsizes and loads are not known: shard 1 has no leader"), "%s", text);
    cr_assert(strstr(text, "\n\n" DECIDED_TEXT "\n"), "%s", text);
    cr_assert_null(strstr(text, "load/s"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_ring_main, text, sizeof(text), "--json", NULL), 0);
    cr_assert(strstr(text, "\"vnode_usage\":null,\"usage_missing\":\"shard 1 has"), "%s", text);
    cr_assert(strstr(text, "\"decided_by\":[9,null,"), "%s", text);
    mock.map->balancing = NULL;
    mock_stop(&mock);
}

#include "admin/install/init/init.h"

#include <criterion/criterion.h>
#include <string.h>

#define CLUSTER "00112233445566778899aabbccddeeff"
#define NODE_1  "1=tcp://127.0.0.1:1=11111111111111111111111111111111"

static int init_run(const char *cluster, const char *nodes, const char *more)
{
    char *argv[] = {"init",
                    "--cluster",
                    (char *)(uintptr_t)cluster,
                    "--timeout=1",
                    "--nodes",
                    (char *)(uintptr_t)nodes,
                    (char *)(uintptr_t)more};
    return admin_init_main(more == NULL ? 6 : 7, argv);
}

/* Options that describe no valid cluster are refused before any node is asked. */
Test(init, wrong_clusters_are_refused)
{
    cr_assert_eq(init_run("xyz", NODE_1, NULL), 2);
    cr_assert_eq(init_run(CLUSTER, "1=tcp://127.0.0.1:1", NULL), 2);
    cr_assert_eq(init_run(CLUSTER, "1=127.0.0.1:0=11111111111111111111111111111111", NULL), 2);
    cr_assert_eq(init_run(CLUSTER, NODE_1 "=x", NULL), 2);
    cr_assert_eq(init_run(CLUSTER, NODE_1, "--shards=0"), 2);
    cr_assert_eq(init_run(CLUSTER, NODE_1, "--replicas=3"), 2); /* Fewer nodes than replicas. */
    cr_assert_eq(init_run(CLUSTER, NODE_1 "," NODE_1, NULL), 2);
}

static const char *warnings(uint32_t replicas, const uint32_t *nodes, uint32_t count)
{
    static char text[1024];
    struct admin_map_spec spec = {.replica_count = replicas, .node_count = count};
    for (uint32_t i = 0; i < count; i++)
        spec.nodes[i].id = nodes[i];
    ADMIN_STORE(text, "%s", admin_init_warnings(&spec).text);
    return text;
}

/* The warnings say which failures the new cluster does not survive. */
Test(init, weak_clusters_are_warned_of)
{
    cr_assert_str_eq(warnings(3, (const uint32_t[]){1, 2, 3}, 3), "");
    cr_assert_not_null(strstr(warnings(1, (const uint32_t[]){1, 2}, 2), "loses data. With three"));
    cr_assert_not_null(strstr(warnings(2, (const uint32_t[]){1, 2}, 2), "needs both"));
}

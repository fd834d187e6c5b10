/*
 * `dev up --zones` places replicas by zones although all nodes share this machine. The zones outlast a restart and
 * `dev replace`, and `status` says what they are worth.
 */
#include <string.h>

#include "tests/cluster/change/repair/shell.h"

/* Four nodes in three zones, so nodes 1 and 4 share a zone. */
static void expect_zones(const char *first_line)
{
    const char *status = shell_admin(0, "status --verbose");
    SHELL_SAYS(status, first_line);
    SHELL_SAYS(status, "\nzone z2: node 2\n");
    CLUSTER_CHECK(strstr(status, "warning") == NULL);
    SHELL_SAYS(shell_admin(3, "rehearse --lose z1"), "No shard would stop");

    json_t *list = json_loads(shell_admin(0, "dev ps --json"), 0, NULL);
    const char *zones[] = {"z1", "z2", "z3", "z1"};
    for (size_t i = 0; i < 4; i++) {
        const json_t *zone = json_object_get(json_array_get(list, i), "zone");
        CLUSTER_CHECK(json_is_string(zone) && strcmp(json_string_value(zone), zones[i]) == 0);
    }
    CLUSTER_CHECK(json_is_null(json_object_get(json_array_get(list, 4), "zone")));
    json_decref(list);
}

int main(void)
{
    struct cluster cluster;
    cluster_prepare(&cluster, &(struct cluster_options){.nodes = 4});
    shell_aim("--dir", cluster.dir);
    SHELL_SAYS(shell_admin(2, "dev up --zones 4"), "give --nodes 4");
    shell_admin(0,
                "dev up --detach --no-load --nodes 4 --zones 3 --segment-size 20971520 --port %u",
                cluster.port);
    expect_zones("\nzone z1: nodes 1, 4\n");

    cluster_down(&cluster);
    SHELL_SAYS(shell_admin(2, "dev up --zones 2"), "made with --zones 3");
    cluster_up(&cluster);
    shell_admin(0, "dev replace s4 --yes");
    expect_zones("\nzone z1: nodes 1, 5\n");

    /* Warnings leave the health as it is. */
    cluster_down(&cluster);
    shell_admin(0, "dev up --detach --no-load --set zone=z2");
    shell_await("status", "would not survive the loss of zone z2 (shards 0, 1, 2, 3 would stop)");
    shell_await("status", "the cluster is healthy");
    SHELL_SAYS(shell_admin(0, "status --check"), "warning");
    cluster_stop(&cluster);
    return 0;
}

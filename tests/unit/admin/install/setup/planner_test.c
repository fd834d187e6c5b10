#include "admin/install/setup/planner.h"

#include <criterion/criterion.h>

#define GIB (UINT64_C(1) << 30)

static struct admin_setup_resources machine = {.cpus = 32,
                                               .memory = 64 * GIB,
                                               .hosts = 3,
                                               .nodes = ADMIN_SETUP_UNSET,
                                               .routers = ADMIN_SETUP_UNSET,
                                               .disks = {{0, 1000 * GIB, 900 * GIB}},
                                               .disk_count = 1};

/* `reason` is a part of the expected reason, or NULL. */
static void expect(unsigned nodes, unsigned routers, const char *reason)
{
    const struct admin_setup_counts counts = admin_setup_planner_count(&machine);
    cr_assert(counts.nodes == nodes && counts.routers == routers, "%u and %u, not %u and %u",
              (unsigned)counts.nodes, (unsigned)counts.routers, nodes, routers);
    cr_assert_eq(counts.reason == NULL, reason == NULL);
    cr_assert(reason == NULL || strstr(counts.reason, reason) != NULL, "%s", counts.reason);
}

static void add_disk(uint64_t device)
{
    machine.disks[machine.disk_count] = machine.disks[0];
    machine.disks[machine.disk_count++].device = device;
}

Test(admin_setup_planner, four_cpus_get_a_node_and_a_router_up_to_eight)
{
    static const unsigned rows[][2] = {{1, 1}, {7, 1}, {8, 2}, {16, 4}, {32, 8}, {512, 8}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        machine.cpus = rows[i][0];
        expect(rows[i][1], rows[i][1], NULL);
    }
}

Test(admin_setup_planner, all_processes_share_the_memory_and_given_numbers_stay)
{
    machine.memory = GIB / 4;
    expect(1, 1, "memory");
    machine.memory = 3 * GIB;
    expect(3, 3, "memory");
    machine.routers = 1;
    expect(5, 1, "memory");
    machine.routers = ADMIN_SETUP_UNSET;
    machine.nodes = 10;
    expect(10, 1, "memory");
}

Test(admin_setup_planner, routers_alone_get_two_cpus_each)
{
    machine.nodes = 0;
    machine.cpus = 8;
    expect(0, 4, NULL);
    machine.cpus = 64;
    expect(0, ADMIN_SETUP_ROUTERS_MAX, NULL);
}

Test(admin_setup_planner, nodes_share_the_size_and_the_free_space_of_a_disk)
{
    machine.disks[0] = (struct admin_setup_disk){0, 70 * GIB, 60 * GIB};
    expect(4, 8, "disk");
    add_disk(0);
    expect(4, 8, "disk");
    machine.disks[1].device = 1;
    expect(8, 8, NULL);
    machine.disks[1].free_size = 0;
    expect(2, 8, "disk");
}

Test(admin_setup_planner, each_disk_gets_equally_many_nodes)
{
    add_disk(1);
    add_disk(2);
    expect(6, 8, "equally");
    machine.cpus = 4;
    expect(3, 1, NULL);
}

Test(admin_setup_planner, all_hosts_and_a_replacement_fit_into_a_cluster)
{
    for (machine.hosts = 1; machine.hosts < 256; machine.hosts++)
        cr_assert_leq(admin_setup_planner_count(&machine).nodes * (machine.hosts + 1), 256);
    machine.hosts = 31;
    expect(8, 8, NULL);
    machine.hosts = 32;
    expect(7, 8, "256");
    machine.hosts = 2;
    expect(1, 8, "two replicas");
}

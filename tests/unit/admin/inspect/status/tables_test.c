#include "admin/inspect/status/tables.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/text.h"
#include "tests/unit/admin/site.h"

static char said[4096];

static const char *shown(size_t rows_max)
{
    struct admin_machines machines;
    FILE *out = fmemopen(said, sizeof(said), "w");
    admin_machines_find(&site.status, &machines);
    admin_nodes_table_print(&machines, rows_max,
                            &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
    admin_machines_free(&machines);
    cr_assert_eq(fclose(out), 0);
    cr_assert_null(strstr(said, "..."), "%s", said);
    return said;
}

#define SAYS(rows_max, words) cr_assert_not_null(strstr(shown(rows_max), words), "%s", said)

Test(tables, fewer_rows_show_machines_and_then_zones)
{
    site_make(4, 2, 3);
    site_stop_machine(4);
    SAYS(8, "zone  machine  node  port   state ");
    SAYS(8, "\na     db4         4  7401   does not answer\na     db4         8  7402   does not "
            "answer\nb     db2         2  7401   up 2 h");
    SAYS(4, "\na     db4          0 of 2 ");
    SAYS(3, "\na                          1 of 2     2 of 4 ");
}

Test(tables, an_address_is_shown_if_it_says_more_than_the_machine_and_fits)
{
    site_make(3, 1, 3);
    site.status.nodes[0].address = "tcp://10.0.0.1:7401";
    SAYS(3, "\na     db1         1  tcp://10.0.0.1:7401  up ");
    ADMIN_STORE(site.nodes[0].host, "%s", "ip-10-0-0-1.compute.example.test");
    SAYS(3, "\na     ip-10-0-0-1.");
    SAYS(3, " tcp://10.0.0.1:7401  up ");
    site.status.nodes[0].address = "tcp://torc-0.torc.default.svc.cluster.test:7401";
    SAYS(3, "\na     ip-10-0-0-1.compute.exampl     1  7401   up ");
}

/* Node 2 has taken shard 0 over, and node 1 has not noticed yet. The rest of `status` names only node 2. */
Test(tables, a_replaced_leader_is_not_counted)
{
    site_make(3, 1, 3);
    SAYS(3, "7401   up 2 h 0 min          4       2 ");
    *site_replica(2, 0) = *site_replica(1, 0);
    site_replica(2, 0)->generation.round = 1;
    SAYS(3, "db1         1  7401   up 2 h 0 min          4       1 ");
    SAYS(3, "db2         2  7401   up 2 h 0 min          4       2 ");
}

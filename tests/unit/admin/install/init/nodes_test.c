#include "admin/install/init/nodes.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"

#define STORAGE "11111111111111111111111111111111"

static struct admin_map_spec spec;
static bool is_new;

Test(init_nodes, the_form_with_numbers_takes_long_addresses)
{
    char text[512];
    snprintf(text, sizeof(text), "7=tcp://%0247d:1=" STORAGE, 0);
    cr_assert_eq(admin_init_nodes(text, 0, &spec, &is_new), 2); /* It needs the cluster's id. */
    spec.cluster.bytes[0] = 1;
    cr_assert_eq(admin_init_nodes(text, 0, &spec, &is_new), 0);
    cr_assert(spec.nodes[0].id == 7 && strlen(spec.nodes[0].address) == 255);
    cr_assert_not(spec.chooses_numbers);
    snprintf(text, sizeof(text), "8=tcp://%0248d:1=" STORAGE, 0);
    cr_assert_eq(admin_init_nodes(text, 0, &spec, &is_new), 2);
}

Test(init_nodes, wrong_lists_are_refused_before_any_node_is_asked)
{
    spec.cluster.bytes[0] = 1;
    cr_assert_eq(admin_init_nodes(NULL, 0, &spec, &is_new), 2);
    cr_assert_not_null(strstr(admin_said(), "--nodes is missing"));
    cr_assert_eq(admin_init_nodes("db1,,db2", 0, &spec, &is_new), 2);
    cr_assert_eq(admin_init_nodes("db1,2=tcp://db2:1=" STORAGE, 0, &spec, &is_new), 2);
}

Test(init_nodes, the_table_fits_its_labels)
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    spec.nodes[0] = (struct cluster_map_node){.id = 1, .address = "tcp://a:1", .host = "machine"};
    spec.nodes[1] = (struct cluster_map_node){.id = 2, .address = "tcp://b:1", .zone = "z"};
    spec.node_count = 2;
    admin_init_nodes_print(&spec, out);
    fclose(out);
    cr_assert_str_eq(text, "node  host     zone  address\n"
                           "   1  machine  -     tcp://a:1\n"
                           "   2  -        z     tcp://b:1\n");
    free(text);
}

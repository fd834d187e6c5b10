#include "admin/install/rotate/rotation.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

static struct admin_rotate rotation;

/* An invite must never go to a machine that is lost. */
Test(rotation, the_printed_commands_name_each_remaining_host_once)
{
    struct cluster_map_node nodes[] = {{.id = 1, .address = "tcp://a:7401"},
                                       {.id = 2, .address = "tcp://a:7402"},
                                       {.id = 3, .address = "tcp://stolen:7401"},
                                       {.id = 4, .address = CLUSTER_NO_ADDRESS "4"},
                                       {.id = 5, .address = "tcp://[fd00::5]:7401"}};
    char *text;
    size_t size;
    rotation.map = (struct cluster_map){.nodes = nodes, .node_count = 5};
    rotation.without = (struct admin_texts){{"stolen"}, 1};
    rotation.folder.profile = "my prod";
    rotation.out = open_memstream(&text, &size);
    admin_rotate_print_install(&rotation, false /* restarts */);
    (void)fclose(rotation.out);
    cr_assert_not_null(
        strstr(text, "for host in a fd00::5; do ssh $host sudo torc-setup <'my prod'/invite; done"),
        "%s", text);
    free(text);
}

Test(rotation, only_routers_that_serve_and_are_not_left_out_count)
{
    struct admin_router router = {.address = "lb:7379", .peer = "10.0.0.3"};
    cr_assert(admin_rotate_has_router(&rotation, &router));
    rotation.without = (struct admin_texts){{"10.0.0.3"}, 1};
    cr_assert_not(admin_rotate_has_router(&rotation, &router));
    rotation.without.count = 0;
    router.state = WIRE_ROUTER_STOPPED;
    cr_assert_not(admin_rotate_has_router(&rotation, &router));
}

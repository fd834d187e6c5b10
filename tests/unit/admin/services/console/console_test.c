#include "admin/services/console/console.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "lib/net/tcp.h"
#include "tests/unit/admin/mock.h"

Test(console, a_port_that_it_cannot_have_ends_it_with_advice)
{
    static struct mock mock;
    struct net_tcp_listener taken;
    char text[4096];
    cr_assert_eq(net_tcp_listen("127.0.0.1:*", 1, text, &taken), TORC_OK);
    mock_start(&mock, &(struct mock_options){.shards = 1});
    char *port = strchr(taken.address, ':') + 1;
    cr_assert_eq(mock_run(&mock, admin_console_main, text, sizeof(text), "--port", port, NULL), 1);
    cr_assert(strstr(text, taken.address) && strstr(text, "without --port"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_console_main, text, sizeof(text), "--port", "65536", NULL),
                 2);
    mock_stop(&mock);
    close(taken.fd);
}

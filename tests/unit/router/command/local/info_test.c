#include <criterion/criterion.h>
#include <string.h>

#include "router/connection/connection.h"
#include "tests/unit/router/talk.h"

static struct talk talk;

/* The sections have their usual order, and not that of the arguments. */
Test(info, has_the_sections_of_its_arguments)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "INFO cluster", "$30\r\n# Cluster\r\ncluster_enabled:0\r\n\r\n");
    talk_expect(&talk, 0, "INFO nosuch", "$0\r\n\r\n");
    const char *text = talk_ask(&talk, 0, "INFO REPLICATION memory");
    cr_assert_not_null(strstr(text, "# Memory\r\nused_memory:"));
    cr_assert_not_null(strstr(text, "\r\n\r\n# Replication\r\nrole:master\r\n"));
    cr_assert_null(strstr(text, "# Server"));
    text = talk_ask(&talk, 0, "INFO");
    cr_assert_not_null(strstr(text, "# Server"));
    cr_assert_not_null(strstr(text, "# Torc"));
    talk_end(&talk);
}

Test(info, describes_the_platform)
{
    static const struct router_platform platform = {"Linux 6.1 x86_64", "/bin/torc-router",
                                                    3 << 20};
    talk_begin(&talk);
    talk.router->config.platform = &platform;
    const char *text = talk_ask(&talk, 0, "INFO");
    cr_assert_not_null(strstr(text, "\r\nos:Linux 6.1 x86_64\r\narch_bits:64\r\n"));
    cr_assert_not_null(strstr(text, "\r\nexecutable:/bin/torc-router\r\n"));
    cr_assert_not_null(strstr(text, "\r\ntotal_system_memory_human:3.00M\r\n"));
    talk_end(&talk);
}

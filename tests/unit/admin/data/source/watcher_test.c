#include "admin/data/source/watcher.h"

#include <criterion/criterion.h>
#include <poll.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "tests/unit/admin/data/source/mock.h"

#define FAILING_OVER "master_failover_state:waiting-for-sync\nslave0:ip=127.0.0.1,port=0\n"

static struct admin_source_watcher *watcher;
static struct mock *mock;

static void setup(void)
{
    mock = mock_start();
    mock_on_text(mock, "INFO", "role:master\n");
    watcher = admin_source_watcher_start(mock_source(mock), NULL, NULL);
    cr_assert_not_null(watcher);
    admin_source_watcher_attach(watcher,
                                &(struct admin_source_peer){"127.0.0.1", mock_source(mock)->port});
}

static void teardown(void)
{
    admin_source_watcher_stop(watcher);
}

TestSuite(watcher, .init = setup, .fini = teardown);

/* Returns when the watcher has acted on this INFO. */
static void show(const char *info)
{
    mock_on_text(mock, "INFO", "%s", info);
    for (size_t count = mock_count(mock, "INFO") + 2; mock_count(mock, "INFO") < count;)
        admin_wait_delay(10);
}

/* The replica may come back, and without the tool the server would wait for it too. */
Test(watcher, a_failover_that_had_a_real_replica_is_left_alone)
{
    show(FAILING_OVER "slave1:ip=127.0.0.1,port=1\n");
    show(FAILING_OVER);
    cr_assert_eq(mock_count(mock, "FAILOVER"), 0);
    show("master_failover_state:no-failover\n");
    show(FAILING_OVER);
    cr_assert_gt(mock_count(mock, "FAILOVER ABORT\n"), 0);
}

Test(watcher, a_user_without_the_right_tries_once)
{
    mock_on(mock, "FAILOVER", MOCK_WHOLE,
            "-NOPERM no permissions to run the 'failover' command\r\n");
    show(FAILING_OVER);
    show(FAILING_OVER);
    cr_assert_eq(mock_count(mock, "FAILOVER"), 1);
}

Test(watcher, only_a_shutdown_detaches_the_tool)
{
    struct pollfd detach = {admin_source_watcher_detach_fd(watcher), POLLIN, 0};
    show("role:master\n");
    cr_assert_eq(poll(&detach, 1, 0), 0);
    show("shutdown_in_milliseconds:9000\n");
    cr_assert_eq(poll(&detach, 1, 0), 1);
}

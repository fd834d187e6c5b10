#include "admin/install/setup/run.h"

#include "tests/unit/admin/install/setup/fixture.h"

static struct admin_setup_process node;

/* tests/cluster/install/packages starts real servers. */
Test(admin_setup_run, a_process_that_ends_has_not_started)
{
    fixture_begin("#!/bin/sh\necho \"$1\" wrong >&2; exit 2\n");
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_NODE, 1, &node);
    cr_assert_eq(admin_setup_start(&machine, &node, true), 1);
    cr_assert(file_is("node-1.log", "--config wrong\n") && !admin_setup_runs(&machine, &node));
}

/* The signal would end this test. */
Test(admin_setup_run, a_stale_pid_gets_no_signal)
{
    char pid[16];
    fixture_begin("");
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_NODE, 1, &node);
    snprintf(pid, sizeof(pid), "%d\n", getpid());
    scratch_write(dir, "node-1.pid", pid);
    cr_assert(!admin_setup_runs(&machine, &node) && admin_setup_stop(&machine, &node) == 0);
}

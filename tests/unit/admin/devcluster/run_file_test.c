#include "admin/devcluster/run_file.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_dev dev;

static void set_up(void)
{
    cr_assert_eq(admin_dev_load(scratch_make(dir), &dev), ADMIN_DEV_ABSENT);
    dev.node_count = 2;
}

static void tear_down(void)
{
    scratch_remove(dir);
}

/* A pid counts only together with its start time and its command line. */
TEST_BODY(run_file, a_reused_pid_is_not_alive, set_up, tear_down)
{
    struct admin_run run, again;
    struct admin_text error;
    struct admin_text config = admin_dev_path(&dev, 0, ".yaml");
    struct admin_text log = admin_dev_path(&dev, 0, ".log");
    char *argv[] = {"/usr/bin/tail", "-f", "/dev/null", config.text, NULL};
    memset(&run, 0, sizeof(run));
    run.processes[0] = admin_process_start(argv, log.text, &error);
    cr_assert_neq(run.processes[0].pid, 0);
    run.processes[1] = run.processes[0];
    cr_assert_eq(admin_run_store(&dev, &run), 0);
    admin_run_load(&dev, &again);
    cr_assert(admin_run_alive(&dev, &again, 0));
    cr_assert(!admin_run_alive(&dev, &again, 1), "its command line names another process");
    again.processes[0].start_time++;
    cr_assert(!admin_run_alive(&dev, &again, 0), "it started at another time");
    again.processes[0].start_time--;
    kill(run.processes[0].pid, SIGKILL);
    while (!admin_process_runs(run.processes[0], NULL) &&
           waitpid(run.processes[0].pid, NULL, 0) != run.processes[0].pid)
        continue;
    waitpid(run.processes[0].pid, NULL, 0);
    cr_assert(!admin_run_alive(&dev, &again, 0));
}

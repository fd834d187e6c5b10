#include "admin/data/history/commands/scratch.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "tests/lib/scratch.h"

/* The directory above it can be removed only once it is empty. */
Test(admin_history_scratch, the_directory_goes_when_its_process_is_killed, .timeout = 60)
{
    char parent[SCRATCH_PATH_SIZE];
    int status;
    scratch_make(parent);
    pid_t child = fork();
    if (child == 0) {
        static struct admin_scratch scratch;
        if (!admin_scratch_make(&scratch, parent))
            _exit(1);
        scratch_write(scratch.dir, "keys.torc", "keys");
        raise(SIGKILL);
    }
    cr_assert(waitpid(child, &status, 0) == child && WIFSIGNALED(status));
    while (rmdir(parent) != 0)
        admin_wait_delay(10);
}

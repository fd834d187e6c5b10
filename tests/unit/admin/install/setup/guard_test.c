#include "admin/cli/frame.h"
#include "admin/install/setup/guard.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "tests/unit/admin/install/setup/fixture.h"

/* tests/cluster/install/setup has clusters that answer. */

static struct admin_setup_process node;

static int guard(struct admin_setup_guard manner)
{
    return admin_setup_guard(&machine, &node, 1, &manner);
}

/* The keys are damaged, so no node is asked. A child stands in for the node, until the socket is closed. */
Test(admin_setup_guard, a_stop_that_cannot_be_checked_needs_a_yes)
{
    int link[2];
    char byte = 0;
    fixture_begin("");
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_NODE, 1, &node);
    scratch_write(dir, "cluster.key", "damaged");
    scratch_write(dir, "node-1.pid", "1\n");
    cr_assert_eq(guard((struct admin_setup_guard){.waits = true}), 0);
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, link), 0);
    pid_t pid = fork();
    if (pid == 0) {
        close(link[0]);
        int fd = open("node-1.pid", O_WRONLY | O_CLOEXEC);
        _exit(fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0 ||
              write(link[1], &byte, 1) != 1 || read(link[1], &byte, 1) != 0);
    }
    close(link[1]);
    cr_assert_eq(read(link[0], &byte, 1), 1);
    cr_assert_eq(guard((struct admin_setup_guard){.waits = true}), 1);
    cr_assert_eq(guard((struct admin_setup_guard){0}), 1);
    admin_has_yes = true;
    cr_assert_eq(guard((struct admin_setup_guard){.waits = true}), 0);
    cr_assert_eq(guard((struct admin_setup_guard){0}), 0);
    close(link[0]);
    cr_assert_eq(waitpid(pid, NULL, 0), pid);
}

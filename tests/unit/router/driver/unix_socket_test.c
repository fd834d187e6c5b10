/* tests/cluster/router/unix_socket has the cases of whole routers. */
#include "router/driver/unix_socket.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

/* The path of TEST_TMPDIR may be too long for a socket, so the tests reach it as their working directory. */
static const char folder[] = "/proc/self/cwd", path[] = "/proc/self/cwd/socket";
static char text[NET_TCP_TEXT_SIZE];

static void begin(void)
{
    char own[] = "socket-XXXXXX";
    cr_assert_eq(chdir(getenv("TEST_TMPDIR")), 0);
    cr_assert_not_null(mkdtemp(own));
    cr_assert_eq(chdir(own), 0);
}

TestSuite(unix_socket, .init = begin);

static enum torc_status listen_on_path(struct router_unix_socket *ret_socket)
{
    return router_unix_socket_listen(path, 0660, 0 /* backlog */, text, ret_socket, &(int){0});
}

/* The file gets its mode whatever the process's mask is, and that mask stays. */
Test(unix_socket, the_mask_does_not_change_the_mode)
{
    struct router_unix_socket own;
    umask(077);
    cr_assert_eq(listen_on_path(&own), TORC_OK);
    cr_assert_eq(own.file.st_mode & 0777, 0660);
    cr_assert_eq(umask(0), 077);
}

/* A router that hangs accepts no clients, and its queue fills up. */
Test(unix_socket, a_socket_with_a_full_queue_is_not_stale)
{
    struct router_unix_socket own, other;
    cr_assert_eq(listen_on_path(&own), TORC_OK);
    for (int i = 0; i < 3; i++)
        cr_assert_eq(listen_on_path(&other), TORC_LOCKED, "%s", text);
}

/* Any user may lock a directory such as /tmp. */
Test(unix_socket, a_locked_directory_only_delays_the_start)
{
    struct router_unix_socket own;
    cr_assert_eq(flock(open(folder, O_RDONLY), LOCK_EX), 0);
    cr_assert_eq(listen_on_path(&own), TORC_OK);
}

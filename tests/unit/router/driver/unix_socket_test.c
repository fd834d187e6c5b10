/* tests/cluster/router/unix_socket has the cases of whole routers. */
#include "router/driver/unix_socket.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

/* The path of TEST_TMPDIR may be too long for a socket. */
static char folder[] = "/tmp/torc-socket-XXXXXX", path[64], text[NET_TCP_TEXT_SIZE];

static void begin(void)
{
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/socket", folder);
}

static void end(void)
{
    unlink(path);
    rmdir(folder);
}

TestSuite(unix_socket, .init = begin, .fini = end);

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

#include "lib/base/notify.h"

#include <criterion/criterion.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/lib/logged.h"

/* Only the first call sends a datagram, to an abstract socket. tests/cluster/install/packages has one with a path. */
Test(notify, reaches_an_abstract_socket)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    socklen_t size = sizeof(address);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    /* The kernel chooses an unused name for an address without one. */
    cr_assert_eq(bind(fd, (struct sockaddr *)&address, sizeof(sa_family_t)), 0);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    address.sun_path[0] = '@';
    setenv("NOTIFY_SOCKET", address.sun_path, 1);
    logged_begin();
    for (int i = 0; i < 2; i++) {
        char got[32] = {0};
        base_notify_started();
        cr_assert_eq(recv(fd, got, sizeof(got) - 1, 0), i == 0 ? 7 : -1);
        cr_assert_str_eq(got, i == 0 ? "READY=1" : "");
        cr_assert_eq(recv(fd, got, sizeof(got), 0), -1);
    }
    LOGGED_EXPECT(0, "notify_failed");
    close(fd);
}

/* A process that systemd has not started logs nothing. */
Test(notify, is_silent_without_a_socket)
{
    logged_begin();
    unsetenv("NOTIFY_SOCKET");
    base_notify_started();
    setenv("NOTIFY_SOCKET", "", 1);
    base_notify_started();
    LOGGED_EXPECT(0, "notify_failed");
}

/* A name that is relative, too long or of no socket is logged, and the process goes on. */
Test(notify, logs_a_wrong_socket)
{
    char long_name[200] = {0};
    memset(long_name, '/', sizeof(long_name) - 1);
    const char *const names[] = {"relative", long_name, "/dev/null/none"};
    logged_begin();
    for (size_t i = 0; i < 3; i++) {
        setenv("NOTIFY_SOCKET", names[i], 1);
        base_notify_started();
    }
    LOGGED_EXPECT(3, "event=notify_failed");
    LOGGED_EXPECT(2, "must begin with / or @");
}

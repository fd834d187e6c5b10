#include "tests/unit/lib/http/client.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { WAIT_MS_MAX = 30000 };

int client_open(const char *address, const char *request)
{
    struct sockaddr_in to;
    int port = (int)strtol(strrchr(address, ':') + 1, NULL, 10);
    cr_assert_eq(uv_ip4_addr("127.0.0.1", port, &to), 0);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    cr_assert_eq(send(fd, request, strlen(request), MSG_NOSIGNAL), (ssize_t)strlen(request));
    return fd;
}

const char *client_finish(uv_loop_t *loop, int fd)
{
    static char answer[64 << 10];
    size_t used = 0;
    for (uint64_t began_ns = uv_hrtime();; (void)poll(&(struct pollfd){fd, POLLIN, 0}, 1, 1)) {
        if ((uv_hrtime() - began_ns) / 1000000 > WAIT_MS_MAX)
            cr_assert_fail("the connection stays open");
        uv_run(loop, UV_RUN_NOWAIT);
        ssize_t size = recv(fd, answer + used, sizeof(answer) - 1 - used, MSG_DONTWAIT);
        if (size == 0 || (size < 0 && errno != EAGAIN))
            break;
        used += size > 0 ? (size_t)size : 0;
    }
    answer[used] = '\0';
    close(fd);
    return answer;
}

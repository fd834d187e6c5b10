#include "admin/devcluster/http_port.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/report.h"

enum { HELP_SIZE_MAX = 64 << 10 };

/* Linux lets sockets with SO_REUSEADDR share a port as long as at most one of them listens. This one
 * never does, and is never closed. */
uint16_t admin_http_port_reserve(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    const int one = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return 0;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) == 0 &&
        bind(fd, (const struct sockaddr *)&address, size) == 0 &&
        getsockname(fd, (struct sockaddr *)&address, &size) == 0)
        return ntohs(address.sin_port);
    close(fd);
    return 0;
}

/* Reads until the end, the deadline, or until `text` is full. Ends the text with NUL. */
static void read_all(int fd, uint64_t deadline_ms, char text[HELP_SIZE_MAX])
{
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    size_t used = 0;
    for (uint64_t now_ms = admin_now_ms(); now_ms < deadline_ms; now_ms = admin_now_ms()) {
        if (poll(&readable, 1, (int)(deadline_ms - now_ms)) <= 0)
            continue;
        ssize_t size = read(fd, text + used, HELP_SIZE_MAX - 1 - used);
        if (size <= 0)
            break;
        used += (size_t)size;
    }
    text[used] = '\0';
}

bool admin_http_is_known(const char *binary, unsigned timeout_ms)
{
    char help[HELP_SIZE_MAX] = "";
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) != 0)
        return false;
    pid_t pid = fork();
    if (pid == 0) {
        if (dup2(fds[1], STDOUT_FILENO) >= 0 && dup2(fds[1], STDERR_FILENO) >= 0)
            execl(binary, binary, "--help", (char *)NULL);
        _exit(127);
    }
    close(fds[1]);
    if (pid > 0) {
        read_all(fds[0], admin_now_ms() + timeout_ms, help);
        kill(pid, SIGKILL);
        waitpid(pid, NULL, 0);
    }
    close(fds[0]);
    return strstr(help, "http.listen") != NULL;
}

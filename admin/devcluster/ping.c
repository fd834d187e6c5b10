#include "admin/devcluster/ping.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "lib/base/status.h"

/* A standby answers LOADING, and so does a cluster whose restore has not ended. A router that is still starting may
 * answer LOADING too, but with another text. */
static bool answers(int fd)
{
    static const char ping[] = "PING\r\n", standby[] = "-LOADING this cluster is a standby";
    char reply[256] = "";
    if (send(fd, ping, strlen(ping), MSG_NOSIGNAL) != (ssize_t)strlen(ping))
        return false;
    for (size_t size = 0; size < sizeof(reply) - 1 && strchr(reply, '\n') == NULL; size++) {
        if (recv(fd, reply + size, 1, 0) != 1)
            return false;
    }
    return strcmp(reply, "+PONG\r\n") == 0 || strncmp(reply, standby, strlen(standby)) == 0 ||
           strstr(reply, torc_status_text(TORC_LOADING)) != NULL;
}

bool admin_ping(uint16_t port, unsigned timeout_ms)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval bound = {.tv_sec = timeout_ms / 1000,
                            .tv_usec = (long)(timeout_ms % 1000) * 1000};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    /* The timeout for sending also limits connect. */
    bool good = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &bound, sizeof(bound)) == 0 &&
                setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &bound, sizeof(bound)) == 0 &&
                connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 && answers(fd);
    close(fd);
    return good;
}

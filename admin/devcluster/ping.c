#include "admin/devcluster/ping.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

static bool answers_pong(int fd)
{
    static const char ping[] = "PING\r\n", pong[] = "+PONG\r\n";
    char reply[sizeof(pong)] = "";
    return send(fd, ping, strlen(ping), MSG_NOSIGNAL) == (ssize_t)strlen(ping) &&
           recv(fd, reply, strlen(pong), MSG_WAITALL) > 0 && strcmp(reply, pong) == 0;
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
                connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
                answers_pong(fd);
    close(fd);
    return good;
}

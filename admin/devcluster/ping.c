#include "admin/devcluster/ping.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "admin/cli/text.h"
#include "lib/base/slice.h"

/* Reads the first line of the reply. False: none has come. */
static bool ask(int fd, const char *command, struct admin_text *ret_reply)
{
    *ret_reply = (struct admin_text){""};
    bool good = send(fd, command, strlen(command), MSG_NOSIGNAL) == (ssize_t)strlen(command);
    for (char *at = ret_reply->text; good && strchr(ret_reply->text, '\n') == NULL; at++)
        good = at < ret_reply->text + ADMIN_TEXT_SIZE - 1 && recv(fd, at, 1, 0) == 1;
    return good;
}

/* A standby answers PING with LOADING, and so does a cluster whose restore has not ended. Both still tell the time.
 * A router that is still starting answers LOADING to that command too. */
static bool answers(int fd)
{
    struct admin_text reply;
    if (!ask(fd, "PING\r\n", &reply))
        return false;
    if (!base_starts_with(reply.text, "-LOADING "))
        return strcmp(reply.text, "+PONG\r\n") == 0;
    return ask(fd, "TIME\r\n", &reply) && !base_starts_with(reply.text, "-LOADING ");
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

#include "lib/base/notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/log.h"

/* During a boot the socket's queue may be full for a moment. A receiver that hangs must not hold up
 * the server for good. */
enum { SEND_TIMEOUT_S = 5 };

/* Returns NULL, or why it has failed. */
static const char *send_ready(const char *name)
{
    static const char message[] = "READY=1";
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen(name);
    if ((name[0] != '/' && name[0] != '@') || size >= sizeof(address.sun_path))
        return "it must begin with / or @, and have at most 107 bytes";
    memcpy(address.sun_path, name, size);
    if (name[0] == '@') /* An abstract socket. Its name ends where the address does. */
        address.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return strerror(errno);
    const struct timeval timeout = {.tv_sec = SEND_TIMEOUT_S};
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    ssize_t sent;
    do {
        sent = sendto(fd, message, sizeof(message) - 1, MSG_NOSIGNAL, (struct sockaddr *)&address,
                      (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size));
    } while (sent < 0 && errno == EINTR);
    const char *why = sent < 0 ? strerror(errno) : NULL;
    close(fd);
    return why;
}

void base_notify_started(void)
{
    static bool is_reported; /* torc-setup ends after the first report, and its socket with it. */
    const char *name = getenv("NOTIFY_SOCKET");
    if (is_reported || name == NULL || name[0] == '\0')
        return;
    const char *why = send_ready(name);
    if (why != NULL)
        base_log(BASE_LOG_WARN, "notify_failed", "why=\"cannot send to NOTIFY_SOCKET: %s\"", why);
    is_reported = why == NULL;
}

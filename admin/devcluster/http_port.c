#include "admin/devcluster/http_port.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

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

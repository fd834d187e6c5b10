#include "tests/cluster/lib/ports.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"

/* Returns the bound socket, or -1 if the port is taken. */
static int port_bind(uint16_t port, int type)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    TORC_ASSERT(fd >= 0);
    /* Connections of an earlier test may linger. For UDP, the option would allow a second claim. */
    int reuse = type == SOCK_STREAM;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
        return fd;
    close(fd);
    return -1;
}

/* The claim comes first, because the probe could keep the server of the port's owner from binding. */
static bool port_claim(uint16_t port)
{
    int claim = port_bind(port, SOCK_DGRAM);
    if (claim < 0)
        return false;
    int probe = port_bind(port, SOCK_STREAM);
    close(probe < 0 ? claim : probe);
    return probe >= 0;
}

uint16_t ports_claim(uint32_t count)
{
    uint32_t span = PORTS_LAST - PORTS_FIRST - count;
    /* Tests that run at the same time begin their search at different ports. */
    uint32_t start = (uint32_t)getpid() * 37 % span;
    for (uint32_t tried = 0; tried < span; tried++) {
        uint16_t first = (uint16_t)(PORTS_FIRST + (start + tried) % span);
        uint32_t claimed = 0;
        while (claimed < count && port_claim((uint16_t)(first + claimed)))
            claimed++;
        if (claimed == count)
            return first;
    }
    return 0;
}

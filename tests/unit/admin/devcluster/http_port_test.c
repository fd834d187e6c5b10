#include "admin/devcluster/http_port.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

static bool can_listen(uint16_t port, int reuses)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof(reuses)), 0);
    bool listens =
        bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0 && listen(fd, 1) == 0;
    close(fd);
    return listens;
}

Test(http_port, a_reserved_port_stays_taken_between_servers)
{
    uint16_t port = admin_http_port_reserve();
    cr_assert(port != 0 && port != admin_http_port_reserve());
    for (int start = 0; start < 2; start++) {
        cr_assert_not(can_listen(port, 0));
        cr_assert(can_listen(port, 1));
    }
}

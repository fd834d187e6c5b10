#include "admin/devcluster/http_port.h"

#include <criterion/criterion.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/scratch.h"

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

static bool knows(const char *script, unsigned timeout_ms)
{
    char dir[SCRATCH_PATH_SIZE], path[PATH_MAX];
    scratch_write(scratch_make(dir), "program", script);
    snprintf(path, sizeof(path), "%s/program", dir);
    cr_assert_eq(chmod(path, 0755), 0);
    bool known = admin_http_is_known(path, timeout_ms);
    scratch_remove(dir);
    return known;
}

Test(http_port, only_a_program_that_names_the_setting_knows_it)
{
    cr_assert(knows("#!/bin/sh\n[ \"$1\" = --help ] && echo '  http.listen'\n", 60000));
    cr_assert_not(knows("#!/bin/sh\necho '  resp.listen'\n", 60000));
    cr_assert_not(knows("#!/bin/sh\nexec sleep 1000\n", 50));
    cr_assert_not(admin_http_is_known("/none", 60000));
}

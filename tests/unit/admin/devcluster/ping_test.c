#include "admin/devcluster/ping.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <netinet/in.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The server accepts one connection, and answers the first bytes with `context`, unless it is
 * NULL. */
static int listen_fd;

static void *answer_once(void *context)
{
    char bytes[64];
    int fd = accept(listen_fd, NULL, NULL);
    for (const char *line = context; read(fd, bytes, sizeof(bytes)) > 0 && line != NULL;) {
        size_t size = strcspn(line, "\n");
        (void)!write(fd, line, size + (line[size] != '\0'));
        if (line[size] == '\0' || line[size + 1] == '\0')
            break;
        line += size + 1;
    }
    close(fd);
    return NULL;
}

static bool ping_answered_with(const char *text)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    pthread_t thread;
    listen_fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(bind(listen_fd, (struct sockaddr *)&address, sizeof(address)), 0);
    cr_assert_eq(listen(listen_fd, 1), 0);
    cr_assert_eq(getsockname(listen_fd, (struct sockaddr *)&address, &size), 0);
    cr_assert_eq(pthread_create(&thread, NULL, answer_once, (void *)(uintptr_t)text), 0);
    bool good = admin_ping(ntohs(address.sin_port), 2000);
    pthread_join(thread, NULL);
    close(listen_fd);
    return good;
}

Test(ping, hears_a_pong_or_a_standby_and_nothing_else)
{
    cr_assert(ping_answered_with("-LOADING this cluster is a standby\r\n*2\r\n"));
    cr_assert_not(ping_answered_with("-LOADING the access key is not admitted yet\r\n"));
    cr_assert_not(ping_answered_with("-LOADING no users yet\r\n-LOADING no users yet\r\n"));
    cr_assert(ping_answered_with("+PONG\r\n"));
    cr_assert_not(ping_answered_with("-ERR max number of clients reached\r\n"));
    cr_assert_not(ping_answered_with("+OK\r\n"));
    cr_assert_not(ping_answered_with("+PONG"));
    cr_assert_not(ping_answered_with(NULL));
}

/* Without a server, admin_ping fails instead of waiting. */
Test(ping, no_server_is_a_failure)
{
    cr_assert_not(admin_ping(1, 1000));
}

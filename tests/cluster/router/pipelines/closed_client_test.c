/* A client sends a pipeline and closes its socket without reading, with real processes. All commands
 * are carried out, also those behind a command that makes the router wait. */
#include <arpa/inet.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum { TIMEOUT_MS = 60000, ROUNDS = 10, LARGE_SIZE = 3 << 20, PADDING_SIZE = 30000 };

static struct cluster cluster;
static struct client *observer;
static int64_t expected; /* The value of the key "count" when all that was sent is done. */

static int connect_to_router(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(cluster.port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CLUSTER_CHECK(fd >= 0);
    CLUSTER_CHECK(connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    return fd;
}

/* Sends the commands and an INCR, ROUNDS times in one write. */
static void rounds_send(int fd, const char *commands)
{
    char text[4096];
    size_t size = 0;
    for (int i = 0; i < ROUNDS; i++)
        size +=
            (size_t)snprintf(text + size, sizeof(text) - size, "%s\r\nINCR count\r\n", commands);
    CLUSTER_CHECK(size < sizeof(text) && write(fd, text, size) == (ssize_t)size);
    expected += ROUNDS;
}

static bool has_arrived(void *fd)
{
    int unsent;
    CLUSTER_CHECK(ioctl(*(int *)fd, SIOCOUTQ, &unsent) == 0);
    return unsent == 0;
}

/* With `resets`, the socket sends a reset at once, as it does when it has unread replies. */
static void close_socket(int fd, bool resets)
{
    struct linger linger = {.l_onoff = resets};
    cluster_wait(has_arrived, &fd, TIMEOUT_MS, "the pipeline to arrive");
    CLUSTER_CHECK(setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger)) == 0);
    CLUSTER_CHECK(close(fd) == 0);
}

static bool observer_is_alone(void *context)
{
    static const char line[] = "connected_clients:1\r\n";
    struct client_answer answer = client_command(observer, "INFO", "clients", NULL);
    (void)context;
    return memmem(answer.bytes.data, answer.bytes.size, line, strlen(line)) != NULL;
}

static bool is_counted(void *context)
{
    struct client_answer answer = client_command(observer, "INCRBY", "count", "0", NULL);
    (void)context;
    return answer.outcome == CLIENT_OK && answer.integer == expected;
}

/* The router also frees the connection afterwards. */
static void expect_all_done(const char *what)
{
    cluster_wait(is_counted, NULL, TIMEOUT_MS, what);
    cluster_wait(observer_is_alone, NULL, TIMEOUT_MS, "the end of the connection");
}

static void commands_that_wait_cut_nothing_off(void)
{
    static const char *const commands[] = {
        "PUBLISH news changed",
        "EVAL \"return redis.call('GET', 'count')\" 0",
        "MULTI\r\nSET a 1\r\nSET b 2\r\nPUBLISH news changed\r\nEXEC",
        "WATCH a\r\nMULTI\r\nRENAME a b\r\nEXEC",
        "SELECT 1\r\nSET a 1\r\nFLUSHDB\r\nSWAPDB 1 2\r\nSELECT 0",
        "KEYS *\r\nSCAN 0\r\nDBSIZE\r\nRANDOMKEY",
        "SUBSCRIBE news\r\nUNSUBSCRIBE",
        "CLIENT PAUSE 5",
        "GET large\r\nNONSENSE",
    };
    for (size_t i = 0; i < 2 * sizeof(commands) / sizeof(commands[0]); i++) {
        int fd = connect_to_router();
        rounds_send(fd, commands[i / 2]);
        close_socket(fd, i % 2 == 1);
        expect_all_done(commands[i / 2]);
    }
}

/* The router does not read while a command waits. So later commands are still in the socket when the
 * reset comes. */
static void commands_in_the_socket_are_read(void)
{
    static char padding[PADDING_SIZE];
    char reply;
    int fd = connect_to_router();
    memset(padding, '\n', sizeof(padding));
    CLUSTER_CHECK(client_command(observer, "CLIENT", "PAUSE", "600000", "WRITE", NULL).outcome ==
                  CLIENT_OK);
    rounds_send(fd, "PING\r\nPUBLISH news changed");
    CLUSTER_CHECK(read(fd, &reply, 1) == 1);
    CLUSTER_CHECK(write(fd, padding, sizeof(padding)) == sizeof(padding));
    rounds_send(fd, "PUBLISH news changed");
    close_socket(fd, false);
    CLUSTER_CHECK(client_command(observer, "CLIENT", "UNPAUSE", NULL).outcome == CLIENT_OK);
    expect_all_done("commands that were in the socket");
}

int main(void)
{
    const struct cluster_options options = {.sets = {"request_timeout_ms=50s"}};
    const struct base_bytes set[] = {base_bytes_text("SET"), base_bytes_text("large"),
                                     base_bytes_of(calloc(1, LARGE_SIZE), LARGE_SIZE)};
    cluster_start(&cluster, &options);
    observer = client_open(cluster.port, TIMEOUT_MS);
    CLUSTER_CHECK(client_call(observer, 3, set).outcome == CLIENT_OK);
    free((void *)(uintptr_t)set[2].data);
    commands_that_wait_cut_nothing_off();
    commands_in_the_socket_are_read();
    client_close(observer);
    cluster_stop(&cluster);
    return 0;
}

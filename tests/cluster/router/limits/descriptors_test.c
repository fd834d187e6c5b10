/*
 * Real processes start with low limits of open files. They raise the soft limit by themselves.
 * Under a low hard limit, the router serves as many clients as it can, and gives the others an
 * error.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    LOW = 256,
    MANY = 1500, /* More than Debian's usual limit for a process. */
    CLIENT_S = 30,
    ANSWER_SIZE_MAX = 128,
};

static struct rlimit limits_get(void)
{
    struct rlimit limit;
    CLUSTER_CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    return limit;
}

static void limits_set(rlim_t soft, rlim_t hard)
{
    const struct rlimit limit = {.rlim_cur = soft, .rlim_max = hard};
    CLUSTER_CHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0);
}

static int connect_to(uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct timeval timeout = {.tv_sec = CLIENT_S};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CLUSTER_CHECK(fd >= 0);
    CLUSTER_CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0);
    CLUSTER_CHECK(connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    return fd;
}

/* Returns true if a new client is served. Otherwise the client must get the error about the
 * limit. */
static bool is_served(int fd)
{
    static const char refusal[] = "-ERR max number of clients reached\r\n";
    char answer[ANSWER_SIZE_MAX] = "";
    CLUSTER_CHECK(send(fd, "PING\r\n", 6, MSG_NOSIGNAL) == 6);
    if (recv(fd, answer, sizeof(answer) - 1, 0) <= 0)
        cluster_fail("the router closed a client without an error");
    if (strcmp(answer, "+PONG\r\n") != 0 && strcmp(answer, refusal) != 0)
        cluster_fail("PING is answered %s", answer);
    return answer[0] == '+';
}

/* Connects `count` clients at once. Returns how many of them are served. */
static size_t clients_served(uint16_t port, size_t count)
{
    int *fds = calloc(count, sizeof(*fds));
    size_t served = 0;
    CLUSTER_CHECK(fds != NULL);
    for (size_t i = 0; i < count; i++) {
        fds[i] = connect_to(port);
        served += is_served(fds[i]);
    }
    for (size_t i = 0; i < count; i++)
        close(fds[i]);
    free(fds);
    return served;
}

/* INFO reports how many clients the router accepts now, not the value of the setting. */
static void check_clients_max(uint16_t port, const char *line)
{
    struct client *client = client_open(port, CLIENT_S * 1000);
    struct client_answer answer = client_command(client, "INFO", "clients", NULL);
    if (memmem(answer.bytes.data, answer.bytes.size, line, strlen(line)) == NULL)
        cluster_fail("INFO clients lacks %s: %.*s", line, (int)answer.bytes.size,
                     (const char *)answer.bytes.data);
    client_close(client);
}

static void write_and_read(uint16_t port)
{
    struct client *client = client_open(port, CLIENT_S * 1000);
    while (client_command(client, "SET", "key", "value", NULL).outcome != CLIENT_OK)
        ;
    struct client_answer answer = client_command(client, "GET", "key", NULL);
    CLUSTER_CHECK(client_answer_is(&answer, "value"));
    client_close(client);
}

static void low_soft_limit(void)
{
    static struct cluster cluster;
    struct cluster_options options = {.nodes = 3, .shards = 1};
    struct rlimit before = limits_get();
    limits_set(LOW, before.rlim_max);
    cluster_start(&cluster, &options);
    limits_set(before.rlim_max, before.rlim_max);
    CLUSTER_CHECK(clients_served(cluster.port, MANY) == MANY);
    check_clients_max(cluster.port, "maxclients:10000\r\n");
    write_and_read(cluster.port);
    CLUSTER_CHECK(!cluster_log_says(&cluster, "r1", "open_files_limited"));
    CLUSTER_CHECK(!cluster_log_says(&cluster, "s1", "open_files_limited"));
    cluster_stop(&cluster);
}

static void low_hard_limit(void)
{
    static struct cluster cluster;
    struct cluster_options options = {.nodes = 3, .shards = 1};
    limits_set(LOW, LOW); /* Permanent, also for this process. */
    cluster_start(&cluster, &options);
    CLUSTER_CHECK(cluster_log_says(&cluster, "r1", "clients_max is lowered from 10000 to 192"));
    CLUSTER_CHECK(cluster_log_says(&cluster, "s1", "event=open_files_limited"));
    CLUSTER_CHECK(cluster_log_says(&cluster, "s1", "LimitNOFILE="));
    check_clients_max(cluster.port, "maxclients:192\r\n");
    size_t count = LOW - 32, served = clients_served(cluster.port, count);
    if (served < LOW / 2 || served == count)
        cluster_fail("%zu of %zu clients are served", served, count);
    write_and_read(cluster.port);
    cluster_stop(&cluster);
}

int main(void)
{
    low_soft_limit();
    low_hard_limit();
    return 0;
}

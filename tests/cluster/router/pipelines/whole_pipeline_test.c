/* Programs write a whole pipeline before they read the first reply, with real processes. A million
 * GETs are all answered. A pipeline above the limit ends with an error instead of hanging. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    KEYS = 1000,
    VALUE_SIZE = 100,
    GETS = 1000000,
    GETS_TOO_MANY = 3000000, /* Too many for INPUT_MAX, even with the room that replies make. */
    TIMEOUT_S = 120,
    LINE_SIZE = 256,
};

#define INPUT_MAX "client_input_max=4MiB"

static FILE *connect_to(uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct timeval timeout = {.tv_sec = TIMEOUT_S};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CLUSTER_CHECK(fd >= 0);
    CLUSTER_CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0);
    CLUSTER_CHECK(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) == 0);
    CLUSTER_CHECK(connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    FILE *stream = fdopen(fd, "r+");
    CLUSTER_CHECK(stream != NULL);
    return stream;
}

/* Writes the keys. The value of a key is its number, with leading zeroes. */
static void values_write(uint16_t port)
{
    struct client *client = client_open(port, TIMEOUT_S * 1000);
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16], value[VALUE_SIZE + 1];
        snprintf(key, sizeof(key), "k%u", i);
        snprintf(value, sizeof(value), "%0*u", VALUE_SIZE, i);
        while (client_command(client, "SET", key, value, NULL).outcome != CLIENT_OK)
            ;
    }
    client_close(client);
}

/* Writes the whole pipeline before anything is read. */
static void pipeline_write(FILE *stream, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];
        int size = snprintf(key, sizeof(key), "k%u", i % KEYS);
        if (fprintf(stream, "*2\r\n$3\r\nGET\r\n$%d\r\n%s\r\n", size, key) < 0)
            cluster_fail("the router takes no more after %u of %u commands", i, count);
    }
    if (fflush(stream) != 0)
        cluster_fail("the router does not take the end of %u commands", count);
}

/* Reads up to `count` correct replies, and returns their number. If there are fewer, `line` has the
 * first wrong one, or is empty at the end of the stream. */
static unsigned replies_read(FILE *stream, unsigned count, char line[LINE_SIZE])
{
    for (unsigned i = 0; i < count; i++) {
        char value[VALUE_SIZE + 1];
        line[0] = '\0';
        if (fgets(line, LINE_SIZE, stream) == NULL || line[0] != '$')
            return i;
        CLUSTER_CHECK(fgets(line, LINE_SIZE, stream) != NULL);
        snprintf(value, sizeof(value), "%0*u", VALUE_SIZE, i % KEYS);
        if (strncmp(line, value, VALUE_SIZE) != 0 || strcmp(line + VALUE_SIZE, "\r\n") != 0)
            cluster_fail("GET %u of %u is answered %s", i, count, line);
    }
    return count;
}

static void million_gets_are_answered(void)
{
    static struct cluster cluster;
    struct cluster_options options = {.nodes = 3, .shards = 3};
    char line[LINE_SIZE];
    cluster_start(&cluster, &options);
    values_write(cluster.port);
    FILE *stream = connect_to(cluster.port);
    uint64_t began_ms = cluster_now_ms();
    pipeline_write(stream, GETS);
    uint64_t written_ms = cluster_now_ms();
    unsigned count = replies_read(stream, GETS, line);
    if (count != GETS)
        cluster_fail("after %u of %d replies comes '%s'", count, GETS, line);
    printf("%d GETs: written in %llu ms, read in %llu ms\n", GETS,
           (unsigned long long)(written_ms - began_ms),
           (unsigned long long)(cluster_now_ms() - written_ms));
    fclose(stream);
    cluster_stop(&cluster);
}

static void pipeline_above_the_limit_ends(void)
{
    static struct cluster cluster;
    struct cluster_options options = {.nodes = 3, .shards = 1, .sets = {INPUT_MAX}};
    char line[LINE_SIZE];
    cluster_start(&cluster, &options);
    values_write(cluster.port);
    FILE *stream = connect_to(cluster.port);
    pipeline_write(stream, GETS_TOO_MANY);
    unsigned count = replies_read(stream, GETS_TOO_MANY, line);
    if (strncmp(line, "-ERR more than client_input_max bytes", 37) != 0)
        cluster_fail("after %u of %d replies comes '%s'", count, GETS_TOO_MANY, line);
    CLUSTER_CHECK(fgets(line, LINE_SIZE, stream) == NULL);
    CLUSTER_CHECK(cluster_log_says(&cluster, "r1", "event=client_closed"));
    struct client *client = client_open(cluster.port, TIMEOUT_S * 1000);
    struct client_answer answer = client_command(client, "INFO", "stats", NULL);
    const char counter[] = "clients_closed_for_output:1\r\n";
    CLUSTER_CHECK(memmem(answer.bytes.data, answer.bytes.size, counter, strlen(counter)) != NULL);
    client_close(client);
    fclose(stream);
    cluster_stop(&cluster);
}

int main(void)
{
    million_gets_are_answered();
    pipeline_above_the_limit_ends();
    return 0;
}

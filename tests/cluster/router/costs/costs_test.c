/*
 * Small commands on large values, with real processes. Those that Redis runs in milliseconds succeed,
 * a transaction past a limit gets an error and does nothing, and the nodes need little memory for all
 * of them. Large answers do not make the request records pass their limit.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    TIMEOUT_S = 120,
    LAST_BIT = (64 << 20) - 1, /* The last bit of the largest value. */
    COMMANDS = 4000,
    NODE_MEMORY_MAX_MIB = 1024, /* More than a node has at the start. */
    RECORDS_MAX = 16 << 20,
    LINE_SIZE = 512,
};

struct connection {
    FILE *in, *out;
    char error[LINE_SIZE]; /* The last error among the replies. */
    long long integer;     /* The last integer. */
};

static struct connection connection_open(const struct cluster *cluster)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(cluster->port)};
    struct timeval timeout = {.tv_sec = TIMEOUT_S};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CLUSTER_CHECK(fd >= 0);
    CLUSTER_CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0);
    CLUSTER_CHECK(connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    struct connection connection = {.in = fdopen(fd, "r"), .out = fdopen(dup(fd), "w")};
    CLUSTER_CHECK(connection.in != NULL && connection.out != NULL);
    return connection;
}

static void connection_close(struct connection *connection)
{
    fclose(connection->in);
    fclose(connection->out);
}

/* Sends the commands so far, and reads `count` replies. Returns the number of errors in them. */
static unsigned replies_read(struct connection *connection, long long count)
{
    char line[LINE_SIZE];
    unsigned errors = 0;
    CLUSTER_CHECK(fflush(connection->out) == 0);
    for (; count > 0; count--) {
        CLUSTER_CHECK(fgets(line, sizeof(line), connection->in) != NULL);
        long long number = strtoll(line + 1, NULL, 10);
        if (line[0] == '-') {
            memcpy(connection->error, line, sizeof(line));
            errors++;
        } else if (line[0] == ':') {
            connection->integer = number;
        } else if (line[0] == '*' && number > 0) {
            count += number;
        }
        for (long long i = 0; line[0] == '$' && number >= 0 && i < number + 2; i++)
            CLUSTER_CHECK(getc_unlocked(connection->in) != EOF);
    }
    return errors;
}

/* Reads replies that must have no error. Returns the last integer. */
static long long replies_expect(struct connection *connection, long long count)
{
    if (replies_read(connection, count) > 0)
        cluster_fail("a command has failed: %s", connection->error);
    return connection->integer;
}

/* A node that needs more memory ends, and the test with it, before the machine suffers. */
static void memory_cap(const struct cluster *cluster)
{
    static const char *const nodes[] = {"s1", "s2", "s3"};
    for (size_t i = 0; i < 3; i++) {
        char path[64];
        unsigned long pages;
        pid_t pid = cluster_process(cluster, nodes[i]).pid;
        snprintf(path, sizeof(path), "/proc/%d/statm", (int)pid);
        FILE *file = fopen(path, "r");
        CLUSTER_CHECK(file != NULL && fscanf(file, "%lu", &pages) == 1);
        fclose(file);
        rlim_t most = pages * (rlim_t)getpagesize() + ((rlim_t)NODE_MEMORY_MAX_MIB << 20);
        CLUSTER_CHECK(prlimit(pid, RLIMIT_AS, &(struct rlimit){most, most}, NULL) == 0);
        CLUSTER_CHECK(prlimit(pid, RLIMIT_CORE, &(struct rlimit){0, 0}, NULL) == 0);
    }
}

/* Sets and reads bits of two large values in turn, from bit `first` on. The keys are `a` and `b`. */
static void bits_change(struct connection *connection, const char *a, const char *b, unsigned first)
{
    for (unsigned i = 0; i < COMMANDS / 2; i++) {
        const char *key = i % 2 == 0 ? a : b;
        unsigned bit = first + i / 2 * 60000;
        fprintf(connection->out, "SETBIT %s %u 1\r\nGETBIT %s %u\r\n", key, bit, key, bit);
    }
}

static void changes_of_few_values(struct connection *connection, const char *a, const char *b)
{
    fprintf(connection->out, "SETBIT %s %u 1\r\nSETBIT %s %u 1\r\n", a, LAST_BIT, b, LAST_BIT);
    replies_expect(connection, 2);
    bits_change(connection, a, b, 1);
    CLUSTER_CHECK(replies_expect(connection, COMMANDS) == 1);
    fprintf(connection->out, "MULTI\r\n");
    bits_change(connection, a, b, 2);
    fprintf(connection->out, "EXEC\r\n");
    CLUSTER_CHECK(replies_expect(connection, COMMANDS + 2) == 1);
    fprintf(
        connection->out,
        "EVAL \"for i = 0, 9999 do redis.call('SETBIT', KEYS[1], 6000 * i + 3, 1) end\" 1 %s\r\n"
        "BITCOUNT %s\r\n",
        a, a);
    CLUSTER_CHECK(replies_expect(connection, 2) == 1 + COMMANDS / 2 + 10000);
}

static void appends(struct connection *connection)
{
    fprintf(connection->out, "MULTI\r\n");
    for (unsigned i = 0; i < COMMANDS; i++)
        fprintf(connection->out, "APPEND log %01024u\r\n", i);
    fprintf(connection->out, "EXEC\r\n");
    CLUSTER_CHECK(replies_expect(connection, COMMANDS + 2) == COMMANDS * 1024);
}

static void transaction_past_the_limit(struct connection *connection)
{
    fprintf(connection->out, "MULTI\r\n");
    for (unsigned i = 0; i < COMMANDS; i++)
        fprintf(connection->out, "SETBIT new%u %u 1\r\n", i, LAST_BIT);
    fprintf(connection->out, "EXEC\r\nEXISTS new0 new1 new2\r\n");
    CLUSTER_CHECK(replies_read(connection, COMMANDS + 3) == 1);
    CLUSTER_CHECK(strstr(connection->error, "too large, and nothing was done") != NULL);
    CLUSTER_CHECK(connection->integer == 0);
}

/* Each command is within the limits, and all together are not. */
static void costly_pipelines(struct connection *connection)
{
    enum { KEYS = 40 };
    for (unsigned i = 0; i < KEYS; i++)
        fprintf(connection->out, "SETBIT {p}%u %u 1\r\n", i, LAST_BIT);
    replies_expect(connection, KEYS);
    for (unsigned i = 0; i < KEYS; i++)
        fprintf(connection->out, "SETBIT {p}0 %u 1\r\nBITCOUNT {p}0\r\n", i);
    CLUSTER_CHECK(replies_expect(connection, 2 * KEYS) == KEYS + 1);
    fprintf(connection->out, "DEL");
    for (unsigned i = 0; i < KEYS; i++)
        fprintf(connection->out, " {p}%u", i);
    fprintf(connection->out, "\r\n");
    CLUSTER_CHECK(replies_expect(connection, 1) == KEYS);
}

/* Sends a command for each of the keys PREFIX0, PREFIX1 and so on. */
static void each_key(struct connection *connection, const char *before, const char *prefix,
                     unsigned keys, const char *after)
{
    for (unsigned i = 0; i < keys; i++)
        fprintf(connection->out, "%s %s%u%s", before, prefix, i, after);
}

/* Runs such commands in one transaction, and returns the last integer. */
static long long exec_for_each_key(struct connection *connection, const char *command,
                                   const char *prefix, unsigned keys, const char *arguments)
{
    fprintf(connection->out, "MULTI\r\n");
    each_key(connection, command, prefix, keys, arguments);
    fprintf(connection->out, "EXEC\r\n");
    connection->integer = -100;
    return replies_expect(connection, keys + 2);
}

/* Small changes of many values of 1 MiB, which have more together than a request may write. */
static void changes_of_many_values(struct connection *connection, const char *prefix, unsigned keys)
{
    each_key(connection, "SETRANGE", prefix, keys, " 1048575 x\r\n");
    replies_expect(connection, keys);
    CLUSTER_CHECK(exec_for_each_key(connection, "EXPIRE", prefix, keys, " 3600\r\n") == 1);
    CLUSTER_CHECK(exec_for_each_key(connection, "PERSIST", prefix, keys, "\r\n") == 1);
    CLUSTER_CHECK(exec_for_each_key(connection, "SETBIT", prefix, keys, " 4000000 1\r\n") == 0);
    CLUSTER_CHECK(exec_for_each_key(connection, "APPEND", prefix, keys, " y\r\n") == 1048577);
    CLUSTER_CHECK(exec_for_each_key(connection, "GETBIT", prefix, keys, " 4000000\r\n") == 1);
    CLUSTER_CHECK(exec_for_each_key(connection, "DEL", prefix, keys, "\r\n") == 1);
}

/* Commands that need no bytes of their values, on more values in one shard than a request may read. */
static void heads_of_many_values(struct connection *connection)
{
    enum { KEYS = 50 };
    each_key(connection, "SETRANGE", "{h}", KEYS, " 8388607 x\r\n");
    replies_expect(connection, KEYS);
    each_key(connection, "WATCH", "{h}", KEYS, "\r\n");
    replies_expect(connection, KEYS);
    CLUSTER_CHECK(exec_for_each_key(connection, "EXPIRE", "{h}", KEYS, " 3600\r\n") == 1);
    CLUSTER_CHECK(exec_for_each_key(connection, "TTL", "{h}", KEYS, "\r\n") > 0);
    CLUSTER_CHECK(exec_for_each_key(connection, "STRLEN", "{h}", KEYS, "\r\n") == 8388608);
    exec_for_each_key(connection, "TYPE", "{h}", KEYS, "\r\n");
    fprintf(connection->out,
            "EVAL \"local n = 0 for i = 0, %d do local key = '{h}' .. i "
            "if redis.call('TTL', key) > 0 and redis.call('TYPE', key).ok == 'string' then "
            "n = n + redis.call('STRLEN', key) * redis.call('PERSIST', key) * "
            "redis.call('EXPIRE', key, 9999) end end return n\" 0\r\n",
            KEYS - 1);
    CLUSTER_CHECK(replies_expect(connection, 1) == KEYS * 8388608LL);
    /* A router fetches the values of declared keys ahead, which must not make the script fail. */
    fprintf(connection->out,
            "EVAL \"local n = 0 for _, key in ipairs(KEYS) do "
            "n = n + redis.call('EXPIRE', key, 8888) end return n\" %d",
            KEYS);
    each_key(connection, "", "{h}", KEYS, "");
    fprintf(connection->out, "\r\n");
    CLUSTER_CHECK(replies_expect(connection, 1) == KEYS);
    fprintf(connection->out, "EXISTS");
    each_key(connection, "", "{h}", KEYS, "");
    fprintf(connection->out, "\r\n");
    CLUSTER_CHECK(replies_expect(connection, 1) == KEYS);
    /* In a transaction, these two cannot fall back to one request for each key. */
    fprintf(connection->out, "MULTI\r\nMSET");
    each_key(connection, "", "{h}", KEYS - 10, " small");
    fprintf(connection->out, "\r\nDEL");
    each_key(connection, "", "{h}", KEYS, "");
    fprintf(connection->out, "\r\nEXEC\r\n");
    CLUSTER_CHECK(replies_expect(connection, 4) == KEYS);
}

static double router_cpu_s(const struct cluster *cluster)
{
    clockid_t clock;
    struct timespec time;
    CLUSTER_CHECK(clock_getcpuclockid(cluster_process(cluster, "r1").pid, &clock) == 0);
    CLUSTER_CHECK(clock_gettime(clock, &time) == 0);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

/* The router runs these commands itself. With a copy of the value for each, it needs 20 s or more. */
static void changes_on_the_router(const struct cluster *cluster, struct connection *connection)
{
    enum { ROUNDS = 10000 };
    double before_s = router_cpu_s(cluster);
    fprintf(connection->out, "SETBIT {r}a %u 1\r\nEXPIRE {r}a 3600\r\nMULTI\r\n", LAST_BIT);
    for (unsigned i = 0; i < ROUNDS; i++)
        fprintf(connection->out,
                "BITFIELD {r}a INCRBY u8 #%u 1\r\nRENAME {r}a {r}b\r\nRENAME {r}b {r}a\r\n", i);
    fprintf(connection->out, "EXEC\r\nBITCOUNT {r}a\r\n");
    CLUSTER_CHECK(replies_expect(connection, 3 * ROUNDS + 5) == ROUNDS + 1);
    fprintf(connection->out, "TTL {r}a\r\n");
    CLUSTER_CHECK(replies_expect(connection, 1) > 0);
    CLUSTER_CHECK(router_cpu_s(cluster) - before_s < 5);
}

/* Together the scripts need more than clients_size_max, so they must take turns. */
static void large_scripts_at_once(const struct cluster *cluster)
{
    enum { CLIENTS = 12 };
    struct connection clients[CLIENTS];
    for (unsigned i = 0; i < CLIENTS; i++) {
        clients[i] = connection_open(cluster);
        fprintf(clients[i].out,
                "EVAL \"for i = 1, 20 do redis.call('SETBIT', ARGV[1] .. i, %u, 1) end "
                "for i = 1, 20 do redis.call('DEL', ARGV[1] .. i) end "
                "return redis.call('INCR', ARGV[1])\" 0 script%u.\r\n",
                LAST_BIT, i);
    }
    for (unsigned i = 0; i < CLIENTS; i++)
        CLUSTER_CHECK(fflush(clients[i].out) == 0);
    for (unsigned i = 0; i < CLIENTS; i++) {
        CLUSTER_CHECK(replies_expect(&clients[i], 1) == 1);
        connection_close(&clients[i]);
    }
}

static json_int_t records_size_max(const struct cluster *cluster)
{
    json_t *status = cluster_status(cluster), *group, *replica;
    json_int_t most = 0;
    size_t g, r;
    json_array_foreach(json_object_get(status, "groups"), g, group)
    {
        json_array_foreach(json_object_get(group, "replicas"), r, replica)
        {
            json_int_t size = json_integer_value(json_object_get(replica, "records_bytes"));
            most = size > most ? size : most;
        }
    }
    json_decref(status);
    return most;
}

static void large_answers(void)
{
    enum { CLIENTS = 30 };
    static struct cluster cluster;
    struct connection clients[CLIENTS];
    unsigned errors = 0;
    cluster_start(&cluster, &(struct cluster_options){
                                .sets = {"records_bytes_max=16MiB", "request_timeout_ms=3000"}});
    for (size_t i = 0; i < CLIENTS; i++)
        clients[i] = connection_open(&cluster);
    fprintf(clients[0].out, "SETRANGE large %u x\r\n", 1 << 20);
    replies_expect(&clients[0], 1);
    for (size_t i = 0; i < CLIENTS; i++) {
        fprintf(clients[i].out, "GETEX large EX 3600\r\n");
        CLUSTER_CHECK(fflush(clients[i].out) == 0);
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        errors += replies_read(&clients[i], 1);
        CLUSTER_CHECK(records_size_max(&cluster) <= RECORDS_MAX);
        connection_close(&clients[i]);
    }
    CLUSTER_CHECK(errors < CLIENTS);
    cluster_stop(&cluster);
}

int main(void)
{
    static struct cluster cluster;
    /* A slow machine must not make commands fail. With a tenth of a processor, a node needs over a second for one entry
     * with these values. By the default timeout, the others would then take its leadership away again and again. */
    cluster_start(&cluster, &(struct cluster_options){.sets = {"request_timeout_ms=50000",
                                                               "election_timeout_ms=5000",
                                                               "silence_timeout_ms=5000"}});
    memory_cap(&cluster);
    struct connection connection = connection_open(&cluster);
    appends(&connection);
    changes_of_few_values(&connection, "{one}a", "{one}b");
    changes_of_few_values(&connection, "bitmap1", "bitmap2");
    transaction_past_the_limit(&connection);
    costly_pipelines(&connection);
    changes_of_many_values(&connection, "{m}", 70);
    changes_of_many_values(&connection, "m", 120);
    heads_of_many_values(&connection);
    changes_on_the_router(&cluster, &connection);
    large_scripts_at_once(&cluster);
    connection_close(&connection);
    cluster_wait_converged(&cluster, TIMEOUT_S * 1000);
    cluster_stop(&cluster);
    large_answers();
    return 0;
}

/* full_disk_test LIBRARY -- how a cluster behaves for clients, operators and nodes while its disks
 * are nearly full. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/shard/disk/disks.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

/* Sizes for disks of 10 GiB. A tenth must be free, and also room for the log's next segment. */
enum {
    PLENTY_MIB = 5000,
    TAKEN_MIB = 1030,
    LOW_MIB = 900,
    SPENT_MIB = 200,
    CLIENT_MS = 20000,
    WAIT_MS = 30000,
    FULL_STATUS = 73,
};

struct test {
    struct cluster cluster;
    struct client *client;
};

static void set_free_all(const struct cluster *cluster, unsigned mib)
{
    for (uint32_t node = 1; node <= 3; node++)
        disks_set_free(cluster, node, mib);
}

/* Returns true once every SET is refused. The keys belong to all shards. */
static bool writes_are_refused(void *context)
{
    struct test *test = context;
    static const char *const keys[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        struct client_answer answer = client_command(test->client, "SET", keys[i], "value", NULL);
        if (answer.outcome != CLIENT_REFUSED)
            return false;
        CLUSTER_CHECK(memmem(answer.bytes.data, answer.bytes.size, "MISCONF shard ", 14) != NULL);
        CLUSTER_CHECK(memmem(answer.bytes.data, answer.bytes.size, " is nearly full (", 17) !=
                      NULL);
    }
    return true;
}

static bool writes_succeed(void *context)
{
    struct test *test = context;
    static const char *const keys[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (client_command(test->client, "SET", keys[i], "value", NULL).outcome != CLIENT_OK)
            return false;
    }
    return true;
}

static void expect(struct test *test, const char *command, const char *key, int64_t integer)
{
    struct client_answer answer = client_command(test->client, command, key, NULL);
    if (answer.outcome != CLIENT_OK || answer.integer != integer)
        cluster_fail("%s %s: outcome %d, %lld", command, key, (int)answer.outcome,
                     (long long)answer.integer);
}

static bool has_expired(void *context)
{
    struct test *test = context;
    struct client_answer answer = client_command(test->client, "EXISTS", "c", NULL);
    return answer.outcome == CLIENT_OK && answer.integer == 0;
}

static void reads_and_deletes_succeed(struct test *test)
{
    struct client_answer answer = client_command(test->client, "GET", "a", NULL);
    CLUSTER_CHECK(client_answer_is(&answer, "value"));
    expect(test, "DEL", "b", 1);
    expect(test, "EXISTS", "b", 0);
    answer = client_command(test->client, "PEXPIRE", "c", "1", NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_OK && answer.integer == 1);
    cluster_wait(has_expired, test, WAIT_MS, "a key expires");
}

static void all_disks_are_full(struct test *test)
{
    CLUSTER_CHECK(writes_succeed(test));
    set_free_all(&test->cluster, LOW_MIB);
    cluster_wait(writes_are_refused, test, WAIT_MS, "writes are refused");
    reads_and_deletes_succeed(test);
    /* After a restart, the nodes report the full disk at once, and serve. */
    cluster_down(&test->cluster);
    cluster_up(&test->cluster);
    CLUSTER_CHECK(cluster_log_says(&test->cluster, "s1", "event=disk_nearly_full"));
    cluster_wait(writes_are_refused, test, WAIT_MS, "writes are refused after a start");
    expect(test, "EXISTS", "a", 1);
    set_free_all(&test->cluster, PLENTY_MIB);
    cluster_wait(writes_succeed, test, WAIT_MS, "writes go on when there is room");
    cluster_wait_logged(&test->cluster, "s1", "event=disk_has_room", WAIT_MS);
}

/* Free space that the log is about to use does not count as free. */
static void reserved_space_is_not_free(struct test *test)
{
    set_free_all(&test->cluster, TAKEN_MIB);
    cluster_wait(writes_are_refused, test, WAIT_MS,
                 "writes are refused when the log needs the free space");
    set_free_all(&test->cluster, PLENTY_MIB);
    cluster_wait(writes_succeed, test, WAIT_MS, "writes go on when there is room again");
}

static bool leads_nothing(void *context)
{
    struct test *test = context;
    for (uint32_t group = 1; group <= 3; group++) {
        uint32_t leader = cluster_leader(&test->cluster, group);
        if (leader == 0 || leader == 2)
            return false;
    }
    return true;
}

static void one_disk_is_full(struct test *test)
{
    disks_set_free(&test->cluster, 2, LOW_MIB);
    cluster_wait(leads_nothing, test, WAIT_MS, "a node without room leads nothing");
    CLUSTER_CHECK(writes_succeed(test));
    disks_set_free(&test->cluster, 2, SPENT_MIB);
    cluster_wait(writes_are_refused, test, WAIT_MS, "writes wait for a node without reserve");
    reads_and_deletes_succeed(test);
    cluster_signal(&test->cluster, "s2", SIGKILL);
    cluster_wait(writes_succeed, test, WAIT_MS, "a node that is stopped does not count");
}

/* A start that fails only for lack of space has its own exit status, so that supervisors try
 * again. */
static void start_on_a_full_disk(struct test *test, const char *wrapper)
{
    char settings[SCRATCH_PATH_SIZE + 16], output[8192];
    const char *argv[] = {wrapper, "--config", settings, NULL};
    snprintf(settings, sizeof(settings), "%s/s2.yaml", test->cluster.dir);
    disks_set_free(&test->cluster, 2, 0);
    int code = cluster_program(output, sizeof(output), argv);
    if (code != FULL_STATUS || strstr(output, "the disk is full: 0 bytes are free") == NULL)
        cluster_fail("a start without room: exit status %d\n%s", code, output);
    disks_set_free(&test->cluster, 2, SPENT_MIB);
    cluster_restart(&test->cluster, "s2");
}

int main(int argc, char **argv)
{
    struct test test;
    CLUSTER_CHECK(argc == 2);
    const char *wrapper = disks_cluster_start(&test.cluster, 3 /* shards */, argv[1]);
    test.client = client_open(test.cluster.port, CLIENT_MS);
    all_disks_are_full(&test);
    reserved_space_is_not_free(&test);
    one_disk_is_full(&test);
    start_on_a_full_disk(&test, wrapper);
    client_close(test.client);
    cluster_stop(&test.cluster);
    return 0;
}

/*
 * clocks_test LIBRARY -- runs nodes with wrong wall clocks. One wrong clock must end no time to live
 * early. After all clocks were ahead, absolute expiries and a backup must keep the times to live,
 * and so must moves. Nodes that do not know the time must serve all but expiries.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum { WAIT_MS = 60000, HOUR_S = 3600, DAY_S = 24 * HOUR_S, SLACK_S = 120, OUTPUT_SIZE = 8192 };

enum { EARLY_MS_MAX = 500 }; /* A node hears the time of a peer with some delay. */

static struct cluster cluster;
static struct client *client;

static void set_clocks(uint32_t node, const int64_t *errors_s, size_t count)
{
    size_t size = count * sizeof(*errors_s);
    char path[SCRATCH_PATH_SIZE + 32];
    snprintf(path, sizeof(path), "%s/clock-%u", cluster.scratch, node);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    CLUSTER_CHECK(fd >= 0 && write(fd, errors_s, size) == (ssize_t)size);
    close(fd);
}

static void set_clock(uint32_t node, int64_t error_s)
{
    set_clocks(node, &error_s, 1);
}

/* Starts a cluster whose nodes run with the library. A script finds each node's file. `setting` may be NULL. */
static void start(const char *library, int64_t error_s, const char *setting)
{
    static char wrapper[SCRATCH_PATH_SIZE + 32];
    char found[SCRATCH_PATH_SIZE * 8], shard[SCRATCH_PATH_SIZE * 8];
    cluster_prepare(&cluster, &(struct cluster_options){
                                  .shards = 2, .sets = {setting}, .shard_binary = wrapper});
    snprintf(wrapper, sizeof(wrapper), "%s/torc-shard", cluster.scratch);
    CLUSTER_CHECK(realpath(library, found) != NULL);
    CLUSTER_CHECK(realpath(cluster_shard_binary(), shard) != NULL);
    FILE *out = fopen(wrapper, "we");
    CLUSTER_CHECK(out != NULL);
    fprintf(out,
            "#!/bin/sh\n[ \"$1\" = --config ] && node=$(sed -n 's/^node: *//p' \"$2\")\n"
            "TORC_TEST_CLOCK=\"%s/clock-$node\" LD_PRELOAD='%s' exec '%s' \"$@\"\n",
            cluster.scratch, found, shard);
    CLUSTER_CHECK(fclose(out) == 0 && chmod(wrapper, 0700) == 0);
    for (uint32_t node = 1; node <= 3; node++)
        set_clock(node, error_s);
    cluster_up(&cluster);
    client = client_open(cluster.port, WAIT_MS);
}

static bool status_says(void *text)
{
    char output[OUTPUT_SIZE];
    (void)cluster_ask(&cluster, output, sizeof(output), (const char *[]){"status", NULL},
                      (const char *[]){"--verbose", NULL});
    return strstr(output, text) != NULL;
}

static void expect_ttl(const char *key, int64_t ttl_s)
{
    struct client_answer answer = client_command(client, "TTL", key, NULL);
    if (answer.outcome != CLIENT_OK || answer.integer > ttl_s || answer.integer < ttl_s - SLACK_S)
        cluster_fail("%s has a time to live of %lld s, and should have %lld s", key,
                     (long long)answer.integer, (long long)ttl_s);
}

static void expect_ok(struct client_answer answer, const char *command)
{
    if (answer.outcome != CLIENT_OK)
        cluster_fail("%s has failed: %.*s", command, (int)answer.bytes.size,
                     (const char *)answer.bytes.data);
}
#define DO(...) expect_ok(client_command(client, __VA_ARGS__, NULL), #__VA_ARGS__)

static uint64_t locked_ms; /* When the client asked for the newest lock. */

static bool sets_lock(void *key)
{
    locked_ms = cluster_now_ms();
    return client_command(client, "SET", key, "held", "EX", "600", NULL).outcome == CLIENT_OK;
}

/* Node 3 is away while these nodes restart and a client takes a lock. */
static void lock_outlives_the_return(char *key, const char *const *restarted)
{
    cluster_signal(&cluster, "s3", SIGKILL);
    for (size_t i = 0; restarted[i] != NULL; i++)
        cluster_signal(&cluster, restarted[i], SIGKILL);
    for (size_t i = 0; restarted[i] != NULL; i++)
        cluster_restart(&cluster, restarted[i]);
    cluster_wait_served(&cluster, WAIT_MS);
    cluster_wait(sets_lock, key, WAIT_MS, "two nodes take a write");
    cluster_restart(&cluster, "s3");
    cluster_wait_converged(&cluster, WAIT_MS);
    expect_ttl(key, 600);
    int64_t left_ms = client_command(client, "PTTL", key, NULL).integer;
    int64_t early_ms = 600000 - left_ms - (int64_t)(cluster_now_ms() - locked_ms);
    if (early_ms > EARLY_MS_MAX)
        cluster_fail("%s will end %lld ms early", key, (long long)early_ms);
}

static void one_wrong_clock(void)
{
    DO("MSET", "a", "1", "b", "1", "c", "1", "d", "1", "e", "1");
    set_clock(1, -HOUR_S);
    cluster_wait(status_says, "behind the others", WAIT_MS, "status names the slow clock");
    cluster_wait_logged(&cluster, "s1", "event=clock_wrong", WAIT_MS);
    CLUSTER_CHECK(!cluster_log_says(&cluster, "s2", "event=clock_wrong"));
    set_clock(1, 0);
    cluster_wait_logged(&cluster, "s1", "event=clock_right", WAIT_MS);
    set_clock(1, -HOUR_S);
    cluster_wait(status_says, "behind the others", WAIT_MS, "status names the slow clock again");
    cluster_wait_problem(&cluster, "clock_wrong", 1, CLUSTER_NULL);
    lock_outlives_the_return("{lock}1", (const char *[]){"s1", "s2", NULL});
    lock_outlives_the_return("{lock}2", (const char *[]){"s2", NULL});
    set_clock(1, HOUR_S);
    lock_outlives_the_return("{lock}3", (const char *[]){"s1", NULL});
    lock_outlives_the_return("{lock}4", (const char *[]){"s2", NULL});
    expect_ttl("{lock}1", 600);
}

static bool early_key_has_aged(void *context)
{
    (void)context;
    struct client_answer answer = client_command(client, "TTL", "early", NULL);
    return answer.outcome == CLIENT_OK && answer.integer <= 70 * DAY_S;
}

static void expect_all_ttls(void)
{
    static const char *const keys[] = {"relative", "set", "expire", "script", "script_ex",
                                       "renamed",  "m1",  "m2",     "m3",     "m4"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
        expect_ttl(keys[i], HOUR_S);
}

static void all_clocks_were_ahead(void)
{
    char at[32];
    DO("SET", "early", "v", "EX", "8640000");
    for (uint32_t node = 1; node <= 3; node++)
        set_clock(node, 30 * DAY_S);
    cluster_wait(early_key_has_aged, NULL, WAIT_MS, "the nodes follow their clocks");
    DO("SET", "a", "1");
    DO("MSET", "a", "1", "b", "1", "c", "1", "d", "1", "e", "1");
    for (uint32_t node = 1; node <= 3; node++)
        set_clock(node, 0);
    cluster_wait(status_says, "the clock of shard 1 is", WAIT_MS, "status names shard 1");
    cluster_wait(status_says, "the clock of shard 2 is", WAIT_MS, "status names shard 2");
    cluster_wait_problem(&cluster, "group_clock_wrong", CLUSTER_NULL, 2);
    cluster_wait_problem_ends(&cluster, "clock_wrong");

    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    snprintf(at, sizeof(at), "%lld", (long long)now.tv_sec + HOUR_S - 1);
    DO("SET", "relative", "v", "EX", "3600");
    DO("SET", "set", "v", "EXAT", at);
    DO("SET", "expire", "v");
    DO("EXPIREAT", "expire", at);
    DO("EVAL", "redis.call('SET', KEYS[1], 'v', 'EXAT', ARGV[1])", "1", "script", at);
    DO("EVAL", "redis.call('SET', KEYS[1], 'v', 'EX', 3599)", "1", "script_ex");
    DO("SET", "source", "v", "EX", "3599");
    DO("RENAME", "source", "renamed");
    DO("MULTI");
    for (char key[] = "m1"; key[1] <= '4'; key[1]++)
        DO("SET", key, "v", "EXAT", at);
    DO("EXEC");
    expect_all_ttls();
}

#define ADMIN(output, ...)                                                                         \
    cluster_ask(&cluster, output, sizeof(output), (const char *[]){__VA_ARGS__, NULL},             \
                (const char *[]){NULL})

static bool moves_say(void *text)
{
    static char output[1 << 20];
    (void)ADMIN(output, "move", "list");
    return strstr(output, text) != NULL;
}

/* Shards 1 and 2 are ahead, and the new shard 3 is not. */
static void no_vnode_leaves_a_shard_that_is_ahead(void)
{
    char output[OUTPUT_SIZE];
    CLUSTER_CHECK(ADMIN(output, "shard", "add", "--yes") == 0);
    CLUSTER_CHECK(ADMIN(output, "rebalance", "--yes", "--detach") == 0);
    cluster_wait(moves_say, "the clock of its shard is ahead", WAIT_MS, "the moves wait");
    CLUSTER_CHECK(!status_says("the clock of shard 3"));
}

/* Stops the cluster, and connects the client to `second`, which has the keys of a backup. */
static void restore_into(struct cluster *second)
{
    char dir[SCRATCH_PATH_SIZE + 32], output[OUTPUT_SIZE];
    snprintf(dir, sizeof(dir), "%s/backup", cluster.scratch);
    CLUSTER_CHECK(cluster_ask(&cluster, output, sizeof(output), (const char *[]){"backup", NULL},
                              (const char *[]){dir, NULL}) == 0);
    cluster_start(second, &(struct cluster_options){.shards = 1});
    CLUSTER_CHECK(cluster_ask(second, output, sizeof(output), (const char *[]){"restore", NULL},
                              (const char *[]){dir, "--yes", NULL}) == 0);
    client_close(client);
    cluster_stop(&cluster);
    client = client_open(second->port, WAIT_MS);
}

static void restore_keeps_ttls(void)
{
    struct cluster second;
    restore_into(&second);
    expect_all_ttls();
    expect_ttl("early", 100 * DAY_S);
    client_close(client);
    cluster_stop(&second);
}

static bool sets_without_ttl(void *key)
{
    return client_command(client, "SET", key, "v", NULL).outcome == CLIENT_OK;
}

static const char *const short_keys[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
enum { KEY_COUNT = sizeof(short_keys) / sizeof(short_keys[0]) };

/* Stops all nodes, and starts nodes 1 and 2. Only the clock of node 1 may be wrong. */
static void start_two(int64_t true_s, int64_t error_s)
{
    static const char *const nodes[] = {"s1", "s2", "s3"};
    for (uint32_t i = 0; i < 3; i++) {
        cluster_signal(&cluster, nodes[i], SIGKILL);
        set_clock(i + 1, i == 0 ? true_s + error_s : true_s);
    }
    cluster_restart(&cluster, "s1");
    cluster_restart(&cluster, "s2");
    /* The router sends its first request for a shard to the former process, so that one may fail. */
    for (size_t i = 0; i < KEY_COUNT; i++)
        cluster_wait(sets_without_ttl, (void *)(uintptr_t)short_keys[i], WAIT_MS,
                     "two nodes take a write");
}

static void expect_no_time(struct client_answer answer, const char *command)
{
    static const char begin[] = "ERR refused: no expiry can be set";
    char text[512];
    snprintf(text, sizeof(text), "%.*s", (int)answer.bytes.size, (const char *)answer.bytes.data);
    if (strncmp(text, begin, sizeof(begin) - 1) != 0 || strstr(text, "start a third node") == NULL)
        cluster_fail("%s should be refused for lack of the time, and got: %s", command, text);
}
#define REFUSED(...) expect_no_time(client_command(client, __VA_ARGS__, NULL), #__VA_ARGS__)

static void only_expiries_are_refused(void)
{
    for (size_t i = 0; i < KEY_COUNT; i++) {
        REFUSED("SET", short_keys[i], "new", "EX", "600");
        REFUSED("EXPIRE", short_keys[i], "600");
        REFUSED("EVAL", "redis.call('SET', KEYS[1], 'new', 'EX', 600)", "1", short_keys[i]);
        DO("EVAL", "redis.call('SET', KEYS[1], redis.call('GET', KEYS[1]))", "1", short_keys[i]);
    }
    DO("MULTI");
    for (size_t i = 0; i < KEY_COUNT; i++)
        DO("EXPIRE", short_keys[i], "600");
    REFUSED("EXEC");
    for (size_t i = 0; i < KEY_COUNT; i++)
        CLUSTER_CHECK(client_command(client, "TTL", short_keys[i], NULL).integer == -1);
    CLUSTER_CHECK(status_says("node 2 sets no expiry: the clock of node"));
    cluster_wait_logged(&cluster, "s2", "event=time_unknown", WAIT_MS);
}

static bool renames_lock(void *key)
{
    return client_command(client, "RENAME", "lock", key, NULL).outcome == CLIENT_OK;
}

static void locks_keep_their_ttl_in_all_shards(void)
{
    for (size_t i = 0; i < KEY_COUNT; i++) {
        cluster_wait(sets_lock, "lock", WAIT_MS, "the nodes set expiries");
        cluster_wait(renames_lock, (void *)(uintptr_t)short_keys[i], WAIT_MS,
                     "the lock is renamed");
        expect_ttl(short_keys[i], 600);
    }
}

/* The cluster is down for two hours. So nothing proves that node 1's clock is an hour slow. */
static void two_nodes_cannot_tell_the_time(void)
{
    DO("SET", "old", "v", "EX", "36000");
    start_two(-2 * HOUR_S, -HOUR_S);
    only_expiries_are_refused();
    cluster_wait_problem(&cluster, "time_unknown", 2, CLUSTER_NULL);
    cluster_restart(&cluster, "s3");
    cluster_wait_problem_ends(&cluster, "time_unknown");
    cluster_wait_logged(&cluster, "s2", "event=time_known", WAIT_MS);
    locks_keep_their_ttl_in_all_shards();
    expect_ttl("old", 8 * HOUR_S);

    start_two(-2 * HOUR_S, HOUR_S);
    only_expiries_are_refused();
    set_clock(1, -2 * HOUR_S + 2); /* Nearly right will do. */
    locks_keep_their_ttl_in_all_shards();
    expect_ttl("old", 8 * HOUR_S);
}

static bool node_1_leads(void *shard)
{
    char output[OUTPUT_SIZE];
    return cluster_ask(&cluster, output, sizeof(output),
                       (const char *[]){"leader", "transfer", NULL},
                       (const char *[]){shard, "1", NULL}) == 0;
}

/* Node 1 leads both shards. Then its wall clock and its time since boot jump together, beside writes. */
static void keys_outlive_jumps(int64_t step_s, int count)
{
    static int64_t ahead_s;
    cluster_wait(node_1_leads, "1", WAIT_MS, "node 1 leads shard 1");
    cluster_wait(node_1_leads, "2", WAIT_MS, "node 1 leads shard 2");
    for (char key[] = "j1"; key[1] <= '8'; key[1]++)
        cluster_wait(sets_lock, key, WAIT_MS, "a key gets an expiry");
    for (int i = 0; i < count; i++) {
        ahead_s += step_s;
        set_clocks(1, (const int64_t[]){ahead_s, ahead_s}, 2);
        (void)client_command(client, "SET", "other", "v", NULL);
    }
    for (char key[] = "j1", other[] = "{j1}"; key[1] <= '8'; key[1]++, other[2]++) {
        cluster_wait(sets_lock, other, WAIT_MS, "the shard sets expiries after the jump");
        expect_ttl(key, 600);
    }
}

static void all_clocks_of_one_machine_jump(void)
{
    keys_outlive_jumps(HOUR_S, 1 /* step */);
    keys_outlive_jumps(1 /* s */, 2 * SLACK_S);
    cluster_signal(&cluster, "s3", SIGKILL);
    keys_outlive_jumps(HOUR_S, 1 /* step */);
    cluster_restart(&cluster, "s3");
    set_clock(1, 0);
    cluster_wait_converged(&cluster, WAIT_MS);
    expect_ttl("{j1}", 600);
}

static void await_writes_at_node_1(void)
{
    cluster_wait(node_1_leads, "1", WAIT_MS, "node 1 leads shard 1");
    cluster_wait(node_1_leads, "2", WAIT_MS, "node 1 leads shard 2");
    cluster_wait(sets_lock, "lock", WAIT_MS, "the router knows the leader");
}

/* No peer can tell the leader that its wall clock has jumped. The leader soon steps down, so clients may try again. */
static void a_leader_that_is_cut_off_refuses_nothing(void)
{
    char text[512];
    await_writes_at_node_1();
    cluster_signal(&cluster, "s2", SIGSTOP);
    cluster_signal(&cluster, "s3", SIGSTOP);
    set_clock(1, HOUR_S);
    cluster_wait_logged(&cluster, "s1", "event=clock_wrong", WAIT_MS);
    struct client_answer answer = client_command(client, "SETEX", "lock", "600", "1", NULL);
    snprintf(text, sizeof(text), "%.*s", (int)answer.bytes.size, (const char *)answer.bytes.data);
    if (strstr(text, "TIMEOUT ") != text && strstr(text, "UNKNOWN ") != text)
        cluster_fail("a write to a leader that is cut off should time out, and got: %s", text);
    cluster_signal(&cluster, "s2", SIGCONT);
    cluster_signal(&cluster, "s3", SIGCONT);
}

/* After a jump of its wall clock, a node lacks the time for a few pulses. */
static void scripts_outlast_a_jump(void)
{
    await_writes_at_node_1();
    set_clock(1, 2 * HOUR_S);
    for (int i = 0; i < 10; i++)
        DO("EVAL", "redis.call('GET', 'lock') return redis.call('SETEX', 'lock', 600, 1)", "0");
    expect_ttl("lock", 600);
}

int main(int argc, char **argv)
{
    CLUSTER_CHECK(argc == 2);
    start(argv[1], -4 * HOUR_S, NULL /* setting */);
    two_nodes_cannot_tell_the_time();
    client_close(client);
    cluster_stop(&cluster);
    /* A leader that is cut off then stays for longer than the router waits for the time. */
    start(argv[1], 0 /* error_s */, "election_timeout_ms=2000");
    a_leader_that_is_cut_off_refuses_nothing();
    scripts_outlast_a_jump();
    client_close(client);
    cluster_stop(&cluster);
    start(argv[1], 0 /* error_s */, NULL /* setting */);
    all_clocks_of_one_machine_jump();
    one_wrong_clock();
    all_clocks_were_ahead();
    no_vnode_leaves_a_shard_that_is_ahead();
    restore_keeps_ttls();
    return 0;
}

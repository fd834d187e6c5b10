/*
 * Takes backups while clients move money between accounts, vnodes move between shards, and a node is killed.
 * Each backup is restored into a cluster of another size, and must show one instant there: the total is zero, and
 * a client that writes keys one after the other has left no gap.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>

#include "tests/cluster/lib/seeds.h"
#include "tests/cluster/change/repair/shell.h"
#include "tests/lib/long.h"

enum {
    BACKUPS_MAX = 12,
    ACCOUNTS = 200,
    PAYERS = 8,
    LINKS = 16,
    NAME_SIZE = 32,
    LARGE_SIZE = 1 << 20
};

static struct torc *source;
static atomic_bool is_over;
static atomic_long links_written;
static atomic_uint payments;

static struct torc_bytes name(char text[NAME_SIZE], const char *kind, long number)
{
    snprintf(text, NAME_SIZE, "%s%ld", kind, number);
    return torc_text(text);
}

static void expect_ok(struct torc_reply *reply)
{
    if (torc_reply_status(reply) != TORC_OK)
        cluster_fail("a request has failed: %s", torc_reply_text(reply));
    torc_reply_free(reply);
}

static void *pay(void *context)
{
    char text[NAME_SIZE];
    struct torc_request *request = torc_request_new();
    while (!is_over) {
        long number = ++payments;
        torc_request_clear(request);
        for (long i = 0; i < 3; i++)
            torc_request_add(request, name(text, "account", (3 * number + i) % ACCOUNTS),
                             i == 0 ? -2 * number : number);
        expect_ok(torc_call(source, request, NULL));
    }
    torc_request_free(request);
    return context;
}

static void *write_chain(void *context)
{
    char text[NAME_SIZE];
    for (; !is_over; links_written++)
        expect_ok(torc_add(source, name(text, "link", links_written % LINKS), 1, NULL));
    return context;
}

static long read_number(struct torc *torc, const char *kind, long number)
{
    char text[NAME_SIZE];
    struct torc_reply *reply = torc_get(torc, name(text, kind, number), NULL);
    const struct torc_result *result = torc_reply_result(reply, 0);
    CLUSTER_CHECK(result != NULL && result->status == TORC_OK);
    snprintf(text, sizeof(text), "%.*s", (int)result->bytes.size, (const char *)result->bytes.data);
    torc_reply_free(reply);
    return strtol(text, NULL, 10);
}

static void expect_one_instant(struct torc *torc, long links_acknowledged)
{
    long total = 0, links = 0;
    for (long i = 0; i < ACCOUNTS; i++)
        total += read_number(torc, "account", i);
    CLUSTER_CHECK(total == 0);
    for (long i = 0; i < LINKS; i++)
        links += read_number(torc, "link", i);
    CLUSTER_CHECK(links >= links_acknowledged);
    for (long i = 0; i < LINKS; i++)
        CLUSTER_CHECK(read_number(torc, "link", i) == links / LINKS + (i < links % LINKS));
}

static struct torc *start(struct cluster *cluster, uint32_t nodes, uint32_t shards)
{
    static struct seeds seeds;
    cluster_start(cluster, &(struct cluster_options){.nodes = nodes, .shards = shards});
    shell_aim("--dir", cluster->dir);
    seeds_find(cluster, &seeds);
    return seeds_open(&seeds, TORC_COMPLETE_ON_THREAD);
}

static bool all_keys_exist(void *context)
{
    (void)context;
    return payments > 2 * ACCOUNTS && links_written > LINKS;
}

static int backup_count(void)
{
    return test_is_long() ? BACKUPS_MAX : 4;
}

static void take_backups(struct cluster *cluster, long acknowledged[BACKUPS_MAX])
{
    pthread_t threads[PAYERS + 1];
    source = start(cluster, 3, 3);
    shell(0,
          "r='redis-cli -p %u'; $r mset $(seq 4000) empty ''; $r set later x pxat 4102444800123; "
          "$r setrange large %d x",
          cluster->port, LARGE_SIZE - 1);
    /* The heads of these split values are so many bytes that the tool reads pieces between them. */
    shell(0,
          "redis-cli -p %u eval \"for i = 1, 80 do "
          "redis.call('SETRANGE', '{split}' .. string.rep('k', 4000) .. i, 16384, i) end\" 0",
          cluster->port);
    for (size_t i = 0; i <= PAYERS; i++)
        CLUSTER_CHECK(pthread_create(&threads[i], NULL, i == 0 ? write_chain : pay, NULL) == 0);
    for (int i = 0; i < 4;
         i++) /* So many would use up the views of a node, if they left theirs behind. */
        shell(SHELL_ANY, "timeout -s INT 0.3 '%s' backup '%s/0' --throttle 1 --dir '%s'",
              cluster_admin_binary(), cluster->scratch, cluster->dir);
    shell(0, "rm -rf '%s/0'", cluster->scratch);
    shell_admin(0, "shard add --yes");
    cluster_wait(all_keys_exist, NULL, 30000, "the clients have written all keys");
    shell_admin(0, "rebalance --yes --detach --throttle off --weight 4=4");
    for (int i = 0; i < backup_count(); i++) {
        if (i == backup_count() - 1)
            cluster_signal(cluster, "s1", SIGKILL);
        acknowledged[i] = links_written;
        SHELL_SAYS(shell_admin(0, "backup '%s/%d'", cluster->scratch, i), "verified: 2,299 keys");
    }
    is_over = true;
    for (size_t i = 0; i <= PAYERS; i++)
        CLUSTER_CHECK(pthread_join(threads[i], NULL) == 0);
    torc_close(source);
    cluster_down(cluster);
}

int main(void)
{
    static struct cluster first, second;
    long acknowledged[BACKUPS_MAX];
    take_backups(&first, acknowledged);
    const char *dir = first.scratch;
    struct torc *restored = start(&second, 4, 7);
    shell(0, "cd '%s'; cp -r 0 cut; truncate -s -1 cut/keys.torc", dir);
    SHELL_SAYS(shell_admin(2, "restore '%s/cut' --yes", dir), "ends too early");
    SHELL_SAYS(shell_admin(2, "backup '%s/0'", dir), "is not empty");
    for (int i = 0; i < backup_count(); i++) {
        SHELL_SAYS(shell_admin(0, "restore '%s/%d' --yes%s", dir, i, i == 0 ? "" : " --overwrite"),
                   "has 2,299 keys");
        expect_one_instant(restored, acknowledged[i]);
    }
    SHELL_SAYS(shell_admin(1, "restore '%s/0' --yes", dir), "nothing was restored");
    SHELL_SAYS(shell(0,
                     "r='redis-cli -p %u'; $r pexpiretime later; $r strlen large; $r exists empty; "
                     "$r get 3999",
                     second.port),
               "4102444800123\n1048576\n1\n4000\n");
    SHELL_SAYS(
        shell(0,
              "redis-cli -p %u eval \"local n = 0 for i = 1, 80 do n = n + redis.call('GETRANGE', "
              "'{split}' .. string.rep('k', 4000) .. i, 16384, -1) end return n\" 0",
              second.port),
        "3240\n");
    torc_close(restored);
    cluster_stop(&second);
    cluster_stop(&first);
    return 0;
}

/*
 * `torc-admin txn`: shard 3 loses its majority. Transactions that it coordinates keep their locks in
 * shard 1, and one that shard 1 coordinates waits without a lock. The commands show that, and show
 * nothing once the nodes are back. The locks also hold up a move, and `move list` names their holder.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/cluster/lib/redis.h"
#include "tests/cluster/change/repair/shell.h"
#include "tests/lib/long.h"

static unsigned key_of(json_int_t shard)
{
    for (unsigned key = 0;; key++) {
        json_t *json =
            json_loads(shell_admin(SHELL_ANY, "key k%u --json", key), JSON_DISABLE_EOF_CHECK, NULL);
        json_int_t group = json_integer_value(json_object_get(json, "group"));
        json_decref(json);
        CLUSTER_CHECK(group != 0);
        if (group == shard)
            return key;
    }
}

static void look(unsigned locked_key, uint64_t began_ms)
{
    char lock[32];
    const char *id, *state, *holder = NULL;
    int age_ms, coordinator, awaited = 0;
    size_t i;
    json_t *one,
        *list = json_loads(shell_admin(3, "txn list --json"), JSON_DISABLE_EOF_CHECK, NULL);
    for (i = 0; (one = json_array_get(json_object_get(list, "transactions"), i)) != NULL; i++) {
        CLUSTER_CHECK(json_unpack(one, "{s:s, s:s, s:i, s:i}", "id", &id, "state", &state, "age_ms",
                                  &age_ms, "coordinator", &coordinator) == 0);
        CLUSTER_CHECK(age_ms > 0 && (uint64_t)age_ms <= cluster_now_ms() - began_ms + 100);
        if (coordinator == 3)
            holder = id;
        else
            CLUSTER_CHECK(strcmp(state, "voting") == 0 &&
                          json_unpack(one, "{s:[i!]}", "awaited", &awaited) == 0);
    }
    CLUSTER_CHECK(awaited == 3 && holder != NULL);
    const char *shown = shell_admin(3, "txn show %s", holder);
    snprintf(lock, sizeof(lock), "write \"{k%u}", locked_key);
    SHELL_SAYS(shown, lock);
    SHELL_SAYS(shown, "shard 3 may be missing: it has no leader");
    json_decref(list);
}

/* Orders all vnodes of shard 1 to shard 2. The one with the locks cannot be sealed. */
static void locks_hold_a_move_up(unsigned locked_key)
{
    static const char command[] = "`torc-admin txn show ";
    char id[17] = "";
    shell_admin(0, "rebalance --weight 1=0 --weight 2=2 --throttle off --yes --detach");
    shell_await("move list", "holds a lock");
    const char *named = strstr(shell_admin(0, "explain {k%u}", locked_key), command);
    CLUSTER_CHECK(named != NULL);
    memcpy(id, named + strlen(command), sizeof(id) - 1);
    SHELL_SAYS(shell_admin(3, "txn show %s", id), "shard 1: prepared");
}

/* One client writes, since the writes of four would go in rounds, which shard 1 orders. A coordinator logs nothing
 * before it has the votes. So a leader that has just lost its majority still has shard 1 lock a key, and then cannot
 * decide. The other nodes are first only stopped, so that the leader notices that only after its election timeout. */
static void kill_while_locked(struct cluster *cluster, unsigned first, unsigned second)
{
    static struct redis_peer writer = {.fd = -1};
    char command[64];
    snprintf(command, sizeof(command), "MSET {k%u}0 a {k%u}0 b\r\n", second, first);
    shell_admin(0, "leader transfer 3 3");
    redis_dial(&writer, cluster->port);
    /* The router learns both leaders. */
    redis_send(&writer, base_bytes_text(command));
    CLUSTER_CHECK(base_bytes_equal(redis_reply(&writer), base_bytes_text("+OK\r\n")));
    shell_await("txn list", "no transaction");
    cluster_signal(cluster, "s4", SIGSTOP);
    cluster_signal(cluster, "s5", SIGSTOP);
    redis_send(&writer, base_bytes_text(command));
    shell_await("txn list", "unknown");
    cluster_signal(cluster, "s4", SIGKILL);
    cluster_signal(cluster, "s5", SIGKILL);
    close(writer.fd);
}

int main(void)
{
    static struct redis_peer client = {.fd = -1}, reader = {.fd = -1};
    struct cluster cluster;
    char command[64];
    cluster_start(&cluster, &(struct cluster_options){
                                .nodes = 5,
                                .sets = {"request_timeout_ms=50000", "election_timeout_ms=1000"}});
    shell_aim("--dir", cluster.dir);
    SHELL_SAYS(shell_admin(0, "txn list"), "no transaction");
    SHELL_SAYS(shell_admin(1, "txn show 0123456789abcdef"), "is not under way");
    SHELL_SAYS(shell_admin(2, "txn show 12"), "hexadecimal");
    unsigned first = key_of(1), second = key_of(3);
    uint64_t began_ms = cluster_now_ms();
    kill_while_locked(&cluster, first, second);
    locks_hold_a_move_up(first);
    snprintf(command, sizeof(command), "MSETNX k%u a k%u b\r\n", first, second);
    redis_dial(&client, cluster.port);
    redis_send(&client, base_bytes_text(command));
    shell_await("txn list", "voting");
    look(first, began_ms);
    snprintf(command, sizeof(command), "EXISTS k%u\r\n", first);
    redis_dial(&reader, cluster.port);
    redis_send(&reader, base_bytes_text(command));
    CLUSTER_CHECK(base_bytes_equal(redis_reply(&reader), base_bytes_text(":0\r\n")));
    if (test_is_long()) /* The transaction has to age first. */
        cluster_wait_problem(&cluster, "transaction_old", CLUSTER_NULL, 1);
    cluster_restart(&cluster, "s4");
    cluster_restart(&cluster, "s5");
    CLUSTER_CHECK(base_bytes_equal(redis_reply(&client), base_bytes_text(":1\r\n")));
    shell_await("txn list", "no transaction");
    cluster_wait_problem_ends(&cluster, "transaction_old");
    shell_admin(0, "rebalance --watch");
    cluster_stop(&cluster);
    return 0;
}

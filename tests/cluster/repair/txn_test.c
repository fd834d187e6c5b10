/*
 * `torc-admin txn`: an MSETNX over two shards keeps its lock in shard 1, because shard 3 has lost its
 * majority. The commands show that, and show nothing once the nodes are back.
 */
#include <signal.h>
#include <stdio.h>

#include "tests/cluster/lib/redis.h"
#include "tests/cluster/repair/shell.h"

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
    const char *id, *state;
    int age_ms, coordinator, awaited;
    json_t *list = json_loads(shell_admin(3, "txn list --json"), JSON_DISABLE_EOF_CHECK, NULL);
    CLUSTER_CHECK(json_unpack(list, "{s:[{s:s, s:s, s:i, s:i, s:[i!]}!]}", "transactions", "id",
                              &id, "state", &state, "age_ms", &age_ms, "coordinator", &coordinator,
                              "awaited", &awaited) == 0);
    CLUSTER_CHECK(strcmp(state, "voting") == 0 && coordinator == 1 && awaited == 3);
    CLUSTER_CHECK(age_ms > 0 && (uint64_t)age_ms <= cluster_now_ms() - began_ms + 100);
    const char *shown = shell_admin(3, "txn show %s", id);
    snprintf(lock, sizeof(lock), "write \"k%u\"", locked_key);
    SHELL_SAYS(shown, lock);
    SHELL_SAYS(shown, "shard 3 may be missing: it has no leader");
    json_decref(list);
}

int main(void)
{
    static struct redis_peer client = {.fd = -1};
    struct cluster cluster;
    char command[64];
    cluster_start(&cluster,
                  &(struct cluster_options){.nodes = 5, .sets = {"request_timeout_ms=50000"}});
    shell_aim("--dir", cluster.dir);
    SHELL_SAYS(shell_admin(0, "txn list"), "no transaction");
    SHELL_SAYS(shell_admin(1, "txn show 0123456789abcdef"), "is not under way");
    SHELL_SAYS(shell_admin(2, "txn show 12"), "hexadecimal");
    unsigned first = key_of(1), second = key_of(3);
    cluster_signal(&cluster, "s4", SIGKILL);
    cluster_signal(&cluster, "s5", SIGKILL);
    uint64_t began_ms = cluster_now_ms();
    snprintf(command, sizeof(command), "MSETNX k%u a k%u b\r\n", first, second);
    redis_dial(&client, cluster.port);
    redis_send(&client, base_bytes_text(command));
    shell_await("txn list", "voting");
    look(first, began_ms);
    cluster_restart(&cluster, "s4");
    cluster_restart(&cluster, "s5");
    CLUSTER_CHECK(base_bytes_equal(redis_reply(&client), base_bytes_text(":1\r\n")));
    shell_await("txn list", "no transaction");
    cluster_stop(&cluster);
    return 0;
}

/*
 * `init` chooses the protocols of a cluster. Three-phase commit is fenced, and other protocols make
 * another cluster, as other numbers of shards do.
 */
#include <string.h>

#include "tests/cluster/shard/birth/operator.h"
#include "tests/cluster/lib/client.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000 };

static struct operator operator;

/* Runs `init` with up to three more arguments. */
static int init(const char *first, const char *second, const char *third)
{
    const char *arguments[] = {
        "init", "--cluster", operator.id, "--nodes", operator_nodes(&operator, 3),
        first,  second,      third,       NULL};
    return operator_admin(&operator, arguments);
}

/* Runs a command of two words, of which the second may be an option. */
static int ask(const char *first, const char *second, const char *option)
{
    const char *arguments[] = {first, second, "--nodes", operator.nodes[0].address, option, NULL};
    return operator_admin(&operator, arguments);
}

static bool is_healthy(void *context)
{
    (void)context;
    return ask("status", "--check", NULL) == 0;
}

static void three_phases_are_fenced(void)
{
    CLUSTER_CHECK(init("--commit=3pc", NULL, NULL) == 2);
    operator_expect(&operator, "needs --experimental");
    operator_expect(&operator, "unsafe under network partitions");
    operator_expect(&operator, "extra round");
    CLUSTER_CHECK(init("--commit=3pc", "--experimental", NULL) == 0);
    operator_expect(&operator, "warning: this cluster uses three-phase commit");
    cluster_wait(is_healthy, NULL, WAIT_MS, "the cluster is healthy");
    operator_expect(&operator, "warning: this cluster uses three-phase commit");
    ask("status", "--verbose", NULL);
    operator_expect(&operator, "consensus: paxos; commit: 3pc\n");
    CLUSTER_CHECK(ask("status", "--json", NULL) == 0);
    operator_expect(&operator, "\"warnings\": [\n    \"this cluster uses three-phase commit");
}

static void an_unused_cluster_gets_other_protocols(void)
{
    CLUSTER_CHECK(init("--consensus=raft", NULL, NULL) == 1);
    operator_expect(&operator, "its consensus is paxos, given was raft");
    operator_expect(&operator, "its commit protocol is 3pc, given was 2pc");
    CLUSTER_CHECK(init("--consensus=raft", "--experimental", "--yes") == 0);
    CLUSTER_CHECK(init("--consensus=raft", NULL, NULL) == 0);
    cluster_wait(is_healthy, NULL, WAIT_MS, "the cluster is healthy");
    CLUSTER_CHECK(strstr(operator.output, "warning") == NULL);
    CLUSTER_CHECK(ask("shard", "add", "--yes") == 0);
    ask("status", "--verbose", NULL);
    operator_expect(&operator, "consensus: raft; commit: 2pc\n"); /* In the new shard too. */
}

static bool takes_a_write(void *client)
{
    return client_command(client, "SET", "key", "value", NULL).outcome == CLIENT_OK;
}

static void a_cluster_with_data_keeps_its_protocols(void)
{
    operator_start_router(&operator);
    struct client *client = client_open(operator.cluster.port, CLIENT_MS);
    cluster_wait(takes_a_write, client, WAIT_MS, "the cluster takes a write");
    CLUSTER_CHECK(init("--yes", NULL, NULL) == 1);
    operator_expect(&operator, "its consensus is raft, given was paxos");
    CLUSTER_CHECK(takes_a_write(client));
    client_close(client);
}

int main(void)
{
    operator_begin(&operator);
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++) {
        operator_format(&operator, node);
        operator_start(&operator, node);
    }
    three_phases_are_fenced();
    an_unused_cluster_gets_other_protocols();
    a_cluster_with_data_keeps_its_protocols();
    operator_end(&operator);
    return 0;
}

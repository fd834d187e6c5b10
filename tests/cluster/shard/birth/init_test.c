/*
 * The operator makes a mistake in the first `init` of a new cluster. The error names every flaw, no
 * node has taken a map, and the corrected command makes the cluster.
 */
#include <stdio.h>
#include <string.h>

#include "tests/cluster/shard/birth/operator.h"
#include "tests/cluster/lib/client.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000 };

static struct operator operator;

static void no_node_has_a_map(void)
{
    for (uint32_t i = 0; i < OPERATOR_NODES; i++) {
        const char *arguments[] = {"status", "--nodes", operator.nodes[i].address, "--json", NULL};
        operator_admin(&operator, arguments);
        operator_expect(&operator, "\"initialised\": false");
    }
}

static void swapped_addresses_are_refused(void)
{
    char nodes[512];
    const struct operator_node *n = operator.nodes;
    snprintf(nodes, sizeof(nodes), "1=%s=%s,2=%s=%s,3=%s=%s", n[0].address, n[0].storage,
             n[2].address, n[1].storage, n[1].address, n[2].storage);
    CLUSTER_CHECK(operator_init(&operator, nodes, NULL) == 1);
    operator_expect(&operator, "node 2 at ");
    operator_expect(&operator, "node 3 answers at this address");
    operator_expect(&operator, "node 3 at ");
    operator_expect(&operator, "node 2 answers at this address");
    no_node_has_a_map();
}

static void a_wrong_storage_id_is_refused(void)
{
    char nodes[512], given[CLUSTER_ID_DIGITS + 1];
    const struct operator_node *n = operator.nodes;
    snprintf(given, sizeof(given), "%s", n[2].storage);
    given[5] = given[5] == '0' ? '1' : '0';
    snprintf(nodes, sizeof(nodes), "1=%s=%s,2=%s=%s,3=%s=%s", n[0].address, n[0].storage,
             n[1].address, n[1].storage, n[2].address, given);
    CLUSTER_CHECK(operator_init(&operator, nodes, NULL) == 1);
    operator_expect(&operator, n[2].storage);
    operator_expect(&operator, given);
    no_node_has_a_map();
}

/* The error says how the existing cluster differs from the given one, and how to begin anew. */
static void another_cluster_is_refused(void)
{
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 3), "--shards=5") == 1);
    operator_expect(&operator, "it has 3 shards, given were 5");
    operator_expect(&operator, "make it anew");
}

static bool is_served(void *context)
{
    struct client_answer answer = client_command(context, "SET", "key", "value", NULL);
    return answer.outcome == CLIENT_OK;
}

int main(void)
{
    operator_begin(&operator);
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++) {
        operator_format(&operator, node);
        operator_start(&operator, node);
    }
    swapped_addresses_are_refused();
    a_wrong_storage_id_is_refused();
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 3), NULL) == 0);
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 3), NULL) == 0);
    another_cluster_is_refused();
    operator_start_router(&operator);
    struct client *client = client_open(operator.cluster.port, CLIENT_MS);
    cluster_wait(is_served, client, WAIT_MS, "the new cluster takes a write");
    client_close(client);
    operator_end(&operator);
    return 0;
}

/*
 * Node 1 loses its data directory and is formatted again. While the other nodes run, `init` refuses
 * to make a second cluster of node 1. While they are down, `init` does it. The router that serves
 * from the second cluster stops serving as soon as the first one is back, and names both. A router
 * that serves from the first cluster ignores the second one, and names both in its log.
 */
#include <stdio.h>
#include <string.h>

#include "tests/cluster/shard/birth/operator.h"
#include "tests/cluster/lib/client.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000 };

static struct operator operator;
static struct client *client;

static bool is_written(void *context)
{
    (void)context;
    return client_command(client, "SET", "first", "value", NULL).outcome == CLIENT_OK;
}

static bool second_is_written(void *context)
{
    (void)context;
    return client_command(client, "SET", "second", "value", NULL).outcome == CLIENT_OK;
}

static bool is_read(void *context)
{
    (void)context;
    struct client_answer answer = client_command(client, "GET", "first", NULL);
    return answer.outcome == CLIENT_OK && client_answer_is(&answer, "value");
}

/* Returns true once the router refuses a read and names two clusters. */
static bool names_two_clusters(void *context)
{
    (void)context;
    struct client_answer answer = client_command(client, "GET", "first", NULL);
    CLUSTER_CHECK(answer.outcome != CLIENT_OK || answer.kind == CLIENT_NIL);
    if (answer.outcome != CLIENT_REFUSED)
        return false;
    char text[1024];
    snprintf(text, sizeof(text), "%.*s", (int)answer.bytes.size, (const char *)answer.bytes.data);
    const char *first = strstr(text, "birth ");
    return strstr(text, "two clusters have the id") != NULL && first != NULL &&
           strstr(first + 1, "birth ") != NULL;
}

static bool router_log_says(const char *text)
{
    char path[SCRATCH_PATH_SIZE + 16], line[4096];
    bool found = false;
    snprintf(path, sizeof(path), "%s/r1.log", operator.cluster.dir);
    FILE *in = fopen(path, "re");
    CLUSTER_CHECK(in != NULL);
    while (!found && fgets(line, sizeof(line), in) != NULL)
        found = strstr(line, text) != NULL;
    fclose(in);
    return found;
}

static bool is_ignored(void *context)
{
    (void)context;
    return router_log_says("and ignores another (made 20");
}

static int init_of_node(uint32_t node)
{
    char nodes[256];
    snprintf(nodes, sizeof(nodes), "%u=%s=%s",
             node, operator.nodes[node - 1].address, operator.nodes[node - 1].storage);
    return operator_init(&operator, nodes, "--shards=1");
}

static void make_cluster(void)
{
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++) {
        operator_format(&operator, node);
        operator_start(&operator, node);
    }
    /* Node 2 alone looks the same as when it has lost its data and the other nodes are down. */
    CLUSTER_CHECK(init_of_node(2) == 1);
    operator_expect(&operator, "node 1 is not among the nodes given");
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 3), NULL) == 0);
    operator_start_router(&operator);
    cluster_wait(is_written, NULL, WAIT_MS, "the cluster takes a write");
}

/* Returns true once `init` knows that node 1 lost its data, because a node with the map has spoken
 * to node 1. */
static bool is_known_as_lost(void *context)
{
    (void)context;
    return init_of_node(1) == 1 && strstr(operator.output, "data was lost") != NULL;
}

static void no_second_cluster_beside_the_first(void)
{
    operator_stop(&operator, 1);
    operator_format(&operator, 1);
    operator_start(&operator, 1);
    const char *status[] = {"status", "--nodes", operator.nodes[0].address, NULL};
    CLUSTER_CHECK(operator_admin(&operator, status) == 1);
    operator_expect(&operator, "do not run `init`");
    cluster_wait(is_known_as_lost, NULL, WAIT_MS, "init says that the node's data was lost");
    operator_expect(&operator, "replace NODE --with");
    /* Repeat the first command for all three nodes, with the new storage id. */
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 3), NULL) == 1);
    operator_expect(&operator, "is part of a cluster (made 20");
    operator_expect(&operator, "node 1 has another storage id");
    operator_expect(&operator, "node 1 at ");
    CLUSTER_CHECK(is_read(NULL));
}

/* While nodes 2 and 3 are down, no node can tell `init` that the first cluster exists. */
static void second_cluster_is_found_out(void)
{
    operator_stop_router(&operator);
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++)
        operator_stop(&operator, node);
    operator_start(&operator, 1);
    CLUSTER_CHECK(init_of_node(1) == 0);
    operator_start_router(&operator);
    cluster_wait(second_is_written, NULL, WAIT_MS, "the second cluster takes a write");
    operator_start(&operator, 2);
    operator_start(&operator, 3);
    cluster_wait(names_two_clusters, NULL, WAIT_MS, "the router names both clusters");
    CLUSTER_CHECK(router_log_says("event=second_cluster"));
    char addresses[2 * OPERATOR_ADDRESS_SIZE];
    snprintf(addresses, sizeof(addresses),
             "%s,%s", operator.nodes[0].address, operator.nodes[1].address);
    const char *ring[] = {"ring", "show", "--nodes", addresses, NULL};
    CLUSTER_CHECK(operator_admin(&operator, ring) == 0);
    operator_expect(&operator, "two clusters have this id");
    /* The output shows the single shard of the second cluster. */
    operator_expect(&operator, "\n    3 ");
    operator_stop(&operator, 1);
    operator_stop_router(&operator);
    operator_start_router(&operator);
    cluster_wait(is_read, NULL, WAIT_MS, "the router serves the data of the first cluster");
    operator_start(&operator, 1);
    cluster_wait(is_ignored, NULL, WAIT_MS, "the router's log names the cluster that it ignores");
    CLUSTER_CHECK(is_read(NULL));
}

int main(void)
{
    operator_begin(&operator);
    client = client_open(operator.cluster.port, CLIENT_MS);
    make_cluster();
    no_second_cluster_beside_the_first();
    second_cluster_is_found_out();
    client_close(client);
    operator_end(&operator);
    return 0;
}

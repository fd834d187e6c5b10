/*
 * Two clusters with one id are running. Node 1 lost its data while all nodes were down, and `init`
 * made a cluster of node 1 alone, since no other node could object. Then the other nodes came back.
 * `status` reports both clusters, and every router that starts serves the older one.
 */
#include <stdio.h>
#include <string.h>

#include "tests/cluster/shard/birth/operator.h"
#include "tests/cluster/lib/client.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000, STARTS = 10 };

static struct operator operator;
static struct client *client;

static bool is_written(void *context)
{
    (void)context;
    return client_command(client, "SET", "first", "value", NULL).outcome == CLIENT_OK;
}

/* Returns true once the router answers with the value. Fails the test if it ever gives another
 * answer. */
static bool is_read(void *context)
{
    (void)context;
    struct client_answer answer = client_command(client, "GET", "first", NULL);
    if (answer.outcome == CLIENT_OK && !client_answer_is(&answer, "value"))
        cluster_fail("the router serves the empty cluster");
    char text[1024] = "";
    if (answer.outcome == CLIENT_REFUSED) /* The router may not listen yet. */
        snprintf(text, sizeof(text), "%.*s", (int)answer.bytes.size,
                 (const char *)answer.bytes.data);
    if (strstr(text, "two clusters") != NULL)
        cluster_fail("the router refuses: %s", text);
    return answer.outcome == CLIENT_OK;
}

static bool router_log_says(void *context)
{
    const char *text = context;
    char path[SCRATCH_PATH_SIZE + 16], line[4096];
    bool found = false;
    snprintf(path, sizeof(path), "%s/r1.log", operator.cluster.dir);
    FILE *in = fopen(path, "re");
    while (in != NULL && !found && fgets(line, sizeof(line), in) != NULL)
        found = strstr(line, text) != NULL;
    if (in != NULL)
        fclose(in);
    return found;
}

static void make_cluster(void)
{
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++) {
        operator_format(&operator, node);
        operator_start(&operator, node);
    }
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 3), NULL) == 0);
    operator_start_router(&operator);
    cluster_wait(is_written, NULL, WAIT_MS, "the cluster takes a write");
    operator_stop_router(&operator);
}

static void make_second_cluster(void)
{
    char nodes[256];
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++)
        operator_stop(&operator, node);
    operator_format(&operator, 1);
    operator_start(&operator, 1);
    snprintf(nodes, sizeof(nodes), "1=%s=%s", operator.nodes[0].address, operator.nodes[0].storage);
    CLUSTER_CHECK(operator_init(&operator, nodes, "--shards=1") == 0);
}

/* The router began with the younger cluster, when no other was there, and has had no client yet. */
static void unused_router_changes_to_the_older_one(void)
{
    operator.first_seed = 1;
    operator_start_router(&operator);
    cluster_wait(router_log_says, (char *)(uintptr_t) "nodes=1 ", WAIT_MS,
                 "the router has the map of the second cluster");
    operator_start(&operator, 2);
    operator_start(&operator, 3);
    cluster_wait(router_log_says, (char *)(uintptr_t) "and ignores another (made 20", WAIT_MS,
                 "the router changes over");
    cluster_wait(is_read, NULL, WAIT_MS, "the router serves the data of the first cluster");
    operator_stop_router(&operator);
}

/* Returns true once `status --check` reports a degraded cluster: its groups have two of their three
 * replicas. */
static bool is_degraded(void *context)
{
    (void)context;
    char addresses[3 * OPERATOR_ADDRESS_SIZE];
    snprintf(addresses, sizeof(addresses),
             "%s,%s,%s", operator.nodes[0].address, operator.nodes[1].address,
                                                    operator.nodes[2].address);
    const char *arguments[] = {"status", "--nodes", addresses, "--check", NULL};
    return operator_admin(&operator, arguments) == 3;
}

static bool lists_problem(const char *code)
{
    const char *arguments[] = {"status", "--nodes", operator.nodes[1].address, "--json", NULL};
    (void)operator_admin(&operator, arguments);
    json_t *status = json_loads(operator.output, JSON_DISABLE_EOF_CHECK, NULL);
    bool is_listed = cluster_lists_problem(status, code, CLUSTER_NULL, CLUSTER_NULL);
    json_decref(status);
    return is_listed;
}

static void check_problem_ends(const char *code)
{
    CLUSTER_CHECK(!lists_problem(code));
}

static void status_reports_both(void)
{
    operator_start_router(&operator); /* Without one, the cluster is unavailable. */
    cluster_wait(is_degraded, NULL, WAIT_MS, "status --check says that the cluster is degraded");
    operator_expect(&operator, "two clusters have the same id: the one shown here, made 20");
    operator_expect(&operator, "(node 2, node 3)");
    operator_expect(&operator, "(node 1)");
    operator_expect(&operator, "belongs to a younger cluster");
    CLUSTER_CHECK(lists_problem("cluster_id_shared"));
    operator_stop_router(&operator);
}

static void every_router_serves_the_older_one(void)
{
    for (uint32_t i = 0; i < STARTS; i++) {
        operator.first_seed = i % OPERATOR_NODES + 1;
        operator_start_router(&operator);
        cluster_wait(is_read, NULL, WAIT_MS, "the router answers");
        operator_stop_router(&operator);
    }
}

int main(void)
{
    operator_begin(&operator);
    client = client_open(operator.cluster.port, CLIENT_MS);
    make_cluster();
    make_second_cluster();
    unused_router_changes_to_the_older_one();
    status_reports_both();
    every_router_serves_the_older_one();
    operator_stop(&operator, 1);
    check_problem_ends("cluster_id_shared");
    client_close(client);
    operator_end(&operator);
    return 0;
}

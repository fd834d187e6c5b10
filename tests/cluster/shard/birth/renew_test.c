/*
 * An operator makes a cluster with the wrong first map. As long as no client has written anything,
 * the same `init` with another map makes the cluster anew, even if it is killed at any moment and
 * repeated. Once there is data, it changes nothing.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/client/call.h"
#include "admin/client/first_map.h"
#include "admin/client/messages.h"
#include "admin/install/init/survey.h"
#include "admin/client/target.h"
#include "tests/cluster/shard/birth/operator.h"
#include "tests/cluster/lib/client.h"
#include "tests/lib/long.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000, KEYS = 20 };

static struct operator operator;

static int init_agreed(uint32_t nodes, const char *shards)
{
    const char *arguments[] = {
        "init",  "--cluster", operator.id, "--nodes", operator_nodes(&operator, nodes),
        "--yes", shards,      NULL};
    return operator_admin(&operator, arguments);
}

static void expect_shards(const char *line)
{
    const char *ring[] = {"ring", "show", "--nodes", operator.nodes[0].address, NULL};
    CLUSTER_CHECK(operator_admin(&operator, ring) == 0);
    operator_expect(&operator, line);
}

/* Without --yes and without a terminal, `init` changes nothing. */
static void renewal_needs_consent(void)
{
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 2), "--shards=5") == 1);
    operator_expect(&operator, "it has 3 shards, given were 5");
    operator_expect(&operator, "--yes");
    CLUSTER_CHECK(operator_init(&operator, operator_nodes(&operator, 2), NULL) == 0);
}

static void cluster_gets_other_shards_and_another_node(void)
{
    if (test_is_long()) {
        CLUSTER_CHECK(init_agreed(2, "--shards=5") == 0);
        expect_shards("\n    5 ");
    }
    CLUSTER_CHECK(init_agreed(3, "--shards=4") == 0);
    expect_shards("\n    4 ");
}

static bool node_log_says(uint32_t node, const char *text, uint32_t times)
{
    char path[SCRATCH_PATH_SIZE + 16], line[4096];
    uint32_t found = 0;
    snprintf(path, sizeof(path), "%s/s%u.log", operator.cluster.dir, node);
    FILE *in = fopen(path, "re");
    CLUSTER_CHECK(in != NULL);
    while (fgets(line, sizeof(line), in) != NULL)
        found += strstr(line, text) != NULL;
    fclose(in);
    return found >= times;
}

struct event {
    uint32_t node;
    const char *text;
    uint32_t times;
};

static bool is_logged(void *context)
{
    const struct event *event = context;
    return node_log_says(event->node, event->text, event->times);
}

/* Starts `init`, and kills it when the node's log has one more line with this text. */
static void init_killed_at(uint32_t node, const char *text, const char *shards)
{
    struct event event = {node, text, 1};
    while (is_logged(&event))
        event.times++;
    const char *nodes = operator_nodes(&operator, 3);
    pid_t pid = fork();
    CLUSTER_CHECK(pid >= 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        execl(cluster_admin_binary(), "torc-admin", "init", "--cluster", operator.id, "--nodes",
              nodes, "--yes", shards, (char *)NULL);
        _exit(127);
    }
    cluster_wait(is_logged, &event, WAIT_MS, text);
    CLUSTER_CHECK(kill(pid, SIGKILL) == 0);
    CLUSTER_CHECK(waitpid(pid, NULL, 0) == pid);
}

/* Returns true if the nodes without a map have heard from node 1, which has one. */
static bool others_heard_from_node_1(void *context)
{
    static struct admin_survey_answer answers[CLUSTER_MAP_NODES_MAX];
    admin_survey_ask(context, answers);
    return answers[1].heard_node == 1 && answers[2].heard_node == 1;
}

/* The node first marks its data with the map's level, and asks for the map again. */
static bool node_1_takes_the_map(void *context)
{
    const struct admin_map_spec *spec = context;
    struct wire_envelope envelope;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    struct cluster_map *map;
    CLUSTER_CHECK(admin_map_make(spec, &map) == NULL);
    init.map = admin_map_message(map);
    admin_map_free(map);
    const struct admin_question question = {.address = spec->nodes[0].address,
                                            .type = WIRE_TYPE_INIT,
                                            .body = &init.base,
                                            .timeout_ms = CLIENT_MS};
    struct admin_caller *caller = admin_caller_new(&spec->cluster);
    CLUSTER_CHECK(admin_caller_ask(caller, &question, &envelope) == TORC_OK);
    Torc__Wire__Result *result =
        torc__wire__result__unpack(NULL, envelope.body.size, envelope.body.data);
    const bool is_taken = result != NULL && result->status == TORC_OK;
    torc__wire__result__free_unpacked(result, NULL);
    admin_caller_free(caller);
    torc__wire__map__free_unpacked(init.map, NULL);
    return is_taken;
}

/* An earlier `init` ended when only node 1 had its map, so that cluster never served. */
static void unfinished_init_is_repeated(void)
{
    static struct admin_map_spec spec = {.node_count = OPERATOR_NODES,
                                         .shard_count = 6,
                                         .replica_count = OPERATOR_NODES,
                                         .vnode_count = 64};
    CLUSTER_CHECK(admin_id_read(operator.id, CLUSTER_ID_DIGITS, &spec.cluster));
    for (uint32_t i = 0; i < OPERATOR_NODES; i++) {
        struct cluster_map_node *node = &spec.nodes[i];
        node->id = i + 1;
        snprintf(node->address, sizeof(node->address), "%s", operator.nodes[i].address);
        CLUSTER_CHECK(admin_id_read(operator.nodes[i].storage, CLUSTER_ID_DIGITS, &node->storage));
    }
    cluster_wait(node_1_takes_the_map, &spec, WAIT_MS, "node 1 takes the map");
    cluster_wait(others_heard_from_node_1, &spec, WAIT_MS, "node 1 speaks to the others");
    CLUSTER_CHECK(init_agreed(3, "--shards=3") == 0);
    expect_shards("\n    3 ");
}

/* Each repeated command asks for other shards than the one that was killed. */
static void killed_init_is_repeated(void)
{
    init_killed_at(1, "event=map_given_up", "--shards=6");
    CLUSTER_CHECK(init_agreed(3, "--shards=7") == 0);
    expect_shards("\n    7 ");
    if (!test_is_long())
        return;
    init_killed_at(3, "event=map_given_up", "--shards=6");
    CLUSTER_CHECK(init_agreed(3, "--shards=7") == 0);
    expect_shards("\n    7 ");
    init_killed_at(1, "event=reset", "--shards=6");
    CLUSTER_CHECK(init_agreed(3, "--shards=2") == 0);
    expect_shards("\n    2 ");
}

/* Returns true once a router that began with the old map says that it must be started again. */
static bool asks_for_a_restart(void *context)
{
    struct client_answer answer = client_command(context, "GET", "key0", NULL);
    char text[1024];
    snprintf(text, sizeof(text), "%.*s", (int)answer.bytes.size, (const char *)answer.bytes.data);
    return answer.outcome == CLIENT_REFUSED && strstr(text, "start this program again") != NULL;
}

static bool is_read(void *context)
{
    return client_command(context, "GET", "key0", NULL).outcome == CLIENT_OK;
}

static void router_must_be_restarted(void)
{
    operator_start_router(&operator);
    struct client *client = client_open(operator.cluster.port, CLIENT_MS);
    cluster_wait(is_read, client, WAIT_MS, "the empty cluster answers");
    CLUSTER_CHECK(init_agreed(3, "--shards=3") == 0);
    cluster_wait(asks_for_a_restart, client, WAIT_MS, "the router asks for a restart");
    operator_stop_router(&operator);
    client_close(client);
}

static bool is_served(void *context)
{
    return client_command(context, "SET", "key0", "value0", NULL).outcome == CLIENT_OK;
}

static void cluster_with_data_is_kept(void)
{
    char key[16], value[16];
    operator_start_router(&operator);
    struct client *client = client_open(operator.cluster.port, CLIENT_MS);
    cluster_wait(is_served, client, WAIT_MS, "the cluster takes a write");
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "key%d", i);
        snprintf(value, sizeof(value), "value%d", i);
        CLUSTER_CHECK(client_command(client, "SET", key, value, NULL).outcome == CLIENT_OK);
    }
    CLUSTER_CHECK(init_agreed(3, "--shards=5") == 1);
    operator_expect(&operator, "clients have written to it");
    operator_expect(&operator, "node 1 at ");
    operator_expect(&operator, "shard ");
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "key%d", i);
        snprintf(value, sizeof(value), "value%d", i);
        struct client_answer answer = client_command(client, "GET", key, NULL);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK && client_answer_is(&answer, value));
    }
    client_close(client);
}

int main(void)
{
    operator_begin(&operator);
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++) {
        operator_format(&operator, node);
        operator_start(&operator, node);
    }
    unfinished_init_is_repeated();
    CLUSTER_CHECK(init_agreed(2, NULL) == 0); /* A cluster without node 3. */
    renewal_needs_consent();
    cluster_gets_other_shards_and_another_node();
    killed_init_is_repeated();
    router_must_be_restarted();
    cluster_with_data_is_kept();
    operator_end(&operator);
    return 0;
}

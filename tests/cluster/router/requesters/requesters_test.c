/*
 * Fills a node with as many requesters as it serves. The next libtorc program must be told why it is
 * refused, and must be served once a connection has ended.
 */
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#include "admin/client/target.h"
#include "lib/base/descriptors.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/seeds.h"
#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h"

enum { REQUESTERS_MAX = 4096, DESCRIPTORS = 2 * REQUESTERS_MAX, WAIT_MS = 30000, CALL_MS = 1000 };

static struct cluster cluster;
static struct seeds seeds;
static struct torc *torc;
static char said[TORC_TEXT_SIZE];

/* Connects and greets group 1, as a router does. Returns the status of the WELCOME. */
static uint32_t greet(void *socket)
{
    uint8_t body[64], message[512];
    int wait_ms = WAIT_MS, linger_ms = 0;
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    struct wire_envelope envelope = {.type = WIRE_TYPE_HELLO, .incarnation = 1, .number = 1};
    CLUSTER_CHECK(admin_id_read(seeds.cluster, CLUSTER_ID_DIGITS, &envelope.cluster));
    envelope.body = base_bytes_of(body, torc__wire__hello__pack(&hello, body));
    wire_envelope_write(&envelope, message);
    CLUSTER_CHECK(zmq_setsockopt(socket, ZMQ_RCVTIMEO, &wait_ms, sizeof(wait_ms)) == 0);
    CLUSTER_CHECK(zmq_setsockopt(socket, ZMQ_LINGER, &linger_ms, sizeof(linger_ms)) == 0);
    CLUSTER_CHECK(zmq_connect(socket, seeds.list[0]) == 0);
    CLUSTER_CHECK(zmq_send(socket, message, wire_envelope_size(&envelope), 0) > 0);
    int size = zmq_recv(socket, message, sizeof(message), 0);
    CLUSTER_CHECK(size > 0 && size <= (int)sizeof(message));
    CLUSTER_CHECK(wire_envelope_read(base_bytes_of(message, (size_t)size), &envelope) == TORC_OK);
    Torc__Wire__Welcome *welcome =
        torc__wire__welcome__unpack(NULL, envelope.body.size, envelope.body.data);
    CLUSTER_CHECK(welcome != NULL);
    uint32_t status = welcome->status;
    torc__wire__welcome__free_unpacked(welcome, NULL);
    return status;
}

static bool is_served(void *context)
{
    const struct torc_call_options options = {.struct_size = sizeof(options),
                                              .timeout_ms = CALL_MS};
    struct torc_request *request = torc_request_new();
    (void)context;
    CLUSTER_CHECK(torc_request_get(request, torc_bytes("key", 3)) == TORC_OK);
    struct torc_reply *reply = torc_call(torc, request, &options);
    CLUSTER_CHECK(reply != NULL);
    bool is_ok = torc_reply_status(reply) == TORC_OK;
    snprintf(said, sizeof(said), "%s", is_ok ? "" : torc_reply_text(reply));
    torc_reply_free(reply);
    torc_request_free(request);
    return is_ok;
}

static bool is_told_why(void *context)
{
    return !is_served(context) && strstr(said, "serves 4096 routers and libtorc programs") != NULL;
}

int main(void)
{
    static void *sockets[REQUESTERS_MAX];
    char output[4096];
    CLUSTER_CHECK(base_descriptors_fit(100, "sockets", DESCRIPTORS) == DESCRIPTORS);
    cluster_start(&cluster, &(struct cluster_options){.nodes = 1, .shards = 1});
    seeds_find(&cluster, &seeds);
    struct client *client = client_open(cluster.port, WAIT_MS);
    CLUSTER_CHECK(client_command(client, "SET", "key", "1", NULL).outcome == CLIENT_OK);
    void *context = zmq_ctx_new();
    CLUSTER_CHECK(zmq_ctx_set(context, ZMQ_MAX_SOCKETS, REQUESTERS_MAX) == 0);
    for (size_t i = 0; i < REQUESTERS_MAX; i++) { /* The router has one of the places. */
        sockets[i] = zmq_socket(context, ZMQ_DEALER);
        CLUSTER_CHECK(sockets[i] != NULL);
        CLUSTER_CHECK(greet(sockets[i]) == (i + 1 < REQUESTERS_MAX ? TORC_OK : TORC_FULL));
    }
    torc = seeds_open(&seeds, TORC_COMPLETE_BY_DISPATCH);
    cluster_wait(is_told_why, NULL, WAIT_MS, "the next program is told why it is refused");
    CLUSTER_CHECK(client_command(client, "SET", "key", "2", NULL).outcome == CLIENT_OK);
    (void)cluster_ask(&cluster, output, sizeof(output), (const char *[]){"status", NULL},
                      (const char *[]){NULL});
    CLUSTER_CHECK(strstr(output, "refuses further routers") != NULL);
    cluster_wait_problem(&cluster, "requesters_refused", 1, CLUSTER_NULL);

    uint64_t closed_ms = cluster_now_ms();
    zmq_close(sockets[0]);
    cluster_wait(is_served, NULL, WAIT_MS, "the program gets the place of an ended connection");
    printf("served after %llu ms\n", (unsigned long long)(cluster_now_ms() - closed_ms));
    for (size_t i = 1; i < REQUESTERS_MAX; i++)
        zmq_close(sockets[i]);
    zmq_ctx_term(context);
    cluster_wait_problem_ends(&cluster, "requesters_refused");
    torc_close(torc);
    client_close(client);
    cluster_stop(&cluster);
    return 0;
}

/* Usage: forge ADDRESS CLUSTER_KEY_FILE KEY_FILE NODE. Asks the test's own node for its status with KEY_FILE, in
 * the name of node NODE, which no program of torc would do. Prints the type of the answer, and the text of a
 * denial. */
#include <stdio.h>
#include <stdlib.h>
#include <zmq.h>

#include "lib/net/key.h"
#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h"

enum { WAIT_MS = 30000 };

static int print_answer(struct base_bytes bytes)
{
    struct wire_envelope answer;
    if (wire_envelope_read(bytes, &answer) != TORC_OK)
        return 1;
    Torc__Wire__Result *result =
        answer.type != WIRE_TYPE_DENIED
            ? NULL
            : torc__wire__result__unpack(NULL, answer.body.size, answer.body.data);
    printf("%s %s\n", wire_type_name(answer.type), result == NULL ? "" : result->text);
    torc__wire__result__free_unpacked(result, NULL);
    return 0;
}

int main(int argc, char **argv)
{
    char error[NET_KEY_ERROR_SIZE];
    struct net_key_pair cluster, own;
    if (argc != 5 || net_key_file_read(argv[2], error, &cluster) != TORC_OK ||
        net_key_file_read(argv[3], error, &own) != TORC_OK)
        return 2;
    void *context = zmq_ctx_new(), *socket = zmq_socket(context, ZMQ_DEALER);
    const int wait_ms = WAIT_MS, linger_ms = 0;
    zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, cluster.public_half.bytes, NET_KEY_SIZE);
    zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, own.public_half.bytes, NET_KEY_SIZE);
    zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, own.secret, NET_KEY_SIZE);
    zmq_setsockopt(socket, ZMQ_RCVTIMEO, &wait_ms, sizeof(wait_ms));
    zmq_setsockopt(socket, ZMQ_LINGER, &linger_ms, sizeof(linger_ms));
    zmq_connect(socket, argv[1]);
    uint8_t question[WIRE_ENVELOPE_SIZE];
    wire_envelope_write(&(struct wire_envelope){.type = WIRE_TYPE_STATUS_REQUEST,
                                                .node = (uint32_t)strtoul(argv[4], NULL, 10),
                                                .incarnation = 1,
                                                .number = 1},
                        question);
    zmq_send(socket, question, sizeof(question), 0);
    zmq_msg_t answer;
    zmq_msg_init(&answer);
    int code = zmq_msg_recv(&answer, socket, 0) < 0
                   ? 1
                   : print_answer(base_bytes_of(zmq_msg_data(&answer), zmq_msg_size(&answer)));
    zmq_msg_close(&answer);
    zmq_close(socket);
    zmq_ctx_term(context);
    return code;
}

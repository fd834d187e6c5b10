/* Back end for RESP2: Redis, Redis Cluster and torc's router. The replies arrive in the order of
 * the requests. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/alloc.h"
#include "benchmarks/load/load.h"

enum { LINES_MAX = 65536, ERRORS_SHOWN_MAX = 3 };

static void put_set(struct load *load, const struct load_request *request)
{
    static uint8_t value[DATA_VALUE_SIZE_MAX];
    struct load_connection *connection = request->client->connection;
    char size[32];
    load_value_write(load, request, value);
    load_append(connection, "*3\r\n$3\r\nSET\r\n$16\r\n", 18);
    load_append(connection, request->key, DATA_KEY_SIZE);
    int length = snprintf(size, sizeof(size), "\r\n$%zu\r\n", load->options.value_size);
    load_append(connection, size, (size_t)length);
    load_append(connection, value, load->options.value_size);
    load_append(connection, "\r\n", 2);
}

static void resp_send(struct load *load, struct load_client *client)
{
    for (unsigned i = 0; i < client->request_count; i++) {
        const struct load_request *request = &client->requests[i];
        if (request->op == LOAD_SET) {
            put_set(load, request);
        } else if (request->op == LOAD_GET) {
            load_append(client->connection, "*2\r\n$3\r\nGET\r\n$16\r\n", 18);
            load_append(client->connection, request->key, DATA_KEY_SIZE);
            load_append(client->connection, "\r\n", 2);
        } else {
            load_append(client->connection, LOAD_RESP_WAIT, strlen(LOAD_RESP_WAIT));
        }
    }
    load_flush(client->connection);
}

static void show_error(struct base_bytes line)
{
    static int shown;
    if (shown++ < ERRORS_SHOWN_MAX)
        fprintf(stderr, "torc-load: reply: %.*s\n", (int)(line.size < 200 ? line.size : 200),
                (const char *)line.data);
}

/* Returns the size of the first complete reply, or 0. *ret_good is true if it is the right reply to
 * the request. */
static size_t read_reply(const struct load *load, const struct load_request *request,
                         struct base_bytes bytes, bool *ret_good)
{
    const uint8_t *end = bytes.size == 0 ? NULL : memchr(bytes.data, '\n', bytes.size);
    if (end == NULL)
        return 0;
    size_t head = (size_t)(end - bytes.data) + 1;
    const char *line = (const char *)bytes.data;
    size_t whole = head;
    *ret_good = false;
    if (line[0] == '$') {
        long size = strtol(line + 1, NULL, 10);
        if (size >= 0)
            whole += (size_t)size + 2;
        if (bytes.size < whole)
            return 0;
        *ret_good = request->op == LOAD_GET && size >= 0 &&
                    load_value_good(load, request, base_bytes_of(end + 1, (size_t)size));
    } else if (request->op == LOAD_SET) {
        *ret_good = head == 5 && memcmp(line, "+OK\r\n", 5) == 0;
    } else if (request->op == LOAD_WAIT) {
        *ret_good = line[0] == ':' && strtol(line + 1, NULL, 10) >= 1;
    }
    if (!*ret_good)
        show_error(base_bytes_of(line, head >= 2 ? head - 2 : 0));
    return whole;
}

static void resp_receive(struct load *load, struct load_connection *connection)
{
    static const char unknown[] = "-UNKNOWN";
    struct load_client *client = connection->client;
    load_receive(connection);
    size_t used = 0, size;
    unsigned answered = client->answered, wanted = client->request_count;
    /* Remove the replies from the buffer before the last call of load_answered, because that call
     * sends the next round. */
    while (answered < wanted) {
        bool good;
        struct load_request *request = &client->requests[answered];
        size = read_reply(load, request,
                          base_bytes_of(connection->in + used, connection->in_size - used), &good);
        if (size == 0)
            break;
        if (!good && size > sizeof(unknown))
            load->unknown += memcmp(connection->in + used, unknown, sizeof(unknown) - 1) == 0;
        used += size;
        answered++;
        if (answered == wanted)
            load_consume(connection, used);
        load_answered(load, request, good);
    }
    if (answered < wanted)
        load_consume(connection, used);
    else if (connection->in_size > 0)
        load_fail("the server sent more replies than there were requests");
}

static void resp_open(struct load *load)
{
    unsigned all[LOAD_PORTS_MAX];
    for (unsigned i = 0; i < load->options.port_count; i++)
        all[i] = i;
    load_connect_all(load, all, load->options.port_count);
    for (unsigned i = 0; load->options.first != NULL && i < load->options.connections; i++) {
        struct load_connection *connection = &load->connections[i];
        load_append(connection, load->options.first, strlen(load->options.first));
        load_append(connection, "\r\n", 2);
        load_flush(connection);
        while (memchr(connection->in, '\n', connection->in_size) == NULL)
            load_receive(connection);
        if (connection->in[0] != '+')
            load_fail("--first: %.*s", (int)connection->in_size - 1, (const char *)connection->in);
        load_consume(connection, connection->in_size);
    }
}

static void resp_close(struct load *load)
{
    load_disconnect_all(load);
    if (load->key_ports != NULL)
        base_free(base_allocator_system(), load->key_ports, load->options.key_count);
}

/* ---- Redis Cluster: each connection leads to one master and uses only keys of its slots ---- */

static void read_nodes(uint16_t port, char *text, size_t text_size)
{
    static const char question[] = "*2\r\n$7\r\nCLUSTER\r\n$5\r\nNODES\r\n";
    int fd = load_connect(port);
    if (write(fd, question, sizeof(question) - 1) != sizeof(question) - 1)
        load_fail("cannot send CLUSTER NODES");
    size_t size = 0, wanted = SIZE_MAX;
    while (size < wanted && size < text_size - 1) {
        ssize_t count = read(fd, text + size, text_size - 1 - size);
        if (count <= 0)
            load_fail("no complete reply to CLUSTER NODES");
        size += (size_t)count;
        text[size] = '\0';
        char *end = strstr(text, "\r\n");
        if (end != NULL && text[0] != '$')
            load_fail("the server is not a Redis Cluster: %.60s", text);
        if (end != NULL)
            wanted = (size_t)(end - text) + 2 + (size_t)strtol(text + 1, NULL, 10) + 2;
    }
    close(fd);
}

static unsigned port_index_of(const struct load_options *options, const char *address)
{
    const char *colon = strchr(address, ':');
    long port = colon == NULL ? 0 : strtol(colon + 1, NULL, 10);
    for (unsigned i = 0; i < options->port_count; i++) {
        if (options->ports[i] == port)
            return i;
    }
    load_fail("CLUSTER NODES lists %s, which --ports does not contain", address);
}

/* Reads the slots in a line of CLUSTER NODES. They start at the ninth word, as "FIRST-LAST" or
 * "SLOT". */
static void read_owner(const struct load_options *options, char *line, uint8_t *owners)
{
    char *rest, *words[3] = {NULL}, *word = strtok_r(line, " \r", &rest);
    for (unsigned i = 0; word != NULL; i++, word = strtok_r(NULL, " \r", &rest)) {
        if (i < 3)
            words[i] = word;
        if (i < 8 || strstr(words[2], "master") == NULL || word[0] == '[')
            continue;
        char *dash;
        long first = strtol(word, &dash, 10);
        long last = *dash == '-' ? strtol(dash + 1, NULL, 10) : first;
        for (long slot = first; slot >= 0 && slot <= last && slot < 16384; slot++)
            owners[slot] = (uint8_t)port_index_of(options, words[1]);
    }
}

static void cluster_open(struct load *load)
{
    static char text[LINES_MAX];
    static uint8_t owners[16384];
    const struct load_options *options = &load->options;
    memset(owners, UINT8_MAX, sizeof(owners));
    read_nodes(options->ports[0], text, sizeof(text));
    char *rest, *line = strtok_r(text, "\n", &rest);
    for (; line != NULL; line = strtok_r(NULL, "\n", &rest))
        read_owner(options, line, owners);
    unsigned masters[LOAD_PORTS_MAX], count = 0;
    for (unsigned i = 0; i < options->port_count; i++) {
        if (memchr(owners, (int)i, sizeof(owners)) != NULL)
            masters[count++] = i;
    }
    if (count == 0 || memchr(owners, UINT8_MAX, sizeof(owners)) != NULL)
        load_fail("the Redis Cluster does not cover all slots");
    load->key_ports = base_alloc(base_allocator_system(), options->key_count);
    for (uint64_t i = 0; i < options->key_count; i++) {
        uint8_t key[DATA_KEY_SIZE];
        data_key_write(key, i);
        load->key_ports[i] = owners[data_redis_slot(key, sizeof(key))];
    }
    if (options->mode == LOAD_MODE_FILL && options->connections < count)
        load_fail("--op fill needs at least one client for each of the %u masters", count);
    load_connect_all(load, masters, count);
}

const struct load_backend load_resp = {
    .name = "resp",
    .one_client_each = true,
    .open = resp_open,
    .send = resp_send,
    .receive = resp_receive,
    .close = resp_close,
};

const struct load_backend load_resp_cluster = {
    .name = "redis-cluster",
    .one_client_each = true,
    .open = cluster_open,
    .send = resp_send,
    .receive = resp_receive,
    .close = resp_close,
};

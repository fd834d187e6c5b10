/* Back end that sends any commands of Redis, made from the text of --commands. All of them together
 * count as one request, which is good if no reply is an error or null. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "benchmarks/load/load.h"
#include "ring/token.h"

enum { DRAWS_MAX = 100000 };

static char shard_of(const struct load *load, const uint8_t key[DATA_KEY_SIZE])
{
    return load->options
        .owners[ring_vnode(ring_token(base_bytes_of(key, DATA_KEY_SIZE), RING_VNODE_BITS_DEFAULT),
                           RING_VNODE_BITS_DEFAULT)];
}

static void other_key_write(struct load *load, const struct load_request *request, uint8_t *key)
{
    for (int i = 0; i < DRAWS_MAX; i++) {
        data_key_write(key, data_choose_key(&load->choice, &load->prng));
        if (load->options.owners == NULL || shard_of(load, key) != shard_of(load, request->key))
            return;
    }
    load_fail("all keys are in one shard");
}

static void put_head(struct load_connection *connection, char type, size_t number)
{
    char head[32];
    load_append(connection, head, (size_t)snprintf(head, sizeof(head), "%c%zu\r\n", type, number));
}

static void put_word(struct load *load, const struct load_request *request, struct base_bytes word)
{
    static uint8_t made[DATA_VALUE_SIZE_MAX];
    if (base_bytes_equal(word, base_bytes_text("KEY"))) {
        word = base_bytes_of(request->key, DATA_KEY_SIZE);
    } else if (base_bytes_equal(word, base_bytes_text("OTHER"))) {
        other_key_write(load, request, made);
        word = base_bytes_of(made, DATA_KEY_SIZE);
    } else if (base_bytes_equal(word, base_bytes_text("VALUE"))) {
        load_value_write(load, request, made);
        word = base_bytes_of(made, load->options.value_size);
    }
    put_head(request->client->connection, '$', word.size);
    load_append(request->client->connection, word.data, word.size);
    load_append(request->client->connection, "\r\n", 2);
}

/* Counts the pieces into which `separator` cuts the text before `end`. */
static size_t pieces(const char *text, char separator, char end)
{
    size_t count = 1;
    for (; *text != '\0' && *text != end; text++)
        count += *text == separator;
    return count;
}

static void commands_send(struct load *load, struct load_client *client)
{
    const char *at = load->options.commands;
    for (size_t commands = pieces(at, ';', '\0'); commands > 0; commands--) {
        size_t words = pieces(at, ' ', ';');
        put_head(client->connection, '*', words);
        for (; words > 0; words--, at += strcspn(at, " ;") + 1)
            put_word(load, &client->requests[0], base_bytes_of(at, strcspn(at, " ;")));
    }
    load_flush(client->connection);
}

static void commands_receive(struct load *load, struct load_connection *connection)
{
    size_t used = 0;
    bool good = true;
    load_receive(connection);
    for (size_t left = pieces(load->options.commands, ';', '\0'); left > 0; left--) {
        const char *line = (const char *)connection->in + used;
        const char *end = memchr(line, '\n', connection->in_size - used);
        if (end == NULL)
            return;
        long number = line[0] == '$' || line[0] == '*' ? strtol(line + 1, NULL, 10) : 0;
        good &= line[0] != '-' && number >= 0;
        left += line[0] == '*' && number > 0 ? (size_t)number : 0;
        used += (size_t)(end - line) + 1 + (line[0] == '$' && number >= 0 ? (size_t)number + 2 : 0);
        if (used > connection->in_size)
            return;
    }
    load_consume(connection, used);
    load_answered(load, &connection->client->requests[0], good);
}

static void commands_open(struct load *load)
{
    unsigned first = 0;
    if (load->options.pipeline > 1 ||
        (load->options.owners != NULL && strlen(load->options.owners) != RING_VNODE_COUNT_DEFAULT))
        load_fail("--commands takes no --pipeline, and --owners needs 4096 characters");
    load_connect_all(load, &first, 1);
}

const struct load_backend load_commands = {
    .name = "commands",
    .one_client_each = true,
    .open = commands_open,
    .send = commands_send,
    .receive = commands_receive,
    .close = load_disconnect_all,
};

/* Back end that sends any commands of Redis, made from the text of --commands. All of them together
 * count as one request, which is good if no reply is an error or null. A '|' in the text ends a round trip. If a
 * later round trip gets the null array of an EXEC that has met a conflict, the request begins again. */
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
    } else if (base_bytes_equal(word, base_bytes_text("{KEY}"))) {
        /* Another name in the same slot or vnode. */
        made[0] = '{';
        memcpy(made + 1, request->key, DATA_KEY_SIZE);
        made[1 + DATA_KEY_SIZE] = '}';
        word = base_bytes_of(made, DATA_KEY_SIZE + 2);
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

/* Counts the pieces into which `separator` cuts the text before any character of `ends`. */
static size_t pieces(const char *text, char separator, const char *ends)
{
    size_t count = 1;
    for (const char *end = text + strcspn(text, ends); text < end; text++)
        count += *text == separator;
    return count;
}

/* Returns the commands of the client's current round trip. They end at '|' or with the text. */
static const char *step_of(const struct load *load, const struct load_client *client)
{
    return load->options.commands + client->requests[0].progress;
}

static void commands_send(struct load *load, struct load_client *client)
{
    const char *at = step_of(load, client);
    bool is_last = strchr(at, '|') == NULL;
    for (size_t commands = pieces(at, ';', "|"); commands > 0; commands--) {
        size_t words = pieces(at, ' ', ";|");
        put_head(client->connection, '*', words);
        for (; words > 0; words--, at += strcspn(at, " ;|") + 1)
            put_word(load, &client->requests[0], base_bytes_of(at, strcspn(at, " ;|")));
    }
    if (is_last && load->options.wait)
        load_append(client->connection, LOAD_RESP_WAIT, strlen(LOAD_RESP_WAIT));
    load_flush(client->connection);
}

struct replies {
    size_t size;
    bool has_error, has_conflict;
    bool ends_positive; /* The last reply is an integer above 0. */
};

/* Returns false if the connection has not received `count` whole replies yet. */
static bool read_replies(const struct load_connection *connection, size_t count,
                         struct replies *ret_replies)
{
    struct replies replies = {0};
    for (; count > 0; count--) {
        const char *line = (const char *)connection->in + replies.size;
        const char *end = memchr(line, '\n', connection->in_size - replies.size);
        if (end == NULL)
            return false;
        long number = line[0] == '+' || line[0] == '-' ? 0 : strtol(line + 1, NULL, 10);
        replies.has_error |= line[0] == '-' || (line[0] == '$' && number < 0);
        replies.has_conflict |= line[0] == '*' && number < 0;
        replies.ends_positive = line[0] == ':' && number > 0;
        count += line[0] == '*' && number > 0 ? (size_t)number : 0;
        replies.size += (size_t)(end - line) + 1;
        replies.size += line[0] == '$' && number >= 0 ? (size_t)number + 2 : 0;
        if (replies.size > connection->in_size)
            return false;
    }
    *ret_replies = replies;
    return true;
}

static void commands_receive(struct load *load, struct load_connection *connection)
{
    struct load_client *client = connection->client;
    struct load_request *request = &client->requests[0];
    const char *step = step_of(load, client), *bar = strchr(step, '|');
    bool waits = bar == NULL && load->options.wait;
    struct replies replies;
    load_receive(connection);
    if (!read_replies(connection, pieces(step, ';', "|") + waits, &replies))
        return;
    load_consume(connection, replies.size);
    bool retries = replies.has_conflict && request->progress > 0;
    if (!replies.has_error && (retries || bar != NULL)) {
        request->progress = retries ? 0 : (uint64_t)(bar + 1 - load->options.commands);
        commands_send(load, client);
        return;
    }
    if (load->options.wait)
        load_answered(load, &client->requests[1], waits && replies.ends_positive);
    load_answered(load, request, !replies.has_error && !replies.has_conflict);
}

static void check_options(const struct load_options *options)
{
    if (options->pipeline > 1 ||
        (options->owners != NULL && strlen(options->owners) != RING_VNODE_COUNT_DEFAULT))
        load_fail("--commands takes no --pipeline, and --owners needs 4096 characters");
}

static void commands_open(struct load *load)
{
    check_options(&load->options);
    load_resp.open(load);
}

/* KEY then belongs to the master of the client's connection. OTHER may belong to any. */
static void cluster_open(struct load *load)
{
    check_options(&load->options);
    load_resp_cluster.open(load);
}

static void cluster_close(struct load *load)
{
    load_resp_cluster.close(load);
}

const struct load_backend load_commands = {
    .name = "commands",
    .one_client_each = true,
    .open = commands_open,
    .send = commands_send,
    .receive = commands_receive,
    .close = load_disconnect_all,
};

const struct load_backend load_commands_cluster = {
    .name = "commands",
    .one_client_each = true,
    .open = cluster_open,
    .send = commands_send,
    .receive = commands_receive,
    .close = cluster_close,
};

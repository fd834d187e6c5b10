#include "tests/cluster/router/libtorc/shared.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

struct torc *shared_open(const struct seeds *seeds, struct torc_options options)
{
    char text[TORC_TEXT_SIZE];
    struct torc *torc;
    options.struct_size = sizeof(options);
    options.cluster = seeds->cluster;
    options.seeds = seeds->list;
    options.seed_count = seeds->count;
    options.timeout_ms = options.timeout_ms != 0 ? options.timeout_ms : SHARED_WAIT_MS;
    if (torc_open(&options, text, &torc) != TORC_OK)
        cluster_fail("torc_open: %s", text);
    return torc;
}

struct torc_words shared_words(const char *text, struct shared_line *line)
{
    size_t count = 0;
    while (*text != '\0') {
        size_t size = strcspn(text, " ");
        CLUSTER_CHECK(count < SHARED_WORDS_MAX);
        line->words[count++] = torc_bytes(text, size);
        text += size + (text[size] == ' ');
    }
    return (struct torc_words){line->words, count};
}

struct torc_reply *shared_run(struct torc *torc, const char *text,
                              const struct torc_command_options *options)
{
    struct shared_line line;
    return torc_command(torc, shared_words(text, &line), options);
}

void shared_resp(const struct torc_value *value, struct base_builder *out)
{
    static const char types[] = {
        [TORC_VALUE_NULL] = '_',  [TORC_VALUE_INTEGER] = ':', [TORC_VALUE_DOUBLE] = ',',
        [TORC_VALUE_BYTES] = '$', [TORC_VALUE_STATUS] = '+',  [TORC_VALUE_ERROR] = '-',
        [TORC_VALUE_ARRAY] = '*', [TORC_VALUE_SET] = '~',     [TORC_VALUE_MAP] = '%'};
    base_builder_format(out, "%c", types[value->kind]);
    if (value->kind == TORC_VALUE_INTEGER)
        base_builder_format(out, "%lld", (long long)value->integer);
    else if (value->kind == TORC_VALUE_BYTES)
        base_builder_format(out, "%zu\r\n", value->bytes.size);
    else if (value->kind >= TORC_VALUE_ARRAY)
        base_builder_format(out, "%zu", value->count / (value->kind == TORC_VALUE_MAP ? 2 : 1));
    base_builder_append(out, base_bytes_of(value->bytes.data, value->bytes.size));
    base_builder_text(out, "\r\n");
    for (size_t i = 0; i < value->count; i++)
        shared_resp(&value->items[i], out);
}

struct base_bytes shared_ask(struct redis_peer *peer, const char *text)
{
    char line[256];
    snprintf(line, sizeof(line), "%s\r\n", text);
    redis_send(peer, base_bytes_text(line));
    struct base_bytes reply = redis_reply(peer);
    CLUSTER_CHECK(reply.data != NULL);
    return reply;
}

struct listening {
    struct redis_peer *peer;
    struct torc *torc;
};

static bool is_configured(void *context)
{
    const struct listening *listening = context;
    return shared_ask(listening->peer, "CONFIG SET notify-keyspace-events KEg$lshztn").data[0] ==
           '+';
}

static bool is_heard(void *context)
{
    const struct listening *listening = context;
    torc_reply_free(shared_run(listening->torc, "SET probe 1", NULL));
    return poll(&(struct pollfd){.fd = listening->peer->fd, .events = POLLIN}, 1, 100) == 1;
}

void shared_listen(const struct cluster *cluster, struct redis_peer *listener, struct torc *torc)
{
    struct listening listening = {listener, torc};
    struct base_builder early = base_builder_empty(base_allocator_system());
    redis_dial(listener, cluster->port);
    cluster_wait(is_configured, &listening, SHARED_WAIT_MS, "notifications are on");
    CLUSTER_CHECK(shared_ask(listener, "PSUBSCRIBE __key*").data[0] == '*');
    cluster_wait(is_heard, &listening, SHARED_WAIT_MS, "the handle publishes");
    torc_reply_free(shared_run(torc, "DEL probe", NULL));
    torc_reply_free(shared_run(torc, "APPEND end x", NULL));
    shared_heard(listener, &early);
    base_builder_fini(&early);
}

void shared_heard(struct redis_peer *listener, struct base_builder *out)
{
    static const char last[] = "__:append\r\n$3\r\nend\r\n";
    for (;;) {
        struct base_bytes message = redis_reply(listener);
        CLUSTER_CHECK(message.data != NULL);
        base_builder_append(out, message);
        if (memmem(message.data, message.size, last, strlen(last)) != NULL)
            return;
    }
}

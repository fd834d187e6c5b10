#include "router/connection/remote.h"

#include "lib/base/assert.h"

enum { BLOCK_BITS = 24, BLOCK_NAME_SIZE = 8, NUMBERS = 5, HEAD_SIZE = 1 + 8 * NUMBERS };

/* ---- Ids ---- */

static struct base_bytes block_name(uint64_t id, uint8_t name[BLOCK_NAME_SIZE])
{
    base_put_le64(name, id >> BLOCK_BITS);
    return base_bytes_of(name, BLOCK_NAME_SIZE);
}

/* Half a block ahead, so that the other routers know a block long before a client has one of its ids. */
void router_remote_claim_ids(struct router *router)
{
    const uint64_t block_size = UINT64_C(1) << BLOCK_BITS;
    uint8_t name[BLOCK_NAME_SIZE];
    if (router->subscriptions.shared != NULL && router->unclaimed_id == router->first_id)
        wire_topics_set(router->subscriptions.shared, WIRE_TOPIC_CLIENTS,
                        block_name(ROUTER_REMOTE_ALL, name), 1);
    while (router->subscriptions.shared != NULL &&
           router->unclaimed_id <= router->connection_last_id + block_size / 2) {
        wire_topics_set(router->subscriptions.shared, WIRE_TOPIC_CLIENTS,
                        block_name(router->unclaimed_id, name), 1);
        router->unclaimed_id += block_size - router->unclaimed_id % block_size;
    }
}

bool router_remote_is_own(const struct router *router, uint64_t id)
{
    return id >= router->first_id && id <= router->connection_last_id;
}

uint64_t router_remote_owners(const struct router *router, uint64_t id)
{
    uint8_t name[BLOCK_NAME_SIZE];
    return wire_topics_count(router_relay_others(router->relay), WIRE_TOPIC_CLIENTS,
                             block_name(id, name));
}

bool router_remote_are_counted(const struct router *router)
{
    return router_relay_knows_others(router->relay);
}

bool router_remote_awaits_count(const struct router *router)
{
    return router_relay_awaits_others(router->relay);
}

/* ---- Messages ---- */

bool router_remote_has_room(const struct router *router)
{
    return router_relay_has_room(router->relay);
}

void router_remote_word_append(struct base_builder *words, struct base_bytes word)
{
    base_put_le32(base_builder_grow(words, 4), (uint32_t)word.size);
    base_builder_append(words, word);
}

bool router_remote_word_next(struct base_bytes *rest, struct base_bytes *ret_word)
{
    if (rest->size < 4 || base_get_le32(rest->data) > rest->size - 4)
        return false;
    *ret_word = base_bytes_of(rest->data + 4, base_get_le32(rest->data));
    *rest = base_bytes_of(ret_word->data + ret_word->size, rest->size - 4 - ret_word->size);
    return true;
}

void router_remote_words_append(struct base_builder *words, const struct base_bytes *args,
                                size_t arg_count)
{
    for (size_t i = 0; i < arg_count; i++)
        router_remote_word_append(words, args[i]);
}

size_t router_remote_words_size(const struct base_bytes *args, size_t arg_count)
{
    size_t size = 0;
    for (size_t i = 0; i < arg_count; i++)
        size += 4 + args[i].size;
    return size;
}

struct base_bytes *router_remote_args(struct base_bytes words, struct base_builder *memory,
                                      size_t *ret_count)
{
    memory->size = 0;
    for (struct base_bytes word; router_remote_word_next(&words, &word);)
        base_builder_append(memory, base_bytes_of(&word, sizeof(word)));
    *ret_count = memory->size / sizeof(struct base_bytes);
    return (struct base_bytes *)(void *)memory->data;
}

void router_remote_send(struct router *router, struct router_remote message)
{
    const uint64_t numbers[NUMBERS] = {message.to, router->first_id, message.from, message.number,
                                       message.value};
    struct base_builder text = base_builder_empty(router->allocator);
    uint8_t name[BLOCK_NAME_SIZE], *head = base_builder_grow(&text, HEAD_SIZE);
    TORC_ASSERT(message.words.size <= ROUTER_REMOTE_SIZE_MAX);
    head[0] = (uint8_t)message.type;
    for (size_t i = 0; i < NUMBERS; i++)
        base_put_le64(head + 1 + 8 * i, numbers[i]);
    base_builder_append(&text, message.words);
    router_relay_publish(router->relay,
                         &(struct wire_published){.channel = block_name(message.to, name),
                                                  .text = base_builder_bytes(&text),
                                                  .is_for_clients = true});
    base_builder_fini(&text);
}

bool router_remote_read(const struct router *router, const struct wire_published *published,
                        struct router_remote *ret_message)
{
    const struct base_bytes text = published->text;
    if (text.size < HEAD_SIZE || text.size > HEAD_SIZE + ROUTER_REMOTE_SIZE_MAX ||
        text.data[0] >= ROUTER_REMOTE_TYPES ||
        wire_topics_count(router->subscriptions.shared, WIRE_TOPIC_CLIENTS, published->channel) ==
            0)
        return false;
    struct router_remote message = {
        .type = (enum router_remote_type)text.data[0],
        .words = base_bytes_of(text.data + HEAD_SIZE, text.size - HEAD_SIZE)};
    uint64_t *const numbers[NUMBERS] = {&message.to, &message.router, &message.from,
                                        &message.number, &message.value};
    for (size_t i = 0; i < NUMBERS; i++)
        *numbers[i] = base_get_le64(text.data + 1 + 8 * i);
    struct base_bytes rest = message.words;
    for (struct base_bytes word; router_remote_word_next(&rest, &word);)
        continue;
    if (rest.size > 0)
        return false;
    *ret_message = message;
    return true;
}

void router_question_end(struct router *router, struct router_connection *connection)
{
    if (connection->question == NULL)
        return;
    base_builder_fini(&connection->question->lines);
    base_free(router->allocator, connection->question, sizeof(*connection->question));
    connection->question = NULL;
}

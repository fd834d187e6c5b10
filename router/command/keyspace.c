#include "router/command/keyspace.h"

#include "router/resp/keyspace_letters.h"

static const char letters[] = RESP_KEYSPACE_LETTERS;

static_assert(RESP_KEYSPACE_ALIASED + 1 == WIRE_KEYSPACE_NEW, "A stands for the classes before n");

bool router_keyspace_read(struct base_bytes text, uint32_t *ret_classes)
{
    uint32_t classes = 0;
    for (size_t i = 0; i < text.size; i++) {
        size_t bit = 0;
        while (letters[bit] != '\0' && (uint8_t)letters[bit] != text.data[i])
            bit++;
        if (letters[bit] == '\0' && text.data[i] != 'A')
            return false;
        classes |= text.data[i] == 'A' ? RESP_KEYSPACE_ALIASED : 1U << bit;
    }
    *ret_classes = classes;
    return true;
}

void router_keyspace_text(const struct router *router, char text[ROUTER_KEYSPACE_TEXT_SIZE])
{
    const struct router_map *map = router_courier_map(router->courier);
    resp_keyspace_spell(map != NULL ? map->keyspace_events : 0, text);
}

bool router_keyspace_key_of(const struct wire_published *message, struct base_bytes *ret_key)
{
    const size_t size = strlen("__keyspace@");
    struct base_bytes channel = message->channel;
    if (channel.size <= size || message->is_sharded)
        return false;
    if (memcmp(channel.data, "__keyevent@", size) == 0) {
        *ret_key = message->text;
        return true;
    }
    const uint8_t *colon = memchr(channel.data, ':', channel.size);
    if (colon == NULL || memcmp(channel.data, "__keyspace@", size) != 0)
        return false;
    *ret_key = base_bytes_of(colon + 1, channel.size - (size_t)(colon + 1 - channel.data));
    return true;
}

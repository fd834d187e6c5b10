#include "shard/store/driver/absent_keys.h"

#include "lib/base/hash.h"

struct place {
    size_t index;
    uint16_t tag;
};

static struct place place_of(struct base_bytes key)
{
    uint64_t hash = base_hash(key);
    return (struct place){hash % STORE_ABSENT_KEYS_COUNT, (uint16_t)(hash >> 48 | 1)};
}

bool store_absent_keys_have(const struct store_absent_keys *absent, struct base_bytes key)
{
    struct place place = place_of(key);
    const struct store_absent_key *known = &absent->keys[place.index];
    return absent->tags[place.index] == place.tag &&
           base_bytes_equal(base_bytes_of(known->bytes, known->size), key);
}

void store_absent_keys_add(struct store_absent_keys *absent, struct base_bytes key)
{
    if (key.size > STORE_ABSENT_KEY_SIZE_MAX)
        return;
    struct place place = place_of(key);
    absent->tags[place.index] = place.tag;
    absent->keys[place.index].size = (uint8_t)key.size;
    memcpy(absent->keys[place.index].bytes, key.data, key.size);
}

void store_absent_keys_remove(struct store_absent_keys *absent, struct base_bytes key)
{
    struct place place = place_of(key);
    if (absent->tags[place.index] == place.tag)
        absent->tags[place.index] = 0;
}

void store_absent_keys_clear(struct store_absent_keys *absent)
{
    memset(absent->tags, 0, sizeof(absent->tags));
}

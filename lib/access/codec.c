#include "lib/access/codec.h"

#include <string.h>

static ProtobufCBinaryData binary_of(const void *data, size_t size)
{
    return (ProtobufCBinaryData){.len = size, .data = (uint8_t *)(uintptr_t)data};
}

Torc__Wire__AccessKey access_key_message(const struct access_key *key)
{
    Torc__Wire__AccessKey message = TORC__WIRE__ACCESS_KEY__INIT;
    message.key = binary_of(key->key, ACCESS_KEY_SIZE);
    message.role = key->role;
    message.name = (char *)(uintptr_t)key->name;
    return message;
}

Torc__Wire__AccessUser access_user_message(const struct access_user *user)
{
    Torc__Wire__AccessUser message = TORC__WIRE__ACCESS_USER__INIT;
    message.name = binary_of(user->name.data, user->name.size);
    message.rules = binary_of(user->rules.data, user->rules.size);
    return message;
}

const char *access_key_read(const Torc__Wire__AccessKey *message, struct access_key *ret_key)
{
    if (message->key.len != ACCESS_KEY_SIZE)
        return "a public key has 32 bytes";
    if (!access_key_name_fits(message->name))
        return ACCESS_KEY_NAME_RULE;
    if (!access_role_is_of_key(message->role))
        return "the role of a key is " ACCESS_ROLE_NAMES;
    *ret_key = (struct access_key){.role = (enum access_role)message->role};
    memcpy(ret_key->key, message->key.data, ACCESS_KEY_SIZE);
    memcpy(ret_key->name, message->name, strlen(message->name));
    return NULL;
}

struct access_user access_user_read(const Torc__Wire__AccessUser *message)
{
    return (struct access_user){.name = base_bytes_of(message->name.data, message->name.len),
                                .rules = base_bytes_of(message->rules.data, message->rules.len)};
}

static void append_message(struct base_builder *bytes, const Torc__Wire__AccessRecord *part)
{
    size_t size = torc__wire__access_record__get_packed_size(part);
    if (size > 0)
        torc__wire__access_record__pack(part, base_builder_grow(bytes, size));
}

/* Packed messages, one behind the other, decode as one with the fields of all. So each key and user is
 * packed alone, and no array of messages is needed. */
void access_record_encode(const struct access_record *record, struct base_builder *bytes)
{
    Torc__Wire__AccessRecord part = TORC__WIRE__ACCESS_RECORD__INIT;
    part.version = record->version;
    append_message(bytes, &part);
    part.version = 0;
    Torc__Wire__AccessKey key, *keys = &key;
    part.keys = &keys;
    part.n_keys = 1;
    for (uint32_t i = 0; i < record->key_count; i++) {
        key = access_key_message(&record->keys[i]);
        append_message(bytes, &part);
    }
    part.n_keys = 0;
    Torc__Wire__AccessUser user, *users = &user;
    part.users = &users;
    part.n_users = 1;
    for (uint32_t i = 0; i < record->user_count; i++) {
        user = access_user_message(&record->users[i]);
        append_message(bytes, &part);
    }
}

bool access_record_read(const Torc__Wire__AccessRecord *message, struct access_record *record)
{
    if (message->n_keys > ACCESS_KEYS_MAX || message->n_users > ACCESS_USERS_MAX)
        return false;
    size_t keys_size = (message->n_keys + 1) * sizeof(struct access_key);
    size_t users_size = (message->n_users + 1) * sizeof(struct access_user);
    struct access_key *keys = base_alloc(record->allocator, keys_size);
    struct access_user *users = base_alloc(record->allocator, users_size);
    bool is_good = true;
    for (size_t i = 0; i < message->n_keys && is_good; i++)
        is_good = access_key_read(message->keys[i], &keys[i]) == NULL;
    for (size_t i = 0; i < message->n_users; i++)
        users[i] = access_user_read(message->users[i]);
    const struct access_record read = {.version = message->version,
                                       .key_count = (uint32_t)message->n_keys,
                                       .user_count = (uint32_t)message->n_users,
                                       .keys = keys,
                                       .users = users};
    is_good = is_good && access_record_flaw(&read) == NULL;
    if (is_good)
        access_record_set(record, &read);
    base_free(record->allocator, keys, keys_size);
    base_free(record->allocator, users, users_size);
    return is_good;
}

enum torc_status access_record_decode(struct base_bytes bytes, struct access_record *record)
{
    if (bytes.size > ACCESS_ENCODED_SIZE_MAX)
        return TORC_MALFORMED;
    Torc__Wire__AccessRecord *message =
        torc__wire__access_record__unpack(NULL, bytes.size, bytes.data);
    if (message == NULL)
        return TORC_MALFORMED;
    bool is_good = access_record_read(message, record);
    torc__wire__access_record__free_unpacked(message, NULL);
    return is_good ? TORC_OK : TORC_MALFORMED;
}

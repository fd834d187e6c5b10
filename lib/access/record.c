#include "lib/access/record.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"

void access_record_init(struct access_record *record, const struct base_allocator *allocator)
{
    *record = (struct access_record){.allocator = allocator};
}

void access_record_fini(struct access_record *record)
{
    base_free(record->allocator, record->memory, record->memory_size);
    access_record_init(record, record->allocator);
}

static size_t users_size(const struct access_record *record)
{
    size_t size = 0;
    for (uint32_t i = 0; i < record->user_count; i++)
        size += record->users[i].name.size + record->users[i].rules.size;
    return size;
}

static struct base_bytes put_bytes(uint8_t **at, struct base_bytes bytes)
{
    struct base_bytes copy = base_bytes_of(*at, bytes.size);
    if (bytes.size > 0)
        memcpy(*at, bytes.data, bytes.size);
    *at += bytes.size;
    return copy;
}

/* One allocation has the users, the keys, and the users' bytes, in this order. */
void access_record_set(struct access_record *record, const struct access_record *from)
{
    TORC_ASSERT(record->allocator != NULL);
    struct access_record copy = *from;
    copy.allocator = record->allocator;
    copy.memory_size = from->user_count * sizeof(struct access_user) +
                       from->key_count * sizeof(struct access_key) + users_size(from) + 1;
    copy.memory = base_alloc(copy.allocator, copy.memory_size);
    struct access_user *users = copy.memory;
    struct access_key *keys = (struct access_key *)(users + from->user_count);
    uint8_t *at = (uint8_t *)(keys + from->key_count);
    for (uint32_t i = 0; i < from->key_count; i++)
        keys[i] = from->keys[i];
    for (uint32_t i = 0; i < from->user_count; i++) {
        users[i].name = put_bytes(&at, from->users[i].name);
        users[i].rules = put_bytes(&at, from->users[i].rules);
    }
    copy.users = users;
    copy.keys = keys;
    access_record_fini(record);
    *record = copy;
}

/* ---- Rules ---- */

static const char *keys_flaw(const struct access_record *record)
{
    if (record->key_count > ACCESS_KEYS_MAX)
        return "a cluster has at most 1,024 access keys";
    for (uint32_t i = 0; i < record->key_count; i++) {
        const struct access_key *key = &record->keys[i];
        if (!access_key_name_fits(key->name))
            return ACCESS_KEY_NAME_RULE;
        if (!access_role_is_of_key(key->role))
            return "the role of a key is " ACCESS_ROLE_NAMES;
        if (i > 0 && memcmp(key[-1].key, key->key, ACCESS_KEY_SIZE) >= 0)
            return "the keys are not in ascending order";
        if (access_record_find_key_name(record, key->name) != key)
            return "two keys have the same name";
    }
    return NULL;
}

static const char *users_flaw(const struct access_record *record)
{
    if (record->user_count > ACCESS_USERS_MAX)
        return "a cluster has at most 1,024 users";
    for (uint32_t i = 0; i < record->user_count; i++) {
        const struct access_user *user = &record->users[i];
        if (user->name.size > ACCESS_USER_NAME_SIZE_MAX)
            return "the name of a user has at most 256 bytes";
        if (user->rules.size > ACCESS_RULES_SIZE_MAX)
            return "the rules of a user have at most 64 KiB";
        if (i > 0 && base_bytes_compare(user[-1].name, user->name) >= 0)
            return "the users are not in ascending order";
    }
    if (users_size(record) > ACCESS_USERS_SIZE_MAX)
        return "the names and rules of all users together have at most 1 MiB";
    return NULL;
}

const char *access_record_flaw(const struct access_record *record)
{
    if (record->version == 0 && (record->key_count > 0 || record->user_count > 0))
        return "a record of version 0 is empty";
    const char *flaw = keys_flaw(record);
    return flaw != NULL ? flaw : users_flaw(record);
}

/* ---- Lookups ---- */

const struct access_key *access_record_find_key(const struct access_record *record,
                                                const uint8_t key[ACCESS_KEY_SIZE])
{
    const struct access_key *keys = record->keys;
    size_t count = record->key_count;
    size_t at = BASE_LOWER_BOUND(i, count, memcmp(keys[i].key, key, ACCESS_KEY_SIZE) < 0);
    return at < count && memcmp(keys[at].key, key, ACCESS_KEY_SIZE) == 0 ? &keys[at] : NULL;
}

const struct access_key *access_record_find_key_name(const struct access_record *record,
                                                     const char *name)
{
    for (uint32_t i = 0; i < record->key_count; i++) {
        if (strcmp(record->keys[i].name, name) == 0)
            return &record->keys[i];
    }
    return NULL;
}

const struct access_user *access_record_find_user(const struct access_record *record,
                                                  struct base_bytes name)
{
    const struct access_user *users = record->users;
    size_t count = record->user_count;
    size_t at = BASE_LOWER_BOUND(i, count, base_bytes_compare(users[i].name, name) < 0);
    return at < count && base_bytes_equal(users[at].name, name) ? &users[at] : NULL;
}

/* ---- Names ---- */

bool access_key_name_fits(const char *name)
{
    size_t size = 0;
    for (; size < ACCESS_KEY_NAME_SIZE && name[size] != '\0'; size++) {
        char c = name[size];
        bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!is_letter && (c < '0' || c > '9') && c != '.' && c != '_' && c != '-' && c != '@')
            return false;
    }
    return size > 0 && size < ACCESS_KEY_NAME_SIZE;
}

bool access_role_is_of_key(uint32_t role)
{
    return role >= ACCESS_ROLE_CLIENT && role <= ACCESS_ROLE_BACKUP;
}

const char *access_role_name(enum access_role role)
{
    switch (role) {
    case ACCESS_ROLE_CLIENT:
        return "client";
    case ACCESS_ROLE_READER:
        return "reader";
    case ACCESS_ROLE_ROUTER:
        return "router";
    case ACCESS_ROLE_VIEWER:
        return "viewer";
    case ACCESS_ROLE_ADMIN:
        return "admin";
    case ACCESS_ROLE_BACKUP:
        return "backup";
    case ACCESS_ROLE_CLUSTER:
        return "cluster";
    case ACCESS_ROLE_NONE:
        break;
    }
    return "none";
}

enum access_role access_role_parse(const char *name)
{
    for (uint32_t role = ACCESS_ROLE_CLIENT; access_role_is_of_key(role); role++) {
        if (strcmp(name, access_role_name((enum access_role)role)) == 0)
            return (enum access_role)role;
    }
    return ACCESS_ROLE_NONE;
}

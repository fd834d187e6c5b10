#include "router/acl/password.h"

#include <sha2.h>

struct base_bytes acl_password_hash(struct base_bytes password, char memory[ACL_HASH_SIZE + 1])
{
    SHA256Data(password.size > 0 ? password.data : (const uint8_t *)"", password.size, memory);
    return base_bytes_of(memory, ACL_HASH_SIZE);
}

bool acl_password_is_hash(struct base_bytes word)
{
    for (size_t i = 0; i < word.size; i++) {
        uint8_t digit = word.data[i];
        if ((digit < '0' || digit > '9') && (digit < 'a' || digit > 'f'))
            return false;
    }
    return word.size == ACL_HASH_SIZE;
}

bool acl_password_is_among(struct base_bytes password, const struct acl_list *hashes)
{
    char memory[ACL_HASH_SIZE + 1];
    struct base_bytes hash = acl_password_hash(password, memory);
    bool found = false;
    for (size_t i = 0; i < hashes->count; i++) {
        volatile uint8_t difference = 0; /* Keeps the compiler from leaving the loop early. */
        for (size_t at = 0; at < ACL_HASH_SIZE; at++)
            difference |= hash.data[at] ^ hashes->items[i].word.data[at];
        found |= difference == 0;
    }
    return found;
}

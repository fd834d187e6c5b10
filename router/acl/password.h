/*
 * router/acl/password -- passwords are kept as their SHA-256, in lower-case hexadecimal digits, as in Redis.
 */
#ifndef TORC_ROUTER_ACL_PASSWORD_H
#define TORC_ROUTER_ACL_PASSWORD_H

#include "router/acl/words.h"

enum { ACL_HASH_SIZE = 64 };

/* Writes the hash and a NUL to `memory`, and returns the hash. */
struct base_bytes acl_password_hash(struct base_bytes password, char memory[ACL_HASH_SIZE + 1]);
bool acl_password_is_hash(struct base_bytes word);
/* Whether one of the hashes is that of the password. The time does not depend on their digits. */
bool acl_password_is_among(struct base_bytes password, const struct acl_list *hashes);

#endif /* TORC_ROUTER_ACL_PASSWORD_H */

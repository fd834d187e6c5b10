/*
 * lib/access/record -- the access record: the public keys that nodes admit, and the users that routers admit.
 * The placement group's state has the newest one. Nodes and routers have copies of some version.
 *
 * A record is never changed in place. access_record_set replaces all of it, so pointers into a record
 * are valid until then.
 */
#ifndef TORC_LIB_ACCESS_RECORD_H
#define TORC_LIB_ACCESS_RECORD_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

enum {
    ACCESS_KEYS_MAX = 1024,
    ACCESS_USERS_MAX = 1024,
    ACCESS_KEY_SIZE = 32,      /* A public key of CURVE. */
    ACCESS_KEY_NAME_SIZE = 64, /* With its NUL. */
    ACCESS_USER_NAME_SIZE_MAX = 256,
    ACCESS_RULES_SIZE_MAX = 64 << 10, /* The rules of one user. */
    ACCESS_USERS_SIZE_MAX = 1 << 20,  /* The names and rules of all users together. */
};

/* lib/access/roles.h says what each role may do. The numbers of the roles that a key can have are stored. */
enum access_role {
    ACCESS_ROLE_NONE = 0, /* The record does not have the key. */
    ACCESS_ROLE_CLIENT = 1,
    ACCESS_ROLE_READER = 2,
    ACCESS_ROLE_ROUTER = 3,
    ACCESS_ROLE_VIEWER = 4,
    ACCESS_ROLE_ADMIN = 5,
    ACCESS_ROLE_BACKUP = 6, /* From feature level 19 on. */
    /* No key of a record has this role. It belongs to the cluster key, and to every caller of a node that
     * listens without keys. */
    ACCESS_ROLE_CLUSTER = 100,
};

struct access_key {
    uint8_t key[ACCESS_KEY_SIZE];
    enum access_role role;
    char name[ACCESS_KEY_NAME_SIZE];
};

/* Both are any bytes. Only routers and tools interpret the rules, which have hashes and no passwords. */
struct access_user {
    struct base_bytes name, rules;
};

struct access_record {
    uint64_t version; /* Rises with every change. 0: nothing was ever stored. */
    uint32_t key_count, user_count;
    const struct access_key *keys;          /* Ascending by `key`. No two have one name. */
    const struct access_user *users;        /* Ascending by name (base_bytes_compare). */
    const struct base_allocator *allocator; /* NULL: the record only borrows its arrays. */
    void *memory;
    size_t memory_size;
};

/* An empty record, version 0. */
void access_record_init(struct access_record *record, const struct base_allocator *allocator);
void access_record_fini(struct access_record *record);
/* Replaces `record` by a copy of `from`, which may point into `record`. */
void access_record_set(struct access_record *record, const struct access_record *from);
/* Checks every rule of a record. Returns NULL, or a text for people about the first broken rule (static
 * memory). */
const char *access_record_flaw(const struct access_record *record);

/* NULL: there is none. */
const struct access_key *access_record_find_key(const struct access_record *record,
                                                const uint8_t key[ACCESS_KEY_SIZE]);
const struct access_key *access_record_find_key_name(const struct access_record *record,
                                                     const char *name);
const struct access_user *access_record_find_user(const struct access_record *record,
                                                  struct base_bytes name);

/* Whether a key may have this name. Such a name is safe to print. */
bool access_key_name_fits(const char *name);
#define ACCESS_KEY_NAME_RULE "the name of a key has 1 to 63 letters, digits and characters of ._-@"
/* Whether a key of a record may have this role. */
bool access_role_is_of_key(uint32_t role);
const char *access_role_name(enum access_role role); /* Such as "reader". Never NULL. */
/* ACCESS_ROLE_NONE: no key can have a role of this name. */
enum access_role access_role_parse(const char *name);
#define ACCESS_ROLE_NAMES "client, reader, router, viewer, backup or admin"

#endif /* TORC_LIB_ACCESS_RECORD_H */

/*
 * lib/access/roles -- who has sent a message to a node, and what each role may send (docs/run/keys.md#access-keys-and-roles).
 */
#ifndef TORC_LIB_ACCESS_ROLES_H
#define TORC_LIB_ACCESS_ROLES_H

#include "lib/access/record.h"
#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h"

enum access_proof {
    ACCESS_PROOF_NONE = 0,    /* The connection is plain, so the node listens without keys. */
    ACCESS_PROOF_CLUSTER_KEY, /* The other end has the secret half of a cluster key. */
    ACCESS_PROOF_KEY,         /* It has the secret half of `key`, which is no cluster key. */
};

/* The sender of a message, as far as its connection proves it. All zero: the connection is plain. */
struct access_caller {
    enum access_proof proof;
    uint8_t key[ACCESS_KEY_SIZE]; /* Only with ACCESS_PROOF_KEY. */
    const char *address;          /* Its IP address, for the log. Borrowed. NULL: unknown. */
};

/* The caller's role by this record. ACCESS_ROLE_NONE: its key is unknown or revoked. */
enum access_role access_caller_role(const struct access_caller *caller,
                                    const struct access_record *record);

/*
 * Whether the role may send this message. Returns NULL if so. Else returns what the role may not do, in
 * words that follow "may not" (static memory). `body` is the unpacked body. It is read only if
 * access_needs_body is true for the type, and may be NULL otherwise.
 *
 * A REQUEST can mix reads and writes, so its requests are checked one by one, with access_role_writes.
 */
const char *access_denial(enum access_role role, const struct wire_envelope *envelope,
                          const ProtobufCMessage *body);
bool access_needs_body(enum wire_type type);
bool access_role_writes(enum access_role role);
/* Whether a router may have this role. Nodes believe what such a sender says about the cluster. */
bool access_role_routes(enum access_role role);
/* Whether the role may write while the cluster has the loading mark, as a restore does. */
bool access_role_loads(enum access_role role);

#endif /* TORC_LIB_ACCESS_ROLES_H */

/*
 * lib/wire/envelope -- the header of every message between processes: the sender and its incarnation,
 * the type and number of the message, and a checksum over the whole message.
 *
 *      0  u32  magic "TRC1"
 *      4  u8   version
 *      5  u8   type
 *      6  u16  zero
 *      8  u32  size of the body (protobuf)
 *     12  u32  size of the payload (raw bytes)
 *     16  16B  cluster
 *     32  16B  storage id of the sender
 *     48  u32  node of the sender; 0: a router or a tool
 *     52  u32  incarnation of the sender
 *     56  u32  incarnation of the receiver; 0: any
 *     60  u32  node of the receiver; 0: any
 *     64  u64  number, rising per incarnation of the sender and receiver
 *     72  u64  newest durable log batch of the sender; 0: not told
 *     80  u64  wall clock of the sender, Unix milliseconds
 *     88  u64  XXH3-64 of bytes 0..87, of the body and of the payload
 *     96  body, payload
 *
 * The type decides which protobuf message of lib/wire/torc.proto the body is. The payload has log
 * entries, requests and answers as raw bytes, so that protobuf never copies them.
 */
#ifndef TORC_LIB_WIRE_ENVELOPE_H
#define TORC_LIB_WIRE_ENVELOPE_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

enum { WIRE_ENVELOPE_SIZE = 96, WIRE_ENVELOPE_VERSION = 1, WIRE_ID_SIZE = 16 };
enum { WIRE_MESSAGE_SIZE_MAX = 64 << 20 }; /* A larger message ends its connection. */

/* The message types. lib/wire/torc.proto has their protobuf bodies. */
#define WIRE_TYPE_LIST(X)                                                                          \
    X(WIRE_TYPE_CONSENSUS, 1)       /* node -> node: messages of many groups */                    \
    X(WIRE_TYPE_REQUEST, 2)         /* router -> node: requests for one group */                   \
    X(WIRE_TYPE_REPLY, 3)           /* node -> router: answers to requests */                      \
    X(WIRE_TYPE_HELLO, 4)           /* router or node -> node: greeting */                         \
    X(WIRE_TYPE_WELCOME, 5)         /* the answer: clock, limits, credit, map */                   \
    X(WIRE_TYPE_MAP_REQUEST, 6)     /* anybody -> node */                                          \
    X(WIRE_TYPE_MAP, 7)             /* the cluster map; also sent on changes */                    \
    X(WIRE_TYPE_INIT, 8)            /* admin -> node: the first map */                             \
    X(WIRE_TYPE_PLACE, 9)           /* node or admin -> leader of group 0: change the map */       \
    X(WIRE_TYPE_RESULT, 10)         /* the answer to INIT and PLACE */                             \
    X(WIRE_TYPE_STATUS_REQUEST, 11) /* anybody -> node */                                          \
    X(WIRE_TYPE_STATUS, 12)         /* the answer to STATUS_REQUEST */                             \
    X(WIRE_TYPE_TRANSACTION, 13)    /* leader of a group -> leader of another */                   \
    X(WIRE_TYPE_MOVE, 14)           /* the same, for vnodes that move */                           \
    X(WIRE_TYPE_SNAPSHOT, 15)       /* replica -> replica of the same group */                     \
    X(WIRE_TYPE_BACKUP, 16)         /* admin -> node: a step of a backup */                        \
    X(WIRE_TYPE_BACKUP_REPLY, 17)   /* the answer to BACKUP */                                     \
    X(WIRE_TYPE_RELAY, 18)          /* router <-> node: published messages */                      \
    X(WIRE_TYPE_ACCESS_REQUEST, 19) /* node, router or admin -> node */                            \
    X(WIRE_TYPE_ACCESS, 20)         /* the answer: access keys and users */                        \
    X(WIRE_TYPE_DENIED, 21)         /* the answer to what the sender's role may not send */        \
    X(WIRE_TYPE_RECOVER, 22)        /* admin -> node: a step of a recovery */                      \
    X(WIRE_TYPE_RECOVER_REPLY, 23)  /* the answer to RECOVER */                                    \
    X(WIRE_TYPE_BEACON, 24)         /* node -> node: overtakes large messages */                   \
    X(WIRE_TYPE_REQUESTS, 25)       /* router -> node: requests for many groups */                 \
    X(WIRE_TYPE_REPLIES, 26)        /* node -> router: answers of many groups */                   \
    X(WIRE_TYPE_USAGE, 27)          /* leader of group 0 <-> node: for automatic balancing */      \
    X(WIRE_TYPE_DIAGNOSE, 34)       /* admin -> node: for a bug report */                          \
    X(WIRE_TYPE_DIAGNOSTICS, 35)    /* the answer: recent events and metrics */                    \
    X(WIRE_TYPE_FORWARD, 36)        /* another message, on its way through a proxy */

enum wire_type {
#define WIRE_TYPE_ENUM(name, number) name = (number),
    WIRE_TYPE_LIST(WIRE_TYPE_ENUM)
#undef WIRE_TYPE_ENUM
};

/* A random 128-bit id of a cluster or a storage directory. All zero: none. */
struct wire_id {
    uint8_t bytes[WIRE_ID_SIZE];
};

struct wire_envelope {
    enum wire_type type;
    struct wire_id cluster, storage;
    uint32_t node, incarnation;
    uint32_t to_node, to_incarnation;
    uint32_t proxy; /* The node that has forwarded the message, or 0. Not a part of the head. */
    uint64_t number;
    uint64_t durable_batch;
    uint64_t wall_ms;
    struct base_bytes body, payload; /* After reading: borrowed from the message. */
};

/* Size of the whole message in bytes. */
size_t wire_envelope_size(const struct wire_envelope *envelope);
/* Writes head, body and payload into exactly wire_envelope_size bytes. Does not copy body or
 * payload if they are already in their place. */
void wire_envelope_write(const struct wire_envelope *envelope, uint8_t *at);
/*
 * Reads a message. TORC_MALFORMED: its size, magic number, checksum or type is wrong. TORC_NEWER: a
 * newer version of the protocol.
 */
enum torc_status wire_envelope_read(struct base_bytes message,
                                    struct wire_envelope *ret_envelope) TORC_MUST_CHECK;

const char *wire_type_name(enum wire_type type); /* Such as "consensus". Never NULL. */

#endif /* TORC_LIB_WIRE_ENVELOPE_H */

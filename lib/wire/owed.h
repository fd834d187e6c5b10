/*
 * lib/wire/owed -- shows in a request's number that its sender owes messages for it
 * (docs/understand/pubsub.md#late-commits). The number reaches each replica with the commit, also over several shards.
 *
 * The low 48 bits of the number are the sender's *count* of requests. The high 16 bits are the *tag*. It is 0 in a request
 * without a ticket, and so below level 24.
 */
#ifndef TORC_LIB_WIRE_OWED_H
#define TORC_LIB_WIRE_OWED_H

#include <stdint.h>

enum {
    WIRE_OWES_EVENTS = 1 << 14,      /* The top bit is WIRE_ROUND_BIT. */
    WIRE_OWES_ANY_MESSAGE = 1 << 13, /* Beside that: it has a PUBLISH. */
    /* These bits name the session that has granted the ticket. 0: the ticket was lost before the request was made. */
    WIRE_OWED_SESSION = WIRE_OWES_ANY_MESSAGE - 1,
    WIRE_OWED_TAG_SHIFT = 48,
    /* An element of WIRE_COMMITS_APPLIED: the two halves of the sender's id, and the request's number, each a u64. */
    WIRE_OWED_COMMIT_SIZE = 24,
};

static inline uint16_t wire_owed_tag(uint64_t number)
{
    return (uint16_t)(number >> WIRE_OWED_TAG_SHIFT);
}

static inline uint64_t wire_owed_count(uint64_t number)
{
    return number % (UINT64_C(1) << WIRE_OWED_TAG_SHIFT);
}

/* Returns the name of the session with this Submit.attempt. */
static inline uint16_t wire_owed_session(uint64_t attempt)
{
    return (uint16_t)(attempt % WIRE_OWED_SESSION + 1);
}

#endif /* TORC_LIB_WIRE_OWED_H */

/*
 * lib/wire/statistics -- what results tell a router for INFO.
 *
 * Only requests that write nothing get these numbers. No replica stores such answers, so the numbers need no
 * feature level.
 */
#ifndef TORC_LIB_WIRE_STATISTICS_H
#define TORC_LIB_WIRE_STATISTICS_H

#include "lib/wire/op.h"

/* The `number` in the result of a CALL_READ. Its reply does not tell a missing key from a missing element. */
enum wire_presence { WIRE_PRESENCE_UNTOLD, WIRE_KEY_PRESENT, WIRE_KEY_ABSENT };

enum {
    /* A flag of a COUNT without a cover, where the bit has no other meaning. The result's bytes are then: u64 the
     * count, u64 the expired keys that the replica has removed or replaced since it was opened, u32 its group. */
    WIRE_OP_TELL_EXPIRED = WIRE_OP_LIST_DATABASES,
    WIRE_TOLD_EXPIRED_AT = 8,
    WIRE_TOLD_GROUP_AT = 16,
    WIRE_TOLD_SIZE = 20,
    /* With this b, u64 the expired fields follow. */
    WIRE_TELL_FIELDS = 2,
    WIRE_TOLD_LONG_SIZE = 28,
};

#endif /* TORC_LIB_WIRE_STATISTICS_H */

/*
 * lib/wire/scan -- the value of a SCAN says which keys it lists, and its result says what that has cost.
 *
 *      0  u8   database
 *      1  u8   type (lib/base/type.h), or WIRE_SCAN_ANY_TYPE
 *      2  u64  the token before which the walk ends
 *     10  the prefix of the names
 *
 * The value may end before each of the first three fields. That of COUNT and CLEAR has only the first.
 */
#ifndef TORC_LIB_WIRE_SCAN_H
#define TORC_LIB_WIRE_SCAN_H

#include "lib/wire/op.h"

enum {
    WIRE_SCAN_ANY_TYPE = 255,
    WIRE_SCAN_HEAD_SIZE = 10,
    /* A requester cuts a longer prefix, and checks the rest itself. The value then fits the lowest value_size_max, even
     * if that limit falls during a walk. */
    WIRE_SCAN_PREFIX_MAX = 1000,
};

struct wire_scan {
    uint8_t database, type;
    uint64_t end;             /* Even, and above the operation's a. 0: the end of the ring. */
    struct base_bytes prefix; /* Borrowed. Empty: all names. */
};

/* Takes a SCAN, COUNT or CLEAR whose value has one of the sizes above. */
static inline struct wire_scan wire_scan_read(const struct wire_op *op)
{
    struct base_bytes value = op->value;
    struct wire_scan scan = {.database = value.size > 0 ? value.data[0] : 0,
                             .type = value.size > 1 ? value.data[1] : WIRE_SCAN_ANY_TYPE};
    if (value.size >= WIRE_SCAN_HEAD_SIZE) {
        scan.end = base_get_le64(value.data + 2);
        scan.prefix =
            base_bytes_of(value.data + WIRE_SCAN_HEAD_SIZE, value.size - WIRE_SCAN_HEAD_SIZE);
    }
    return scan;
}

/* Writes all fields but the prefix. */
static inline void wire_scan_head_write(uint8_t at[WIRE_SCAN_HEAD_SIZE],
                                        const struct wire_scan *scan)
{
    at[0] = scan->database;
    at[1] = scan->type;
    base_put_le64(at + 2, scan->end);
}

static inline bool wire_scan_lists(struct base_bytes prefix, struct base_bytes name)
{
    return name.size >= prefix.size &&
           (prefix.size == 0 || memcmp(name.data, prefix.data, prefix.size) == 0);
}

/* The `version` of the result of a SCAN with a prefix. It is 0 for other SCANs. `is_indexed`: an index of names
 * covers the prefix. `passed`: the keys that the shard has read and left out. */
static inline uint64_t wire_scan_cost(bool is_indexed, uint64_t passed)
{
    return passed << 1 | is_indexed;
}
static inline bool wire_scan_is_indexed(uint64_t cost)
{
    return (cost & 1) != 0;
}
static inline uint64_t wire_scan_passed(uint64_t cost)
{
    return cost >> 1;
}

#endif /* TORC_LIB_WIRE_SCAN_H */

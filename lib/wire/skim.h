/*
 * lib/wire/skim -- picks single operations out of the requests of a message (lib/wire/op.h), and skips the
 * others by their sizes. It checks only that the sizes fit, so it serves statistics: an operation
 * that it returns may be invalid, and must never run.
 */
#ifndef TORC_LIB_WIRE_SKIM_H
#define TORC_LIB_WIRE_SKIM_H

#include "lib/wire/op.h"

/* Begin with {.requests = the payload}. It borrows the bytes. */
struct wire_skim {
    struct base_bytes requests; /* The requests after the present one. */
    struct base_bytes ops;      /* The rest of the present request. */
    uint32_t op_count;          /* The number of operations in `ops`, as the header claims. */
};

/*
 * Skips *skip operations, and returns the next one with only its type, condition, a, key and value.
 * Returns false at the end of the bytes, or at the first size that does not fit. Lowers *skip by the
 * skipped operations in both cases. Reads only the header of a request that it skips whole.
 */
bool wire_skim_next(struct wire_skim *skim, uint32_t *skip, struct wire_op *ret_op);

#endif /* TORC_LIB_WIRE_SKIM_H */

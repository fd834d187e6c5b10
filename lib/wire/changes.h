/*
 * lib/wire/changes -- a report of a leader: which keys the entries of some slots have changed
 * (docs/understand/reads.md#reads-from-the-routers-cache).
 *
 * A report has the form of a WIRE_DONE answer with one result of the kind BYTES. Its number is that of the
 * SUBSCRIBE which it answers, or 0 if the leader has sent it by itself. The result's bytes are the changes. Each
 * is: u8 kind, u8 database, u16 size, and so many bytes. Little-endian.
 */
#ifndef TORC_LIB_WIRE_CHANGES_H
#define TORC_LIB_WIRE_CHANGES_H

#include "lib/base/builder.h"
#include "lib/wire/op.h"

enum {
    WIRE_CHANGES_RENEW_MS = 500, /* A router repeats its SUBSCRIBE at least so often. */
    WIRE_CHANGES_LEASE_MS =
        5000, /* A leader forgets a router that has not done so for this long. */
};

enum wire_change_kind {
    WIRE_CHANGE_WRITTEN =
        1, /* The key was written or deleted, or a transaction has locked it to do so. */
    WIRE_CHANGE_EXPIRED,
    WIRE_CHANGE_ALL,   /* Any key may have changed. */
    WIRE_CHANGE_VNODE, /* The group has given the vnode `a` to the group `b`. */
    WIRE_CHANGE_ORIGIN, /* The next changes are of the request `b` of the client whose id ends with `a`. */
    /* Older routers would stop at an unknown kind. So these two travel as an ORIGIN that no request has, with
     * a = 0 and b = minus the kind, and then a WRITTEN. */
    WIRE_CHANGE_FIELDS_EXPIRED,
    WIRE_CHANGE_ALL_FIELDS_EXPIRED, /* The hash has ended with them. */
};

static inline bool wire_change_is_expiry(enum wire_change_kind kind)
{
    return kind == WIRE_CHANGE_EXPIRED || kind >= WIRE_CHANGE_FIELDS_EXPIRED;
}

struct wire_change {
    enum wire_change_kind kind;
    uint8_t database;       /* As clients know it. */
    struct base_bytes name; /* Borrowed. Only WRITTEN and the expiries have database and name. */
    uint64_t a, b;
};

struct wire_report {
    uint64_t leadership; /* Differs for each leadership of the group. Never 0. */
    /* The entries after the slot `after`, up to the slot `last`, have made no other changes than these. */
    uint64_t after, last;
    struct base_bytes changes;
    uint64_t clock; /* The group's clock after the slot `last`. */
};

void wire_change_append(struct base_builder *changes, const struct wire_change *change);
/* Takes the first change off *rest. Bytes that are no change count as one WIRE_CHANGE_ALL. False: the end. */
bool wire_change_next(struct base_bytes *rest, struct wire_change *ret_change);

/* Makes `out` the answer with this number. */
void wire_report_write(const struct wire_report *report, uint64_t number, struct base_builder *out);
/* Borrows the bytes of the answer, which wire_answer_read has accepted. False: it is no report. */
bool wire_report_read(const struct wire_answer *answer, struct wire_report *ret_report);

#endif /* TORC_LIB_WIRE_CHANGES_H */

/*
 * router/courier/settled -- tells whether the keys of an answer already had their values at an earlier instant
 * (docs/understand/reads.md#reads-of-several-shards).
 *
 * Each reply names its group's settled clock: every later change of a key gets a higher version. Take a settled clock
 * that the courier had heard before some instant, and a linearizable read that began after that instant. If no version
 * in the answer exceeds that clock, then no key of the read has changed between the instant and the read. So reads of
 * several groups that all pass this test for one instant have seen one state, and need no second round.
 *
 * A few changes give no new version, such as the arrival of a vnode with the versions of its former owner. So each
 * reply also names the clock of the last such change, and the test fails if that clock is no longer the same.
 *
 * An instant is a number of the courier's own. No machine's clock is involved.
 */
#ifndef TORC_ROUTER_COURIER_SETTLED_H
#define TORC_ROUTER_COURIER_SETTLED_H

#include <stdint.h>

#include "lib/wire/op.h"

/* The later rounds of a script need a clock from before its first round. Only speed depends on this number. */
enum { ROUTER_SETTLED_KEPT = 8 };

struct router_settled {      /* As in Reply. All zero: nothing is known. */
    uint64_t clock;          /* Every change after the reply gets a higher version, */
    uint64_t unversioned_at; /* as long as the group names this value. */
};

struct router_settled_history { /* Each group has one. All zero: empty. */
    struct {
        struct router_settled settled;
        uint64_t after; /* The courier heard it after this instant, and before the next one. */
    } heard[ROUTER_SETTLED_KEPT];
    uint32_t newest; /* An index of `heard`, which is a ring. */
};

/* Notes what a reply has named. `last_instant` is the newest one that the courier has given out, or 0. */
void router_settled_note(struct router_settled_history *history, struct router_settled settled,
                         uint64_t last_instant);
/* Returns the newest settled clock that was heard before the instant. */
struct router_settled router_settled_before(const struct router_settled_history *history,
                                            uint64_t instant);
/* Whether no key of the answer has changed since `settled` was named. `unversioned_at` is from the answer's reply. */
bool router_settled_covers(struct router_settled settled, uint64_t unversioned_at,
                           const struct wire_answer *answer);

#endif /* TORC_ROUTER_COURIER_SETTLED_H */

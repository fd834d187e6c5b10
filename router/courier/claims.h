/*
 * router/courier/claims -- keeps the answers that a leader has given without a round, until a majority of its voters
 * has confirmed them (docs/understand/reads.md#reads-in-one-round-trip). Nothing may use such an answer before: it may be that of a
 * deposed leader.
 */
#ifndef TORC_ROUTER_COURIER_CLAIMS_H
#define TORC_ROUTER_COURIER_CLAIMS_H

#include "router/courier/courier_int.h"

/* The answers of one reply with a claim. */
struct router_claimed {
    struct router_confirmed said;
    uint32_t incarnation, answer_count;
    bool lacks_time;         /* As the reply said. */
    struct base_bytes waits; /* Reply.waits. */
    uint64_t unversioned_at; /* Reply.unversioned_at. */
    uint64_t time_ms;        /* router_time_of_reply. */
    uint64_t came_us, until_us;
    struct router_claimed *next;
};

enum router_claim_verdict {
    ROUTER_CLAIM_OPEN = 1,
    ROUTER_CLAIM_CONFIRMED,
    ROUTER_CLAIM_FAILED, /* The reads must be sent again, for a round. */
};

/* Reads the claim of a reply. *ret_claimed borrows the envelope's payload. TORC_MALFORMED: the claim does not decode,
 * or the courier has not asked its question. */
enum torc_status router_claim_read(const struct router_courier *courier,
                                   const struct wire_envelope *envelope,
                                   const Torc__Wire__Reply *reply,
                                   struct router_claimed *ret_claimed) TORC_MUST_CHECK;
/* Judges a claim that has just come. If it is open, the group keeps a copy. */
enum router_claim_verdict router_claims_add(struct router_courier *courier,
                                            struct router_group *group,
                                            const struct router_claimed *claimed);
/* Takes a confirmation from the replica's node. TORC_MALFORMED: the courier has not asked its question. */
enum torc_status
router_claims_confirm(struct router_courier *courier, struct router_replica *replica,
                      const struct wire_confirmation *confirmation) TORC_MUST_CHECK;
/* Both take a kept claim from the group, or return NULL. The caller frees it with router_claim_free. The first takes
 * one that is no longer open. The second takes one that fails because its wait is over, and wakes the courier for the
 * others. */
struct router_claimed *router_claims_take_settled(const struct router_courier *courier,
                                                  struct router_group *group,
                                                  enum router_claim_verdict *ret_verdict);
struct router_claimed *router_claims_take_overdue(struct router_courier *courier,
                                                  struct router_group *group);
void router_claim_free(struct router_courier *courier, struct router_claimed *claimed);
/* Frees all claims that the group keeps. */
void router_claims_drop(struct router_courier *courier, struct router_group *group);

#endif /* TORC_ROUTER_COURIER_CLAIMS_H */

/*
 * lib/wire/confirm -- reads that the router confirms (docs/understand/reads.md#reads-in-one-round-trip).
 *
 * A leader that answers without a round adds a *claim*: the answer is right if the leadership that the claim names
 * had not ended when the read began. The router asks other voters a *question*, and each sends a *confirmation* with
 * the leadership that it follows. A busy router gets one of each for nearly every read, so they have fixed layouts:
 *
 *      a claim                                  a confirmation
 *      0  generation                            0  generation
 *     16  u64  replica id of the leader        16  u64  replica id of the voter
 *     24  u64  replica id of each voter        24  u64  number of the question
 *                                              32  u32  group
 *      a generation: u64 round, u32 node, u32 incarnation
 */
#ifndef TORC_LIB_WIRE_CONFIRM_H
#define TORC_LIB_WIRE_CONFIRM_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/generation.h"
#include "lib/base/status.h"

enum {
    WIRE_CLAIM_VOTERS_MAX = 9,
    WIRE_CLAIM_SIZE_MAX = 24 + 8 * WIRE_CLAIM_VOTERS_MAX,
    WIRE_CONFIRMATION_SIZE = 36,
};

struct wire_claim {
    struct base_generation generation;
    uint64_t leader;
    uint32_t voter_count;
    uint64_t
        voters[WIRE_CLAIM_VOTERS_MAX]; /* Ascending: those that the leader counts as it answers. */
};

struct wire_confirmation {
    struct base_generation generation;
    uint64_t replica; /* 0: the node confirms nothing, and has no generation here. */
    uint64_t question;
    uint32_t group;
};

/* Whether a leader may answer this encoded request with a claim, if it only reads. Kinds of read that have a rule of
 * their own may not, nor operations that leave something behind at the leader. */
bool wire_request_takes_claim(struct base_bytes request);

/* Writes at most WIRE_CLAIM_SIZE_MAX bytes, and returns their number. */
size_t wire_claim_write(const struct wire_claim *claim, uint8_t *at);
/* TORC_MALFORMED: the bytes are no claim. */
enum torc_status wire_claim_read(struct base_bytes bytes,
                                 struct wire_claim *ret_claim) TORC_MUST_CHECK;
bool wire_claim_has_voter(const struct wire_claim *claim, uint64_t replica);

void wire_confirmation_write(const struct wire_confirmation *confirmation,
                             uint8_t at[WIRE_CONFIRMATION_SIZE]);
/* Takes the first confirmation off `rest`. False: `rest` has no whole one. */
bool wire_confirmation_next(struct base_bytes *rest, struct wire_confirmation *ret_confirmation);
/* Whether it comes from a voter of the claim other than the leader, and names the claim's generation. The caller
 * checks that its question is late enough. */
bool wire_confirmation_supports(const struct wire_confirmation *confirmation,
                                const struct wire_claim *claim);

#endif /* TORC_LIB_WIRE_CONFIRM_H */

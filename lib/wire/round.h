/*
 * lib/wire/round -- encodes the values of the operations of rounds (docs/understand/transactions.md#rounds).
 *
 * Each operation of a round has a *position*: its number among all operations of the round, from 0. A *cut* is a range
 * of positions that do not run. All integers are little-endian.
 *
 *     ROUND_PREPARE   u32 ordering group, u16 patience, u16 timeout, u64 deadline, a u16 position for each further operation
 *     ROUND_DECIDE    u64 deadline, u16 groups, u16 cuts, each u32 group, each cut, each u64 finished round
 *     ROUND_COMMIT    u32 ordering group, a list
 *     a list          for each place: u64 router high, u64 router low, u64 number, u16 cuts, each cut
 *     a cut           u16 first position, u16 end. Cuts ascend and do not overlap
 *
 * Decoded structs borrow from the bytes.
 */
#ifndef TORC_LIB_WIRE_ROUND_H
#define TORC_LIB_WIRE_ROUND_H

#include "lib/base/builder.h"
#include "lib/wire/op.h"

enum {
    WIRE_ROUND_PREPARE_HEAD_SIZE = 16,
    WIRE_ROUND_CUT_SIZE = 4,
    WIRE_ROUND_PLACE_HEAD_SIZE = 26,
    /* The leader sets this bit in a position if the operation must not have its key now. */
    WIRE_ROUND_REFUSED = WIRE_OPS_MAX,
    /* The answer has the refused positions. This bit says that the operation's values or its work were too large. */
    WIRE_ROUND_TOO_LARGE = WIRE_OPS_MAX,
};

/* Identifies a round. Its router numbers its rounds from 1. */
struct wire_round_id {
    struct wire_client_id router;
    uint64_t number;
};

/* The top bit tells the attempt of a round from those that leaders begin (shard/txn/attempt.h). */
#define WIRE_ROUND_BIT (UINT64_C(1) << 63)

static inline struct wire_round_id wire_round_id_of(struct wire_client_id client, uint64_t number)
{
    return (struct wire_round_id){{client.high | WIRE_ROUND_BIT, client.low}, number};
}

/* Whether the request is one of a round's three steps. The `a` of its first operation is then the group that it is for,
 * and `b` the round's number. Its answer has one result. */
static inline bool wire_request_is_of_round(const struct wire_request *request)
{
    return request->ops.data[0] >= WIRE_OP_ROUND_PREPARE &&
           request->ops.data[0] <= WIRE_OP_ROUND_COMMIT;
}

struct wire_round_prepare {
    uint32_t orderer;     /* The group that orders the round. */
    uint16_t patience_ms; /* After so long, the leader asks that group about the round. */
    uint16_t timeout_ms;  /* A group keeps the results for so long after it has run the part. */
    uint64_t deadline;    /* By that group's clock. The round gets no place after it. */
    struct base_bytes positions;
};

struct wire_round_decision {
    uint64_t deadline;
    struct base_bytes groups; /* The groups with operations that are not cut, ascending. */
    struct base_bytes cuts;
    struct base_bytes
        finished; /* The numbers of this router's rounds that all their groups have run. */
};

struct wire_round_place {
    struct wire_round_id id;
    struct base_bytes cuts;
};

/* These return false if the value is malformed. */
bool wire_round_prepare_read(struct base_bytes value, struct wire_round_prepare *ret_prepare);
bool wire_round_decision_read(struct base_bytes value, struct wire_round_decision *ret_decision);
bool wire_round_commit_read(struct base_bytes value, uint32_t *ret_orderer,
                            struct base_bytes *ret_list);
bool wire_round_list_is_valid(struct base_bytes list);
/* Takes the first place from the list. False: the list is empty, or malformed. */
bool wire_round_place_next(struct base_bytes *list, struct wire_round_place *ret_place);

/* These append to `out`. */
void wire_round_prepare_write(struct base_builder *out, const struct wire_round_prepare *prepare);
void wire_round_decision_write(struct base_builder *out,
                               const struct wire_round_decision *decision);
void wire_round_place_write(struct base_builder *out, const struct wire_round_place *place);
/* Adds the positions from `first` to before `end`, which lie behind all earlier cuts. */
void wire_round_cut_add(struct base_builder *cuts, uint16_t first, uint16_t end);

/* Whether the position is cut. Drops the cuts before it, so the positions of successive calls must ascend. */
bool wire_round_is_cut(struct base_bytes *cuts, uint16_t position);

#endif /* TORC_LIB_WIRE_ROUND_H */

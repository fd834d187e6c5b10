/*
 * shard/machine/txn/rounds -- what a leader asks about the rounds that its group has ordered
 * (docs/understand/transactions.md#rounds). machine.h includes it.
 */
#ifndef TORC_SHARD_MACHINE_TXN_ROUNDS_H
#define TORC_SHARD_MACHINE_TXN_ROUNDS_H

#include "lib/wire/round.h"
#include "shard/machine/state/state.h"
#include "shard/txn/entry.h"

static inline struct txn_attempt shard_attempt_of_round(uint32_t orderer, struct wire_round_id id)
{
    return (struct txn_attempt){
        orderer,
        {id.router.high, (uint32_t)(id.router.low >> 32), (uint32_t)id.router.low},
        id.number};
}

static inline struct wire_round_id shard_round_of_attempt(const struct txn_attempt *attempt)
{
    const struct base_generation *router = &attempt->generation;
    return (struct wire_round_id){
        {router->round, (uint64_t)router->node << 32 | router->incarnation}, attempt->counter};
}

/* A round that has its place, and that some of its groups may not have run. */
struct shard_place {
    struct txn_attempt attempt;
    uint64_t clock; /* The group's clock at the decision. Later places have later clocks. */
    struct base_bytes groups; /* u32 each, ascending. */
    struct base_bytes cuts;
};

/* Gets place number `i`, from 0, borrowed until the next apply. Returns false if there are no more. */
bool shard_machine_place(const struct shard_machine *machine, size_t i,
                         struct shard_place *ret_place);
/* The same for the place of a round. Returns false if the round has none now. */
bool shard_machine_find_place(const struct shard_machine *machine,
                              const struct txn_attempt *attempt, struct shard_place *ret_place);
/* Appends the list of places (lib/wire/round.h) up to that of the round. */
void shard_machine_list_places(const struct shard_machine *machine, const struct txn_attempt *last,
                               struct base_builder *list);
/* Writes the internal request TXN_DENY_PLACE, and returns its size. */
enum {
    SHARD_PLACE_DENIAL_SIZE = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + TXN_ATTEMPT_SIZE
};
size_t shard_place_denial_write(const struct txn_attempt *attempt, uint64_t deadline,
                                uint8_t at[SHARD_PLACE_DENIAL_SIZE]);
/* Whether no later entry can give the round a place. It may have one already. */
bool shard_machine_denies_place(const struct shard_machine *machine,
                                const struct txn_attempt *attempt, uint64_t deadline);

#endif /* TORC_SHARD_MACHINE_TXN_ROUNDS_H */

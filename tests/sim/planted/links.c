/* The planted bugs of slow links. lib/base/mutant.h says what each does. */
#include "lib/base/mutant.h"
#include "shard/move/mover.h"
#include "paxos/shared/replica_int.h"
#include "router/courier/courier_int.h"
#include "shard/node/core/link.h"
#include "tests/sim/planted/wrap.h"
#include "shard/txn/coordinator.h"

WRAP(replica_repeat_at);
uint64_t wrapped_replica_repeat_at(const struct replica *replica, uint32_t member, uint64_t sent_ms,
                                   size_t size)
{
    return TORC_MUTANT(QUEUED_ENTRY_REPEATED)
               ? sent_ms + replica->config.retransmit_timeout_ms
               : real_replica_repeat_at(replica, member, sent_ms, size);
}

WRAP(replica_delayed);
void wrapped_replica_delayed(struct replica *replica, uint32_t node, uint32_t delay_ms)
{
    if (!TORC_MUTANT(QUEUED_LEADER_DEPOSED) || replica->role != CONSENSUS_FOLLOWER)
        real_replica_delayed(replica, node, delay_ms);
}

WRAP(router_group_welcome);
void wrapped_router_group_welcome(struct router_courier *courier, struct router_group *group,
                                  const struct wire_envelope *envelope,
                                  const Torc__Wire__Welcome *welcome)
{
    Torc__Wire__Welcome heard = *welcome;
    if (TORC_MUTANT(QUEUED_REQUEST_REPEATED))
        heard.echo_us = 0;
    real_router_group_welcome(courier, group, envelope, &heard);
}

/* The node would otherwise drop the repeats of the next two bugs. */
WRAP(shard_link_carries);
bool wrapped_shard_link_carries(const struct shard_link *link, uint64_t hash, uint64_t now_ms)
{
    return !TORC_MUTANT(QUEUED_PART_REPEATED) && !TORC_MUTANT(QUEUED_CHUNK_REPEATED) &&
           real_shard_link_carries(link, hash, now_ms);
}

WRAP(txn_coordinator_delayed);
void wrapped_txn_coordinator_delayed(struct txn_coordinator *coordinator, struct base_delay delay)
{
    if (!TORC_MUTANT(QUEUED_PART_REPEATED))
        real_txn_coordinator_delayed(coordinator, delay);
}

WRAP(move_mover_turn);
void wrapped_move_mover_turn(struct move_mover *mover, const struct move_turn *turn)
{
    struct move_turn told = *turn;
    if (TORC_MUTANT(QUEUED_CHUNK_REPEATED))
        told.delay = (struct base_delay){0};
    real_move_mover_turn(mover, &told);
}

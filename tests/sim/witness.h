/*
 * tests/sim/witness -- sees what a node hands to its log, what is synced, what a recovery finds,
 * and each message that leaves. It writes these facts into the ledger, and calls the checkers that
 * compare them with it.
 *
 * A node that does not run on its own, whole disk is left out: check_vote.c demands that it takes
 * no part in consensus.
 */
#ifndef TORC_TESTS_SIM_WITNESS_H
#define TORC_TESTS_SIM_WITNESS_H

#include "shard/node/node.h"
#include "shard/store/log/record.h"

struct sim;
struct sim_host;

/* Call this when a node has handed a batch to its log. */
void witness_given(struct sim *sim, const struct sim_host *host,
                   const struct shard_log_batch *batch);
/* Call this when the batch is synced. `number` is the log's last batch. */
void witness_stored(struct sim *sim, const struct sim_host *host,
                    const struct shard_log_batch *batch, uint64_t number);
/* Call this when a node allows its log to drop the group's entries up to a slot. */
void witness_trimmed(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot);

/* Call these when a recovery begins, for each record that it finds, and when it ends. */
void witness_opening(struct sim *sim);
void witness_found(struct sim *sim, const struct sim_host *host, const struct store_record *record);
void witness_recovered(struct sim *sim, const struct sim_host *host, uint64_t batch);

/* Call this for each message that a node sends. */
void witness_sent(struct sim *sim, const struct sim_host *host,
                  const struct wire_envelope *envelope);

#endif /* TORC_TESTS_SIM_WITNESS_H */

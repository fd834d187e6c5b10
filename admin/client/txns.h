/*
 * admin/client/txns -- asks the leaders of shards for their transactions, and joins the answers.
 */
#ifndef TORC_ADMIN_CLIENT_TXNS_H
#define TORC_ADMIN_CLIENT_TXNS_H

#include <jansson.h>

#include "admin/client/status.h"

struct admin_txn_answer {
    uint32_t shard;
    struct Torc__Wire__Txns *txns;
    uint64_t splits; /* Split transactions that the leader has noticed. */
};

/* Sets answer->txns for answer->shard, if its leader answers. `locks_of` is the id
 * of a transaction whose locks are wanted, or 0. Returns NULL, or why the answer is missing or incomplete. */
const char *admin_txn_ask(struct admin_caller *caller, const struct admin_status *status,
                          uint64_t locks_of, struct admin_txn_answer *answer);

/* Returns an array of all transactions, the oldest first, with the fields that `torc-admin txn list --help` lists. The
 * caller releases it. All answers must have `txns`. */
json_t *admin_txn_join(const struct admin_txn_answer *answers, size_t count);
void admin_txn_answers_free(struct admin_txn_answer *answers, size_t count);

#endif /* TORC_ADMIN_CLIENT_TXNS_H */

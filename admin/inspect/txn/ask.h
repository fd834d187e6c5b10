/*
 * admin/inspect/txn/ask -- asks the leader of one shard for its transactions.
 */
#ifndef TORC_ADMIN_INSPECT_TXN_ASK_H
#define TORC_ADMIN_INSPECT_TXN_ASK_H

#include "admin/client/status.h"
#include "admin/inspect/txn/table.h"

/* Sets answer->txns for answer->shard, if its leader answers, and the caller frees that. `locks_of` is the id
 * of a transaction whose locks are wanted, or 0. Returns NULL, or why the answer is missing or incomplete. */
const char *admin_txn_ask(struct admin_caller *caller, const struct admin_status *status,
                          uint64_t locks_of, struct admin_txn_answer *answer);

#endif /* TORC_ADMIN_INSPECT_TXN_ASK_H */

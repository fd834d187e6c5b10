/*
 * admin/inspect/txn/table -- joins what the leaders of the shards say about transactions, and prints it. A
 * transaction is a JSON object, with the fields that `torc-admin txn list --help` lists.
 */
#ifndef TORC_ADMIN_INSPECT_TXN_TABLE_H
#define TORC_ADMIN_INSPECT_TXN_TABLE_H

#include <jansson.h>
#include <stdio.h>

#include "lib/wire/torc.pb-c.h"

enum { ADMIN_TXN_ID_DIGITS = 16 };

struct admin_txn_answer {
    uint32_t shard;
    Torc__Wire__Txns *txns;
};

/* Returns an array of all transactions, the oldest first. The caller releases it. */
json_t *admin_txn_join(const struct admin_txn_answer *answers, size_t count);
/* Prints a line for each transaction of the array. */
void admin_txn_print_list(const json_t *txns, FILE *out);
/* Prints one transaction with its parts and locks. */
void admin_txn_print(const json_t *txn, FILE *out);

#endif /* TORC_ADMIN_INSPECT_TXN_TABLE_H */

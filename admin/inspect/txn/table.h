/*
 * admin/inspect/txn/table -- prints transactions. A
 * transaction is a JSON object, with the fields that `torc-admin txn list --help` lists.
 */
#ifndef TORC_ADMIN_INSPECT_TXN_TABLE_H
#define TORC_ADMIN_INSPECT_TXN_TABLE_H

#include <jansson.h>
#include <stdio.h>

enum { ADMIN_TXN_ID_DIGITS = 16 };

/* Prints a line for each transaction of the array. */
void admin_txn_print_list(const json_t *txns, FILE *out);
/* Prints one transaction with its parts and locks. */
void admin_txn_print(const json_t *txn, FILE *out);

#endif /* TORC_ADMIN_INSPECT_TXN_TABLE_H */

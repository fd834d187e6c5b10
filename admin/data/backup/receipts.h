/*
 * admin/data/backup/receipts -- finds the receipts of blocking pops in a backup (docs/reference/data-types.md).
 *
 * A receipt may hold the only copy of a job. So a command that leaves receipts out must say so, and must not succeed.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_RECEIPTS_H
#define TORC_ADMIN_DATA_BACKUP_RECEIPTS_H

#include "admin/data/backup/archive.h"
#include "lib/base/key.h"

struct admin_receipts { /* Empty: all zero. */
    uint64_t count;
    struct admin_text example; /* The key of the first one, for the message. */
};

/* Whether the record begins a receipt. *ret_key is then the key of the pop, and borrows from the record. */
bool admin_receipt_read(const struct admin_record *record, struct base_key *ret_key);
void admin_receipts_add(struct admin_receipts *receipts, struct base_key key);
/* Returns true if there are receipts, after it has printed that the command leaves them out. */
bool admin_receipts_report(const struct admin_receipts *receipts);

#endif /* TORC_ADMIN_DATA_BACKUP_RECEIPTS_H */

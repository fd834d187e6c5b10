/*
 * admin/data/backup/refill -- writes keys into a running cluster. Each key appears whole or not at all, and only
 * if it is absent at that instant, unless the refill replaces keys.
 *
 * It first reads the keys of a batch, and sends only those that are absent, or differ. Several batches take each of these
 * steps together. A collection of several parts is one long transaction (docs/understand/long-transactions.md),
 * whose parts come straight from the backup.
 *
 * Functions that return false or NULL have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_REFILL_H
#define TORC_ADMIN_DATA_BACKUP_REFILL_H

#include "admin/data/backup/archive.h"
#include "admin/data/backup/ledger.h"
#include "admin/client/view.h"

struct admin_refill; /* Opaque. */

/* Borrows view and ledger. Writes nothing if the ledger is dry. `keys_per_second` 0: no limit. */
struct admin_refill *admin_refill_new(const struct admin_view *view, struct admin_ledger *ledger,
                                      uint64_t keys_per_second, bool replaces);
/* Drops the keys that wait, and aborts an unfinished collection. NULL is a no-op. */
void admin_refill_free(struct admin_refill *refill);

struct admin_offer {
    struct admin_record record;
    uint64_t number; /* As in the ledger. */
    bool is_too_large;
    bool is_last_try; /* False: a collection whose transaction is aborted stays unsettled. */
};

/* Takes a string or a part. The ledger gets the key's fate now or later. */
bool admin_refill_offer(struct admin_refill *refill, const struct admin_offer *offer);
/* Settles all keys that wait. */
bool admin_refill_flush(struct admin_refill *refill);

enum admin_functions_fate {
    ADMIN_FUNCTIONS_NONE, /* The backup has none. */
    ADMIN_FUNCTIONS_SKIPPED,
    ADMIN_FUNCTIONS_RESTORED,
    ADMIN_FUNCTIONS_SAME,
    ADMIN_FUNCTIONS_DIFFER,
};

/* Writes the row with all libraries of functions, if the cluster has no library. */
bool admin_refill_functions(struct admin_refill *refill, struct base_bytes row,
                            enum admin_functions_fate *ret_fate);

#endif /* TORC_ADMIN_DATA_BACKUP_REFILL_H */

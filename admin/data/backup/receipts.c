#include "admin/data/backup/receipts.h"

#include "admin/cli/report.h"
#include "lib/base/glob.h"
#include "lib/collection/words.h"

/* router/transaction/state/receipt_rows.h has these forms, which never change. */
bool admin_receipt_read(const struct admin_record *record, struct base_key *ret_key)
{
    struct base_key row = base_key_read(record->key);
    size_t cursor = 2; /* Behind the origin and the database. */
    if (row.kind != BASE_KEY_CODE || record->value.size < cursor ||
        !base_glob_match(base_bytes_text("{receipts*}*.0"), row.name))
        return false;
    *ret_key = (struct base_key){.kind = BASE_KEY_NAMED, .database = record->value.data[1]};
    /* The name stays empty if it is longer than the first part. */
    (void)collection_word_next(record->value, &cursor, &ret_key->name);
    return true;
}

void admin_receipts_add(struct admin_receipts *receipts, struct base_key key)
{
    if (receipts->count++ > 0)
        return;
    receipts->example =
        admin_text("\"%.200s\" in database %u", admin_escaped(key.name).text, key.database);
}

bool admin_receipts_report(const struct admin_receipts *receipts)
{
    if (receipts->count > 0)
        admin_fail("the backup has receipts of blocking pops (%s), such as one for the key %s. "
                   "Workers may never have got those elements, and this command leaves them out. "
                   "Use a backup from 10 s after the workers have stopped. Or restore the whole "
                   "backup into a cluster with pop_receipts=on, which puts the elements back",
                   admin_count(receipts->count).text, receipts->example.text);
    return receipts->count > 0;
}

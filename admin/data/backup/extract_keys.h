/*
 * admin/data/backup/extract_keys -- makes the records of a backup from the rows of keys, whether those come from a cut
 * or from a history's archive.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_EXTRACT_KEYS_H
#define TORC_ADMIN_DATA_BACKUP_EXTRACT_KEYS_H

#include "admin/data/backup/archive.h"
#include "admin/data/backup/spool.h"
#include "shard/move/entry.h"
#include "shard/machine/format/database_table.h"

struct store_batch;

struct admin_extracted_keys {
    uint32_t vnode_bits;
    struct admin_spool *spool;         /* It has the pages of the keys. NULL: there are none. */
    const struct store_batch *changed; /* Its pages replace those of the spool. May be NULL. */
    struct shard_database_table databases;
    admin_record_taker take;
    void *context;
    /* After a failure: what is wrong with the rows. NULL: `take` or the spool has failed. It is valid until the
     * next failure of any caller. */
    const char *flaw;
    uint64_t pages_token;
    uint8_t key[BASE_KEY_HEAD_SIZE + UINT16_MAX];
};

/* Gives `take` a string or a row of code, or the parts of a collection. The row is no page, and has Unix times.
 * A backup has the numbers of databases as clients use them, so tables of databases are left out. */
bool admin_extract_key(struct admin_extracted_keys *keys, const struct move_row *row);

#endif /* TORC_ADMIN_DATA_BACKUP_EXTRACT_KEYS_H */

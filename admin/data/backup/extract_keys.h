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
#include "shard/machine/format/flush_marks.h"

struct
    admin_extracted_keys { /* The caller sets the spool's directory and the allocator of the marks. */
    uint32_t vnode_bits;
    struct admin_spool spool;
    struct shard_flush_marks marks;
    struct shard_database_table databases;
    admin_record_taker take;
    void *context;
    /* After a failure: what is wrong with the rows. NULL: `take` or the spool has failed. It is valid until the
     * next failure of any caller. */
    const char *flaw;
    uint64_t pages_token;
    uint8_t key[BASE_KEY_HEAD_SIZE + UINT16_MAX];
};

/* Takes each row, in the order of admin/client/cut/walk.h or of an archive. It keeps pages, marks of flushes and the table
 * of databases. *ret_is_key: the row is none of these, and no flushed key, so it is for admin_extract_key. */
bool admin_extract_row(struct admin_extracted_keys *keys, uint32_t vnode,
                       const struct move_row *row, bool *ret_is_key);
/* Drops the pages and the marks, once all keys of their vnodes have come. */
void admin_extract_forget(struct admin_extracted_keys *keys);
/* Gives `take` a string or a row of code, or the parts of a collection. The row has Unix times.
 * A backup has the numbers of databases as clients use them. */
bool admin_extract_key(struct admin_extracted_keys *keys, const struct move_row *row);

#endif /* TORC_ADMIN_DATA_BACKUP_EXTRACT_KEYS_H */

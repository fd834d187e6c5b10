/*
 * admin/data/redis/import -- imports RDB files. It reads all files once to check them, and a second time to write their
 * keys as `restore` does.
 *
 * The functions return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_REDIS_IMPORT_H
#define TORC_ADMIN_DATA_REDIS_IMPORT_H

#include "admin/client/view.h"
#include "admin/data/redis/records.h"

struct admin_import_wish {
    bool overwrite, skips, only_checks, agreed, json;
    struct admin_view *view;
    struct admin_workspace space;
    struct admin_rdb *files; /* They are open, and the caller closes them. */
    size_t file_count;
};

/* Sets the loading mark, writes the files' keys, and ends the mark. Unless `fetch` is NULL, it provides the files
 * once the cluster is known to be fit. */
int admin_import_files(struct admin_import_wish *wish,
                       int (*fetch)(void *context, struct admin_import_wish *wish), void *context);

/* Writes the keys under WIRE_MARK_FOLLOWS, and leaves that mark. Calls `checked` between the two readings. Expired
 * keys count among *ret_keys. 2: the file is of no use, and nothing was written. */
int admin_import_snapshot(const struct admin_import_wish *wish, void (*checked)(void *context),
                          void *context, uint64_t *ret_keys);

#endif /* TORC_ADMIN_DATA_REDIS_IMPORT_H */

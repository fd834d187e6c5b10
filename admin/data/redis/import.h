/*
 * admin/data/redis/import -- imports RDB files. It reads all files once to check them, and a second time to write their
 * keys as `restore` does.
 *
 * The functions return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_REDIS_IMPORT_H
#define TORC_ADMIN_DATA_REDIS_IMPORT_H

#include "admin/client/view.h"
#include "admin/data/redis/exclusions.h"
#include "admin/data/redis/records.h"

enum { ADMIN_EXIT_WRITTEN_AFTERWARDS = 3 }; /* The cluster is open, and may lack a write. */

struct admin_import_wish {
    bool overwrite, skips, only_checks;
    bool is_trial; /* The cluster opens although its copy may lack writes. */
    struct admin_view *view;
    struct admin_workspace space;
    struct admin_rdb *files; /* They are open, and the caller closes them. */
    size_t file_count;
    struct admin_exclusions exclusions;
};

enum admin_import_stage { ADMIN_IMPORT_BEFORE_KEYS, ADMIN_IMPORT_AFTER_KEYS, ADMIN_IMPORT_OPENED };

/* A server that gives the files. */
struct admin_import_server {
    const char *name;
    int (*fetch)(
        void *context,
        struct admin_import_wish *wish); /* Is called once the cluster is known to be fit. */
    /* Returns NULL, or why the files may lack a write that the server has acknowledged. */
    const char *(*doubt)(void *context, enum admin_import_stage stage);
    void *context;
};

/* Sets the loading mark, writes the files' keys, and ends the mark. `server` is NULL if the wish has its files. */
int admin_import_files(struct admin_import_wish *wish, const struct admin_import_server *server);

struct admin_import_follower {
    bool takes_functions; /* Only the functions of the first file can count. */
    /* Whether the file with this index may have the key. False ends the import, after `owns` has printed why. */
    bool (*owns)(void *context, size_t file, struct base_bytes name);
    void (*checked)(void *context); /* Is called between the two readings. */
    void *context;
};

/* Writes the keys under WIRE_MARK_FOLLOWS, and leaves that mark. Expired keys count among *ret_keys. 2: a file is of no
 * use, and nothing was written. */
int admin_import_snapshot(const struct admin_import_wish *wish,
                          const struct admin_import_follower *follower, uint64_t *ret_keys);

#endif /* TORC_ADMIN_DATA_REDIS_IMPORT_H */

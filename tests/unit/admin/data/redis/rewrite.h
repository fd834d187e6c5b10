/*
 * tests/unit/admin/data/redis/rewrite -- reads an RDB file as `import` does, and gives the records to `export`.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_DATA_REDIS_REWRITE_H
#define TORC_TESTS_UNIT_ADMIN_DATA_REDIS_REWRITE_H

#include "admin/data/redis/records.h"

enum {
    REWRITE_KEY_SIZE_MAX = 64,
    REWRITE_VALUE_SIZE_MAX = 1024,
    REWRITE_MEMORY_SMALL = 1024, /* With it, a few dozen elements need temporary files. */
};

/* Returns a file in memory with these bytes. Close it with admin_rdb_close. */
struct admin_rdb rewrite_file(struct base_bytes bytes);

/* Appends the export to `out`, if the file is accepted. It is for Valkey 9 if the file is, and else for Redis 7.4.
 * Returns the status of admin_rdb_read. */
enum torc_status rewrite(const struct admin_workspace *space, struct base_bytes file,
                         struct base_builder *out);

#endif /* TORC_TESTS_UNIT_ADMIN_DATA_REDIS_REWRITE_H */

/*
 * tests/cluster/lib/pagecache/journal -- the files in which the preload library records changes until
 * the next sync, so that pagecache_restore can undo them after a kill.
 *
 * The journal directory is on the data's filesystem and contains:
 *   f.INODE   for each file with unsynced writes: the bytes that each write replaced, in order
 *   d.INODE   for each directory with unsynced changes: these changes, in order
 *   k.NUMBER  hard links that keep removed and replaced files
 * A sync of the file or directory empties its journal. Integers have the machine's byte order,
 * since the journal never moves to another machine.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_PAGECACHE_JOURNAL_H
#define TORC_TESTS_CLUSTER_LIB_PAGECACHE_JOURNAL_H

#include <stdint.h>

/* Environment variables of the library. */
#define PAGECACHE_DATA    "TORC_PAGECACHE_DATA"    /* Directory whose files are watched. */
#define PAGECACHE_JOURNAL "TORC_PAGECACHE_JOURNAL" /* The journal directory. */
/* Words of "log superblock directory state": syncs of these kinds do nothing and report success. */
#define PAGECACHE_SKIP "TORC_PAGECACHE_SKIP"

enum {
    JOURNAL_SECTOR_SIZE = 512, /* A sector is lost or kept as a whole. */
    JOURNAL_NAME_SIZE = 256,
};

/* A record in f.INODE. The `length` bytes that were at `offset` before the write follow it. */
struct journal_write {
    uint64_t offset;
    uint64_t length;
    uint64_t old_size; /* Size of the file before the write. */
};

enum journal_change_kind { JOURNAL_CREATE = 1, JOURNAL_UNLINK, JOURNAL_RENAME };

/* A record in d.INODE. All names are in that directory. */
struct journal_change {
    uint64_t kind; /* enum journal_change_kind */
    char name[JOURNAL_NAME_SIZE];
    char to[JOURNAL_NAME_SIZE];   /* JOURNAL_RENAME */
    char kept[JOURNAL_NAME_SIZE]; /* k.NUMBER of the file that was removed or replaced, or "". */
};

#endif /* TORC_TESTS_CLUSTER_LIB_PAGECACHE_JOURNAL_H */

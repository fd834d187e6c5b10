/*
 * shard/store/driver/directory -- a node's data directory: superblock.0, superblock.1, log/, state/,
 * lock, and small files such as those of damage.h and renewal.h.
 *
 * Only store_directory_format creates a data directory. A start never does: store_directory_open
 * creates nothing but the lock file, and what `may_lack_parts` allows.
 *
 * On every status but TORC_OK, `text` gets one line for the operator. It names the directory, what
 * was expected, what was found, and what to do.
 */
#ifndef TORC_SHARD_STORE_DRIVER_DIRECTORY_H
#define TORC_SHARD_STORE_DRIVER_DIRECTORY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/status.h"
#include "shard/store/log/device.h"
#include "shard/store/log/superblock.h"

enum { STORE_DIRECTORY_TEXT_SIZE = 1024 };

struct store_directory;

struct store_directory_format_options {
    uint8_t cluster_id[STORE_ID_SIZE];
    uint32_t node; /* 0: the node gets its number later. */
    uint32_t feature_level;
    uint32_t block_size;   /* 512, unless the device writes larger blocks atomically. */
    uint64_t segment_size; /* 64 MiB, unless configured. */
    /* Creates the contents of state/. Runs before the superblock is written, so a directory with a
     * superblock is complete. NULL: state/ stays empty. */
    enum torc_status (*make_state)(void *context, const char *state_path);
    void *context;
};

/*
 * Formats `path`, which must be an empty directory or not exist in an existing directory. The
 * lost+found of a volume does not count, nor do the remains of a format that was killed. Draws a random storage id. TORC_EXISTS: the directory is
 * not empty; nothing changed. TORC_INVALID: an option is out of range. TORC_IO, or the status of
 * make_state.
 */
enum torc_status store_directory_format(const char *path,
                                        const struct store_directory_format_options *options,
                                        struct store_superblock *ret_superblock, char *text,
                                        size_t text_size);

/* Whether `path` is a directory that store_directory_format takes as empty. */
bool store_directory_is_empty(const char *path);

struct store_directory_expectation {
    uint32_t node;              /* 0: any node. */
    const uint8_t *cluster_id;  /* NULL: any cluster. */
    uint32_t feature_level_max; /* The highest feature level that this program supports. */
    /* log/ and state/ may be missing. store_directory_open then makes them empty, so that the caller
     * finds the log or the state damaged, and can rebuild the node. */
    bool may_lack_parts;
};

/*
 * Locks the directory, checks it, and loads the superblock, repairing one copy if necessary.
 * TORC_NOT_FOUND: the directory does not exist or was never formatted. TORC_LOCKED: another process
 * uses it. TORC_FOREIGN: it belongs to another node or cluster. TORC_NEWER: a newer version wrote
 * it. TORC_DAMAGED: there is no intact superblock, or a part of the directory is missing. TORC_IO.
 */
enum torc_status store_directory_open(const char *path,
                                      const struct store_directory_expectation *expectation,
                                      const struct base_allocator *allocator,
                                      struct store_directory **ret_directory, char *text,
                                      size_t text_size);
/* Reads the newest superblock and compares it with the expectation, without locking or writing
 * anything. So it also works while a server uses the directory. Returns the statuses of
 * store_directory_open. */
enum torc_status store_directory_inspect(const char *path,
                                         const struct store_directory_expectation *expectation,
                                         struct store_superblock *ret_superblock, char *text,
                                         size_t text_size);
/* Checks that `path` still leads to the directory, superblocks, log/ and state/ that were opened.
 * TORC_NOT_FOUND: it does not, so a start would not find what the node writes. Any thread may call
 * it. */
enum torc_status store_directory_check_place(const struct store_directory *directory,
                                             const char *path, char *text, size_t text_size);
/* Unlocks and closes the directory. NULL is a no-op. */
void store_directory_close(struct store_directory *directory);

/* Both are valid until store_directory_close. While the storage thread runs, it owns the
 * superblock. */
const struct store_device *store_directory_device(const struct store_directory *directory);
struct store_superblock *store_directory_superblock(struct store_directory *directory);
/* Path of the subdirectory state/. */
const char *store_directory_state_path(const struct store_directory *directory);
/* True if one superblock copy was repaired. Callers log it. */
bool store_directory_was_repaired(const struct store_directory *directory);

#endif /* TORC_SHARD_STORE_DRIVER_DIRECTORY_H */

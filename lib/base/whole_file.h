/*
 * lib/base/whole_file -- reads a file, and writes one so that readers, and a start after a crash, find the whole
 * old file or the whole new one. The contents go to a draft beside the file. The draft is synced and renamed, and
 * then the directory is synced.
 */
#ifndef TORC_LIB_BASE_WHOLE_FILE_H
#define TORC_LIB_BASE_WHOLE_FILE_H

#include <stddef.h>
#include <sys/types.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

/* Reads a file or pipe to its end, or until the buffer is full. So a caller that wants to notice a larger file gives
 * one byte more. Leaves no other copy of a secret. False: errno has the reason. */
bool base_whole_file_read(const char *path, void *buffer, size_t capacity,
                          size_t *ret_size) TORC_MUST_CHECK;
/* The same for a descriptor. */
bool base_read_all(int fd, void *buffer, size_t capacity, size_t *ret_size) TORC_MUST_CHECK;
/* False: errno has the reason. */
bool base_write_all(int fd, struct base_bytes bytes) TORC_MUST_CHECK;

struct base_whole_file {
    const char *path;
    mode_t mode;        /* The draft never has more permissions than these. */
    bool ignores_umask; /* The file gets exactly `mode`. Some file systems refuse that. */
    /* The draft's name is the path with this ending, so a write replaces the draft that a crash has left. Only
     * one process at a time may write such a file. NULL: each draft has a name of its own. */
    const char *draft_ending;
    bool must_be_new; /* The write fails with EEXIST if the name is taken. */
    bool is_volatile; /* Nothing is synced, so a power failure may lose or empty the file. */
    bool has_owner;   /* False: the file belongs to the process. */
    uid_t user;
    gid_t group;
};

/* After the first two, errno has the reason. */
enum base_whole_file_result {
    BASE_WHOLE_FILE_FAILED,   /* The path is as before. */
    BASE_WHOLE_FILE_UNSYNCED, /* The path has the new file, but a power failure may undo that. */
    BASE_WHOLE_FILE_WRITTEN,
};

/* Writes the `count` parts as one file. Leaves no draft behind, unless the process dies. */
enum base_whole_file_result base_whole_file_write(const struct base_whole_file *file,
                                                  const struct base_bytes *parts,
                                                  size_t count) TORC_MUST_CHECK;

/* The last steps alone, for a file that is too large for memory: gives the path to a draft that the caller
 * has written and synced. If that fails, the draft stays. */
enum base_whole_file_result base_whole_file_publish(const struct base_whole_file *file,
                                                    const char *draft) TORC_MUST_CHECK;

/* Makes new, replaced and removed names in the directory durable. False: errno has the reason. */
bool base_directory_sync(const char *directory) TORC_MUST_CHECK;

#endif /* TORC_LIB_BASE_WHOLE_FILE_H */

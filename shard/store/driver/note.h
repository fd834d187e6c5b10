/*
 * shard/store/driver/note -- a small file in the data directory, with a checksum. It is replaced
 * atomically, so a crash leaves either the old or the new one.
 */
#ifndef TORC_SHARD_STORE_DRIVER_NOTE_H
#define TORC_SHARD_STORE_DRIVER_NOTE_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

struct store_note {
    const char *name;
    uint64_t magic; /* Names the kind and the version of the contents. */
};

/* Durable if it returns true. Otherwise errno has the reason, and a crash may leave either file. */
bool store_note_write(const char *directory, const struct store_note *note,
                      struct base_bytes contents);
/* Writes over a file that exists, without a sync, for contents that change often and may be lost. A loss of power may
 * leave older contents, or a damaged file. */
bool store_note_overwrite(const char *directory, const struct store_note *note,
                          struct base_bytes contents);
/* Free *ret_contents with store_note_free. TORC_NOT_FOUND: there is no file. TORC_DAMAGED. TORC_IO. */
enum torc_status store_note_read(const char *directory, const struct store_note *note,
                                 struct base_bytes *ret_contents) TORC_MUST_CHECK;
void store_note_free(struct base_bytes contents);
/* Removes any file of the directory. Durable if it returns true, also if there was no file.
 * Otherwise errno has the reason. */
bool store_note_remove(const char *directory, const char *name);

#endif /* TORC_SHARD_STORE_DRIVER_NOTE_H */

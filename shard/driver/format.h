/*
 * shard/driver/format -- `torc-shard format`: makes a data directory, once
 * (docs/understand/node.md#ids).
 */
#ifndef TORC_SHARD_DRIVER_FORMAT_H
#define TORC_SHARD_DRIVER_FORMAT_H

#include "lib/base/status.h"
#include "shard/store/driver/directory.h"

/* argv[0] is "format". Prints "storage=HEX32" and returns 0, or says what is wrong on standard
 * error and returns 2 (the command line) or 1 (the directory). */
int shard_driver_format(int argc, char **argv);

/* Makes a data directory for the cluster, the node and the segment size of `wanted`. False: `text` says
 * why not. */
bool shard_format_directory(const char *path, struct store_directory_format_options wanted,
                            struct store_superblock *ret_superblock,
                            char text[STORE_DIRECTORY_TEXT_SIZE]);

struct shard_format_error {
    char text[512]; /* Why the state could not be made; else empty. */
};
/* Makes an empty state; `context` is a struct shard_format_error. For `make_state` of
 * shard/store/driver/directory.h. */
enum torc_status shard_format_make_state(void *context, const char *state_path);

#endif /* TORC_SHARD_DRIVER_FORMAT_H */

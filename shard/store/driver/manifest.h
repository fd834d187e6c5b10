/*
 * shard/store/driver/manifest -- finds and verifies RocksDB's list of files, the MANIFEST. RocksDB reads
 * this file only when it opens a store, so damage would otherwise wait for the next start.
 */
#ifndef TORC_SHARD_STORE_DRIVER_MANIFEST_H
#define TORC_SHARD_STORE_DRIVER_MANIFEST_H

#include <limits.h>

#include "lib/base/status.h"

/* Finds the MANIFEST that the file CURRENT names. TORC_DAMAGED: one of the two is missing, or
 * CURRENT names none. TORC_IO. `ret_path` gets the path of the MANIFEST, or that of CURRENT if the
 * fault is there. */
enum torc_status store_manifest_find(const char *directory,
                                     char ret_path[PATH_MAX]) TORC_MUST_CHECK;

/* Compares the checksum of every record. RocksDB may append meanwhile, so the last record may be
 * incomplete. TORC_DAMAGED, TORC_IO. */
enum torc_status store_manifest_verify(const char *path) TORC_MUST_CHECK;

#endif /* TORC_SHARD_STORE_DRIVER_MANIFEST_H */

/*
 * shard/store/driver/table -- reads one table file of RocksDB block by block, without RocksDB.
 *
 * RocksDB's C interface can neither verify a file nor show the rows that newer ones hide. The
 * scrubber needs the first, the compactor the second. The reader knows the one format that
 * shard/store/driver/rocks.c asks for: block-based tables of version 5, with XXH3 checksums and LZ4.
 *
 *     data blocks | filter | index | properties | metaindex | footer
 *
 * Filter and index each are many small blocks, and then an index of those. In files of earlier versions
 * each is a single block.
 *
 * A file counts as damaged only if a checksum, the footer or a read fails. Intact bytes that the
 * reader does not understand give TORC_NEWER, because a false alarm would stop every node at once.
 */
#ifndef TORC_SHARD_STORE_DRIVER_TABLE_H
#define TORC_SHARD_STORE_DRIVER_TABLE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

struct store_table; /* Opaque. */

enum { STORE_TABLE_FOOTER_SIZE = 53 };

struct store_table_block {
    uint64_t offset, size; /* The size includes the checksum. */
};

struct store_table_row {
    struct base_bytes key, value;
    bool is_tombstone;
};

/* Writes the path of the file with this number in a store's directory. */
void store_table_path(const char *directory, uint64_t number, char ret_path[PATH_MAX]);
/* The number in a name such as "/000012.sst" or "000012.sst". 0: it is no table file. */
uint64_t store_table_number(const char *name);

/*
 * Opens the file, and verifies its footer, metaindex and index. `from_disk`: reads bypass the page
 * cache, which would hide damage of the disk, and take large steps. TORC_NOT_FOUND: there is no
 * such file. TORC_DAMAGED. TORC_NEWER. TORC_IO: the process lacks a permission or a resource.
 */
enum torc_status store_table_open(const char *path, bool from_disk,
                                  struct store_table **ret_table) TORC_MUST_CHECK;
void store_table_close(struct store_table *table); /* NULL is a no-op. */

/* All blocks, in the order of the file. Together with the footer they fill the file. */
size_t store_table_block_count(const struct store_table *table);
struct store_table_block store_table_block_at(const struct store_table *table, size_t index);
/* Reads a block and compares its checksum. TORC_OK, TORC_DAMAGED, TORC_IO. */
enum torc_status store_table_verify(struct store_table *table, size_t index) TORC_MUST_CHECK;

/* Divides the bytes of the data blocks into `parts` equal parts, and reads the row in the middle of
 * one part. The row is valid until the next call. Statuses of store_table_open. */
enum torc_status store_table_sample(struct store_table *table, uint32_t part, uint32_t parts,
                                    struct store_table_row *ret_row) TORC_MUST_CHECK;

/* True if the file ends with the magic number of a table, and the rest of its footer is damaged. A
 * file that a crash left unfinished has no such end. */
bool store_table_has_bad_footer(const char *path);

#endif /* TORC_SHARD_STORE_DRIVER_TABLE_H */

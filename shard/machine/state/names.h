/*
 * shard/machine/state/names -- keeps the indexes of names, by which a SCAN finds the keys with a prefix
 * (docs/understand/keyspace.md#indexes-of-names). shard/machine/format/names.h has the rows.
 *
 * The leader copies the definitions from its map with INDEXES. INDEX_STEP then fills a new index in the order of
 * tokens, or deletes rows of a dropped one.
 *
 * Invariant: an index has a row for exactly those stored keys that it covers and that its fill has passed. That includes
 * expired keys, and those of vnodes that arrive or leave. run.c keeps it whenever a key gains or loses its row. So no
 * write has to read an index.
 */
#ifndef TORC_SHARD_MACHINE_STATE_NAMES_H
#define TORC_SHARD_MACHINE_STATE_NAMES_H

#include "lib/wire/indexes.h"
#include "shard/machine/state/state.h"

enum {
    SHARD_NAMES_REQUEST_SIZE =
        WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + WIRE_INDEXES_SIZE_MAX,
    SHARD_NAMES_FILLED = 1000, /* Per mille. */
};

/* In all these functions the definitions are those of a map, so they have the clients' numbers of databases. */

/* Returns true if the group should take the definitions of a map with this version. That is also due after a swap of
 * an indexed database. */
bool shard_names_differ(const struct shard_machine *machine, const struct wire_indexes *wanted,
                        uint64_t map_version);
/* Writes the request INDEXES, and returns its size. */
size_t shard_names_define_write(const struct shard_machine *machine,
                                const struct wire_indexes *wanted, uint64_t map_version,
                                uint8_t at[SHARD_NAMES_REQUEST_SIZE]);

bool shard_names_need_fill(const struct shard_machine *machine);
bool shard_names_need_removal(const struct shard_machine *machine);
/* Writes the request INDEX_STEP for one of these two, and returns its size. */
size_t shard_names_step_write(const struct shard_machine *machine, bool removes,
                              uint8_t at[SHARD_NAMES_REQUEST_SIZE]);

/* Returns the share of the group's keys that the fill has passed. SHARD_NAMES_FILLED: scans use the index. */
uint32_t shard_names_per_mille(const struct shard_machine *machine, const struct wire_index *index);
/* Returns the number of rows of all indexes, including the dropped ones. */
uint64_t shard_names_row_count(const struct shard_machine *machine);

#endif /* TORC_SHARD_MACHINE_STATE_NAMES_H */

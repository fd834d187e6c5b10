/*
 * shard/machine/vnodes/recover -- what a recovery from a lost majority does to a shard's state: the entry
 * RECOVER, and the row in which the shard keeps what it may have lost (docs/adr/0039, steps 2 and 5).
 *
 *     'g' group32 'x'        u8 format, u8 flags, 2 zero, u32 number, u64 time, u32 each listed vnode
 *     the value of RECOVER   u64 clock, one byte for each vnode (enum shard_share), the table of databases
 *
 * A RECOVER without a value changes nothing. Its outcome tells the leader that all its earlier proposals
 * have been applied.
 */
#ifndef TORC_SHARD_MACHINE_VNODES_RECOVER_H
#define TORC_SHARD_MACHINE_VNODES_RECOVER_H

#include "lib/base/builder.h"
#include "shard/machine/format/database_table.h"
#include "shard/machine/state/state.h"

/* Both are borrowed until the next apply. */
const struct shard_loss *shard_machine_loss(const struct shard_machine *machine);
const struct shard_database_table *shard_machine_databases(const struct shard_machine *machine);

struct shard_force {
    uint32_t group;
    uint32_t number, ended; /* This run, and the last recovery that the node knows to have ended. */
    uint64_t time_ms;
};
/* Adds the row of a forced shard to `batch`, with its sums. All applied changes of the group must be
 * written to kv, and its machine must be opened anew afterwards. TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_loss_put_forced(const struct base_allocator *allocator, struct store_kv *kv,
                                       struct store_batch *batch,
                                       const struct shard_force *force) TORC_MUST_CHECK;

enum shard_share { SHARD_LOSES = 0, SHARD_WINS, SHARD_WINS_LISTED }; /* The numbers are stored. */

struct shard_settlement {
    uint32_t number, ended;   /* As above. */
    uint64_t clock;           /* The highest clock of all shards. */
    struct base_bytes shares; /* One byte for each vnode. Empty: the entry changes nothing. */
    struct base_bytes table;  /* Encoded. Empty: no shard knows of a swap. */
};
/* Makes `request` the internal request with RECOVER. The table must decode. */
void shard_recover_write(const struct shard_settlement *settlement, struct base_builder *request);

#endif /* TORC_SHARD_MACHINE_VNODES_RECOVER_H */

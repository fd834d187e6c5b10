/*
 * Adds the bytes of the owned vnodes up by database (bytes.h). Rows of a flushed database do not count.
 */
#include <string.h>

#include "ring/usage.h"
#include "shard/machine/state/bytes.h"
#include "shard/machine/state/counts_int.h"

static void database_add(const struct shard_machine *machine, uint32_t vnode, uint8_t stored,
                         uint64_t bytes, uint64_t sums[BASE_DATABASES_MAX])
{
    bytes &= SHARD_ITEM_BYTES_MASK;
    if (bytes <= RING_USAGE_MAX && shard_flushed_below(machine, vnode, stored) == 0)
        sums[shard_database_given(&machine->databases, stored)] += bytes;
}

bool shard_bytes_of_databases(const struct shard_machine *machine,
                              uint64_t ret_bytes[BASE_DATABASES_MAX])
{
    memset(ret_bytes, 0, BASE_DATABASES_MAX * sizeof(*ret_bytes));
    if (!shard_bytes_are_known(machine) || machine->bytes.lacks_parts)
        return false;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        const struct shard_vnode_usage *usage = shard_vnode_usage(machine, vnode);
        uint64_t rest = usage->bytes;
        if (!shard_vnode_owned(machine, vnode))
            continue;
        for (size_t i = 0; i < usage->part_count; i++) {
            uint8_t stored = (uint8_t)(usage->parts[i] >> SHARD_ITEM_BYTES_BITS);
            rest += stored == 0 ? usage->parts[i] : -usage->parts[i];
            if (stored != 0)
                database_add(machine, vnode, stored, usage->parts[i], ret_bytes);
        }
        database_add(machine, vnode, 0, rest, ret_bytes);
    }
    return true;
}

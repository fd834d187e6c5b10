#include "shard/machine/state/key_count.h"

#include "shard/machine/format/sums.h"
#include "shard/machine/state/state_int.h"

uint64_t shard_key_count_of_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    uint64_t rows = shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode).rows;
    /* From the first SWAPDB on, each vnode has a row with the table of databases. */
    return machine->databases.swaps > 0 && rows > 0 ? rows - 1 : rows;
}

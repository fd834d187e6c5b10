#include "ring/plan/nodes/room.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/nodes/shares.h"

enum {
    /* The margin above the space that a node needs. It takes what arrives between two measurements of the disk.
     * A full node has room again with an eighth more than it needs, so the margin is never less. */
    MARGIN_BYTES = 256 << 20,
    MARGIN_SHARE = 8,
    AMPLE_DISK_SHARE = 20,
    /* A node counts the output of its next compaction as used. That is as large as its state, up to about this. */
    COMPACTION_BYTES = 1 << 30,
    AMPLE_OVERHEAD_SHARE = 4, /* For indexes, and for overwritten values that await a compaction. */
};
#define BYTES_MAX (UINT64_C(1) << 60) /* Figures come from peers, and no sum may overflow. */

uint64_t cluster_room_reserve(const struct cluster_disk *disk, enum cluster_reserve reserve)
{
    TORC_ASSERT(reserve < CLUSTER_RESERVE_COUNT);
    uint64_t needed = base_min(disk->needed, BYTES_MAX), margin = base_min(needed, MARGIN_BYTES);
    if (reserve == CLUSTER_RESERVE_AMPLE)
        return base_max(2 * needed, disk->size / AMPLE_DISK_SHARE);
    margin = base_max(margin, needed / MARGIN_SHARE);
    return needed + (reserve == CLUSTER_RESERVE_LEAST ? margin : margin / 2);
}

int64_t cluster_room_of(const struct cluster_disk *disk, enum cluster_reserve reserve)
{
    if (disk->size == 0 && disk->free == 0 && disk->needed == 0)
        return CLUSTER_ROOM_UNLIMITED;
    return (int64_t)base_min(disk->free, BYTES_MAX) - (int64_t)cluster_room_reserve(disk, reserve);
}

uint64_t cluster_room_cost(uint64_t bytes, enum cluster_reserve reserve)
{
    bytes = base_min(bytes, BYTES_MAX);
    uint64_t overhead = reserve == CLUSTER_RESERVE_AMPLE ? bytes / AMPLE_OVERHEAD_SHARE : 0;
    return bytes + base_max(overhead, base_min(bytes, COMPACTION_BYTES));
}

uint64_t cluster_room_missing(int64_t room, uint64_t cost)
{
    int64_t wanted = (int64_t)base_min(cost, 2 * BYTES_MAX);
    return wanted > room ? (uint64_t)(wanted - room) : 0;
}

uint64_t cluster_room_bytes(int64_t room, enum cluster_reserve reserve)
{
    if (room == CLUSTER_ROOM_UNLIMITED)
        return UINT64_MAX;
    uint64_t bytes = 0;
    for (uint64_t bit = BYTES_MAX; bit > 0; bit /= 2) {
        if (cluster_room_missing(room, cluster_room_cost(bytes + bit, reserve)) == 0)
            bytes += bit;
    }
    return bytes;
}

uint64_t cluster_room_compressed(const struct cluster_disk *disk, uint64_t held, uint64_t bytes)
{
    if (disk->size <= disk->free || disk->size - disk->free >= held)
        return bytes;
    return cluster_portion(bytes, disk->size - disk->free, held);
}

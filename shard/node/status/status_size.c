/*
 * The part of a replica's status that tells how much data it has. It reads only memory: the sums have the number
 * of rows, and samples have their mean size (shard/node/sizes.h).
 */
#include "shard/machine/state/first_count.h"
#include "shard/node/status/status_int.h"

bool node_count_rows(const struct node_replica *replica, struct node_row_counts *ret_counts)
{
    if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL)
        return false;
    const struct shard_machine *machine = shard_service_machine(replica->service);
    const struct shard_sums *sums = shard_machine_sums(machine);
    if (!shard_sums_first_count(sums)->is_done)
        return false;
    /* Two groups have the rows of a vnode that moves, and only the owner counts them. */
    struct node_row_counts counts = {.pieces = shard_sums_of_part(sums, SHARD_PART_PIECES).rows};
    uint32_t first_page_part = shard_sums_first_page_part(sums);
    uint32_t vnode_count = first_page_part - SHARD_PART_VNODES;
    uint64_t pages_most = 0;
    for (uint32_t part = shard_sums_next_part(sums, SHARD_PART_VNODES); part != SHARD_PART_NONE;
         part = shard_sums_next_part(sums, part + 1)) {
        uint32_t vnode = (part - SHARD_PART_VNODES) % vnode_count;
        uint64_t rows =
            shard_machine_owns(machine, vnode) ? shard_sums_of_part(sums, part).rows : 0;
        *(part < first_page_part ? &counts.keys : &counts.pages) += rows;
        if (part >= first_page_part && rows > pages_most) {
            pages_most = rows;
            counts.fullest_token = vnode * (UINT64_MAX / vnode_count + 1);
        }
    }
    *ret_counts = counts;
    return true;
}

/* Adds the size of `count` rows. False: there are some, and no sample. */
static bool bytes_add(uint64_t *bytes, uint64_t count, const struct node_sample *sample)
{
    if (sample->rows > 0)
        *bytes += count * (sample->bytes / sample->rows) +
                  count * (sample->bytes % sample->rows) / sample->rows;
    return sample->rows > 0 || count == 0;
}

void node_status_of_size(const struct node_replica *replica, Torc__Wire__ReplicaStatus *status)
{
    struct node_row_counts counts;
    uint64_t bytes = 0;
    if (!node_count_rows(replica, &counts))
        return;
    status->knows_keys = true;
    status->keys = counts.keys;
    status->knows_bytes = bytes_add(&bytes, counts.keys, &replica->key_sample) &&
                          bytes_add(&bytes, counts.pieces, &replica->piece_sample) &&
                          bytes_add(&bytes, counts.pages, &replica->page_sample);
    status->bytes = status->knows_bytes ? bytes : 0;
}

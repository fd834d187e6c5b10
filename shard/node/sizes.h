/*
 * shard/node/sizes -- takes from the driver what the status needs to tell the size of the process and of each
 * replica. Nothing else depends on these facts, and the simulator tells none.
 *
 * A replica knows how many rows it has (shard/machine/format/sums.h), but not how large they are. So the driver
 * measures the first rows of a group's keys, and of its pieces of split values, beside the loop. Rows are in the
 * order of their tokens, which are hashes, so the first ones are a random sample.
 *
 * The pages of a collection lie side by side, so no run of them is a random sample. The driver measures them in
 * the vnode that has the most, since an error there would weigh the most.
 */
#ifndef TORC_SHARD_NODE_SIZES_H
#define TORC_SHARD_NODE_SIZES_H

#include <stddef.h>
#include <stdint.h>

struct shard_node;

struct shard_row_sample {
    /* The node fills in these. */
    uint32_t group;
    char space;     /* The first byte of the rows' keys (shard/machine/format/keys.h). */
    uint64_t token; /* The sample begins there. */
    uint64_t counted, state_hash; /* Rows in that space, and the state's hash, at that time. */
    /* The driver fills in these: sums over the rows that it has read. */
    uint64_t rows, key_bytes, value_bytes;
};

/* Lists up to `max` samples that are due, and returns their number. It begins with the group that follows
 * `after_group`, and wraps around, so a driver that cannot take all samples gives every group its turn. */
size_t shard_node_samples_due(const struct shard_node *node, uint32_t after_group,
                              struct shard_row_sample *ret_samples, size_t max);
/* Tells the result of such a sample. Its replica may have ended meanwhile. */
void shard_node_sample_facts(struct shard_node *node, const struct shard_row_sample *sample);

/* Tells how much memory of the process is resident. 0: unknown. */
void shard_node_memory_facts(struct shard_node *node, uint64_t resident_bytes);

#endif /* TORC_SHARD_NODE_SIZES_H */

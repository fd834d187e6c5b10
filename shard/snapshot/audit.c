#include "shard/snapshot/audit.h"

#include "shard/machine/format/sums.h"
#include "shard/snapshot/rows.h"

/* The node does nothing else during a step. */
enum { STEP_ROWS_MAX = 4096, STEP_BYTES_MAX = 1 << 20, SUM_SIZE = 16 };

struct snapshot_audit {
    struct store_snapshot *view;
    struct snapshot_walk walk;
    unsigned vnode_bits;
    struct shard_sums *sums;  /* NULL: the stored sums do not decode. */
    struct shard_sum covered; /* The rows that were read and that the stored sums cover. */
    uint8_t *result;
    size_t result_size;
};

struct snapshot_audit *snapshot_audit_new(const struct base_allocator *allocator,
                                          struct store_kv *kv, uint32_t group, unsigned vnode_bits)
{
    struct snapshot_audit *audit = base_alloc_zero(allocator, sizeof(*audit));
    audit->view = store_kv_snapshot(kv);
    audit->walk = (struct snapshot_walk){
        .allocator = allocator, .kv = kv, .view = audit->view, .group = group};
    audit->vnode_bits = vnode_bits;
    if (shard_sums_load(allocator, kv, audit->view, group, &audit->sums) != TORC_OK)
        audit->sums = NULL;
    audit->result_size = (1 + ((size_t)1 << vnode_bits)) * SUM_SIZE;
    audit->result = base_alloc_zero(allocator, audit->result_size);
    return audit;
}

void snapshot_audit_free(struct snapshot_audit *audit)
{
    if (audit == NULL)
        return;
    const struct base_allocator *allocator = audit->walk.allocator;
    snapshot_walk_fini(&audit->walk);
    store_snapshot_release(audit->walk.kv, audit->view);
    shard_sums_free(audit->sums);
    base_free(allocator, audit->result, audit->result_size);
    base_free(allocator, audit, sizeof(*audit));
}

static void add_row(struct snapshot_audit *audit, struct base_bytes key, struct base_bytes value)
{
    uint32_t part = shard_part_of(key, audit->vnode_bits);
    if (part == SHARD_PART_NONE)
        return;
    struct shard_sum sum = shard_sum_of_row(key, value);
    if (shard_sums_cover(audit->sums, key))
        shard_sum_add(&audit->covered, sum);
    size_t place = part < SHARD_PART_VNODES
                       ? 0
                       : 1 + (part - SHARD_PART_VNODES) % ((size_t)1 << audit->vnode_bits);
    uint8_t *at = audit->result + place * SUM_SIZE;
    base_put_le64(at, base_get_le64(at) + sum.rows);
    base_put_le64(at + 8, base_get_le64(at + 8) + sum.hash);
}

enum torc_status snapshot_audit_step(struct snapshot_audit *audit, struct base_bytes *ret_result)
{
    struct base_bytes key, value;
    enum torc_status status = TORC_OK;
    if (audit->sums == NULL)
        return TORC_DAMAGED;
    size_t rows = 0;
    for (size_t bytes = 0; rows < STEP_ROWS_MAX && bytes < STEP_BYTES_MAX; rows++) {
        status = snapshot_walk_next(&audit->walk, &key, &value);
        if (status != TORC_OK)
            break;
        add_row(audit, key, value);
        bytes += key.size + value.size;
    }
    if (status == TORC_OK || status == TORC_IO)
        return rows > 0 ? TORC_BUSY : TORC_IO;
    if (status != TORC_NOT_FOUND ||
        !shard_sum_equal(audit->covered, shard_sums_of_parts(audit->sums, 0, SHARD_PART_NONE)))
        return TORC_DAMAGED;
    *ret_result = base_bytes_of(audit->result, audit->result_size);
    return TORC_OK;
}

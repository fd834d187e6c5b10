/*
 * shard/snapshot/audit -- reads all rows that a view has of one group, in bounded steps, and adds them up part
 * by part (shard/machine/format/sums.h). `torc-admin verify` compares the results of the group's replicas. An audit
 * needs no stored sums, so it works before the first count too.
 *
 * The result has u64 rows and u64 hash, little-endian: first for the expiry index and the group's own rows
 * together, then for the keys of each vnode.
 */
#ifndef TORC_SHARD_SNAPSHOT_AUDIT_H
#define TORC_SHARD_SNAPSHOT_AUDIT_H

#include "shard/store/state/kv.h"

struct snapshot_audit; /* Opaque. */

/* Takes a view of the store. Borrows allocator and kv. */
struct snapshot_audit *snapshot_audit_new(const struct base_allocator *allocator,
                                          struct store_kv *kv, uint32_t group, unsigned vnode_bits);
void snapshot_audit_free(struct snapshot_audit *audit); /* NULL is a no-op. */

/* Reads the next rows. TORC_BUSY: there are more. TORC_OK: *ret_result lives as long as the audit.
 * TORC_IO: it has read none, because the next row is on its way from the disk.
 * TORC_DAMAGED: the rows do not read back, or do not match the group's stored sums. */
enum torc_status snapshot_audit_step(struct snapshot_audit *audit,
                                     struct base_bytes *ret_result) TORC_MUST_CHECK;

#endif /* TORC_SHARD_SNAPSHOT_AUDIT_H */

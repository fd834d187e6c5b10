/*
 * admin/inspect/verify/rows -- compares the rows that the replicas of a shard have really stored. Each node adds up its
 * rows at the same slot of the shard's log (shard/node/backup/verify.c), so no key or value travels.
 */
#ifndef TORC_ADMIN_INSPECT_VERIFY_ROWS_H
#define TORC_ADMIN_INSPECT_VERIFY_ROWS_H

#include <jansson.h>
#include <stdio.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "lib/base/bytes.h"
#include "ring/cluster/map.h"

struct admin_stored_rows {
    uint32_t node;
    struct base_bytes sums; /* The result of shard/snapshot/audit.h. */
};
/* Returns a new JSON text that says how the rows of two replicas differ, or NULL if they are equal. Both results
 * have the same size. */
json_t *admin_rows_difference(uint32_t shard, struct admin_stored_rows one,
                              struct admin_stored_rows other);

/* Appends texts to two JSON arrays: what is wrong to `flaws`, and which replicas could not be compared to
 * `uncompared`. The status must have a map, and `group` must be a shard in it. */
void admin_verify_rows(const struct admin_status *status, const struct cluster_map_group *group,
                       json_t *flaws, json_t *uncompared);

/* Has one node read all its rows of a shard, and compares them with no other replica's. Prints to `out` every
 * few seconds that the reading goes on. TORC_OK: the rows read back.
 * TORC_DAMAGED: they do not. Otherwise the node has not read them. Unless the result is TORC_OK, `ret_refusal`
 * has the end of a sentence that begins with "node N". The status must have a map. */
enum torc_status admin_rows_read(const struct admin_status *status, uint32_t shard, uint32_t node,
                                 FILE *out, struct admin_text *ret_refusal);

#endif /* TORC_ADMIN_INSPECT_VERIFY_ROWS_H */

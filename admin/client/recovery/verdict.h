/*
 * admin/client/recovery/verdict -- decides from the reports of all shards which shard gets each vnode, and which
 * vnodes may lack keys of any age (docs/adr/0039, step 5). Pure.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_VERDICT_H
#define TORC_ADMIN_CLIENT_RECOVERY_VERDICT_H

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

struct admin_recover_verdict {
    size_t vnode_count;
    uint32_t *owners; /* For each vnode. */
    size_t listed_count;
    uint32_t *listed;          /* Ascending. */
    ProtobufCBinaryData table; /* The table of databases. It is borrowed from a report. */
    uint64_t clock;
};

/* Whether the report has the form on which admin_recover_verdict_make relies. */
bool admin_recover_report_is_valid(const Torc__Wire__ShardReport *report, uint32_t vnode_bits);

/* reports[i] is that of map->groups[i + 1]. The arrays come from the map's allocator. Returns false if all
 * shards are closed, and then allocates nothing. */
bool admin_recover_verdict_make(const struct cluster_map *map,
                                const Torc__Wire__ShardReport *const *reports,
                                struct admin_recover_verdict *ret_verdict);
/* A verdict that is all zero needs none, and may get it. */
void admin_recover_verdict_fini(struct admin_recover_verdict *verdict,
                                const struct base_allocator *allocator);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_VERDICT_H */

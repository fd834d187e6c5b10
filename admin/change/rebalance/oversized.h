/*
 * admin/change/rebalance/oversized -- finds the hash tag or key that makes a vnode exceed a share, since the number of a
 * vnode tells its users nothing.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_OVERSIZED_H
#define TORC_ADMIN_CHANGE_REBALANCE_OVERSIZED_H

#include "admin/client/status.h"
#include "admin/change/rebalance/plan.h"
#include "lib/base/bytes.h"

/* Asks the leaders, and sets those of the plan's `oversized_names` that it finds. */
void admin_oversized_name(const struct admin_status *status, struct admin_plan *plan);

struct admin_name_question {
    uint32_t vnode, shard;
    enum cluster_measure by;
    uint64_t keys, bytes; /* The figures of the whole vnode. */
    unsigned pages_max;   /* A page has 500 keys. */
};

/* Names one vnode. Leaves `ret_name` alone if no hash tag or key stands out. Returns false if the leader has
 * not answered. */
bool admin_vnode_name(const struct admin_status *status, const struct admin_name_question *question,
                      struct admin_text *ret_name);

struct admin_weighed_key {
    struct base_bytes name;
    uint64_t weight;
};

/* Finds the hash tag, or key without one, that has at least half of the weight of all keys. It must also have
 * `weight_min`, or dozens of keys. Writes it as "{tag}" or "key", with escapes. Returns false if there is none. */
bool admin_oversized_pick(const struct admin_weighed_key *keys, size_t count, uint64_t weight_min,
                          struct admin_text *ret_name);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_OVERSIZED_H */

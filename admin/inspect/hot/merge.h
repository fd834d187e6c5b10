/*
 * admin/inspect/hot/merge -- adds up the samples of the nodes. Several nodes may have counted one key: its
 * shard's leader, an earlier leader, and the coordinators of transactions.
 */
#ifndef TORC_ADMIN_INSPECT_HOT_MERGE_H
#define TORC_ADMIN_INSPECT_HOT_MERGE_H

#include <jansson.h>

#include "admin/client/status.h"

/* Returns the fields of admin/inspect/hot/hot.h but `missing`. `status` names the leaders. The answers may
 * have any numbers. */
json_t *admin_hot_merge(const struct admin_status *status, const Torc__Wire__Hot *const *answers,
                        size_t answer_count, size_t limit);

#endif /* TORC_ADMIN_INSPECT_HOT_MERGE_H */

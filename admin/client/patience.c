#include "admin/client/patience.h"

#include "admin/cli/report.h"
#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

bool admin_patience_is_explained(const struct admin_status *status)
{
    bool is_paced = false;
    for (struct admin_shard shard = {0}; admin_status_visit_shard(status, &shard);) {
        if (shard.id != 0 && shard.leader == NULL)
            return false;
    }
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);)
        is_paced |= at.report->pacing != NULL;
    return is_paced;
}

bool admin_patience_lasts(struct admin_patience *patience, uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= patience->since_ms);
    if (now_ms - patience->since_ms <= ADMIN_PATIENCE_MS)
        return true;
    struct admin_status *status = base_alloc_zero(base_allocator_system(), sizeof(*status));
    admin_status_discover(patience->target, status);
    bool is_explained = admin_patience_is_explained(status);
    admin_status_free(status);
    base_free(base_allocator_system(), status, sizeof(*status));
    if (!is_explained)
        return false;
    fprintf(stderr, "waiting: the nodes pace writes; %s names their limit\n",
            ADMIN_COMMAND("status"));
    patience->since_ms = now_ms;
    return true;
}

uint32_t admin_patience_timeout_ms(uint32_t failures)
{
    return (uint32_t)base_earlier(ADMIN_PATIENCE_TIMEOUT_MS_MIN * (failures + UINT64_C(1)),
                                  ADMIN_PATIENCE_TIMEOUT_MS_MAX);
}

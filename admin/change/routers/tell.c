#include "admin/change/routers/tell.h"

enum { FORGET_TIMEOUT_MS = 5000 };

const char *admin_routers_tell(struct admin_caller *caller, const struct admin_status_node *node,
                               struct admin_change forget)
{
    const struct admin_outcome outcome =
        admin_change_tell(caller, node->address, node->report->node, forget, FORGET_TIMEOUT_MS);
    if (!outcome.has_answer)
        return admin_caller_failure(caller, outcome.status);
    return outcome.status == TORC_OK ? NULL : "refuses the request";
}

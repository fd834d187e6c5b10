#include "admin/change/routers/tell.h"

#include "admin/client/call.h"

enum { FORGET_TIMEOUT_MS = 5000 };

const char *admin_routers_tell(struct admin_caller *caller, const struct admin_status_node *node,
                               Torc__Wire__ForgetRouters *forget)
{
    Torc__Wire__Place place = ADMIN_PLACE(FORGET_ROUTERS, forget_routers, forget);
    enum torc_status status =
        admin_caller_place(caller, node->address, node->reply->node, &place, FORGET_TIMEOUT_MS);
    if (status != TORC_OK)
        return admin_caller_failure(caller, status);
    return admin_caller_result(caller)->status == TORC_OK ? NULL : "refuses the request";
}

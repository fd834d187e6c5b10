#include "admin/change/routers/tell.h"

#include "admin/client/call.h"

enum { FORGET_TIMEOUT_MS = 5000 };

const char *admin_routers_tell(struct admin_caller *caller, const struct admin_status_node *node,
                               Torc__Wire__ForgetRouters *forget)
{
    Torc__Wire__Place place = ADMIN_PLACE(FORGET_ROUTERS, forget_routers, forget);
    const struct admin_question question = {.address = node->address,
                                            .node = node->reply->node,
                                            .type = WIRE_TYPE_PLACE,
                                            .body = &place.base,
                                            .answer_type = WIRE_TYPE_RESULT,
                                            .timeout_ms = FORGET_TIMEOUT_MS};
    struct wire_envelope answer;
    enum torc_status status = admin_caller_ask(caller, &question, &answer);
    if (status != TORC_OK)
        return admin_caller_failure(caller, status);
    Torc__Wire__Result *result =
        torc__wire__result__unpack(NULL, answer.body.size, answer.body.data);
    bool is_done = result != NULL && result->status == TORC_OK;
    if (result != NULL)
        torc__wire__result__free_unpacked(result, NULL);
    return is_done ? NULL : "refuses the request";
}

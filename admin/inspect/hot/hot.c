#include "admin/inspect/hot/hot.h"

#include "admin/cli/json.h"
#include "admin/client/call.h"
#include "admin/inspect/hot/merge.h"

struct asking { /* The arrays are in the order of the nodes in `status`. */
    const struct admin_status *status;
    Torc__Wire__StatusReply *replies[ADMIN_TARGET_NODES_MAX];
    const char *reasons[ADMIN_TARGET_NODES_MAX]; /* NULL: the reply has the samples. */
};

/* Returns NULL, or why the node's samples are missing. */
static const char *samples_ask(struct admin_caller *caller, const struct admin_status_node *node,
                               Torc__Wire__StatusReply **ret_reply)
{
    if (node->reply == NULL)
        return node->reason;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    request.hot = true;
    enum torc_status status =
        admin_caller_ask_status(caller, node->address, node->reply->node, &request,
                                ADMIN_STATUS_TIMEOUT_MS, NULL, ret_reply);
    if (status != TORC_OK)
        return admin_caller_failure(caller, status);
    if ((*ret_reply)->hot != NULL)
        return NULL;
    return (*ret_reply)->trouble[0] != '\0' ? "takes part in nothing" : "sends no samples";
}

static void node_ask(struct admin_caller *caller, size_t index, void *context)
{
    struct asking *asking = context;
    asking->reasons[index] =
        samples_ask(caller, &asking->status->nodes[index], &asking->replies[index]);
}

json_t *admin_hot_gather(const struct admin_status *status, size_t limit)
{
    struct asking asking = {.status = status};
    const Torc__Wire__Hot *answers[ADMIN_TARGET_NODES_MAX];
    size_t answer_count = 0;
    json_t *missing = json_array();
    admin_ask_each(&status->cluster, status->count, node_ask, &asking);
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (asking.reasons[i] == NULL)
            answers[answer_count++] = asking.replies[i]->hot;
        else
            ADMIN_JSON_APPEND(missing, "node", admin_status_node_id(node), "address",
                              admin_json_escaped(base_bytes_text(node->address)), "why",
                              asking.reasons[i]);
    }
    json_t *result = admin_hot_merge(status, answers, answer_count, limit);
    ADMIN_JSON_SET(result, "missing", missing);
    for (size_t i = 0; i < status->count; i++)
        torc__wire__status_reply__free_unpacked(asking.replies[i], NULL);
    return result;
}

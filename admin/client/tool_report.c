#include "admin/client/tool_report.h"

#include <stdatomic.h>

#include "admin/client/call.h"

struct sending {
    const struct cluster_map *map;
    Torc__Wire__Backup step;
    atomic_size_t kept_count;
};

static void send_to(struct admin_caller *caller, size_t index, void *context)
{
    struct sending *sending = context;
    const struct cluster_map_node *node = &sending->map->nodes[index];
    const struct admin_question question = {.address = node->address,
                                            .node = node->id,
                                            .type = WIRE_TYPE_BACKUP,
                                            .body = &sending->step.base,
                                            .answer_type = WIRE_TYPE_BACKUP_REPLY,
                                            .timeout_ms = ADMIN_TOOL_REPORT_TIMEOUT_MS};
    struct wire_envelope answer;
    if (!cluster_node_has_address(node) || admin_caller_ask(caller, &question, &answer) != TORC_OK)
        return;
    Torc__Wire__Result *result =
        torc__wire__result__unpack(NULL, answer.body.size, answer.body.data);
    if (result == NULL)
        return;
    sending->kept_count += result->status == TORC_OK;
    torc__wire__result__free_unpacked(result, NULL);
}

size_t admin_tool_report_send(const struct cluster_map *map, const Torc__Wire__ToolReport *report)
{
    struct sending sending = {.map = map, .step = TORC__WIRE__BACKUP__INIT};
    sending.step.id = 1;
    sending.step.step = TORC__WIRE__BACKUP__STEP__REPORT;
    sending.step.report = (Torc__Wire__ToolReport *)(uintptr_t)report;
    admin_ask_each(&map->cluster, map->node_count, send_to, &sending);
    return sending.kept_count;
}

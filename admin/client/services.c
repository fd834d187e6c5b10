#include "admin/client/services.h"

#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/text.h"
#include "admin/client/messages.h"
#include "admin/client/requests.h"

enum { REPORT_TIMEOUT_MS = 300, CALLERS_TIMEOUT_MS = 2000 };

struct sending {
    const struct cluster_map *map;
    const struct admin_tool_report *report;
};

static bool ask(void *caller, const struct cluster_map_node *node, struct admin_message message)
{
    const struct admin_question question = {.address = node->address,
                                            .node = node->id,
                                            .type = message.type,
                                            .body = message.body,
                                            .timeout_ms = REPORT_TIMEOUT_MS};
    return cluster_node_has_address(node) && admin_caller_ask(caller, &question, NULL) == TORC_OK;
}

/* A node that misses this report gets the next one. */
static void send_to(struct admin_caller *caller, size_t index, void *context)
{
    const struct sending *sending = context;
    (void)admin_request_report(ask, caller, &sending->map->nodes[index], 1 /* id */,
                               sending->report);
}

void admin_service_report_send(const struct cluster_map *map,
                               const struct admin_tool_report *report)
{
    admin_ask_each(&map->cluster, map->node_count, send_to, &(struct sending){map, report});
}

struct admin_node_callers admin_node_callers_ask(struct admin_caller *caller, const char *address)
{
    Torc__Wire__Diagnostics *answer;
    if (admin_caller_ask_diagnostics(caller, address, true /* wants_callers */, CALLERS_TIMEOUT_MS,
                                     &answer) != TORC_OK)
        return (struct admin_node_callers){0};
    struct admin_node_callers callers = {
        .has_answer = true,
        .is_known = answer->knows_callers,
        .list = admin_array(answer->n_callers + 1, sizeof(*callers.list))};
    for (size_t i = 0; i < answer->n_callers; i++) {
        const Torc__Wire__KeyedCaller *told = answer->callers[i];
        char copy[WIRE_ROUTER_TEXT_SIZE];
        if (told->key.len != NET_KEY_SIZE)
            continue;
        struct net_caller *facts = &callers.list[callers.count++];
        memcpy(facts->key.bytes, told->key.data, NET_KEY_SIZE);
        (void)net_caller_take_notice(facts, base_bytes_of(told->trusted.data, told->trusted.len));
        ADMIN_STORE(facts->address, "%s", wire_router_text_copy(told->address, copy));
    }
    torc__wire__diagnostics__free_unpacked(answer, NULL);
    return callers;
}

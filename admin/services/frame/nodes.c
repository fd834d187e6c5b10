#include "admin/services/frame/nodes.h"

#include "admin/cli/text.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/level.h"
#include "admin/client/status.h"
#include "admin/services/frame/log.h"

enum { LOOK_MS = 500, REPORT_TIMEOUT_MS = 300 };

void admin_service_await_cluster(const struct admin_target *target, void (*warn)(const char *text))
{
    static struct admin_status status;
    struct admin_text text;
    struct admin_wait wait = admin_wait_for(BASE_NEVER, LOOK_MS);
    uint64_t warned_ms = 0;
    bool is_ready;
    do {
        admin_status_discover(target, &status);
        const struct admin_status_node *first = &status.nodes[0];
        is_ready = status.map != NULL && !admin_level_is_old(status.map);
        if (status.map == NULL)
            text = admin_text("waiting for the cluster: the node at %s %s", first->address,
                              first->reply == NULL ? first->reason : "has no map");
        else
            text = admin_text(
                "waiting for the cluster: it has feature level %u, and serves nobody until "
                "`torc-admin upgrade` has raised it",
                status.map->feature_level);
        if (!is_ready && admin_service_warning_is_due(&warned_ms))
            warn(text.text);
        admin_status_free(&status);
    } while (!is_ready && admin_wait_next(&wait));
}

struct sending {
    const struct cluster_map *map;
    Torc__Wire__Backup step;
};

/* A node that misses this report gets the next one. */
static void send_to(struct admin_caller *caller, size_t index, void *context)
{
    struct sending *sending = context;
    const struct cluster_map_node *node = &sending->map->nodes[index];
    const struct admin_question question = {.address = node->address,
                                            .node = node->id,
                                            .type = WIRE_TYPE_BACKUP,
                                            .body = &sending->step.base,
                                            .timeout_ms = REPORT_TIMEOUT_MS};
    if (cluster_node_has_address(node))
        (void)!admin_caller_ask(caller, &question, NULL);
}

void admin_service_report_send(const struct cluster_map *map, const Torc__Wire__ToolReport *report)
{
    struct sending sending = {.map = map, .step = admin_service_report_step(report)};
    admin_ask_each(&map->cluster, map->node_count, send_to, &sending);
}

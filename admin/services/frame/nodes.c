#include "admin/services/frame/nodes.h"

#include "admin/cli/command.h"
#include "admin/cli/wait.h"
#include "admin/client/level.h"
#include "admin/client/status.h"
#include "admin/services/frame/log.h"

enum { LOOK_MS = 500 };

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
                              first->report == NULL ? first->reason : "has no map");
        else
            text = admin_text("waiting for the cluster: it has feature level %u, and serves nobody "
                              "until %s has raised it",
                              status.map->feature_level, ADMIN_COMMAND("upgrade"));
        if (!is_ready && admin_service_warning_is_due(&warned_ms))
            warn(text.text);
        admin_status_free(&status);
    } while (!is_ready && admin_wait_next(&wait));
}

#include "admin/configure/config/processes.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/routers.h"
#include "lib/base/units.h"

static struct admin_config_process *add(struct admin_config_processes *processes,
                                        enum cluster_program program,
                                        const struct admin_config_report *report)
{
    processes->list =
        base_array_reserve(base_allocator_system(), processes->list, &processes->capacity,
                           processes->count + 1, sizeof(*processes->list));
    struct admin_config_process *process = &processes->list[processes->count++];
    *process = (struct admin_config_process){.program = program, .report = report};
    return process;
}

static void add_nodes(const struct admin_status *status, struct admin_config_processes *processes)
{
    for (size_t n = 0; status->map != NULL && n < status->map->node_count; n++) {
        const struct admin_status_node *node =
            admin_status_with_data(status, status->map->nodes[n].id);
        if (node == NULL)
            continue;
        struct admin_config_process *process =
            add(processes, CLUSTER_FOR_NODES, node->report->config);
        ADMIN_STORE(process->name, "%u", node->report->node);
        process->node = node->report->node;
        process->disk_free_bytes = node->report->disk_free_bytes;
    }
}

static void add_routers(const struct admin_status *status, struct admin_config_processes *processes)
{
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    for (size_t i = 0; i < routers.count; i++) {
        const struct admin_router *router = &routers.list[i];
        const struct admin_router_report *report = router->report;
        if (router->state != WIRE_ROUTER_SERVING)
            continue;
        struct admin_config_process *process = add(processes, CLUSTER_FOR_ROUTERS, report->config);
        ADMIN_STORE(process->name, "%.40s at %.140s", report->id, router->address);
        process->clients = report->clients;
    }
    admin_routers_free(&routers);
}

void admin_config_processes_find(const struct admin_status *status,
                                 struct admin_config_processes *ret_processes)
{
    *ret_processes = (struct admin_config_processes){0};
    if (status->map != NULL)
        cluster_config_copy(&ret_processes->stored, &status->map->config, base_allocator_system());
    add_nodes(status, ret_processes);
    add_routers(status, ret_processes);
}

void admin_config_processes_free(struct admin_config_processes *processes)
{
    base_array_free(base_allocator_system(), processes->list, &processes->capacity,
                    sizeof(*processes->list));
    cluster_config_fini(&processes->stored, base_allocator_system());
    *processes = (struct admin_config_processes){0};
}

const struct admin_setting_report *admin_config_row(const struct admin_config_process *process,
                                                    const char *name)
{
    for (size_t i = 0; process->report != NULL && i < process->report->setting_count; i++) {
        if (strcmp(process->report->settings[i].name, name) == 0)
            return &process->report->settings[i];
    }
    return NULL;
}

bool admin_config_is_current(const struct admin_config_processes *processes,
                             const struct admin_config_process *process)
{
    return process->report != NULL && process->report->version >= processes->stored.version;
}

const char *admin_config_one(enum cluster_program program)
{
    return program == CLUSTER_FOR_NODES ? "node" : "router";
}

const char *admin_config_all(enum cluster_program program)
{
    return program == CLUSTER_FOR_NODES ? "nodes" : "routers";
}

uint64_t admin_config_number(const char *value)
{
    static const struct base_units_form duration = {.quantity = BASE_MILLISECONDS};
    static const struct base_units_form size = {.quantity = BASE_BYTES, .bare = 1};
    uint64_t number = 0;
    if (base_units_read(duration, value, &number) != NULL)
        (void)base_units_read(size, value, &number);
    return number;
}

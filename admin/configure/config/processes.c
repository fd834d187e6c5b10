#include "admin/configure/config/processes.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/routers.h"
#include "lib/base/units.h"

/* Empty texts of a message are constants, and this writes to none of them. */
static void make_printable(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~')
            *text = '?';
    }
}

static struct admin_config_process *add(struct admin_config_processes *processes,
                                        enum cluster_program program, ProtobufCBinaryData packed)
{
    processes->list =
        base_array_reserve(base_allocator_system(), processes->list, &processes->capacity,
                           processes->count + 1, sizeof(*processes->list));
    Torc__Wire__ConfigReport *report =
        packed.len == 0 ? NULL : torc__wire__config_report__unpack(NULL, packed.len, packed.data);
    for (size_t i = 0; report != NULL && i < report->n_settings; i++) {
        Torc__Wire__SettingReport *row = report->settings[i];
        char *texts[] = {row->name, row->value, row->source, row->pending, row->refusal};
        for (size_t j = 0; j < sizeof(texts) / sizeof(texts[0]); j++)
            make_printable(texts[j]);
    }
    if (report != NULL)
        make_printable(report->http);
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
            add(processes, CLUSTER_FOR_NODES, node->reply->config);
        ADMIN_STORE(process->name, "%u", node->reply->node);
        process->node = node->reply->node;
        process->disk_free_bytes = node->reply->disk_free_bytes;
    }
}

static void add_routers(const struct admin_status *status, struct admin_config_processes *processes)
{
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    for (size_t i = 0; i < routers.count; i++) {
        const struct admin_router *router = &routers.list[i];
        const Torc__Wire__RouterReport *report = router->report;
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
    for (size_t i = 0; i < processes->count; i++) {
        if (processes->list[i].report != NULL)
            torc__wire__config_report__free_unpacked(processes->list[i].report, NULL);
    }
    base_array_free(base_allocator_system(), processes->list, &processes->capacity,
                    sizeof(*processes->list));
    cluster_config_fini(&processes->stored, base_allocator_system());
    *processes = (struct admin_config_processes){0};
}

const Torc__Wire__SettingReport *admin_config_row(const struct admin_config_process *process,
                                                  const char *name)
{
    for (size_t i = 0; process->report != NULL && i < process->report->n_settings; i++) {
        if (strcmp(process->report->settings[i]->name, name) == 0)
            return process->report->settings[i];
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

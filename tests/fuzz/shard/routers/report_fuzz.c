/*
 * Reads any bytes as the report of a router. A node's table keeps what fits. The tool gets the bytes in any case,
 * as from a faulty node, and shows a router only if the node would have. No text of its output needs an escape.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/cli/command.h"
#include "admin/client/routers.h"
#include "admin/inspect/status/routers.h"
#include "lib/base/assert.h"
#include "lib/wire/torc.pb-c.h"
#include "shard/node/routers/table.h"
#include "tests/lib/counting.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool node_takes(const uint8_t *data, size_t size)
{
    Torc__Wire__RouterReport *report = torc__wire__router_report__unpack(NULL, size, data);
    if (report == NULL)
        return false;
    bool fits = wire_router_report_fits(report);
    struct counting counting;
    struct node_router_table table = {.allocator = counting_init(&counting)};
    for (uint32_t i = 1; fits && i <= 3; i++) {
        const struct node_router_origin origin = {.instance = i % 2, .peer = "10.0.0.1"};
        TORC_ASSERT(node_router_table_report(&table, origin, report, UINT64_C(2000) * i));
        TORC_ASSERT(table.count >= 1 && table.count <= 2);
    }
    node_router_table_fini(&table);
    counting_fini(&counting);
    torc__wire__router_report__free_unpacked(report, NULL);
    return fits;
}

static void check_printable(const char *text)
{
    for (; *text != '\0'; text++)
        TORC_ASSERT(*text >= ' ' && *text <= '~' && *text != '\\' && *text != '<');
}

static size_t tool_shows(const uint8_t *data, size_t size)
{
    static struct admin_status status;
    static struct admin_health health;
    Torc__Wire__KnownRouter row = TORC__WIRE__KNOWN_ROUTER__INIT, *rows[] = {&row, &row};
    Torc__Wire__RouterTable table = TORC__WIRE__ROUTER_TABLE__INIT;
    Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
    row.state = (uint32_t)(size % WIRE_ROUTER_STATE_COUNT);
    row.report = (ProtobufCBinaryData){.len = size, .data = (uint8_t *)(uintptr_t)data};
    table.routers = rows;
    table.n_routers = 2;
    reply.routers = &table;
    uint8_t *bytes = malloc(torc__wire__status_reply__get_packed_size(&reply));
    const size_t packed_size = torc__wire__status_reply__pack(&reply, bytes);
    status.nodes[0].report = admin_report_decode(base_allocator_system(),
                                                 base_bytes_of(bytes, packed_size), admin_worded);
    free(bytes);
    status.nodes[0].address = "tcp://node:7401";
    status.count = 1;
    struct admin_routers routers;
    admin_routers_join(&status, &routers);
    size_t count = routers.count;
    json_t *json = admin_routers_json(&routers);
    char *text = json_dumps(json, JSON_COMPACT);
    TORC_ASSERT(text != NULL && json_array_size(json) == count);
    check_printable(text);
    admin_health_clear(&health);
    admin_routers_judge(&status, &health);
    for (size_t i = 0; i < health.count; i++)
        check_printable(health.problems[i].text);
    free(text);
    json_decref(json);
    admin_routers_free(&routers);
    admin_report_free(status.nodes[0].report);
    return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 0) /* Without a report, a row stands for a router of an earlier version. */
        TORC_ASSERT(tool_shows(data, size) == (node_takes(data, size) ? 1U : 0U));
    return 0;
}

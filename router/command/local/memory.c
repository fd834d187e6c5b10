/*
 * router/command/local/memory -- MEMORY DOCTOR and MEMORY STATS: the memory of this router. MEMORY
 * USAGE is about a key: router/command/key/object.c.
 */
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

static void reply_pair(struct base_builder *out, const char *name, size_t value)
{
    router_reply_bulk_text(out, name);
    router_reply_integer(out, (int64_t)value);
}

void router_local_memory_stats(struct router_local *local)
{
    size_t inflight = router_courier_inflight_size(local->router->courier);
    size_t clients = router_memory_clients(local->router);
    router_reply_map(local->out, local->connection->protocol, 3);
    reply_pair(local->out, "total.allocated", clients + inflight);
    reply_pair(local->out, "clients.normal", clients);
    reply_pair(local->out, "torc.inflight", inflight);
}

void router_local_memory_doctor(struct router_local *local)
{
    router_reply_verbatim(
        local->out, local->connection->protocol,
        base_bytes_text("A router does not diagnose its memory. MEMORY STATS shows what this "
                        "router holds, and `torc-admin status` shows the memory of the nodes.\n"));
}

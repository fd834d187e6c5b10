#include "router/dispatch/embedded.h"

#include "lib/base/assert.h"
#include "router/command/handlers.h"
#include "router/command/key/call.h"
#include "router/dispatch/commands.h"
#include "router/dispatch/dispatch.h"
#include "router/dispatch/dispatch_int.h"
#include "router/resp/reply.h"

struct embedded {
    struct router router; /* First, so that it leads to the rest. */
    struct router_dispatcher dispatcher;
    struct base_builder refusals; /* One byte for each slot: enum torc_status. */
};

/* ---- Commands ---- */

/* The kind of the row decides, so a new command on keys needs nothing here. Returns NULL, or the reason. */
static const char *objection_to(const struct router_command *command)
{
    if (command->script != ROUTER_NO_SCRIPT || command->code != NULL)
        return "it has no Lua; send scripts and functions to a router";
    if (command->local == router_local_multi || command->local == router_local_discard ||
        command->local == router_local_unwatch || command->begin == router_exec_begin)
        return "torc_exec runs several commands atomically";
    if (command->local == router_local_select)
        return "the options of a call name its database";
    if (router_command_is_local(command) ||
        (command->begin != NULL && command->begin != router_watch_begin &&
         (command->flags & ROUTER_FLAG_WRITE) == 0))
        return "it has only the commands on keys; send this one to a router";
    return NULL;
}

enum torc_status router_embedded_check(const struct base_bytes *words, size_t word_count,
                                       struct base_builder *error, unsigned *ret_traits)
{
    const struct router_command *command =
        router_command_find_words(&router_commands, words, word_count, error);
    if (command == NULL)
        return TORC_INVALID;
    const char *objection = objection_to(command);
    if (objection != NULL) {
        base_builder_format(error, "ERR libtorc does not run '%s': %s", command->name, objection);
        return TORC_UNSUPPORTED;
    }
    if (!router_command_arity_fits(command, word_count)) {
        base_builder_format(error, "ERR wrong number of arguments for '%s' command", command->name);
        return TORC_INVALID;
    }
    *ret_traits =
        ((command->flags & ROUTER_FLAG_WRITE) != 0 ? ROUTER_EMBEDDED_WRITES : 0U) |
        (router_command_blocks(command, words, word_count) ? ROUTER_EMBEDDED_BLOCKS : 0U) |
        (command->begin == router_watch_begin ? ROUTER_EMBEDDED_WATCHES : 0U);
    return TORC_OK;
}

/* ---- The router ---- */

/* In place of router_call_ended: nobody can ask this router for its statistics. */
static void call_ended(struct router *router, struct router_call *call, uint64_t took_us)
{
    struct embedded *embedded = (struct embedded *)router;
    (void)took_us;
    if (call->has_failed && call->tally.worst.type == ROUTER_REFUSED &&
        !router_is_closed(call->connection))
        embedded->refusals.data[call->connection->slot] = (uint8_t)call->tally.worst.status;
}

struct router *router_embedded_new(const struct base_allocator *allocator,
                                   const struct router_config *config,
                                   struct router_courier *courier, struct router_relay *relay,
                                   uint64_t unix_us, struct router_courier_sink *ret_sink)
{
    struct embedded *embedded = base_alloc_zero(allocator, sizeof(*embedded));
    struct router *router = &embedded->router;
    TORC_ASSERT(config->script_memory_max == 0 || wire_client_is_loader(config->courier.client));
    /* With SLOWLOG the courier asks for explanations, and nodes take the process for a router. */
    TORC_ASSERT(config->slowlog_slower_than_us < 0);
    router->courier = courier;
    router->relay = relay;
    router->unix_us = unix_us;
    router_init(router, allocator, config);
    router_courier_reconfigure(courier, &config->courier);
    embedded->dispatcher = *router->dispatcher;
    embedded->dispatcher.ended = call_ended;
    embedded->refusals = base_builder_empty(allocator);
    router->dispatcher = &embedded->dispatcher;
    *ret_sink = router_sink(router);
    return router;
}

void router_embedded_free(struct router *router)
{
    struct embedded *embedded = (struct embedded *)router;
    router_fini(router);
    base_builder_fini(&embedded->refusals);
    base_free(router->allocator, embedded, sizeof(*embedded));
}

void router_embedded_begin(struct router *router, uint32_t slot,
                           const struct router_embedded_session *session)
{
    struct embedded *embedded = (struct embedded *)router;
    struct router_connection *connection = router_connection_at(router, slot);
    TORC_ASSERT(router_embedded_is_idle(router, slot));
    TORC_ASSERT(!connection->multi.open);
    base_builder_resize(&embedded->refusals, router->slot_count)[slot] = TORC_OK;
    connection->protocol = ROUTER_PROTOCOL_3;
    connection->database = session->database;
    connection->no_evict = session->writes;
    connection->watch_failed = false;
    base_builder_clear(&connection->watches);
    base_builder_append(&connection->watches, session->watches);
}

bool router_embedded_is_idle(const struct router *router, uint32_t slot)
{
    const struct router_connection *connection = router_connection_at(router, slot);
    return connection->first_call == NULL && connection->input.size == 0 &&
           connection->backlog.size == 0 && connection->output.size == 0;
}

struct base_bytes router_embedded_watches(const struct router *router, uint32_t slot)
{
    return base_builder_bytes(&router_connection_at(router, slot)->watches);
}

enum torc_status router_embedded_refusal(const struct router *router, uint32_t slot)
{
    const struct embedded *embedded = (const struct embedded *)router;
    TORC_ASSERT(slot < embedded->refusals.size);
    return (enum torc_status)embedded->refusals.data[slot];
}

bool router_embedded_unblock(struct router *router, uint32_t slot)
{
    struct router_connection *connection = router_connection_at(router, slot);
    if (connection->blocking != ROUTER_BLOCKED)
        return false;
    router_blocking_set(router, connection, ROUTER_RELEASED_WITH_ERROR);
    router_connection_touch(router, connection);
    return true;
}

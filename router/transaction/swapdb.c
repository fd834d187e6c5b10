/*
 * router/transaction/swapdb -- SWAPDB is one request over the tables of all vnodes. The nodes commit it
 * as a transaction, so it needs no batch.
 */
#include "lib/base/key.h"
#include "lib/wire/replies.h"
#include "router/command/command_int.h"
#include "router/command/handlers.h"
#include "router/command/users/users.h"
#include "router/courier/covered.h"
#include "router/resp/reply.h"

static void swap_end(struct router *router, struct router_call *call,
                     const struct router_outcome *outcome)
{
    if (outcome->type == ROUTER_ANSWERED) {
        router_reply_simple(router_call_out(call), "OK");
    } else {
        router_call_tally(call, outcome);
        router_command_error(router, call, router_call_out(call));
    }
    router_call_finish(router, call);
}

static void swap_send(struct router *router, struct router_call *call)
{
    const struct ring *ring = router_courier_map(router->courier)->ring;
    struct base_builder ops = base_builder_empty(router->allocator);
    uint8_t key[BASE_KEY_TABLE_SIZE];
    if (ring->vnode_count > WIRE_OPS_MAX) {
        swap_end(
            router, call,
            &(struct router_outcome){.type = ROUTER_REFUSED, .reason = WIRE_REPLY(MANY_VNODES)});
        return;
    }
    for (uint32_t vnode = 0; vnode < ring->vnode_count; vnode++)
        router_ops_append(&ops, &(struct wire_op){.type = WIRE_OP_SWAP,
                                                  .a = call->swapped[0],
                                                  .b = call->swapped[1],
                                                  .key = base_key_table_write(
                                                      key, router_vnode_token(ring, vnode))});
    const struct router_courier_request request = {.ops = base_builder_bytes(&ops),
                                                   .op_count = (uint16_t)ring->vnode_count,
                                                   .deadline_us = router_deadline_us(router),
                                                   .call = call,
                                                   .part = 1};
    call->pending = 1;
    router_courier_add_request(router->courier, &request);
    base_builder_fini(&ops);
}

static void swap_done(struct router *router, struct router_call *call, uint32_t part,
                      const struct router_outcome *outcome)
{
    if (part == 0 && outcome->type == ROUTER_ANSWERED) /* The first map has come. */
        swap_send(router, call);
    else
        swap_end(router, call, outcome);
}

enum router_begun router_swapdb_begin(struct router *router, struct router_connection *connection,
                                      const struct router_command *command)
{
    static const struct router_call_type type = {.done = swap_done};
    uint8_t a = 0, b = 0;
    const char *first = router_database_read(router, connection->resp.args[1], &a);
    const char *second = router_database_read(router, connection->resp.args[2], &b);
    if (first != NULL && first != router_database_out_of_range)
        return router_fail_text(router, connection, "ERR invalid first DB index");
    if (second != NULL && second != router_database_out_of_range)
        return router_fail_text(router, connection, "ERR invalid second DB index");
    if (first != NULL || second != NULL)
        return router_fail_text(router, connection, router_database_out_of_range);
    if (a == b) {
        router_reply_simple(router_reply_begin(router, connection), "OK");
        return ROUTER_BEGUN_REPLIED;
    }
    if (!router_admit(router, connection, 1 /* operation */, 0 /* bytes */))
        return ROUTER_BEGUN_LATER;
    router->scratch.size = 0;
    base_builder_format(&router->scratch, "%u,%u", (unsigned)a, (unsigned)b);
    router_audit_deletion(router, connection, NULL /* user */, command,
                          base_builder_bytes(&router->scratch));
    struct router_call *call = router_command_call(router, connection, command, &type);
    call->swapped[0] = a;
    call->swapped[1] = b;
    call->part_count = 1;
    router_call_run_alone(call);
    if (router_courier_map(router->courier) != NULL) {
        swap_send(router, call);
    } else {
        call->pending = 1;
        router_courier_await_map(router->courier, call);
    }
    return ROUTER_BEGUN_CALL;
}

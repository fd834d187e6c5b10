/*
 * router/command/database -- the database of a key, SELECT, and SWAPDB.
 */
#include "router/command/command_int.h"

#include "base/key.h"
#include "router/command/handlers.h"
#include "router/command/key/empty_key.h"
#include "router/command/local/local.h"
#include "router/courier/covered.h"
#include "router/resp/number.h"
#include "router/resp/reply.h"

static const char out_of_range[] = "ERR DB index is out of range";

struct base_bytes router_key_in(struct router *router, uint8_t database, struct base_bytes name)
{
    struct base_builder *key = &router->command_state->key;
    name = router_key_stored(name);
    if (base_key_head_size(database, name) == 0)
        return name;
    base_builder_clear(key);
    return base_key_write(base_builder_grow(key, BASE_KEY_HEAD_SIZE + name.size), database, name);
}

const char *router_database_read(const struct router *router, struct base_bytes word,
                                 uint8_t *ret_database)
{
    int64_t index;
    if (!router_number_read(word, &index))
        return "ERR value is not an integer or out of range";
    if (index < INT32_MIN || index > INT32_MAX)
        return "ERR value is out of range, value must between -2147483648 and 2147483647";
    if (index < 0 || index >= router->config.databases)
        return out_of_range;
    *ret_database = (uint8_t)index;
    return NULL;
}

/* If the cluster has no databases yet, the connection changes its database all the same. So its next
 * commands are refused too, and a FLUSHDB does not empty database 0. */
void router_local_select(struct router_local *local)
{
    const struct router_map *map = router_courier_map(local->router->courier);
    const char *error =
        router_database_read(local->router, local->args[1], &local->connection->database);
    if (error == NULL && local->connection->database != 0 && map != NULL &&
        map->feature_level < CLUSTER_LEVEL_DATABASES)
        error = "ERR DB index is out of range: " ROUTER_NEEDS_UPGRADE;
    if (error != NULL)
        router_local_fail(local, error);
    else
        router_local_ok(local);
}

/* ---- SWAPDB: one transaction over the tables of all vnodes ---- */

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
            &(struct router_outcome){.type = ROUTER_REFUSED,
                                     .reason = "SWAPDB needs a cluster of at most 32768 vnodes"});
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
    if (first != NULL && first != out_of_range)
        return router_fail_text(router, connection, "ERR invalid first DB index");
    if (second != NULL && second != out_of_range)
        return router_fail_text(router, connection, "ERR invalid second DB index");
    if (first != NULL || second != NULL)
        return router_fail_text(router, connection, out_of_range);
    if (a == b) {
        router_reply_simple(router_reply_begin(router, connection), "OK");
        return ROUTER_BEGUN_REPLIED;
    }
    if (!router_admit(router, connection, 1 /* operation */, 0 /* bytes */))
        return ROUTER_BEGUN_LATER;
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

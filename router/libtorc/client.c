#include "router/libtorc/client.h"

#include "base/assert.h"
#include "router/libtorc/reply.h"

struct libtorc_client {
    const struct base_allocator *allocator;
    struct router_courier *courier;
    struct libtorc_list unbegun; /* Walks that wait for the map, which names the groups. */
    uint64_t unbegun_at_us;      /* Their first deadline; BASE_NEVER: there are none. */
    struct libtorc_list done;
    size_t count; /* Calls that libtorc_client_done has not returned yet. */
    bool closing;
};

static void finish(struct libtorc_client *client, struct libtorc_call *call,
                   struct torc_reply *reply)
{
    TORC_ASSERT(call->reply == NULL);
    call->reply = reply;
    libtorc_list_append(&client->done, call);
}

/* ---- Walks ---- */

/* Asks a group for the first of its keys that no answer has covered, if there may be some. */
static void walk_ask(struct libtorc_client *client, struct libtorc_call *call, uint32_t group)
{
    struct libtorc_walk *walk = call->walk;
    struct wire_op op;
    if (!router_sweep_ask(&walk->sweep, router_courier_map(client->courier), group, &op))
        return;
    uint8_t encoded[WIRE_OP_HEADER_SIZE];
    wire_op_write(encoded, sizeof(encoded), &op);
    struct router_courier_request request = {
        .ops = base_bytes_of(encoded, sizeof(encoded)),
        .op_count = 1,
        .flags = wire_op_writes(walk->type) ? 0 : WIRE_REQUEST_QUORUM,
        .deadline_us = router_courier_now_us(client->courier) + walk->timeout_us,
        .call = call,
        .part = group};
    walk->pending++;
    router_courier_add_request(client->courier, &request);
}

static void walk_ask_all(struct libtorc_client *client, struct libtorc_call *call)
{
    const struct router_map *map = router_courier_map(client->courier);
    for (size_t i = 0; i < map->group_count; i++)
        walk_ask(client, call, map->groups[i].id);
    TORC_ASSERT(call->walk->pending > 0); /* Every vnode has an owner. */
}

static void walk_begin(struct libtorc_client *client, struct libtorc_call *call)
{
    struct libtorc_walk *walk = call->walk;
    router_sweep_begin(&walk->sweep, client->allocator, router_courier_map(client->courier),
                       walk->type, walk->first, walk->count, walk->count);
    walk_ask_all(client, call);
}

static void walk_finish(struct libtorc_client *client, struct libtorc_call *call, const char *text)
{
    struct libtorc_walk *walk = call->walk;
    enum torc_outcome outcome = walk->unknown             ? TORC_OUTCOME_UNKNOWN
                                : walk->status == TORC_OK ? TORC_HAPPENED
                                                          : TORC_DID_NOT_HAPPEN;
    router_sweep_fini(&walk->sweep);
    finish(client, call, libtorc_reply_failed(outcome, walk->status, text));
}

/* Takes the answer of a group. For COUNT and CLEAR the group is asked for more at once. */
static void walk_take(struct libtorc_client *client, struct libtorc_call *call, uint32_t group,
                      const struct wire_answer *answer)
{
    struct libtorc_walk *walk = call->walk;
    struct wire_result result;
    size_t cursor = 0;
    bool more = wire_result_next(answer, &cursor, &result);
    TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
    enum torc_status status = router_sweep_take(&walk->sweep, router_courier_map(client->courier),
                                                group, &result, &walk->rows, &walk->sum);
    if (status != TORC_OK)
        walk->status = status;
    else if (walk->type != WIRE_OP_SCAN)
        walk_ask(client, call, group);
}

/* Called when all groups have answered. False: some vnodes have moved meanwhile and were not
 * covered, so the groups were asked again. */
static bool walk_is_over(struct libtorc_client *client, struct libtorc_call *call)
{
    struct libtorc_walk *walk = call->walk;
    if (walk->status != TORC_OK || walk->unknown)
        return true;
    walk->bounded =
        router_sweep_open(&walk->sweep, router_courier_map(client->courier), &walk->bound);
    if (!walk->bounded || walk->type == WIRE_OP_SCAN)
        return true;
    walk_ask_all(client, call);
    return false;
}

static enum torc_status failure(const struct libtorc_client *client,
                                const struct router_outcome *outcome)
{
    if (outcome->type == ROUTER_REFUSED)
        return outcome->status;
    if (client->closing)
        return TORC_CLOSED;
    return outcome->type == ROUTER_UNKNOWN ? TORC_UNKNOWN : TORC_TIMEOUT;
}

static void walk_done(struct libtorc_client *client, struct libtorc_call *call, uint32_t group,
                      const struct router_outcome *outcome)
{
    struct libtorc_walk *walk = call->walk;
    walk->pending--;
    if (outcome->type == ROUTER_ANSWERED)
        walk_take(client, call, group, outcome->answer);
    else if (walk->status == TORC_OK)
        walk->status = failure(client, outcome);
    walk->unknown |= outcome->type == ROUTER_UNKNOWN;
    if (walk->pending == 0 && walk_is_over(client, call))
        walk_finish(client, call, outcome->reason == NULL ? "" : outcome->reason);
}

static void unbegun_add(struct libtorc_client *client, struct libtorc_call *call)
{
    libtorc_list_append(&client->unbegun, call);
    if (call->deadline_us < client->unbegun_at_us)
        client->unbegun_at_us = call->deadline_us;
}

/* Begins the waiting walks if there is a map, and ends those whose deadline has passed. */
static void unbegun_turn(struct libtorc_client *client)
{
    struct libtorc_list waiting = client->unbegun;
    bool has_map = router_courier_map(client->courier) != NULL;
    uint64_t now_us = router_courier_now_us(client->courier);
    client->unbegun = (struct libtorc_list){NULL, NULL};
    client->unbegun_at_us = BASE_NEVER;
    for (struct libtorc_call *call; (call = libtorc_list_take(&waiting)) != NULL;) {
        if (client->closing || call->deadline_us <= now_us) {
            call->walk->status = client->closing ? TORC_CLOSED : TORC_TIMEOUT;
            const char *trouble = router_courier_trouble(client->courier);
            walk_finish(client, call, trouble == NULL ? "the time was over" : trouble);
        } else if (has_map) {
            walk_begin(client, call);
        } else {
            unbegun_add(client, call);
        }
    }
}

/* ---- Calls ---- */

static void on_outcome(void *context, void *tag, uint32_t part,
                       const struct router_outcome *outcome)
{
    struct libtorc_client *client = context;
    struct libtorc_call *call = tag;
    if (call->walk != NULL)
        walk_done(client, call, part, outcome);
    else
        finish(client, call,
               libtorc_reply_of(base_bytes_of(call->ops, call->ops_size), call->op_count, outcome,
                                client->closing));
}

void libtorc_client_add(struct libtorc_client *client, struct libtorc_call *call)
{
    TORC_ASSERT(!client->closing);
    client->count++;
    if (call->walk != NULL) {
        unbegun_add(client, call); /* libtorc_client_messages begins it. */
        return;
    }
    struct router_courier_request request = {
        .ops = base_bytes_of(call->ops, call->ops_size),
        .op_count = call->op_count,
        .flags = call->flags,
        .staleness_ms = call->staleness_ms,
        .deadline_us = call->deadline_us,
        .call = call,
    };
    router_courier_add_request(client->courier, &request);
}

struct libtorc_call *libtorc_client_done(struct libtorc_client *client)
{
    struct libtorc_call *call = libtorc_list_take(&client->done);
    if (call != NULL)
        client->count--;
    return call;
}

/* ---- Turns ---- */

size_t libtorc_client_messages(struct libtorc_client *client,
                               const struct router_message **ret_messages)
{
    unbegun_turn(client);
    return router_courier_messages(client->courier, ret_messages);
}

uint64_t libtorc_client_wake_at_us(const struct libtorc_client *client)
{
    uint64_t courier_us = router_courier_wake_at_us(client->courier);
    return courier_us < client->unbegun_at_us ? courier_us : client->unbegun_at_us;
}

void libtorc_client_close(struct libtorc_client *client)
{
    client->closing = true;
    unbegun_turn(client);
    router_courier_abandon(client->courier);
}

/* ---- Beginning and end ---- */

struct libtorc_client *libtorc_client_new(const struct base_allocator *allocator,
                                          const struct router_courier_config *config)
{
    struct libtorc_client *client = base_alloc_zero(allocator, sizeof(*client));
    client->allocator = allocator;
    client->unbegun_at_us = BASE_NEVER;
    client->courier = router_courier_new(
        allocator, config, (struct router_courier_sink){.done = on_outcome, .context = client});
    return client;
}

void libtorc_client_free(struct libtorc_client *client)
{
    if (client == NULL)
        return;
    TORC_ASSERT(client->count == 0);
    router_courier_free(client->courier);
    base_free(client->allocator, client, sizeof(*client));
}

struct router_courier *libtorc_client_courier(struct libtorc_client *client)
{
    return client->courier;
}

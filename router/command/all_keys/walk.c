#include "router/command/all_keys/walk.h"

#include "lib/base/assert.h"
#include "ring/ring.h"
#include "lib/base/glob.h"
#include "router/command/all_keys/flush.h"
#include "router/command/all_keys/advice.h"
#include "router/command/users/users.h"
#include "router/resp/empty_key.h"

enum {
    /* If a client asks for so few keys, the owner of the first token is asked for all of them. */
    SCAN_FEW = 256,
    KEY_ROW_SIZE = 10, /* u64 token, u16 size, then the key. */
};

static void walk_free(struct router *router, void *work)
{
    struct router_walk *walk = work;
    router_sweep_fini(&walk->sweep);
    base_builder_fini(&walk->pattern);
    base_builder_fini(&walk->prefix);
    base_builder_fini(&walk->rows);
    base_builder_fini(&walk->found);
    base_free(router->allocator, walk, sizeof(*walk));
}

static size_t walk_size(const void *work)
{
    const struct router_walk *walk = work;
    return walk->pattern.capacity + walk->prefix.capacity + walk->rows.capacity +
           walk->found.capacity;
}

/* ---- Operations ---- */

void router_walk_ask(struct router *router, struct router_call *call, uint32_t group,
                     const struct wire_op *op)
{
    call->pending++;
    call->part_count++;
    router_courier_add_walk(router->courier, op, call, group);
}

/* Asks a group for the first of its keys that no answer has covered, if there may be some. */
static void ask_next(struct router *router, struct router_call *call, uint32_t group)
{
    struct router_walk *walk = call->work;
    struct wire_op op;
    if (router_sweep_ask(&walk->sweep, router_courier_map(router->courier), group, &op))
        router_walk_ask(router, call, group, &op);
}

static void ask_all(struct router *router, struct router_call *call)
{
    const struct router_map *map = router_courier_map(router->courier);
    for (size_t i = 0; i < map->group_count; i++)
        ask_next(router, call, map->groups[i].id);
    TORC_ASSERT(call->pending > 0); /* Every vnode has an owner. */
}

void router_walk_step(struct router *router, struct router_call *call, uint64_t first)
{
    struct router_walk *walk = call->work;
    const struct router_map *map = router_courier_map(router->courier);
    uint64_t count = walk->count, share = walk->count;
    if (walk->op == WIRE_OP_SCAN) {
        /* A few keys may all lie in the first vnode. So its owner is asked for all of them, and the
         * other groups for their share. */
        share = walk->count / map->group_count + 1;
        count = walk->count <= SCAN_FEW ? walk->count : share;
    }
    router_sweep_begin(&walk->sweep, router->allocator, map, walk->op, first, count, share);
    walk->bounded = walk->is_going_on = false;
    walk->bound = 0;
    walk->rows.size = 0;
    if (walk->one_group)
        ask_next(router, call, ring_lookup(map->ring, walk->sweep.first));
    else
        ask_all(router, call);
}

void router_walk_go_on(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    walk->is_going_on = true;
    walk->rows.size = 0;
    ask_all(router, call);
}

bool router_walk_to_end(struct router *router, struct router_call *call)
{
    const struct router_walk *walk = call->work;
    if (walk->bounded) /* Vnodes have moved meanwhile, and no answer covers them. */
        ask_all(router, call);
    return !walk->bounded;
}

/* ---- Rows ---- */

bool router_walk_row(struct base_bytes rows, size_t *at, uint64_t *ret_token,
                     struct base_bytes *ret_key)
{
    if (rows.size - *at < KEY_ROW_SIZE)
        return false;
    const uint8_t *row = rows.data + *at;
    size_t size = base_get_le16(row + 8);
    if (rows.size - *at - KEY_ROW_SIZE < size)
        return false;
    *ret_token = base_get_le64(row);
    *ret_key = router_key_given(base_bytes_of(row + KEY_ROW_SIZE, size));
    *at += KEY_ROW_SIZE + size;
    return true;
}

void router_walk_match(struct router_walk *walk, struct base_bytes pattern)
{
    struct router_sweep *sweep = &walk->sweep;
    walk->matching = true;
    walk->pattern.size = 0;
    base_builder_append(&walk->pattern, pattern);
    uint8_t *prefix = base_builder_resize(&walk->prefix, pattern.size + 1);
    walk->prefix.size = base_glob_prefix(pattern, prefix, &sweep->is_whole);
    sweep->prefix = base_builder_bytes(&walk->prefix);
    if (sweep->is_whole)
        sweep->prefix = router_key_stored(sweep->prefix);
}

bool router_walk_matches(const struct router_walk *walk, struct base_bytes key)
{
    if (walk->has_share && !router_share_has(&walk->share, key))
        return false;
    return !walk->matching || base_glob_match(base_builder_bytes(&walk->pattern), key);
}

bool router_walk_is_wanted(const struct router_walk *walk, uint64_t token, struct base_bytes key)
{
    return (!walk->bounded || token < walk->bound) && router_walk_matches(walk, key);
}

/* ---- Answers ---- */

static void answer_take(struct router *router, struct router_call *call, uint32_t group,
                        const struct wire_result *result)
{
    struct router_walk *walk = call->work;
    const struct router_map *map = router_courier_map(router->courier);
    if (walk->type->take != NULL) {
        walk->type->take(router, call, group, result);
        return;
    }
    if (router_sweep_take(&walk->sweep, map, result, &walk->rows, &walk->key_count) != TORC_OK) {
        /* An answer that does not fit ends the command like a refusal. */
        const struct router_outcome outcome = {.type = ROUTER_REFUSED, .status = TORC_MALFORMED};
        call->tally.answered--;
        router_call_tally(call, &outcome);
        return;
    }
    if (walk->op != WIRE_OP_SCAN)
        ask_next(router, call, group);
}

/* Called when all groups have answered. False: the next step has begun. */
static bool step_end(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    if (walk->type->step_end == NULL)
        return true;
    walk->bounded =
        router_sweep_open(&walk->sweep, router_courier_map(router->courier), &walk->bound);
    if (walk->host != NULL && walk->op == WIRE_OP_SCAN)
        walk->host->correct_rows(router, walk);
    return walk->type->step_end(router, call);
}

static void advise(struct router *router, struct router_call *call)
{
    const struct router_walk *walk = call->work;
    if (router_advise_index(router, walk->host != NULL ? walk->client_call : call, &walk->sweep) &&
        walk->host == NULL && walk->bounded && walk->origin == 0 && walk->sweep.end == 0)
        router_advise_on_first_page(router, call, walk->bound);
}

static void walk_end(struct router *router, struct router_call *call, bool answered)
{
    static const struct router_outcome malformed = {.type = ROUTER_REFUSED,
                                                    .status = TORC_MALFORMED};
    const struct router_walk *walk = call->work;
    advise(router, call);
    if (answered || walk->type->always_replies)
        walk->type->reply(router, call, router_call_out(call));
    else if (walk->host == NULL)
        router_command_error(router, call, router_call_out(call));
    if (walk->host == NULL)
        router_call_finish(router, call);
    else
        walk->host->ended(call, answered                      ? NULL
                                : call->tally.worst.type != 0 ? &call->tally.worst
                                                              : &malformed);
}

/* Begins the first step. Called as soon as there is a map. */
static void walk_ask(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    walk->begun = true;
    walk->began_us = router->now_us;
    if (walk->type->ask != NULL)
        walk->type->ask(router, call);
    else if (walk->op == WIRE_OP_CLEAR)
        router_flush_send(router, call);
    else
        router_walk_step(router, call, walk->origin);
}

static void walk_done(struct router *router, struct router_call *call, uint32_t group,
                      const struct router_outcome *outcome)
{
    struct router_walk *walk = call->work;
    if (!walk->begun && outcome->type == ROUTER_ANSWERED) {
        call->part_count = 0;
        walk_ask(router, call);
        return;
    }
    if (walk->flush_until_us != 0) {
        if (!router_flush_goes_on(router, call, outcome))
            walk_end(router, call, call->tally.worst.type == 0);
        return;
    }
    router_call_tally(call, outcome);
    /* INFO also asks groups without vnodes, and these know nothing of swaps. */
    if (outcome->type == ROUTER_ANSWERED && walk->host != NULL && walk->type->ask == NULL)
        walk->host->answered(walk, outcome->swaps);
    if (outcome->type == ROUTER_ANSWERED && outcome->result->kind != WIRE_RESULT_ERROR)
        answer_take(router, call, group, outcome->result);
    router_connection_touch(router, call->connection);
    if (call->pending > 0)
        return;
    bool answered = call->tally.answered == call->part_count;
    if (answered && !step_end(router, call))
        return;
    walk_end(router, call, answered);
}

/* ---- Beginning ---- */

bool router_walk_is_needed(const struct router *router, const struct router_command *command,
                           const struct base_bytes *args, size_t arg_count)
{
    const struct router_walk_type *type = command->walk;
    return type != NULL && (type->is_needed == NULL || type->is_needed(router, args, arg_count));
}

const struct router_call_type router_walk_call = {
    .done = walk_done, .work_free = walk_free, .work_size = walk_size};

static struct router_walk *walk_new(struct router *router, const struct router_command *command,
                                    const struct base_bytes *args, size_t arg_count,
                                    uint8_t database, const struct router_share *share)
{
    struct router_walk *walk = base_alloc_zero(router->allocator, sizeof(*walk));
    walk->type = command->walk;
    walk->sweep.database = database;
    walk->has_share = share != NULL;
    if (share != NULL)
        walk->share = *share;
    walk->pattern = walk->prefix = walk->rows = walk->found = base_builder_empty(router->allocator);
    router->scratch.size = 0;
    if (walk->type->begin(router, args, arg_count, walk))
        return walk;
    walk_free(router, walk);
    return NULL;
}

struct router_walk *router_walk_new(struct router *router, const struct router_command *command,
                                    const struct base_bytes *args, size_t arg_count,
                                    uint8_t database)
{
    return walk_new(router, command, args, arg_count, database, NULL /* share */);
}

void router_walk_start(struct router *router, struct router_call *call)
{
    if (router_courier_map(router->courier) != NULL) {
        walk_ask(router, call);
    } else {
        call->pending = 1;
        call->part_count = 1;
        router_courier_await_map(router->courier, call);
    }
}

void router_walk_audit_flush(struct router *router, const struct router_connection *connection,
                             const struct acl_user *user, const struct router_command *command,
                             const struct router_walk *walk)
{
    router->scratch.size = 0;
    if (!walk->sweep.all_databases)
        base_builder_format(&router->scratch, "%u", (unsigned)walk->sweep.database);
    router_audit_deletion(router, connection, user, command, base_builder_bytes(&router->scratch));
}

enum router_begun router_walk_begin(struct router *router, struct router_connection *connection,
                                    const struct router_command *command)
{
    return router_walk_begin_share(router, connection, command, NULL /* share */);
}

enum router_begun router_walk_begin_share(struct router *router,
                                          struct router_connection *connection,
                                          const struct router_command *command,
                                          const struct router_share *share)
{
    const struct router_resp *resp = &connection->resp;
    if (!router_admit(router, connection, 1 /* operation */, 0 /* bytes */))
        return ROUTER_BEGUN_LATER;
    struct router_walk *walk =
        walk_new(router, command, resp->args, resp->arg_count, connection->database, share);
    if (walk == NULL)
        return router_fail(router, connection);
    if (walk->op == WIRE_OP_CLEAR)
        router_walk_audit_flush(router, connection, NULL /* user */, command, walk);
    struct router_call *call = router_command_call(router, connection, command, &router_walk_call);
    call->work = walk;
    router_call_run_alone(call);
    router_walk_start(router, call);
    return ROUTER_BEGUN_CALL;
}

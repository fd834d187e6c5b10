/*
 * router/dispatch/lanes -- finds the lane (router/courier/lane.h) for which a command has to wait, and replies
 * the error if the command has waited for too long.
 */
#include "router/dispatch/dispatch_int.h"

#include "router/command/key/call.h"
#include "router/command/local/local.h"
#include "router/connection/throttle.h"
#include "router/transaction/scheduler.h"
#include "router/transaction/state/statements.h"

enum { GROUPS_MAX = 4 }; /* The first keys of a transaction stand for all. */

/* The work of a transaction, as far as its words show it. */
struct estimate {
    uint32_t groups[GROUPS_MAX];
    size_t group_count, op_count, size;
    enum router_lane_kind kind;
    bool reads;
};

static bool intercepts(struct router *router, struct router_connection *connection,
                       const struct router_command *command, struct router_lane *lane,
                       uint32_t work, enum router_begun *ret_begun)
{
    static const struct router_call_type refused = {0};
    enum router_throttle_verdict verdict = router_throttle_ask(router, connection, lane, work);
    if (verdict == ROUTER_THROTTLE_BEGINS)
        return false;
    *ret_begun = verdict == ROUTER_THROTTLE_WAITS ? ROUTER_BEGUN_LATER : ROUTER_BEGUN_CALL;
    if (verdict == ROUTER_THROTTLE_WAITS)
        return true;
    const struct router_outcome outcome = router_lane_refuse(router->courier, lane);
    struct router_call *call = router_command_call(router, connection, command, &refused);
    if (connection->multi.open)
        router_multi_discard(connection);
    router_call_tally(call, &outcome);
    router_command_error(router, call, router_call_out(call));
    router_call_finish(router, call);
    return true;
}

static uint32_t group_of(struct router *router, uint8_t database, struct base_bytes name)
{
    return router_courier_key_group(router->courier, router_key_in(router, database, name));
}

bool router_lanes_intercept_plan(struct router *router, struct router_connection *connection,
                                 const struct router_command *command,
                                 const struct router_plan *plan, enum router_begun *ret_begun)
{
    if (router_courier_map(router->courier) == NULL)
        return false;
    uint32_t group = group_of(router, connection->database, connection->resp.args[plan->first_key]);
    struct router_lane *lane =
        router_lane_of(router->courier, group, router_lane_kind_of(&plan->op, plan->writes));
    return intercepts(router, connection, command, lane, router_work_of(plan->op_count, plan->size),
                      ret_begun);
}

static void estimate_add(struct router *router, struct estimate *estimate,
                         const struct router_statement *statement)
{
    const struct router_command *command = statement->command;
    struct router_key_words keys =
        router_command_keys(command, statement->args, statement->arg_count);
    if ((command->flags & (ROUTER_FLAG_DENYOOM | ROUTER_FLAG_MAY_WRITE)) != 0)
        estimate->kind = ROUTER_LANE_WRITES;
    else if ((command->flags & ROUTER_FLAG_WRITE) != 0 && estimate->kind == ROUTER_LANE_READS)
        estimate->kind = ROUTER_LANE_DELETES;
    estimate->reads |= command->plan == NULL;
    estimate->op_count += keys.count;
    for (size_t i = 0; i < keys.count && estimate->group_count < GROUPS_MAX; i++)
        estimate->groups[estimate->group_count++] =
            group_of(router, statement->database, statement->args[router_key_word(keys, i)]);
}

/* Only the beginning of a long MULTI is read, since this runs again whenever its EXEC has waited. */
static void estimate_exec(struct router *router, const struct router_connection *connection,
                          struct estimate *estimate)
{
    enum { WORDS_MAX = 64, STATEMENTS_MAX = 16 };
    struct base_bytes words[WORDS_MAX];
    struct router_statement statement;
    size_t cursor = 0;
    for (size_t i = 0;
         i < STATEMENTS_MAX && router_statement_peek(router_table(router), &connection->queued,
                                                     &cursor, words, WORDS_MAX, &statement);
         i++)
        estimate_add(router, estimate, &statement);
    estimate->size = connection->queued.size;
    if (estimate->op_count < connection->multi.count)
        estimate->op_count = connection->multi.count;
    if (estimate->kind == ROUTER_LANE_READS && connection->multi.writes)
        estimate->kind = ROUTER_LANE_WRITES;
}

/* A script that declares no key probably uses the shard of the connection's earlier ones. Otherwise it may use
 * any, so the shards stand for it in turn. */
static void estimate_guess(const struct router *router, const struct router_connection *connection,
                           struct estimate *estimate)
{
    enum { SURE_ANSWERS = 8 };
    const struct router_map *map = router_courier_map(router->courier);
    uint32_t known = connection->throttled.answered_group;
    estimate->op_count = 1;
    if (known != 0 && connection->throttled.answered_count >= SURE_ANSWERS) {
        estimate->groups[estimate->group_count++] = known;
        return;
    }
    for (size_t i = 0; i < GROUPS_MAX && i < map->group_count; i++)
        estimate->groups[estimate->group_count++] =
            map->groups[(router->stats.transactions + i) % map->group_count].id;
}

static void prefer_fuller(const struct router *router, uint32_t group, enum router_lane_kind kind,
                          struct router_lane **lane)
{
    struct router_lane *other = router_lane_of(router->courier, group, kind);
    if (router_lane_room(router->courier, other) > router_lane_room(router->courier, *lane))
        *lane = other;
}

/* Returns the fullest lane that the transaction may use. NULL: its group has gone. */
static struct router_lane *lane_choose(const struct router *router,
                                       const struct router_connection *connection,
                                       const struct estimate *estimate)
{
    /* Each part of a round takes the lane of its own shard. So no answer would open the lanes for several shards. */
    bool adds = estimate->kind == ROUTER_LANE_WRITES &&
                (estimate->reads || !router_transactions_form_rounds(router));
    bool spans = false;
    for (size_t i = 1; i < estimate->group_count; i++)
        spans |= estimate->groups[i] != estimate->groups[0];
    struct router_lane *lane =
        router_lane_of(router->courier, estimate->groups[0],
                       adds && spans ? ROUTER_LANE_SPANNING : estimate->kind);
    if (lane == NULL || !router_throttle_is_on(router))
        return lane;
    for (size_t i = 0; i < estimate->group_count; i++) {
        prefer_fuller(router, estimate->groups[i], estimate->kind, &lane);
        if (estimate->reads)
            prefer_fuller(router, estimate->groups[i], ROUTER_LANE_READS, &lane);
        if (adds && spans)
            prefer_fuller(router, estimate->groups[i], ROUTER_LANE_SPANNING, &lane);
    }
    /* The transactions of a pipeline share a commit, which goes to the shard of the first one. */
    uint32_t before = connection->throttled.group;
    if (adds && before != estimate->groups[0] &&
        (connection->transactions_size > 0 || connection->waiting_us != 0))
        prefer_fuller(router, estimate->groups[0], ROUTER_LANE_SPANNING, &lane);
    return lane;
}

bool router_lanes_intercept_transaction(struct router *router, struct router_connection *connection,
                                        const struct router_command *command,
                                        enum router_begun *ret_begun)
{
    struct estimate estimate = {.size = router->throttle.command_size};
    /* A blocking command runs alone, and has a timeout of its own. */
    if (router_courier_map(router->courier) == NULL ||
        router_command_blocks(command, connection->resp.args, connection->resp.arg_count))
        return false;
    if (connection->multi.open)
        estimate_exec(router, connection, &estimate);
    else
        estimate_add(router, &estimate,
                     &(struct router_statement){.command = command,
                                                .args = connection->resp.args,
                                                .arg_count = connection->resp.arg_count,
                                                .database = connection->database});
    if (estimate.group_count == 0 && command->script != ROUTER_NO_SCRIPT)
        estimate_guess(router, connection, &estimate);
    struct router_lane *lane =
        estimate.groups[0] != 0 ? lane_choose(router, connection, &estimate) : NULL;
    /* A round takes whole pipelines. Their pieces would each cost the shards a request. */
    if (lane == NULL || (router_throttle_is_on(router) && connection->throttled.since_us == 0 &&
                         router_transactions_gather(router, connection) &&
                         router_lane_room(router->courier, lane) != ROUTER_LANE_OVERFULL))
        return false;
    if (intercepts(router, connection, command, lane,
                   router_work_of(estimate.op_count, estimate.size), ret_begun))
        return true;
    connection->throttled.group = estimate.groups[0];
    return false;
}
